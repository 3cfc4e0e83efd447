// The steps of SWAPDB, by which two buckets exchange their numbers, as functions from one cluster state to the next
// (T63).
//
// Pure. ABORTED always means that another step has come first.
#pragma once

#include <array>
#include <cstdint>

#include "absl/status/statusor.h"
#include "core/model/messages/command_message.h"
#include "core/model/ring/cluster_state.h"

namespace henge {

// One of the two buckets, as it was before the attempt.
struct ExchangeSide {
  BucketId bucket;
  int number = 0;
  uint64_t exchange = 0;
  uint64_t pause = 0;  // random, and not 0
};
using NumberExchange = std::array<ExchangeSide, 2>;

// FAILED_PRECONDITION: one of them has to keep its number.
absl::StatusOr<ClusterState> PauseForExchange(const ClusterState& state, const NumberExchange& sides);
// Both end the two pauses, if these still stand.
absl::StatusOr<ClusterState> CancelExchange(const ClusterState& state, const NumberExchange& sides);
absl::StatusOr<ClusterState> CompleteExchange(const ClusterState& state, const NumberExchange& sides);

// The Bucket::exchange that both have afterwards.
uint64_t NextExchange(const NumberExchange& sides);
// Whether a `state` that follows the pause shows that the attempt has had no effect, and never will.
bool HasExchangeFailed(const ClusterState& state, const NumberExchange& sides);
// Whether an exchange lies between `state` and the one by which a job has chosen this bucket.
bool IsRenumbered(const ClusterState& state, const JobDatabase& database);
// Lets a job go on in its bucket, whatever number that has by now.
void RenewNumber(const ClusterState& state, JobDatabase* database);

}  // namespace henge
