#include "core/model/quorum/tally.h"

#include <algorithm>
#include <utility>

namespace henge {
namespace {

using Nodes = absl::InlinedVector<MemberId, 4>;

bool Has(const Nodes& nodes, MemberId node) { return std::find(nodes.begin(), nodes.end(), node) != nodes.end(); }

}  // namespace

void NodeTally::AddAnswer(MemberId node, bool is_owner) {
  if (Has(answered_, node)) return;
  answered_.push_back(node);
  failed_.erase(std::remove(failed_.begin(), failed_.end(), node), failed_.end());
  ++(is_owner ? owners_ : others_);
}

void NodeTally::TakeBack(MemberId node) {
  answered_.erase(std::remove(answered_.begin(), answered_.end(), node), answered_.end());
  --others_;
}

bool NodeTally::HasAnswered(MemberId node) const { return Has(answered_, node); }

void NodeTally::AddFailure(MemberId node) {
  if (!Has(answered_, node) && !Has(failed_, node)) failed_.push_back(node);
}

struct WriteTally::SecondList {
  WriteTally tally;
  Nodes owners;
  Nodes others;
};

WriteTally::WriteTally(int needed, int candidates) : NodeTally(needed, candidates) {}
WriteTally::~WriteTally() = default;

void WriteTally::AlsoNeed(std::span<const MemberId> owners, std::span<const MemberId> others, bool majority) {
  const int longer = static_cast<int>(others.size()) - static_cast<int>(owners.size());
  const int size = static_cast<int>(others.size());
  // As many may miss it as of the owners. But in a shorter list, that could leave too few to meet each majority (P27).
  const int as_many_miss = std::max({1, needed_ + longer, std::min(needed_, (size + 1) / 2)});
  const int needed = majority ? size / 2 + 1 : as_many_miss;
  // A tally can't be moved, so the list is made where it stays. NOLINTNEXTLINE(modernize-make-unique)
  second_.reset(new SecondList{.tally = WriteTally(needed, candidates_ + longer),
                               .owners = Nodes(owners.begin(), owners.end()),
                               .others = Nodes(others.begin(), others.end())});
}

void WriteTally::AddCopy(MemberId node, MemberId target) {
  if (HasAnswered(node)) return;
  const auto known = std::ranges::find(copies_, target, &Copy::target);
  if (known == copies_.end()) {
    copies_.push_back({.target = target, .holder = node});
  } else if (node == target) {
    TakeBack(std::exchange(known->holder, node));
  } else {
    return;
  }
  AddAnswer(node, node == target);
}

bool WriteTally::Counts(MemberId node) const {
  return HasAnswered(node) || (second_ != nullptr && second_->tally.HasAnswered(node));
}

void WriteTally::AddDurable(MemberId node, MemberId target) {
  const bool is_owner = node == target;
  if (second_ == nullptr) return AddCopy(node, target);
  const auto count = [&](const Nodes& list, WriteTally* tally) {
    if (Has(list, target)) {
      tally->AddCopy(node, target);
    } else if (!is_owner) {
      tally->NodeTally::AddFailure(node);  // it stands in elsewhere
    }
  };
  count(second_->owners, this);
  count(second_->others, &second_->tally);
}

void WriteTally::AddFailure(MemberId node) {
  if (second_ == nullptr) return NodeTally::AddFailure(node);
  // A node of neither list is a fallback, which may have stood in for a member of either.
  const bool owner = Has(second_->owners, node), other = Has(second_->others, node);
  if (owner || !other) NodeTally::AddFailure(node);
  if (other || !owner) second_->tally.AddFailure(node);
}

void WriteTally::AddCandidates(int count) {
  NodeTally::AddCandidates(count);
  if (second_ != nullptr) second_->tally.AddCandidates(count);
}

const WriteTally* WriteTally::other_list() const { return second_ == nullptr ? nullptr : &second_->tally; }

Verdict WriteTally::OwnVerdict() const {
  if (durable() >= needed_) return Verdict::kMet;
  return in_reach() < needed_ ? Verdict::kImpossible : Verdict::kPending;
}

Verdict WriteTally::verdict() const {
  const Verdict own = OwnVerdict();
  if (second_ == nullptr || own == Verdict::kImpossible) return own;
  const Verdict other = second_->tally.OwnVerdict();
  return other == Verdict::kMet ? own : other;
}

void ReadTally::AddAnswer(MemberId node, bool is_owner, bool found) {
  if (is_owner || found) {
    NodeTally::AddAnswer(node, is_owner);
  } else {
    AddFailure(node);
  }
}

Verdict ReadTally::verdict() const {
  if (answers() >= needed_ && owners_ > 0) return Verdict::kMet;
  const bool nobody_left = in_reach() <= answers();
  return in_reach() < needed_ || nobody_left ? Verdict::kImpossible : Verdict::kPending;
}

}  // namespace henge
