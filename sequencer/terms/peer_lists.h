// Batches the vote requests and jobs (the *items*) of one loop iteration into one message (a *list*) for each peer, and
// gives each item its own answer (T45).
//
// Owned by the SequencerCore, on its loop. An item behaves like a call of the Transport, but it may time out up to
// kDeadlineSpread early.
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

// Many items of kBulkItemBytes or more fill a slow link just as one large item does. So while more than
// kBulkBacklogBytes of them are in flight to a peer, further such items are sent the way large messages are (T50).
inline constexpr size_t kBulkItemBytes = size_t{4} << 10;
inline constexpr size_t kBulkBacklogBytes = size_t{512} << 10;

class PeerLists {
 public:
  // Items share a list only if their deadlines lie this close together. The earliest deadline then applies to all.
  static constexpr Duration kDeadlineSpread = std::chrono::milliseconds(5);

  PeerLists(Executor& loop, Transport& transport) : loop_(loop), transport_(transport) {}

  struct Item {
    MemberId to;
    ListKind kind = ListKind::kVotes;
    PartitionId partition;
    MonotonicTime deadline;
    std::optional<MonotonicTime> valid_until = {};
    size_t bytes = 0;  // The approximate size of the body.
    // If true, the item never overtakes an earlier item of its partition that also has this flag. A replica would miss
    // a large batch if the next batch overtook it.
    bool keeps_order = false;
  };
  // The callback runs once, and never inside Add(). `reply` is valid only until the callback returns.
  using Answered = absl::AnyInvocable<void(MemberId from, absl::StatusOr<std::string_view> reply)>;
  void Add(const Item& item, ItemList::BodyWriter write, Answered answered);

 private:
  // The earliest and the latest of the times in a list's items.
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
    std::vector<Answered> waiting = {};  // Indexed by item number.

    void Add(const Item& item, ItemList::BodyWriter write, Answered answered);
  };

  OpenList& ListFor(const Item& item);
  void SendOpen();
  void Send(OpenList list, bool is_large);
  void SendLarge(const Item& item, ItemList::BodyWriter write, Answered answered);

  Executor& loop_;
  Transport& transport_;
  std::vector<OpenList> open_;  // The lists that will be sent in this loop iteration.
  // Counts the items with `keeps_order` that are in flight as large messages, by peer and partition.
  std::map<std::pair<MemberId, PartitionId>, int> ordered_;
  std::map<MemberId, size_t> bulk_bytes_;  // The bytes of the bulk items in flight to each peer.
};

}  // namespace henge
