// Slowly reads all records again and again, to find damaged bytes and Merkle leaves that don't match their records.
//
// Loop-affine, owned by the shard. It goes through the partitions, with a pause before each. Empty partitions cost
// nothing.
//
// The scan raises an alarm for a damaged record, and leaves it out. The leaf is then computed again without it, and
// differs from the leaves of the peers. So anti-entropy brings the record back. A damaged block makes a whole segment
// unreadable. Its records are then replaced by those that the other owners list. If an owner doesn't answer, the scrub
// tries again soon, and then less and less often.
//
// A write may come between the scan and the check of the leaf. So a leaf counts as wrong only if two scans, with a
// pause between them, say so. The engine then computes it again while it writes nothing else.
#pragma once

#include <cstdint>
#include <functional>
#include <set>

#include "absl/functional/any_invocable.h"
#include "core/model/trees/merkle.h"
#include "core/runtime/environment.h"
#include "core/runtime/task.h"
#include "core/runtime/task_scope.h"
#include "replica/antientropy/anti_entropy_options.h"
#include "storage/records/store_engine.h"

namespace henge {

class Scrub {
 public:
  // AntiEntropy::Mend.
  using MendFn = std::function<void(LeafId leaf, absl::AnyInvocable<void(bool)> done)>;
  Scrub(ScrubOptions options, AntiEntropyPlace place, ShardEnvironment environment, StoreEngine& engine, MendFn mend);
  Scrub(const Scrub&) = delete;
  Scrub& operator=(const Scrub&) = delete;

  void Start() { scope_.Spawn(Run()); }
  // Ends at the next pause.
  void Stop() { stopped_ = true; }

  const ScrubFigures& figures() const { return figures_; }

 private:
  Task<void> Run();
  // Waits for `time`, and meanwhile tries again what could not be mended.
  Task<void> Pause(Duration time);
  Task<void> CheckPartition(PartitionId partition);
  // The result of one scan: whether the leaf matched its records at any time during the scan.
  enum class Verdict : uint8_t { kTrue, kWrong, kUnreadable };
  Task<Verdict> Judge(LeafId leaf);
  Task<void> MendLeaf(LeafId leaf);
  Task<void> Rewrite(LeafId leaf);

  const ScrubOptions options_;
  const AntiEntropyPlace place_;
  ShardEnvironment env_;
  StoreEngine& engine_;
  MendFn mend_;
  std::set<LeafId> unmended_;  // unreadable, and at least one owner did not answer
  Duration mend_pause_;        // before the next attempt
  MonotonicTime mend_again_at_;
  ScrubFigures figures_;
  bool stopped_ = false;
  TaskScope scope_;
};

}  // namespace henge
