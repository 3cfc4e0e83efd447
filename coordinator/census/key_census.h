// Finds the number of a bucket's keys from the counts that the stores keep, without a scan.
//
// Owned by the node; runs on the control loop. It also answers the same question of other members
// (ControlKind::kKeyCounts).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "coordinator/replica_caller.h"
#include "core/model/ring/ring.h"
#include "core/runtime/clock.h"
#include "core/runtime/control_plane.h"
#include "core/runtime/task_scope.h"
#include "membership/model/gossip/liveness.h"

namespace henge {

struct KeyTotals {
  uint64_t live = 0;
  uint64_t records = 0;   // including deleted and expired keys
  bool is_exact = false;  // all owners have the same number of live keys in each tablet, and none is about to expire

  bool operator==(const KeyTotals&) const = default;
};

// What one member holds of a bucket.
struct HeldKeys {
  KeyTotals totals = {};
  std::map<PartitionId, uint64_t> exact = {};  // the live keys of the tablets that it owns, where they are no estimate
};

// Returns the number of the bucket's keys if all owners agree on the exact count of each tablet.
std::optional<uint64_t> AgreedKeys(const Ring& ring, const Bucket& bucket, const std::map<MemberId, HeldKeys>& held);

// The bucket's keys, by what some members hold. Exact while all replicas are equal and, if the bucket is spread, all
// members have answered. UNAVAILABLE if no owner has.
absl::StatusOr<KeyTotals> EstimateKeys(const Ring& ring, const Bucket& bucket,
                                       const std::map<MemberId, KeyTotals>& held);

class KeyCensus : public ControlService {
 public:
  // It may wait for writes that are under way, until the deadline.
  using CountHere = std::function<Task<HeldKeys>(BucketId, MonotonicTime deadline)>;
  KeyCensus(Clock& clock, ReplicaCaller& members, CountHere count_here);

  // `done` runs once, on the loop.
  using Done = absl::AnyInvocable<void(absl::StatusOr<KeyTotals>)>;
  void Count(RingPtr ring, LivenessPtr liveness, BucketId bucket, Done done);

  void Serve(MemberId from, std::string body, MonotonicTime deadline, ReplyFn reply) override;

 private:
  Task<void> AskMembers(RingPtr ring, LivenessPtr liveness, const Bucket* bucket, Done done);
  Task<void> Answer(BucketId bucket, uint8_t version, ReplyFn reply);

  Clock& clock_;
  ReplicaCaller& members_;
  const CountHere count_here_;
  TaskScope tasks_;
};

uint32_t SlotsOwnedBy(MemberId member, const Ring& ring, const Bucket& bucket);

}  // namespace henge
