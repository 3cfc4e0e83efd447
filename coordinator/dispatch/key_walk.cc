#include "coordinator/dispatch/key_walk.h"

#include <algorithm>
#include <utility>

#include "coordinator/dispatch/command_routes.h"
#include "coordinator/dispatch/job_sending.h"
#include "coordinator/dispatch/whole_cache.h"

namespace henge {

KeyWalk::KeyWalk(DispatchCall* call, const Bucket* bucket, uint32_t from, uint32_t bytes)
    : call_(*call),
      bucket_(*bucket),
      query_{.bucket = bucket->name,
             .bytes_max = std::clamp(bytes, kPageBytesMin, kPageBytesMax),
             .patient = true,
             .keys_only = true,
             .any_owner = true,
             .of_majority = true},
      segment_(from) {
  const auto named = static_cast<int>(from / kPartitionSegments);
  const int listed = bucket_.tablets.is_ranged() ? bucket_.tablets.PartitionToResume(named) : named;
  GoTo(listed == named ? from : listed * kPartitionSegments);
  SkipOtherSlots();
}

void KeyWalk::SkipOtherSlots() {
  const SlotShare* const share = call_.slots();
  if (share == nullptr || bucket_.tablets.is_together() || done()) return;
  const uint32_t from = segment_ / kPartitionSegments;
  const std::optional<Tablet> present = bucket_.tablets.TabletIn(PartitionId(static_cast<uint16_t>(from)));
  if (!present.has_value()) return;  // The tablet has just split, and the scan will find the two new tablets by itself.
  const uint32_t slot = share->NextFrom(present->first_slot);
  const uint32_t next = slot < kPartitionCount ? bucket_.tablets.PartitionOfSlot(slot).value() : kPartitionCount;
  if (next != from) GoTo(next * kPartitionSegments);
}

void KeyWalk::GoTo(uint32_t segment) {
  segment_ = segment;
  ScanCursor cursor = CursorAtSegment(segment);
  cursor.conversions = bucket_.conversions;
  query_.cursor = SealScanCursor(cursor, call_.core().ring->cluster());
}

// Waits until a consistent set of writes that has arrived from another site is completely applied, so that the scan
// doesn't see half of a transaction (S32). Only the sequencer waits for this, and a scan bypasses the sequencer, so the
// function sends it a dummy WATCH.
Task<absl::Status> KeyWalk::AwaitStagedCut() {
  const bool has_one_writer = bucket_.role == SiteRole::kReader || bucket_.role == SiteRole::kOnlyWriter;
  if (!has_one_writer || !bucket_.tablets.is_together()) co_return absl::OkStatus();
  constexpr std::string_view kAnyKey = "k";
  ClientRequest envelope{.op = ClientOp::kQuery, .bucket = bucket_.name, .key = std::string(RouteOf(bucket_, kAnyKey))};
  envelope.patient = true;
  CommandJob job = call_.JobIn(bucket_);
  job.commands.emplace_back(1, "watch").emplace_back(kAnyKey);
  SequencedReply reply = co_await SendJob(&call_.core(), &envelope, &job, call_.deadline(), Duration{0});
  co_return ResultOfJob(job, &reply).status();
}

Task<KeyWalk::Page> KeyWalk::Next() {
  while (true) {
    Page page = co_await ReadPage();
    FollowSplits();
    if (const SlotShare* const slots = call_.slots(); page.ok() && slots != nullptr) {
      std::erase_if(*page, [slots](const ScanRecord& record) { return !slots->HasKey(record.key); });
      SkipOtherSlots();
    }
    if (page.ok() || bucket_.cache.has_value()) co_return page;
    // RESOURCE_EXHAUSTED means that the node has too many scans in flight, which is transient.
    if (absl::IsResourceExhausted(page.status()) && call_.for_redis_port()) {
      page = absl::UnavailableError(page.status().message());
    }
    const bool repeats = co_await call_.PauseToRepeat(page.status());
    if (!repeats) co_return page;
  }
}

void KeyWalk::FollowSplits() {
  if (const Bucket* const present = call_.core().ring->state().FindBucket(bucket_.id))
    bucket_.tablets = present->tablets;
}

Task<KeyWalk::Page> KeyWalk::ReadCachePage() {
  const PartitionId partition(static_cast<uint16_t>(segment_ / kPartitionSegments));
  const uint32_t bytes = std::exchange(query_.bytes_max, std::min(2 * query_.bytes_max, kPageBytesMax));
  Page page = co_await ListCache(&call_, &bucket_, bytes / (kPageBytesMax / CacheQuestion::kKeysMax), &segment_);
  FollowSplits();
  if (bucket_.tablets.MayHaveSplit(partition)) co_return TabletSplitError();
  co_return page;
}

Task<KeyWalk::Page> KeyWalk::ReadPage() {
  DispatchCore& core = call_.core();
  const absl::Status is_whole = co_await AwaitStagedCut();
  if (!is_whole.ok()) co_return is_whole;
  query_.budget = call_.deadline() - core.env.clock.Now();
  if (query_.budget <= Duration{0}) co_return absl::DeadlineExceededError("the time ran out before all keys were read");
  if (bucket_.cache.has_value()) co_return co_await ReadCachePage();
  Completion<absl::StatusOr<ScanResultPage>> read;
  core.cluster.Scan(query_, [read](absl::StatusOr<ScanResultPage> page) mutable { read.Set(std::move(page)); });
  absl::StatusOr<ScanResultPage> page = co_await read;
  // The query identifies the bucket by name. If the bucket was dropped meanwhile, the page or the refusal of its cursor
  // may come from another bucket that has taken the name. The scan's own NOT_FOUND may suggest another bucket's name.
  const bool may_be_of_other = page.ok() || absl::IsInvalidArgument(page.status());
  if (absl::IsNotFound(page.status()) || (may_be_of_other && core.ring->state().IsDropped(bucket_.id)))
    co_return absl::NotFoundError("the bucket was dropped");
  if (!page.ok()) co_return page.status();
  call_.NoteProgress(/*exclusive=*/!page->below_quorum);
  query_.cursor = std::move(page->cursor);
  // Buckets may share a partition. The page size doesn't grow while pages end among another bucket's records, because
  // small pages skip those records more cheaply.
  const uint32_t bytes_max = page->passed_others ? query_.bytes_max : kPageBytesMax;
  query_.bytes_max = std::min(2 * query_.bytes_max, bytes_max);
  segment_ = page->segments_done;
  co_return std::move(page->records);
}

}  // namespace henge
