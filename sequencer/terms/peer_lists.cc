#include "sequencer/terms/peer_lists.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"

namespace henge {
namespace {

// The maximum number of unsent lists that are searched for one with a deadline close to a new item's. After an outage
// each job may have its own deadline, and so its own list.
constexpr size_t kListsSearchedMax = 64;
constexpr size_t kListItemsUsual = 32;

// Passes each answer to its item's callback. It ignores duplicate answers and unknown item numbers from the peer.
void GiveAnswers(MemberId from, const absl::StatusOr<PeerReply>& answer, std::vector<PeerLists::Answered>* waiting) {
  const ListReply* const part = answer.ok() ? &std::get<ListReply>(*answer) : nullptr;
  if (part != nullptr) {
    part->answers.ForEach([&](const ListItem& item) {
      if (item.number >= waiting->size() || (*waiting)[item.number] == nullptr) return;
      std::exchange((*waiting)[item.number], nullptr)(from, ReplyInAnswer(item.body));
    });
    if (!part->last) return;
  }
  for (PeerLists::Answered& answered : *waiting) {
    if (answered == nullptr) continue;
    absl::Status why = answer.status();
    if (why.ok()) why = absl::InternalError("the answer to a list leaves an item out");
    std::exchange(answered, nullptr)(from, std::move(why));
  }
}

}  // namespace

bool PeerLists::TimeSpan::Admits(MonotonicTime time) const {
  return std::max(latest, time) - std::min(earliest, time) <= kDeadlineSpread;
}

void PeerLists::TimeSpan::Add(MonotonicTime time) {
  earliest = std::min(earliest, time);
  latest = std::max(latest, time);
}

PeerLists::OpenList& PeerLists::ListFor(const Item& item) {
  for (size_t i = open_.size(); i > 0 && open_.size() - i < kListsSearchedMax; --i) {
    OpenList& list = open_[i - 1];
    if (list.to != item.to || list.kind != item.kind || list.items.full()) continue;
    if (!list.deadlines.Admits(item.deadline)) continue;
    if (!item.valid_until.has_value() || list.validities.Admits(*item.valid_until)) return list;
  }
  if (open_.empty()) loop_.AtTurnEnd(TurnPhase::kSend, [this] { SendOpen(); });
  OpenList& list = open_.emplace_back(OpenList{item.to, item.kind});
  list.waiting.reserve(kListItemsUsual);
  return list;
}

void PeerLists::OpenList::Add(const Item& item, ItemList::BodyWriter write, Answered answered) {
  deadlines.Add(item.deadline);
  if (item.valid_until.has_value()) validities.Add(*item.valid_until);
  items.Add(static_cast<uint32_t>(waiting.size()), item.partition, write);
  waiting.push_back(std::move(answered));
}

void PeerLists::Add(const Item& item, ItemList::BodyWriter write, Answered answered) {
  bool is_large = item.bytes >= kLargeMessageBytes;
  if (!is_large && item.bytes >= kBulkItemBytes) {
    is_large = (bulk_bytes_[item.to] += item.bytes) > kBulkBacklogBytes;
    answered = [this, bytes = item.bytes, answered = std::move(answered)](
                   MemberId from, absl::StatusOr<std::string_view> reply) mutable {
      HENGE_CHECK(bulk_bytes_[from] >= bytes);
      bulk_bytes_[from] -= bytes;
      answered(from, std::move(reply));
    };
  }
  if (is_large || (item.keeps_order && ordered_.contains({item.to, item.partition}))) {
    return SendLarge(item, write, std::move(answered));
  }
  ListFor(item).Add(item, write, std::move(answered));
}

void PeerLists::SendLarge(const Item& item, ItemList::BodyWriter write, Answered answered) {
  if (item.keeps_order) {
    const std::pair line(item.to, item.partition);
    ++ordered_[line];
    answered = [this, line, answered = std::move(answered)](MemberId from,
                                                            absl::StatusOr<std::string_view> reply) mutable {
      if (--ordered_[line] == 0) ordered_.erase(line);
      answered(from, std::move(reply));
    };
  }
  OpenList list{item.to, item.kind};
  list.Add(item, write, std::move(answered));
  Send(std::move(list), /*is_large=*/true);
}

// No callback runs inside Transport::Call(), so `open_` doesn't change during the loop.
void PeerLists::SendOpen() {
  for (OpenList& list : open_) Send(std::move(list), /*is_large=*/false);
  open_.clear();
}

void PeerLists::Send(OpenList list, bool is_large) {
  ListRequest request{.kind = list.kind, .items = std::move(list.items), .is_large = is_large};
  if (list.validities.earliest != MonotonicTime::max()) request.valid_until = list.validities.earliest;
  transport_.Call(list.to, std::move(request), list.deadlines.earliest,
                  [from = list.to, waiting = std::move(list.waiting)](const absl::StatusOr<PeerReply>& answer) mutable {
                    GiveAnswers(from, answer, &waiting);
                  });
}

}  // namespace henge
