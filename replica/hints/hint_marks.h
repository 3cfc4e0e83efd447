// Frees space in a full hint store. It turns hints into dirty marks, and deletes the marks later (P17, P18).
//
// Loop-affine, owned by the shard. Relief and clearing each run one at a time: *Relief* begins when the hints come near
// their limit. It sends each hint to the owners other than its target. Once W of them hold it durably, a dirty mark of
// its segment replaces the hint, and takes almost no space. *Clearing* asks all owners for the hashes of the marked
// segments. If the hashes are equal, and were requested after the mark was made, the target has the same records as the
// others. The mark is then deleted. Anti-entropy makes the segments equal. A dirty mark is not a copy, and is never
// sent. Without marks there is no timer.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/model/ring/ring.h"
#include "core/runtime/environment.h"
#include "core/runtime/local_replica.h"
#include "core/runtime/task_scope.h"
#include "membership/model/gossip/liveness.h"
#include "replica/background_budget.h"
#include "replica/hints/hint_keeper.h"
#include "storage/records/store_engine.h"

namespace henge {

struct HintMarksOptions {
  MemberId self;
  uint64_t bytes_max = 0;      // of this shard's hints
  double begin_share = 0.875;  // relief begins at this share of it,
  double end_share = 0.75;     // and ends at this one
  Duration call_timeout = std::chrono::seconds(5);
  Duration backoff_min = std::chrono::seconds(1);  // after a relief that freed nothing, or between clearings
  Duration backoff_max = std::chrono::seconds(60);
  size_t page_bytes = size_t{256} << 10;  // in flight at once
  size_t page_items = 64;
};

class HintMarks {
 public:
  // All references outlive it. Begins with the marks that the shelf holds.
  HintMarks(HintMarksOptions options, ShardEnvironment environment, HintShelf& shelf, LocalReplica& replica,
            StoreEngine& engine, BackgroundBudget& budget, RingPtr ring);
  ~HintMarks();

  void UpdateRing(RingPtr ring);
  void UpdateLiveness(LivenessPtr liveness);
  // The hints have grown: begins relief if they are near their limit.
  void Consider();
  // A hint was refused because the store is full: begins relief.
  void Relieve();
  void Stop();

 private:
  struct Page;
  struct Proof;

  // Relief: hint_marks.cc.
  Task<void> Relief();
  // Continues where the last relief of this target ended.
  Task<void> ReliefOf(MemberId target);
  Task<absl::StatusOr<HintStore::Page>> ReadPage(MemberId target);
  Task<bool> ProvePage(HintStore::Page page);
  // The owners whose copies can replace the hint; none if there are too few.
  std::vector<MemberId> Witnesses(const HintKey& key, uint32_t needed) const;
  void Prove(HintKey key, StoredHint hint, std::vector<MemberId> witnesses, std::shared_ptr<Page> page);
  void OnWitness(const std::shared_ptr<Proof>& proof, const absl::Status& status);
  bool HasRoom() const { return shelf_.projected_bytes() <= static_cast<int64_t>(end_bytes_); }

  // Clearing: mark_clearing.cc.
  void ArmClearing(MonotonicTime when);
  void BeginClearing();
  Task<void> Clearing();
  Task<bool> ClearOne(PartitionId partition);
  // The part of `segments` in which all owners hold the same.
  Task<SegmentSet> EqualSegments(PartitionId partition, SegmentSet segments);

  bool IsAlive(MemberId member) const { return liveness_ == nullptr || liveness_->Of(member) == Liveness::kAlive; }
  int64_t WallMs() const { return env_.clock.WallNow().time_since_epoch().count(); }

  const HintMarksOptions options_;
  const uint64_t begin_bytes_;
  const uint64_t end_bytes_;
  ShardEnvironment env_;
  HintShelf& shelf_;
  LocalReplica& replica_;
  StoreEngine& engine_;
  BackgroundBudget& budget_;
  RingPtr ring_;
  LivenessPtr liveness_;
  bool stopped_ = false;

  bool relieving_ = false;
  Duration relief_backoff_{0};
  MonotonicTime relief_not_before_{};
  std::map<MemberId, std::string> cursors_;

  bool clearing_ = false;
  Duration clear_backoff_{0};
  std::optional<TimerId> timer_;
  MonotonicTime timer_at_{};

  std::shared_ptr<bool> alive_;  // late answers find it expired
  TaskScope tasks_;
};

}  // namespace henge
