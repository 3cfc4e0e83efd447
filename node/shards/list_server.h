// Serves the lists of peers on one shard: it hands each item to the part that serves it, and sends the answers of each
// turn back together. So an item that is slow holds up no other one (T45).
//
// Owned by the shard, on its loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <optional>
#include <utility>

#include "coordinator/coordinator.h"
#include "core/runtime/clock.h"
#include "core/runtime/executor.h"
#include "core/runtime/transport.h"

namespace henge {

class ListServer {
 public:
  using VoteDone = absl::AnyInvocable<void(absl::StatusOr<VoteReply>)>;
  // All callbacks run on this shard's loop.
  struct Parts {
    uint32_t shard = 0;
    uint32_t shards = 1;
    std::function<void(MemberId from, VoteRequest&&, MonotonicTime deadline, VoteDone)> vote;
    std::function<void(SequencedCallPtr, Via, JobDone)> job;
  };
  // Serves a list at the shard of its partitions. A peer with another number of shards mixes them.
  using OtherShards = std::function<void(MemberId from, ListRequest, MonotonicTime deadline, PeerHandler::ReplyFn)>;

  ListServer(const Clock& clock, Executor& loop, Parts parts) : clock_(clock), loop_(loop), parts_(std::move(parts)) {}

  // Before the first list, if there are other shards.
  void UseOtherShards(OtherShards others) { others_ = std::move(others); }

  // `reply` runs for each part of the answer.
  void Serve(MemberId from, const ListRequest& list, MonotonicTime deadline, PeerHandler::ReplyFn reply);

 private:
  // A list that has items without an answer, or answers that have yet to leave.
  struct OpenList {
    ListServer& server;
    PeerHandler::ReplyFn reply;
    size_t unanswered = 0;
    ItemList answers = {};
    bool sends_soon = false;
    std::list<OpenList>::iterator place = {};
  };
  // Small enough for a callback to hold it without an allocation.
  struct ItemPlace {
    OpenList* list = nullptr;
    uint32_t number = 0;
    PartitionId partition;

    // An answer of many `bytes` gets a part of its own, so that it holds up no other (T50).
    void Answer(size_t bytes, ItemList::BodyWriter write) const;
    void Fail(const absl::Status& why) const;
  };

  void ServeVote(MemberId from, const ListItem& item, MonotonicTime deadline, ItemPlace place) const;
  void ServeJob(const ListItem& item, std::optional<MonotonicTime> valid_until, Duration left, ItemPlace place) const;
  void PassOn(MemberId from, ListRequest part, MonotonicTime deadline, OpenList* list) const;
  void SendSoon(OpenList& list);

  const Clock& clock_;
  Executor& loop_;
  const Parts parts_;
  OtherShards others_;
  std::list<OpenList> lists_;
};

}  // namespace henge
