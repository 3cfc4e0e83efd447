// Marks: segments whose records another site may lack. A walk ends them (S12).
//
// A pure value.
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

// The more urgent ones come first. The numbers are those on disk.
enum class MarkKind : uint8_t {
  kOwn = 0,    // it may lack writes that this site has acknowledged
  kRelay = 1,  // it may lack those of another site (S13). Clients don't wait for these
  kCheck = 2,  // it should lack nothing
  kLast = kCheck
};
inline constexpr size_t kMarkKinds = 3;

using MarkedSegments = std::bitset<kTreeLeaves>;

// Those of one kind, for one site.
class Marks {
 public:
  struct Mark {
    MarkedSegments segments;
    // Of the oldest cause:
    uint64_t number = 0;  // its place in the journal
    MonotonicTime at = {};
  };

  // A walk that has begun doesn't end it.
  void Add(PartitionId partition, const Mark& mark);
  void Drop(PartitionId partition);

  // Gives a walk up to `count` partitions that are `ready`. Each call goes on where the last one has stopped.
  using Ready = absl::FunctionRef<bool(PartitionId, const Mark&)>;
  std::vector<PartitionId> BeginWalk(size_t count, Ready ready);
  // Those that the walk has yet to end.
  MarkedSegments Walked(PartitionId partition) const;
  void End(PartitionId partition, const MarkedSegments& segments);
  // What it has not ended waits again.
  void EndWalk();
  // For walks of one partition each. Null if it has no mark that waits.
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
