// A *mark* names the segments of a partition whose records another site may lack. A *walk* compares these segments with
// that site, ships the records that differ, and clears the mark (S12).
//
// The types are pure values.
#pragma once

#include <bitset>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "absl/functional/function_ref.h"
#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/model/trees/merkle.h"

namespace henge {

// The reason for a mark, most urgent first. The numbers are stored on disk.
enum class MarkKind : uint8_t {
  kOwn = 0,    // The other site may lack writes that this site has acknowledged.
  kRelay = 1,  // The other site may lack writes of a third site (S13). Clients don't wait for these.
  kCheck = 2,  // The other site should lack nothing, and the segments are compared only to verify that.
  kLast = kCheck
};
inline constexpr size_t kMarkKinds = 3;

using MarkedSegments = std::bitset<kTreeLeaves>;

// The marks (segments that another site may lack records of) of one MarkKind, for one site. Each mark either waits, or
// belongs to the comparison in progress, which is called a walk.
class Marks {
 public:
  struct Mark {
    MarkedSegments segments;
    // The journal position and the time of the oldest change in `segments` that the other site may lack.
    uint64_t number = 0;
    MonotonicTime at = {};
  };

  // Queues the segments of `mark` for comparison. A comparison (walk) that has already begun doesn't clear them, since
  // it may have missed the change.
  void Add(PartitionId partition, const Mark& mark);
  void Drop(PartitionId partition);

  // BeginWalk() picks up to `count` marked partitions for which `ready` is true, and notes that their comparison with
  // the other site has begun. Each call resumes the search where the last one stopped.
  using Ready = absl::FunctionRef<bool(PartitionId, const Mark&)>;
  std::vector<PartitionId> BeginWalk(size_t count, Ready ready);
  // Returns the marked segments of `partition` that the comparison in progress has yet to finish.
  MarkedSegments Walked(PartitionId partition) const;
  void End(PartitionId partition, const MarkedSegments& segments);
  // Ends the comparison in progress. The marked segments that it has not finished are queued again.
  void EndWalk();
  // The next three functions serve the comparison (walk) of a single partition. Waiting() returns the partition's
  // segments that are queued for comparison, or null.
  const Mark* Waiting(PartitionId partition) const;
  void BeginWalk(PartitionId partition) { walked_.insert(waiting_.extract(partition)); }
  void EndWalk(PartitionId partition);

  bool empty() const { return waiting_.empty() && walked_.empty(); }
  bool HasUpTo(uint64_t number) const;
  bool HasUpTo(uint64_t number, PartitionId partition) const;
  size_t CountSegments() const;
  std::optional<MonotonicTime> Oldest() const;
  std::map<PartitionId, MarkedSegments> All() const;

 private:
  using ByPartition = std::map<PartitionId, Mark>;

  ByPartition waiting_;
  ByPartition walked_;
  PartitionId next_;
};

}  // namespace henge
