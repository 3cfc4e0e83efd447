// Leads the rounds of reaping in those partitions of a shard whose first owner is this node (P20 to P23, P40).
//
// Loop-affine, owned by the shard. It checks the segments that ReapPlaces lists, in several partitions at once. A round
// needs every member of the cluster. While one is down, or keeps a hint or a dirty mark of the partition, nothing is
// erased there, and waits() says why.
//
// The head of a deleted collection is held until its sequencer has given up the pages (T15). A sequencer knows only
// the keys in use, so the reaper touches such a key at each look.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/model/ring/ring.h"
#include "core/runtime/environment.h"
#include "core/runtime/task.h"
#include "core/runtime/task_scope.h"
#include "membership/model/gossip/liveness.h"
#include "replica/antientropy/anti_entropy_options.h"
#include "replica/background_budget.h"
#include "replica/model/reap_books.h"
#include "replica/model/reap_wait.h"
#include "replica/reaping/backlog_watch.h"
#include "replica/reaping/joint_leader.h"
#include "replica/reaping/reap_member.h"
#include "replica/reaping/reap_message.h"
#include "replica/reaping/reaping_options.h"
#include "replica/reaping/round_phases.h"
#include "storage/records/store_engine.h"

namespace henge {

// The limits of a Reaper's work. Rounds don't share the budget of the reads: they would begin only when no partition is
// being read, and the first check reads all records.
struct ReapBudgets {
  BackgroundBudget& reads;
  BackgroundBudget& rounds;
};

class Reaper {
 public:
  // All references outlive it.
  Reaper(ReapingOptions options, AntiEntropyPlace place, ShardEnvironment environment, StoreEngine& engine,
         ReapMember& member, ReapBooks& books, ReapingFigures& figures, ReapBudgets budgets, RingPtr ring,
         std::function<void(PartitionId)> behind);

  // `touch` makes the sequencer use some keys of a typed bucket. Call this before Start().
  using Touch = std::function<Task<absl::Status>(std::string bucket, std::vector<std::string> keys)>;
  void TouchWith(Touch touch) { touch_ = std::move(touch); }

  // Without this call no record of a shared bucket is erased. `joint` outlives all tasks. Call this before Start().
  void ReapSharedWith(JointLeader* joint) { joint_ = joint; }
  RoundPhases& phases() { return phases_; }

  // Begins with a check of all records.
  void Start();
  void Stop() {
    stopped_ = true;
    phases_.Stop();
  }
  void UpdateRing(RingPtr ring);
  void UpdateLiveness(LivenessPtr liveness);

  // The partitions that have records to reap and whose last round did not finish, with the reasons. If it was a move
  // that has ended or a member that is back, nothing holds them up until their next round.
  const std::map<PartitionId, ReapWait>& waits() const { return waits_; }
  ReapOutlook OutlookOf(PartitionId partition) const;
  // Returns the bucket if only the load can keep its records from being erased, and otherwise null.
  const Bucket* FindReapable(BucketId bucket) const;

 private:
  using Records = std::vector<ReapRecord>;
  // After a failed round, the partition gets a pause, which grows with each failure.
  struct Setback {
    Duration pause{0};
    MonotonicTime until;
  };

  struct Found {
    Records records;
    Records shared = {};
    size_t key_bytes = 0;                 // of all
    std::vector<RecordKey> held;          // heads whose pages are to be given up, or whose siblings are to be joined
    std::vector<RecordKey> expired = {};  // keys without pages, whose event is still to be published
    bool is_full = false;
    ReapPlaces::Segments left;  // not looked at yet, or only up to `cursor`
    std::string cursor;

    size_t size() const { return records.size() + shared.size() + held.size() + expired.size(); }
  };

  enum class RoundEnd : uint8_t {
    kDone,    // each record is erased, or was written again
    kPartly,  // the owners differ in some records
    kFailed,
  };

  Task<void> Run();
  // Adds the partitions that this member leads and that have something to reap.
  void FillQueue();
  // Takes partitions from queue_ until it is empty.
  Task<void> Work(Completion<bool> end);
  Task<void> Reap(PartitionId partition);
  void NoteSetback(PartitionId partition);
  Task<Found> Find(PartitionId partition, ReapPlaces::Segments segments, std::string cursor);
  void Consider(const RecordKey& key, const StoredRecord& stored, Found* found);
  void NoteEnd(PartitionId partition);
  // Has the sequencer use the keys, in jobs of up to `job_keys`.
  Task<void> TouchHeld(std::vector<RecordKey> held, size_t job_keys);
  // Finds out how fast clients delete, and tells the budget.
  void KeepUp();
  // Waits until the budget allows a group of rounds, and this round with so many records is one of them.
  Task<void> AwaitTurn(size_t records);
  Task<RoundEnd> Round(PartitionId partition, Records records);
  // Leaves the records that all `owners` have proved, and notes the others for the next look. Returns whether the
  // owners differ.
  bool KeepProved(PartitionId partition, const std::vector<uint32_t>& votes, size_t owners, Records* records);
  // As Round, once no other round is under way in the partition.
  Task<RoundEnd> RoundAlone(PartitionId partition, Records records);

  // ---- Shared buckets, in reaper_shared.cc.
  void ConsiderSiblings(const RecordKey& key, const StoredRecord& stored, Found* found);
  void ConsiderShared(const RecordKey& key, const StoredRecord& stored, const Object& object, Found* found);
  // Leaves the record's segment until a joint round may begin.
  void Defer(PartitionId partition, uint8_t segment);
  void ResumeDeferred();
  Task<void> ReapShared(PartitionId partition, Records records);

  bool Leads(PartitionId partition) const;
  // The reason why no round in the partition can end at present.
  std::optional<ReapWait> Hindrance(PartitionId partition) const;

  const ReapingOptions options_;
  const AntiEntropyPlace place_;
  ShardEnvironment env_;
  StoreEngine& engine_;
  ReapMember& member_;
  ReapBooks& books_;
  ReapingFigures& figures_;
  const ReapBudgets budgets_;
  RingPtr ring_;
  LivenessPtr liveness_;
  RoundPhases phases_;
  BacklogWatch watch_;
  JointLeader* joint_ = nullptr;
  Touch touch_;
  std::map<PartitionId, ReapPlaces::Segments> deferred_;  // have shared records that wait for another site
  std::map<PartitionId, ReapWait> waits_;
  std::map<PartitionId, Setback> setbacks_;
  std::deque<PartitionId> queue_;  // to be looked at in this turn of Run()
  MonotonicTime next_look_;
  MonotonicTime counted_at_;
  uint64_t counted_ = 0;        // the deletes until then
  size_t workers_ = 0;          // the calls of Work() that are running
  MonotonicTime next_group_;    // no group of rounds begins sooner
  MonotonicTime joined_until_;  // rounds join the last group until then
  size_t group_records_ = 0;
  bool has_backlog_ = false;  // a round was full in this turn of Run()
  bool stopped_ = false;
  TaskScope scope_;
};

}  // namespace henge
