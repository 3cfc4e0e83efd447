// Gathers the votes and the jobs of one turn into one list for each peer, and gives each item its own answer (T45).
//
// Owned by the SequencerCore, on its loop. To its caller an item is as a call of the Transport, but its deadline may
// come up to kDeadlineSpread early.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/model/messages/list_message.h"
#include "core/runtime/executor.h"
#include "core/runtime/transport.h"

namespace henge {

// Many items of this size fill a slow link as a large one does. So they travel as large messages, too, while so many of
// their bytes are unanswered (T50).
inline constexpr size_t kBulkItemBytes = size_t{4} << 10;
inline constexpr size_t kBulkBacklogBytes = size_t{512} << 10;

class PeerLists {
 public:
  // Items share a list if their times lie so close together. The earliest one then holds for all.
  static constexpr Duration kDeadlineSpread = std::chrono::milliseconds(5);

  PeerLists(Executor& loop, Transport& transport) : loop_(loop), transport_(transport) {}

  struct Item {
    MemberId to;
    ListKind kind = ListKind::kVotes;
    PartitionId partition;
    MonotonicTime deadline;
    std::optional<MonotonicTime> valid_until = {};
    size_t bytes = 0;  // roughly
    // It overtakes no earlier such item of its partition. A holder would miss a large batch that the next one passes.
    bool keeps_order = false;
  };
  // Runs once, never inside Add. The reply lasts until it returns.
  using Answered = absl::AnyInvocable<void(MemberId from, absl::StatusOr<std::string_view> reply)>;
  void Add(const Item& item, ItemList::BodyWriter write, Answered answered);

 private:
  // The times that the items of a list have named.
  struct TimeSpan {
    MonotonicTime earliest = MonotonicTime::max();
    MonotonicTime latest = MonotonicTime::min();

    bool Admits(MonotonicTime time) const;
    void Add(MonotonicTime time);
  };
  struct OpenList {
    MemberId to;
    ListKind kind = ListKind::kVotes;
    TimeSpan deadlines = {};
    TimeSpan validities = {};
    ItemList items = {};
    std::vector<Answered> waiting = {};  // by the numbers of the items

    void Add(const Item& item, ItemList::BodyWriter write, Answered answered);
  };

  OpenList& ListFor(const Item& item);
  void SendOpen();
  void Send(OpenList list, bool is_large);
  void SendLarge(const Item& item, ItemList::BodyWriter write, Answered answered);

  Executor& loop_;
  Transport& transport_;
  std::vector<OpenList> open_;  // of this turn
  // The unanswered items that keep their order and travel as large messages.
  std::map<std::pair<MemberId, PartitionId>, int> ordered_;
  std::map<MemberId, size_t> bulk_bytes_;  // that are unanswered
};

}  // namespace henge
