// A member's part in the rounds of reaping (P20 to P24), for the partitions of one shard.
//
// Loop-affine, owned by the shard. StepOf() decides. This class collects the facts for it, stores the eras before it
// answers, and changes the records. It does one thing at a time for each partition. Calls that come meanwhile are
// refused, and the leader repeats them. A step may take any time. If it takes long, the member answers that it is still
// working, and keeps the result for the leader's next call.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/model/ring/ring.h"
#include "core/model/trees/recovery.h"
#include "core/runtime/environment.h"
#include "core/runtime/task.h"
#include "core/runtime/task_scope.h"
#include "replica/background_budget.h"
#include "replica/hints/hint_keeper.h"
#include "replica/model/reap_books.h"
#include "replica/model/reap_slots.h"
#include "replica/reaping/reap_message.h"
#include "replica/reaping/reaping_options.h"
#include "replica/replica.h"
#include "storage/records/store_engine.h"

namespace henge {

class ReapMember {
 public:
  // All references outlive it. `hints` is null on a shard without hints.
  struct Parts {
    MemberId self;
    StoreEngine& engine;
    Replica& replica;
    HintKeeper* hints;
    Recovery& recovery;
    ReapBooks& books;
    ReapingFigures& figures;
    const BackgroundBudget& rounds;  // that this shard leads
  };
  // `recover` marks partitions as recovering, durably (P15).
  ReapMember(Parts parts, ShardEnvironment environment, const ReapingStart& start, RingPtr ring,
             std::function<void(std::vector<PartitionId>)> recover);

  void UpdateRing(RingPtr ring) { ring_ = std::move(ring); }
  // `drain` tells whether all pending batches of a partition from before an era are settled (T44).
  void DrainEntriesWith(std::function<bool(PartitionId, Era)> drain) { drain_entries_ = std::move(drain); }

  // `flush` tells whether all sites have what this owner held when it was first asked in this round (S16).
  void FlushWith(std::function<bool(PartitionId, Era)> flush) { flush_ = std::move(flush); }

  // Takes no step of any round until then. A round needs every member, so nothing is erased anywhere meanwhile. A
  // removed member has no such effect.
  void Hold(MonotonicTime until) { held_until_ = until; }
  MonotonicTime held_until() const { return held_until_; }

  // Takes one step of a round. Answers within a second, with kWorking if the step takes longer. A repeated call then
  // waits for the same step.
  using ReplyFn = absl::AnyInvocable<void(ReapReply)>;
  void Serve(ReapRequest request, ReplyFn reply);

  // The conclusions of this member from the eras of another one.
  using Learned = std::vector<std::pair<PartitionId, CatchUp>>;
  void Learn(Learned learned);
  // A peer has sent a record of `era`, which is newer than this member's. If no round raises this member's era soon,
  // that round was stopped. The member then raises its era by itself.
  void Hear(PartitionId partition, Era era);

  // Whether the record is a head that counts pages. No round may take it: it alone hides their deleted members (T15).
  bool IsHeld(BucketId bucket, const Object& object) const;

 private:
  // A step in progress, or a finished one whose answer the leader has not fetched.
  struct Work {
    uint64_t request = 0;          // the hash of the call
    Completion<ReapReply> answer;  // to the last call; set early if the step takes long
    std::optional<ReapReply> end;
  };

  bool Enter(PartitionId partition);
  void Leave(PartitionId partition);
  // Waits for the answer, but not for long.
  Task<void> Tell(PartitionId partition, Completion<ReapReply> answer, ReplyFn reply);
  void End(PartitionId partition, ReapReply answer);
  ReapFacts FactsOf(const ReapRequest& request);
  // The reason for an `answer` that is not kDone.
  ReapWait WaitOf(const ReapRequest& request, ReapAnswer answer) const;
  Task<void> Step(ReapRequest request);
  Task<std::vector<uint32_t>> Prove(const ReapRequest* request);
  // Calls `begin` with the place of each of `count` records, as the slots allow. Ends when each has called `done`.
  using RecordStep = std::function<void(size_t place, Closure done)>;
  Task<void> ForEachInSlots(size_t count, RecordStep begin);
  bool HoldsSame(const ReapRequest& request, const ReapRecord& record, const absl::StatusOr<ReadReply>& read) const;
  Task<bool> Erase(ReapRequest request);
  // Drops the list of records to erase after a while, in case the leader never tells it to. If another owner has kept a
  // copy, the record then comes back, and the next round erases it.
  Task<void> ForgetLater(PartitionId partition, Era round);
  Completion<bool> Store(PartitionId partition, PartitionEras eras);
  void Adopt(PartitionId partition, const PartitionEras& eras);
  Task<void> CatchUpIn(PartitionId partition, CatchUp learned);
  Task<bool> Discard(PartitionId partition);
  Task<void> RaiseLater(PartitionId partition, Era era);

  const Parts parts_;
  ShardEnvironment env_;
  std::function<void(PartitionId, PartitionEras, Closure)> store_;
  RingPtr ring_;
  std::function<void(std::vector<PartitionId>)> recover_;
  std::function<void(PartitionId)> behind_;
  std::function<bool(PartitionId, Era)> drain_entries_ = [](PartitionId, Era) { return true; };
  std::function<bool(PartitionId, Era)> flush_ = [](PartitionId, Era) { return false; };
  MonotonicTime held_until_;
  ReapSlots slots_;  // shared by the rounds of all partitions
  std::set<PartitionId> busy_;
  std::map<PartitionId, Work> works_;
  std::map<PartitionId, CatchUp> learned_;  // the newest of each busy partition
  std::set<PartitionId> raising_;
  std::map<PartitionId, uint64_t> ages_;  // the requests that began before the partition's era was raised
  TaskScope scope_;
};

}  // namespace henge
