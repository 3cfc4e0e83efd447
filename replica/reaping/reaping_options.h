// Settings and figures of reaping. Plain values.
#pragma once

#include <cstddef>
#include <functional>
#include <vector>

#include "core/base/figures.h"
#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/runtime/executor.h"
#include "replica/model/eras.h"

namespace henge {

struct ReapingOptions {
  bool enabled = true;                             // whether this node leads rounds; it takes part in any case
  Duration interval = std::chrono::seconds(10);    // between two looks at the partitions, varied by up to half
  Duration poll = std::chrono::milliseconds(100);  // until a member that is not ready is asked again
  Duration patience = std::chrono::seconds(5);     // how long the leader asks such members before it stops the round
  Duration call_time_max = std::chrono::seconds(2);
  size_t records_max = 1024;   // of one round, unless clients delete so fast that it needs more
  size_t rounds_at_once = 64;  // of a shard: they share syncs and frames
  // Of one read. All rounds may read at once, and hints wait behind these reads in the budget for background work.
  size_t page_bytes = size_t{64} << 10;

  // Of shared buckets:
  size_t joint_records_max = 16'384;                 // of one round, which takes several round trips between the sites
  Duration join_after = std::chrono::minutes(1);     // then the first site joins the siblings of a typed record (S26)
  Duration remind_after = std::chrono::minutes(10);  // then another site ships a dead record to it again (S18)
};

// The cost of one record in a round, for all members together. A copy of so many bytes loads them as much.
inline constexpr uint64_t kReapRecordBytes = 512;

// Leaders send the calls of their rounds at common ticks, and members write their notes at such ticks. So all rounds of
// a node share messages and syncs.
inline constexpr Duration kReapTick = std::chrono::milliseconds(20);
inline MonotonicTime NextTick(MonotonicTime now) {
  const Duration since = now.time_since_epoch();
  return MonotonicTime(since - since % kReapTick + kReapTick);
}

struct ReapingFigures : FigureSet {
  Counter rounds{this, "henge_reaping_rounds_total", "Rounds of reaping that this node has led.", {"end", "done"}};
  Counter given_up{this, "henge_reaping_rounds_total", "", {"end", "given up"}};
  Counter erased{this, "henge_reaped_records_total", "Deleted and expired records that were erased here."};
  Counter folded{this, "henge_reaped_vectors_total", "Records whose version vector lost entries here (P40)."};
  Counter discarded{this, "henge_reaping_copies_discarded_total", "Partitions whose old copy was discarded (P24)."};
  Counter slowdowns{this, "henge_reaping_slowdowns_total",
                    "Periods of 15 s in which a shard has slowed a bucket's writes down, which outran the reaping."};
  Gauge due{this, "henge_reaping_partitions_due", "Partitions in which this node has something to reap."};
};

// A shard needs these to begin: the eras in its node's store, and functions that reach the control loop.
struct ReapingStart {
  ReapingOptions options;
  std::vector<PartitionEras> eras;  // of all partitions; empty: none has been reaped
  // Makes eras durable, then runs the closure on the shard's loop.
  std::function<void(PartitionId, PartitionEras, Closure)> store;
  bool in_doubt = false;  // the node will compare its eras with its peers', and tell the shard when that has ended
  // A peer uses a round of the partition that this node doesn't know.
  std::function<void(PartitionId)> behind = [](PartitionId) {};
};

}  // namespace henge
