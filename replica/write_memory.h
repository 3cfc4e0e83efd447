// Limits the stored values that writes carry along (core/runtime/read_budget.h).
//
// The limits of requests count only the new value. But a record also keeps the versions that the write doesn't replace,
// so a write of one byte may bring megabytes into memory. A write that finds no room waits, and then reads its base
// again.
//
// Loop-affine; a part of the Replica.
#pragma once

#include <cstddef>
#include <memory>
#include <utility>

#include "core/model/ring/ring.h"
#include "core/model/versions/conflict.h"
#include "core/model/versions/object.h"
#include "core/runtime/local_replica.h"
#include "core/runtime/read_budget.h"

namespace henge {

// Of the mints of one shard, and as much again of its merges. A mint waits for the merges of other nodes, so the two
// can't share a budget.
inline constexpr size_t kKeptValuesBytesMax = size_t{16} << 20;

// The bytes of the values in `base` that stay beside a write which has seen `seen`. 0 if they are too few to count.
inline size_t KeptBytes(const Object& base, const VersionVector& seen, const Ring& ring, BucketId bucket) {
  size_t bytes = 0;
  for (const Sibling& sibling : base.siblings()) bytes += sibling.value.size();
  if (bytes <= ReadBudget::kSmallRecordBytes || ring.ConflictOf(bucket) != ConflictPolicy::kSiblings) return 0;
  for (const Sibling& sibling : base.siblings()) {
    if (seen.Covers(sibling.dot)) bytes -= sibling.value.size();
  }
  return bytes <= ReadBudget::kSmallRecordBytes ? 0 : bytes;
}

// Hands `room` to the coordinator, with the result of the mint.
inline LocalReplica::MintedFn WithRoom(ReadBudget::Ticket room, LocalReplica::MintedFn minted) {
  return [room = std::move(room), minted = std::move(minted)](absl::StatusOr<MintResult> result) mutable {
    if (result.ok()) result->room = std::make_shared<ReadBudget::Ticket>(std::move(room));
    minted(std::move(result));
  };
}

// Holds `room` until the merge is answered.
inline LocalReplica::MergeFn WithRoomUntilMerged(ReadBudget::Ticket room, LocalReplica::MergeFn done) {
  return [room = std::move(room), done = std::move(done)](absl::StatusOr<MergeReply> reply) mutable {
    room = ReadBudget::Ticket();
    done(std::move(reply));
  };
}

}  // namespace henge
