// The steps of SWAPDB, by which two buckets exchange their numbers, as functions from one cluster state to the next
// (T63).
//
// The functions have no side effects. ABORTED always means that a competing step has changed the cluster state first.
#pragma once

#include <array>
#include <cstdint>

#include "absl/status/statusor.h"
#include "core/model/messages/command_message.h"
#include "core/model/ring/cluster_state.h"

namespace henge {

// One of the two buckets of a SWAPDB, as it was before this attempt to exchange their database numbers.
struct ExchangeSide {
  BucketId bucket;
  int number = 0;
  uint64_t exchange = 0;
  uint64_t pause = 0;  // The random, nonzero id of this attempt's pause of both buckets.
};
using NumberExchange = std::array<ExchangeSide, 2>;

// Pauses both buckets. Returns FAILED_PRECONDITION if one of them must keep its number.
absl::StatusOr<ClusterState> PauseForExchange(const ClusterState& state, const NumberExchange& sides);
// The next two functions both resume the paused buckets, if the pause is still in force. Only CompleteExchange() also
// swaps their database numbers.
absl::StatusOr<ClusterState> CancelExchange(const ClusterState& state, const NumberExchange& sides);
absl::StatusOr<ClusterState> CompleteExchange(const ClusterState& state, const NumberExchange& sides);

// Returns the Bucket::exchange that both buckets have after the exchange.
uint64_t NextExchange(const NumberExchange& sides);
// Returns whether this attempt at a SWAPDB has had no effect, and never will. `state` must be newer than the state that
// paused the buckets.
bool HasExchangeFailed(const ClusterState& state, const NumberExchange& sides);
// Returns whether a SWAPDB has given the job's bucket another database number since the job selected the bucket.
bool IsRenumbered(const ClusterState& state, const JobDatabase& database);
// Sets `database` to its bucket's current number, so that the job can continue in the same bucket.
void RenewNumber(const ClusterState& state, JobDatabase* database);

}  // namespace henge
