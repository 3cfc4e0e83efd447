// KeyCensus computes the number of a bucket's keys from the counters that the stores keep, without a scan.
//
// Owned by the node; runs on the control loop. It also reports this node's counters to other members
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
  uint64_t records = 0;  // Counts live, deleted and expired keys.
  // True if all owners count the same number of live keys in each tablet, and no key is about to expire.
  bool is_exact = false;

  bool operator==(const KeyTotals&) const = default;
};

// One member's counts of the keys of a bucket.
struct HeldKeys {
  KeyTotals totals = {};
  // The number of live keys in each tablet that the member owns and can count exactly.
  std::map<PartitionId, uint64_t> exact = {};
};

// Returns the number of the bucket's keys if all owners agree on the exact count of each tablet.
std::optional<uint64_t> AgreedKeys(const Ring& ring, const Bucket& bucket, const std::map<MemberId, HeldKeys>& held);

// Estimates the number of the bucket's keys from the counts of the members in `held`. The estimate is exact if all
// replicas are equal and, for a bucket that is spread over the nodes, all members have answered. Returns UNAVAILABLE if
// no member in `held` owns a partition of the bucket.
absl::StatusOr<KeyTotals> EstimateKeys(const Ring& ring, const Bucket& bucket,
                                       const std::map<MemberId, KeyTotals>& held);

class KeyCensus : public ControlService {
 public:
  // Counts this node's keys of a bucket. It may wait until `deadline` for writes in flight.
  using CountHere = std::function<Task<HeldKeys>(BucketId, MonotonicTime deadline)>;
  KeyCensus(Clock& clock, ReplicaCaller& members, CountHere count_here);

  // Receives the result of Count(). It runs once, on the control loop.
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
