// A ListServer serves the messages in which peers send one shard several requests at once: a list of sequencers' vote
// requests and clients' jobs. It dispatches each item separately, and sends the answers that are ready after each round
// of the loop. A slow item therefore delays no other (T45).
//
// The shard owns it, and it runs on the shard's loop.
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
  // Passes a list to the shard that owns its partitions. That is needed because a peer with a different number of
  // shards sends lists whose items belong to several shards here.
  using OtherShards = std::function<void(MemberId from, ListRequest, MonotonicTime deadline, PeerHandler::ReplyFn)>;

  ListServer(const Clock& clock, Executor& loop, Parts parts) : clock_(clock), loop_(loop), parts_(std::move(parts)) {}

  // Must be called before the first list if the node has other shards.
  void UseOtherShards(OtherShards others) { others_ = std::move(others); }

  // Serves `list`, which must not be empty. `reply` may run several times, each time with the answers to some of the
  // items.
  void Serve(MemberId from, const ListRequest& list, MonotonicTime deadline, PeerHandler::ReplyFn reply);

 private:
  // A list that still has unanswered items or unsent answers.
  struct OpenList {
    ListServer& server;
    PeerHandler::ReplyFn reply;
    size_t unanswered = 0;
    ItemList answers = {};
    bool sends_soon = false;
    std::list<OpenList>::iterator place = {};
  };
  // Identifies one item of an open list. It is small enough for a callback to capture without an allocation.
  struct ItemPlace {
    OpenList* list = nullptr;
    uint32_t number = 0;
    PartitionId partition;

    // Adds the item's answer, whose size is about `bytes`. If this answer is large, the answers collected before it are
    // sent first, so that it doesn't delay them (T50).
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
