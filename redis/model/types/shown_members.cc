#include "redis/model/types/shown_members.h"

#include <algorithm>
#include <utility>
#include "core/base/check.h"

namespace henge {
namespace {

constexpr size_t kElementSlackBytes = 16;  // An element's pointer in its page, plus the allocator's rounding.
constexpr size_t kTreeEntryBytes = 22;

// Merges the copies that one member has in several pages, and returns the result. Moves the most recently written copy
// to the end of `copies`.
Element::Ptr JoinCopies(ShownMembers::Copies& copies, ShownMembers::ResetsOf resets_of) {
  Cell all;
  Cell one;
  std::vector<SubtotalReset> resets;
  size_t newest = 0;
  for (size_t i = 0; i < copies.size(); ++i) {
    copies[i]->Unpack(&one);
    if (!all.empty() && all.parts.back() < one.parts.back()) newest = i;
    all.parts.insert(all.parts.end(), one.parts.begin(), one.parts.end());
    std::ranges::sort(all.parts);
    const std::span<const SubtotalReset> of_page = resets_of(copies[i]->page());
    resets.insert(resets.end(), of_page.begin(), of_page.end());
  }
  std::ranges::sort(resets);
  all.Compute(resets);
  std::swap(copies[newest], copies.back());
  return Element::Make(copies.back()->type(), copies.back()->name(), all, copies.back()->page());
}

}  // namespace

size_t MemoryOf(const Element& element) {
  const size_t trees = element.type() == KeyType::kSortedSet || element.expires_at_ms() != 0 ? 2 : 1;
  return sizeof(Element) + element.bytes() + kElementSlackBytes + trees * kTreeEntryBytes;
}

void ShownMembers::HideExpired(int64_t by_ms) {
  // If the clock has gone back, show the hidden fields again whose expiry now lies in the future. They are still
  // stored, so the next load of the key would show them anyway.
  while (hidden_ != nullptr && hidden_->ExpiringAt(hidden_->expiring() - 1).expires_at_ms() > by_ms)
    ShowAgain(hidden_->ExpiringAt(hidden_->expiring() - 1));
  for (size_t left = index_.CountExpired(by_ms); left > 0; --left) {
    if (hidden_ == nullptr) hidden_ = std::make_unique<MemberIndex>(KeyType::kHash);
    const Element& field = index_.ExpiringAt(0);
    hidden_->Put(field);
    index_.Erase(field);
  }
}

void ShownMembers::ShowExpired(int64_t by_ms) {
  while (hidden_ != nullptr && hidden_->ExpiringAt(0).expires_at_ms() <= by_ms) ShowAgain(hidden_->ExpiringAt(0));
}

void ShownMembers::ShowAgain(const Element& field) {
  HENGE_CHECK(hidden_ != nullptr);
  index_.Put(field);
  hidden_->Erase(field);
  if (hidden_->empty()) hidden_.reset();
}

ShownMembers::Copies ShownMembers::CopiesOf(std::string_view name) const {
  if (const auto found = scattered_.find(name); found != scattered_.end()) return found->second.copies;
  const Element* only = index_.Find(name);
  if (only == nullptr) only = FindHidden(name);
  return only == nullptr ? Copies() : Copies(1, only);
}

Element::Ptr ShownMembers::Exchange(const Element* old, const Element* fresh, ResetsOf resets_of) {
  HENGE_CHECK(old != nullptr || fresh != nullptr);
  if (fresh != nullptr) bytes_ += MemoryOf(*fresh);
  if (old != nullptr) bytes_ -= MemoryOf(*old);
  const Element& either = fresh != nullptr ? *fresh : *old;
  if (const Element* const field = FindHidden(either.name()); field != nullptr) ShowAgain(*field);
  auto found = scattered_.find(either.name());
  if (found == scattered_.end()) {
    if (fresh == nullptr) index_.Erase(either);
    const Element* const other = fresh == nullptr ? old : index_.Put(either);
    if (other == old) return nullptr;
    found = scattered_.emplace(either.name(), Scattered{Copies(1, other), nullptr}).first;
  }
  auto& [copies, joined] = found->second;
  copies.erase(std::remove(copies.begin(), copies.end(), old), copies.end());
  if (fresh != nullptr) copies.push_back(fresh);
  Element::Ptr outdated = std::exchange(joined, copies.size() > 1 ? JoinCopies(copies, resets_of) : nullptr);
  if (outdated != nullptr) bytes_ -= MemoryOf(*outdated);
  if (joined != nullptr) bytes_ += MemoryOf(*joined);
  index_.Put(joined != nullptr ? *joined : *copies[0]);
  if (joined == nullptr) scattered_.erase(found);
  return outdated;
}

}  // namespace henge
