#include "coordinator/swaps/large_tablets.h"

#include <algorithm>
#include <chrono>

#include "core/model/ring/stored_key.h"
#include "core/model/tablets/slot_sizes.h"

namespace henge {
namespace {

// Limits on the size of one sample. The store orders a partition's records by a hash, so the first records are a fair
// sample.
constexpr uint64_t kSampledBytesMax = uint64_t{64} << 20;
constexpr size_t kSampledRecordsMax = 200'000;
constexpr uint32_t kSamplePageBytes = uint32_t{256} << 10;
constexpr Duration kSamplePageTime = std::chrono::seconds(5);
// A tablet is sampled again after kSampleLife, or once its size has changed by 1/kChangedPartOfTablet.
constexpr Duration kSampleLife = std::chrono::minutes(10);
constexpr uint64_t kChangedPartOfTablet = 8;
// A split copies the whole tablet. That is worthwhile only if the smaller new tablet gets at least the tablets' size
// limit divided by this number.
constexpr uint64_t kSmallestPartOfLimit = 8;

struct TabletSample {
  SlotSizes sizes;  // The bytes of each slot. Counts only the buckets that have exactly this tablet.
  // The sampled bytes of all buckets with tablets in the partition. A tablet's size is measured in the same way.
  uint64_t bytes = 0;

  void Add(const ClusterState& state, const Tablet& tablet, const ScannedRecord& record) {
    const Bucket* const bucket = state.FindBucket(ListedBucketOf(record.key.bucket));
    if (bucket == nullptr || !bucket->tablets.is_ranged() || !bucket->tablets.Uses(tablet.partition)) return;
    const uint64_t size = record.key.key.size() + record.object.size();
    bytes += size;
    const std::optional<PageName> name = ParsePageKey(record.key);
    if (!name.has_value() || bucket->tablets.TabletIn(tablet.partition) != tablet) return;
    const std::string_view key = ClientKey(*bucket, name->head.key);
    if (bucket->tablets.PartitionOfKey(key) == tablet.partition) sizes.Add(bucket->id, key, size);
  }
};

}  // namespace

Task<void> LargeTablets::Update(RingPtr ring) {
  std::vector<Finding> found;
  for (const Bucket& bucket : ring->state().buckets) {
    if (!bucket.tablets.is_ranged() || bucket.shared() || bucket.cache.has_value()) continue;
    for (const Tablet& tablet : bucket.tablets.listed()) {
      const std::span<const MemberId> owners = ring->Owners(tablet.partition);
      if (owners.empty() || owners.front() != parts_.self) continue;
      const uint64_t bytes = bytes_of_(tablet.partition);
      if (bytes <= bytes_max_ || std::ranges::count(found, tablet, &Finding::tablet) > 0) continue;
      if (const Finding* const current = FindCurrent(tablet, bytes); current != nullptr) {
        found.push_back(*current);
        found.back().bucket = bucket.id;
        continue;
      }
      Finding finding{bucket.id, tablet, bytes, parts_.env.clock.Now()};
      // A failed sample is retried by the next update.
      const absl::Status sampled = co_await Sample(ring, &finding);
      if (sampled.ok()) found.push_back(std::move(finding));
    }
  }
  std::ranges::stable_sort(found, std::greater(), &Finding::bytes);
  findings_ = std::move(found);
}

const LargeTablets::Finding* LargeTablets::FindCurrent(const Tablet& tablet, uint64_t bytes) const {
  const auto known = std::ranges::find(findings_, tablet, &Finding::tablet);
  if (known == findings_.end() || parts_.env.clock.Now() > known->sampled_at + kSampleLife) return nullptr;
  const uint64_t change = std::max(bytes, known->bytes) - std::min(bytes, known->bytes);
  return change < known->bytes / kChangedPartOfTablet ? &*known : nullptr;
}

Task<absl::Status> LargeTablets::Sample(RingPtr ring, Finding* finding) const {
  const PartitionId partition = finding->tablet.partition;
  ScanRequest scan{.partition = partition,
                   .epoch = ring->Epoch(partition),
                   .cursor = {},
                   .bytes_max = kSamplePageBytes,
                   .for_exchange = true,  // Includes the pages of collections.
                   .era = parts_.era(partition)};
  TabletSample sample;
  for (size_t records = 0; records < kSampledRecordsMax && sample.bytes < kSampledBytesMax;) {
    const auto reading = parts_.Call(parts_.self, scan, parts_.env.clock.Now() + kSamplePageTime);
    absl::StatusOr<PeerReply> reply = co_await reading;
    auto* const page = reply.ok() ? std::get_if<ScanReply>(&*reply) : nullptr;
    if (page == nullptr || parts_.stopped) co_return absl::UnavailableError(reply.status().message());
    for (const ScannedRecord& record : page->items) sample.Add(ring->state(), finding->tablet, record);
    if (page->done) break;
    records += std::max<size_t>(page->items.size(), 1);
    scan.cursor = std::move(page->cursor);
  }
  const double scale = static_cast<double>(finding->bytes) / static_cast<double>(std::max<uint64_t>(sample.bytes, 1));
  const auto scaled = [scale](uint64_t bytes) { return static_cast<uint64_t>(static_cast<double>(bytes) * scale); };
  const std::optional<SlotSizes::Division> division = sample.sizes.BestDivision();
  const std::optional<SlotSizes::Slot> slot = sample.sizes.Largest();
  if (division.has_value() && scaled(division->smaller_bytes) >= bytes_max_ / kSmallestPartOfLimit) {
    finding->middle = division->middle;
  } else if (slot.has_value() && scaled(slot->bytes) > bytes_max_ / 2) {
    finding->large_slot = {ring->state().FindBucket(slot->bucket)->name, slot->number, slot->tag, scaled(slot->bytes)};
  }
  co_return absl::OkStatus();
}

}  // namespace henge
