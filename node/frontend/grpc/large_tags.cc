#include "node/frontend/grpc/large_tags.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/model/ring/slot.h"
#include "core/model/ring/stored_key.h"
#include "core/model/tablets/large_partitions.h"

namespace henge {
namespace {

// A partition is large from this size on, which is also this part of the default limits.tablet_size.
constexpr uint64_t kLargeTagBytes = uint64_t{64} << 20;
constexpr uint64_t kLargeTagPartOfTablet = 32;
// It must also have so many times the average size. Where all partitions are large, none is a problem.
constexpr uint64_t kLargeTagTimesAverage = 64;
constexpr size_t kLargeTagsMax = 32;
// The store orders a partition's records by a hash, so the first records are a fair sample.
constexpr size_t kTagSampleBytes = size_t{2} << 20;
constexpr Duration kTagSampleWait = std::chrono::milliseconds(500);
// A partition is sampled again after kTagSampleLife, or once its size has changed by 1/kChangedPartOfPartition.
constexpr Duration kTagSampleLife = std::chrono::minutes(10);
constexpr uint64_t kChangedPartOfPartition = 8;

bool IsHomeOfBucket(const ClusterState& state, PartitionId partition) {
  return std::ranges::any_of(state.buckets, [partition](const Bucket& bucket) {
    return bucket.tablets.is_together() && bucket.tablets.Uses(partition);
  });
}

}  // namespace

LargeTags::LargeTags(Node& node, StoreEngine& engine, const Clock& clock, uint64_t tablet_bytes_max)
    : node_(node),
      engine_(engine),
      clock_(clock),
      bytes_min_(std::clamp(kLargeTagBytes, tablet_bytes_max / kLargeTagPartOfTablet, tablet_bytes_max)) {}

void LargeTags::Find(Done done) {
  const RingPtr ring = node_.ring();
  const OwnedSizes owned = OwnedSizes::Of(*ring, node_.self(), [this, &ring](PartitionId partition) {
    const uint64_t bytes = engine_.EstimateBytes(partition);
    return bytes < bytes_min_ ? bytes : bytes - std::min(bytes, BytesOfTablets(engine_, ring->state(), partition));
  });
  large_ = owned.Largest(std::max(bytes_min_, kLargeTagTimesAverage * owned.Average()), kLargeTagsMax);
  const MonotonicTime now = clock_.Now();
  if (reading_ == 0) {
    std::erase_if(samples_, [this, now](const auto& one) {
      const Sample& sample = one.second;
      const auto large = large_.find(one.first);
      if (large == large_.end() || now > sample.began + kTagSampleLife) return true;
      const uint64_t change = std::max(large->second, sample.bytes) - std::min(large->second, sample.bytes);
      return change > sample.bytes / kChangedPartOfPartition;
    });
    for (const auto& [partition, bytes] : large_) {
      if (!samples_.contains(partition)) Begin(partition, bytes);
    }
    answer_by_ = now + kTagSampleWait;
    if (reading_ > 0) node_.executor(0).RunAt(answer_by_, [this] { AnswerAll(); });
  }
  waiting_.push_back(std::move(done));
  if (reading_ == 0 || now >= answer_by_) AnswerAll();
}

void LargeTags::Begin(PartitionId partition, uint64_t bytes) {
  ++reading_;
  engine_.Scan(partition, "", kTagSampleBytes, node_.executor(0),
               [this, partition, bytes](const absl::StatusOr<StoreEngine::Page>& page) {
                 // The next Find() repeats a sample that has failed.
                 if (page.ok()) {
                   samples_[partition] = {.bytes = bytes, .began = clock_.Now()};
                   Evaluate(node_.ring()->state(), *page, &samples_[partition]);
                 }
                 if (--reading_ == 0) AnswerAll();
               });
}

void LargeTags::Evaluate(const ClusterState& state, const StoreEngine::Page& page, Sample* sample) {
  std::map<std::pair<BucketId, std::string>, uint64_t> of_tags;
  uint64_t all = 0;
  uint64_t tagged = 0;
  for (const auto& [key, record] : page.items) {
    const Bucket* const bucket = state.FindBucket(ListedBucketOf(key.bucket));
    if (key.bucket == kPromiseBucket || (bucket != nullptr && bucket->tablets.is_ranged())) continue;
    const uint64_t bytes = key.key.size() + record.object.size();
    all += bytes;
    const std::optional<PageName> name = ParsePageKey(key);
    if (bucket == nullptr || bucket->tablets.is_together() || !name.has_value()) continue;
    tagged += bytes;
    of_tags[{bucket->id, std::string(HashTag(name->head.key))}] += bytes;
  }
  if (tagged == 0) return;
  const auto most = std::ranges::max_element(of_tags, {}, [](const auto& one) { return one.second; });
  sample->share = static_cast<double>(tagged) / static_cast<double>(all);
  sample->bucket = most->first.first;
  if (2 * most->second > tagged) sample->tag = most->first.second;
}

void LargeTags::AnswerAll() {
  const RingPtr ring = node_.ring();
  std::vector<LargeSlot> slots;
  for (const auto& [partition, bytes] : large_) {
    const auto found = samples_.find(partition);
    if (found == samples_.end()) {
      if (!IsHomeOfBucket(ring->state(), partition)) slots.push_back({"", partition.value(), "", bytes});
      continue;
    }
    const Sample& sample = found->second;
    const Bucket* const bucket = ring->state().FindBucket(sample.bucket);
    const auto of_tags = static_cast<uint64_t>(static_cast<double>(bytes) * sample.share);
    if (bucket != nullptr && of_tags >= bytes_min_)
      slots.push_back({bucket->name, partition.value(), sample.tag, of_tags});
  }
  std::ranges::stable_sort(slots, std::greater(), &LargeSlot::bytes);
  for (Done& done : std::exchange(waiting_, {})) done(slots);
}

void ReportLargeSlots(const std::vector<LargeSlot>& slots, const BucketFilter& readable, v1::NodeStatusReply* reply) {
  if (!readable) return;
  for (const LargeSlot& slot : slots) {
    const bool is_readable = !slot.bucket.empty() && readable(slot.bucket);
    // A split that waits for this slot would name it, too.
    const v1::SplitProgress& split = reply->split();
    const bool waits =
        split.bucket() == slot.bucket && split.first_slot() == slot.slot && split.last_slot() == slot.slot;
    if (!is_readable && waits) reply->clear_split();
    if (!is_readable && !readable(kAllBuckets)) continue;
    v1::LargeSlot* const out = reply->add_large_slots();
    out->set_slot(slot.slot);
    out->set_bytes(slot.bytes);
    if (!is_readable) continue;
    out->set_bucket(slot.bucket);
    out->set_tag(slot.tag);
  }
}

}  // namespace henge
