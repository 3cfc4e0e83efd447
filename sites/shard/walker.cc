#include "sites/shard/walker.h"

#include "core/model/ring/slot.h"
#include "core/model/trees/recovery.h"
#include "core/runtime/timer_await.h"
#include "replica/background_budget.h"
#include "sites/shard/shipment.h"
#include "storage/records/key_format.h"

namespace henge {
namespace {

constexpr size_t kPassPartitionsMax = 2048;
constexpr size_t kChunksUnderWayMax = 8;
constexpr size_t kWalkPageBytes = size_t{128} << 10;
constexpr Duration kWalkPause = std::chrono::milliseconds(250);
// How long the other owners wait for the first live owner to announce that it is comparing the marked segments with the
// other site.
constexpr Duration kWalkHeadStart = std::chrono::milliseconds(1500);

MarkedSegments SegmentsBelow(size_t segment) { return ~(MarkedSegments().set() << segment); }

}  // namespace

void Walker::Walk(const FeedPtr& feed) {
  for (size_t index = 0; index < kMarkKinds; ++index) {
    const auto kind = static_cast<MarkKind>(index);
    if (feed->walks[index] || feed->marks[index].empty() || core_.now() < feed->walk_from[index]) continue;
    feed->walk_from[index] = core_.now() + kWalkPause;
    std::vector<PartitionId> partitions = feed->marks[index].BeginWalk(
        kPassPartitionsMax,
        [&](PartitionId partition, const Marks::Mark& mark) { return IsReady(*feed, kind, partition, mark); });
    if (!partitions.empty()) tasks_.Spawn(Run(feed, kind, std::move(partitions)));
  }
  const bool walks =
      feed->walks[static_cast<size_t>(MarkKind::kOwn)] || feed->walks[static_cast<size_t>(MarkKind::kRelay)];
  if (walks) feed->walked_until = core_.now() + 2 * kWalkPause;
}

bool Walker::IsReady(const Feed& feed, MarkKind kind, PartitionId partition, const Marks::Mark& mark) const {
  if (core_.recovery.IsRecovering(partition) || core_.books.doubts.Has(partition)) return false;
  const MemberId shipper = core_.ShipperOf(partition);
  if (kind == MarkKind::kCheck || shipper == core_.self || core_.engine.ReadRoot(partition) == 0) return true;
  const auto told = feed.others.find(shipper);
  const MonotonicTime now = core_.now();
  return now >= std::max(mark.at, feed.link.up_since) + kWalkHeadStart &&
         (told == feed.others.end() || now >= told->second.walks_until);
}

Task<void> Walker::Run(FeedPtr feed, MarkKind kind, std::vector<PartitionId> partitions) {
  const auto index = static_cast<size_t>(kind);
  feed->walks[index] = true;
  // An empty commit waits until all earlier writes are durable. That is needed because a scan sees only durable
  // records, and the writes for which the segments were marked may still be in flight.
  Completion<absl::Status> behind_writes;
  core_.engine.CommitNotes({}, Sync::kLater, core_.env.executor,
                           [behind_writes](absl::Status status) mutable { behind_writes.Set(std::move(status)); });
  const absl::Status durable = co_await behind_writes;
  Pass pass{feed, kind};
  for (size_t i = 0; i < partitions.size() && durable.ok() && core_.IsOpen(*feed); ++i)
    co_await Scan(&pass, partitions[i]);
  co_await SendOpen(&pass, /*under_way=*/0);
  feed->marks[index].EndWalk();
  feed->walks[index] = false;
  if (!pass.failed.empty()) feed->walk_from[index] = core_.now() + 4 * kWalkPause;
}

Task<void> Walker::Scan(Pass* pass, PartitionId partition) {
  MarkedSegments left = pass->feed->MarksOf(pass->kind).Walked(partition);
  MarkedSegments empty;
  const PartitionTree tree = core_.engine.ReadTree(partition);
  for (size_t segment = 0; segment < left.size(); ++segment)
    empty[segment] = tree.leaf(static_cast<uint8_t>(segment)) == 0;
  // Typed records are skipped once the CutSender ships them. It tracks their segments separately, in `cut_marks`.
  const bool skips_typed = pass->kind == MarkKind::kOwn && core_.sites().uses_cuts();
  const auto is_versioned = [](const Bucket& bucket) { return bucket.shared() && !bucket.typed; };
  if (skips_typed && std::ranges::none_of(core_.ring->state().buckets, is_versioned)) empty.set();
  pass->open.finished.emplace_back(partition, left & empty);
  left &= ~empty;
  std::string cursor;
  while (left.any() && core_.IsOpen(*pass->feed)) {
    size_t next = 0;
    while (!left[next]) ++next;
    cursor = std::max(cursor, SegmentBegin({partition, static_cast<uint8_t>(next)}));
    Completion<absl::StatusOr<StoreEngine::Page>> reading;
    core_.engine.Scan(partition, cursor, kWalkPageBytes, core_.env.executor,
                      [reading](absl::StatusOr<StoreEngine::Page> page) mutable { reading.Set(std::move(page)); });
    absl::StatusOr<StoreEngine::Page> page = co_await reading;
    if (!page.ok()) co_return void(pass->failed.insert(partition));
    size_t bytes = 0;
    for (auto& [key, record] : page->items) {
      bytes += key.key.size() + record.object.size();
      if (!left[SegmentOf(key.bucket, key.key)] || core_.ring->state().FindShared(key.bucket) == nullptr) continue;
      if (core_.ring->state().IsDropped(key.bucket, key.partition)) continue;
      if (skips_typed && core_.TravelsInCuts(key.bucket)) continue;
      pass->open.bytes += key.key.size() + record.object.size();
      pass->open.keys.push_back(std::move(key));
    }
    cursor = std::move(page->cursor);
    const MarkedSegments passed = page->done ? left : left & SegmentsBelow(LeafOfKey(cursor).segment);
    if (passed.any()) pass->open.finished.emplace_back(partition, passed);
    left &= ~passed;
    const size_t bytes_max =
        std::min(kShipmentBytesMax, std::max(pass->feed->pipe.window_bytes() / 4, kWalkPageBytes / 2));
    if (pass->open.keys.size() >= kShipmentRecordsMax || pass->open.bytes >= bytes_max)
      co_await SendOpen(pass, kChunksUnderWayMax);
    const Duration wait = core_.budget.Take(bytes, core_.now());
    if (wait > Duration{0}) co_await SleepUntil(core_.env.executor, core_.now() + wait);
  }
}

// The chunks' answers are processed in the order of sending. A segment may span several chunks, and is done only when
// all of them are.
Task<void> Walker::SendOpen(Pass* pass, size_t under_way) {
  Chunk& chunk = pass->sent.emplace_back(std::exchange(pass->open, {}));
  tasks_.Spawn(Offer(pass->feed, pass->kind, std::move(chunk.keys), chunk.failed));
  while (pass->sent.size() > under_way || (!pass->sent.empty() && pass->sent.front().failed.is_set())) {
    const Chunk oldest = std::move(pass->sent.front());
    pass->sent.pop_front();
    std::set<PartitionId> failed = co_await oldest.failed;
    pass->failed.merge(failed);
    for (const auto& [partition, segments] : oldest.finished) {
      if (!pass->failed.contains(partition)) pass->feed->MarksOf(pass->kind).End(partition, segments);
    }
    keeper_.NoteWalked();
    core_.on_progress();
  }
}

Task<void> Walker::Offer(FeedPtr feed, MarkKind kind, std::vector<RecordKey> keys,
                         Completion<std::set<PartitionId>> failed) {
  const size_t records = keys.size();
  std::set<PartitionId> ended = co_await ShipRecords(&core_, feed, std::move(keys),
                                                     kind == MarkKind::kCheck ? ShipWay::kCheck : ShipWay::kOfferFirst);
  feed->metrics.walked += records;
  failed.Set(std::move(ended));
}

}  // namespace henge
