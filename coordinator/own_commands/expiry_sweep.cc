#include "coordinator/own_commands/expiry_sweep.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "coordinator/own_commands/own_commands.h"
#include "core/model/messages/expired_events.h"
#include "core/runtime/timer_await.h"

namespace henge {
namespace {

constexpr uint32_t kSweepPageBytes = uint32_t{128} << 10;
// Minimum pause after a whole pass over the bucket, or after a failure.
constexpr Duration kSweepPause = std::chrono::seconds(1);
// After each page a sweep rests this many times as long as it has worked, but at most kSweepRestMax.
constexpr int kSweepRestFactor = 9;
constexpr Duration kSweepRestMax = std::chrono::seconds(5);

}  // namespace

void ExpirySweep::UpdateRing(RingPtr ring) {
  ring_ = std::move(ring);
  for (const Bucket& bucket : ring_->state().buckets) {
    if (PublishesExpired(bucket) && sweeping_.insert(bucket.id).second) tasks_.Spawn(Sweep(bucket.id));
  }
}

const Bucket* ExpirySweep::ToSweep(BucketId id) const {
  const Bucket* bucket = ring_->state().FindBucket(id);
  return stopped_ || bucket == nullptr || !PublishesExpired(*bucket) ? nullptr : bucket;
}

bool ExpirySweep::IsSweeperOf(const Bucket& bucket) const {
  for (const MemberId owner : ring_->Owners(bucket.tablets.PartitionOfSlot(0))) {
    if (parts_.is_alive(owner)) return owner == parts_.self;
  }
  return false;
}

Task<void> ExpirySweep::Sweep(BucketId id) {
  Clock& clock = parts_.env.clock;
  std::string cursor;
  for (Duration pause = kSweepPause;;) {
    co_await SleepUntil(parts_.env.executor, clock.Now() + std::exchange(pause, kSweepPause));
    const Bucket* bucket = ToSweep(id);
    if (bucket == nullptr) break;
    if (!IsSweeperOf(*bucket)) continue;
    const MonotonicTime begun = clock.Now();
    absl::StatusOr<std::string> next = co_await SweepPage(bucket->name, cursor);
    if (!next.ok()) {
      parts_.env.tracer.Event(Severity::kDebug, "ExpirySweepFailed", {{"why", std::string(next.status().message())}});
      continue;
    }
    cursor = *std::move(next);
    pause =
        std::clamp(kSweepRestFactor * (clock.Now() - begun), cursor.empty() ? kSweepPause : Duration{0}, kSweepRestMax);
  }
  sweeping_.erase(id);
}

Task<absl::StatusOr<std::string>> ExpirySweep::SweepPage(std::string bucket, std::string cursor) {
  Completion<absl::StatusOr<ScanResultPage>> read;
  parts_.cluster.Scan({.bucket = bucket,
                       .cursor = std::move(cursor),
                       .bytes_max = kSweepPageBytes,
                       .with_expired = true,
                       .keys_only = true,
                       .of_majority = true},
                      [read](absl::StatusOr<ScanResultPage> page) mutable { read.Set(std::move(page)); });
  absl::StatusOr<ScanResultPage> page = co_await read;
  if (!page.ok()) co_return page.status();
  std::vector<std::string> expired;
  for (ScanRecord& record : page->records) {
    if (record.expires_at_ms.empty() || record.expires_at_ms.front() > page->now_ms) continue;
    expired.push_back(std::move(record.key));
  }
  absl::Status touched = co_await TouchKeys(&parts_.dispatcher, std::move(bucket), std::move(expired));
  if (!touched.ok()) co_return touched;
  if (page->done) page->cursor.clear();
  co_return std::move(page->cursor);
}

}  // namespace henge
