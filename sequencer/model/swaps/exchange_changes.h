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

// Pauses both buckets. Returns FAILED_PRECONDITION if one of them must keep its number.
absl::StatusOr<ClusterState> PauseForExchange(const ClusterState& state, const NumberExchange& sides);
// Each of these two ends both pauses, if they are still in force. Only CompleteExchange() swaps the numbers.
absl::StatusOr<ClusterState> CancelExchange(const ClusterState& state, const NumberExchange& sides);
absl::StatusOr<ClusterState> CompleteExchange(const ClusterState& state, const NumberExchange& sides);

// Returns the Bucket::exchange that both buckets have after the exchange.
uint64_t NextExchange(const NumberExchange& sides);
// Returns whether the attempt has had no effect, and never will. `state` must be later than the pause.
bool HasExchangeFailed(const ClusterState& state, const NumberExchange& sides);
// Returns whether an exchange has given the job's bucket another number since the job chose it.
bool IsRenumbered(const ClusterState& state, const JobDatabase& database);
// Sets `database` to its bucket's current number, so that the job can continue in the same bucket.
void RenewNumber(const ClusterState& state, JobDatabase* database);

}  // namespace henge
