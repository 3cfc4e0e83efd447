#include "sites/shard/shard_core.h"

#include "absl/strings/str_cat.h"
#include "core/model/ring/slot.h"
#include "core/runtime/timer_await.h"
#include "replica/replica.h"

namespace henge {

// Reports an address as stalled if its shipments keep failing. A node may answer heartbeats and yet reach none of its
// members, and trying another node costs nothing.
void ShardCore::NoteEnd(Feed& feed, const std::string& address, const std::string& failure) const {
  constexpr Duration kStalledAfter = std::chrono::seconds(2);
  if (failure.empty()) return feed.failing_since.reset();
  feed.failure =
      failure.find(address) != std::string::npos ? failure : absl::StrCat("through ", address, ": ", failure);
  feed.failed_at = now();
  if (address != feed.link.target.address || !IsOpen(feed)) return feed.failing_since.reset();
  if (!feed.failing_since.has_value()) feed.failing_since = now();
  if (now() < *feed.failing_since + kStalledAfter) return;
  feed.failing_since.reset();
  stalled(feed.site, address);
}

Task<bool> AwaitOpenLink(ShardCore* core, const Feed* feed, Duration pause) {
  const MonotonicTime until = core->now() + kOutageBridgedMax;
  while (!feed->is_gone && !core->stopped && core->now() < until) {
    co_await SleepUntil(core->env.executor, core->now() + pause);
    if (core->IsOpen(*feed)) co_return true;
  }
  co_return false;
}

Completion<absl::StatusOr<std::vector<std::string>>> ReadRecords(ShardCore& core, PartitionId partition,
                                                                 std::vector<RecordKey> keys) {
  Completion<absl::StatusOr<std::vector<std::string>>> read;
  core.replica.batches().ReadAll(
      core.PlaceOf(partition), std::move(keys),
      [read](absl::StatusOr<std::vector<std::string>> objects) mutable { read.Set(std::move(objects)); });
  return read;
}

}  // namespace henge
