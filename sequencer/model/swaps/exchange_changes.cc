#include "sequencer/model/swaps/exchange_changes.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/ring/shared_buckets.h"
#include "sequencer/model/swaps/swap_changes.h"

namespace henge {
namespace {

absl::Status CheckMayExchange(const ClusterState& state, const ExchangeSide& side) {
  const Bucket* const bucket = state.FindBucket(side.bucket);
  if (bucket == nullptr || bucket->redis_db != side.number || bucket->exchange != side.exchange)
    return absl::AbortedError("the databases have changed meanwhile");
  if (!bucket->typed) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the bucket \"", bucket->name,
        "\" is linearizable, and can't be paused for SWAPDB: change its number with 'henge bucket set --redis-db'"));
  }
  if (const BucketSwap* const swap = state.FindSwap(side.bucket); swap != nullptr && swap->copy.has_value()) {
    return absl::FailedPreconditionError(
        absl::StrCat("the bucket \"", bucket->name, "\" is being converted: wait for that, or cancel it"));
  }
  return CheckIsLocal(*bucket, "be swapped at one site: change its number with 'henge bucket set --redis-db'");
}

}  // namespace

absl::StatusOr<ClusterState> PauseForExchange(const ClusterState& state, const NumberExchange& sides) {
  HENGE_RETURN_IF_ERROR(CheckFeature("SWAPDB", kLevelOfTablets, state.level));
  ClusterState next = state;
  for (const ExchangeSide& side : sides) {
    HENGE_RETURN_IF_ERROR(CheckMayExchange(state, side));
    HENGE_ASSIGN_OR_RETURN(next, PauseBucket(next, side.bucket, BucketId(), side.pause));
  }
  return next;
}

absl::StatusOr<ClusterState> CancelExchange(const ClusterState& state, const NumberExchange& sides) {
  HENGE_ASSIGN_OR_RETURN(const ClusterState next, ResumeBucket(state, sides[0].bucket, sides[0].pause));
  return ResumeBucket(next, sides[1].bucket, sides[1].pause);
}

absl::StatusOr<ClusterState> CompleteExchange(const ClusterState& state, const NumberExchange& sides) {
  HENGE_ASSIGN_OR_RETURN(ClusterState next, CancelExchange(state, sides));
  for (const ExchangeSide& side : sides) HENGE_RETURN_IF_ERROR(CheckMayExchange(next, side));
  Bucket& first = *std::ranges::find(next.buckets, sides[0].bucket, &Bucket::id);
  Bucket& second = *std::ranges::find(next.buckets, sides[1].bucket, &Bucket::id);
  std::swap(first.redis_db, second.redis_db);
  first.exchange = second.exchange = NextExchange(sides);
  return next;
}

uint64_t NextExchange(const NumberExchange& sides) { return std::max(sides[0].exchange, sides[1].exchange) + 1; }

bool HasExchangeFailed(const ClusterState& state, const NumberExchange& sides) {
  return std::ranges::any_of(sides, [&state](const ExchangeSide& side) {
    const Bucket* const bucket = state.FindBucket(side.bucket);
    const BucketSwap* const swap = state.FindSwap(side.bucket);
    return bucket != nullptr && bucket->exchange == side.exchange && (swap == nullptr || swap->pause != side.pause);
  });
}

bool IsRenumbered(const ClusterState& state, const JobDatabase& database) {
  const Bucket* const bucket = state.FindBucket(database.bucket);
  return bucket != nullptr && bucket->exchange != 0 && database.number >= 0 && bucket->redis_db != database.number;
}

void RenewNumber(const ClusterState& state, JobDatabase* database) {
  if (const Bucket* const bucket = state.FindBucket(database->bucket)) database->number = bucket->redis_db.value_or(-1);
}

}  // namespace henge
