// The part of the ScanCoordinator that keeps a scan's cursor in line with the tablets of its bucket.
#include <utility>

#include "coordinator/scan/scan_coordinator.h"
#include "coordinator/scan/scan_parts.h"
#include "core/model/ring/stored_key.h"
#include "core/runtime/timer_await.h"

namespace henge {
namespace {

constexpr Duration kPausedTabletPollInterval = std::chrono::milliseconds(5);

}  // namespace

// Moves the scan's cursor into a current tablet of its bucket. Waits first while a tablet is paused for a split: the
// split may be complete on other nodes, and the cursor may already name one of the new tablets.
Task<absl::Status> ScanCoordinator::EnterTablet(Scan* scan) {
  for (;;) {
    if (const Bucket* const bucket = ring_->state().FindBucket(scan->bucket)) scan->tablets = bucket->tablets;
    const TabletSplit* const split = scan->tablets.split();
    if (split == nullptr || split->pause == 0) break;
    if (draining_ || clock_.Now() >= scan->deadline)
      co_return absl::UnavailableError("a tablet is paused for its split: try again in a moment");
    co_await SleepUntil(loop_, clock_.Now() + kPausedTabletPollInterval);
  }
  scan->cursor = scan->share.Confine(InListedTablet(std::move(scan->cursor), scan->tablets), scan->tablets);
  // Confine() may have moved the cursor to the start of the range that this scan covers (`share`). That start may lie
  // in another tablet, so the cursor is adjusted again.
  scan->cursor = InListedTablet(std::move(scan->cursor), scan->tablets);
  if (scan->cursor.partition == kPartitionCount) co_return absl::OkStatus();
  const std::string_view tag = PartitionTag(PartitionId(static_cast<uint16_t>(scan->cursor.partition)));
  scan->prefix.replace(0, std::exchange(scan->tag, tag).size(), tag);
  co_return absl::OkStatus();
}

void ScanCoordinator::EndPage(const Scan& scan, ScanCursor at, ScanResultPage* page) const {
  at = scan.share.Confine(std::move(at), scan.tablets);
  at.is_of_together = scan.tablets.is_together() && ring_->state().level >= kLevelOfSwaps;
  at.conversions = scan.conversions;
  at.passed = scan.cursor.passed;
  page->done = at.partition == kPartitionCount;
  page->partitions_done = static_cast<uint32_t>(at.partition);
  page->segments_done = RingSegmentOf(at);
  // Clients show `partitions_done` as their progress. A tablet's partition number says nothing about progress, so for
  // tablets that are ranges of slots the field gets the number of finished slots.
  const std::optional<Tablet> tablet = scan.tablets.TabletIn(PartitionId(static_cast<uint16_t>(at.partition)));
  if (scan.tablets.is_ranged() && tablet.has_value())
    page->partitions_done =
        tablet->first_slot + tablet->slots() * (page->segments_done % kPartitionSegments) / kPartitionSegments;
  page->partitions_done = scan.share.Progress(page->partitions_done, page->segments_done % kPartitionSegments);
  page->cursor = SealScanCursor(at, ring_->cluster(), scan.share.part());
  if (ring_->state().level >= kLevelOfBucketScans) page->cursor = WithScanScope(scan.scope, page->cursor);
}

}  // namespace henge
