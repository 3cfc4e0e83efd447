// A mark names the segments of a partition whose records another site may lack. A walk compares these segments, and
// clears the mark (S12).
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
  kCheck = 2,  // The other site should lack nothing; the walk verifies that.
  kLast = kCheck
};
inline constexpr size_t kMarkKinds = 3;

using MarkedSegments = std::bitset<kTreeLeaves>;

// The marks of one kind, for one site. Each mark either waits, or belongs to a walk in progress.
class Marks {
 public:
  struct Mark {
    MarkedSegments segments;
    // The journal position and the time of the mark's oldest cause.
    uint64_t number = 0;
    MonotonicTime at = {};
  };

  // Adds a waiting mark. A walk that has already begun doesn't clear it.
  void Add(PartitionId partition, const Mark& mark);
  void Drop(PartitionId partition);

  // BeginWalk() starts a walk over up to `count` partitions that are `ready`. Each call resumes where the last one
  // stopped.
  using Ready = absl::FunctionRef<bool(PartitionId, const Mark&)>;
  std::vector<PartitionId> BeginWalk(size_t count, Ready ready);
  // Returns the segments of `partition` that the current walk has yet to clear.
  MarkedSegments Walked(PartitionId partition) const;
  void End(PartitionId partition, const MarkedSegments& segments);
  // Ends the walk. The marks that it has not cleared wait again.
  void EndWalk();
  // The next three functions serve walks of a single partition. Waiting() returns the partition's waiting mark, or
  // null.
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
