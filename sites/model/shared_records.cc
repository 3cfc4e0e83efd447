#include "sites/model/shared_records.h"

#include <algorithm>

#include "core/model/ring/fence.h"
#include "core/model/ring/slot.h"

namespace henge {

std::optional<RecordKey> LocalName(const ClusterState& state, PartitionId partition, const SharedRecord& record) {
  const Bucket* const bucket = state.FindBucket(record.share);
  if (bucket == nullptr || (record.is_page && !bucket->typed)) return std::nullopt;
  const BucketId id = record.is_page ? PageBucketOf(bucket->id) : bucket->id;
  if (!CheckKeyIn(id, record.key).ok() || PartitionOf(record.key) != partition) return std::nullopt;
  return RecordKey{partition, id, record.key};
}

std::vector<ScannedRecord> LocalRecords(const ClusterState& state, Parcel parcel) {
  std::vector<ScannedRecord> records;
  for (SharedRecord& record : parcel.records) {
    std::optional<RecordKey> name = LocalName(state, parcel.partition, record);
    if (name.has_value()) records.push_back({*std::move(name), std::move(record.object)});
  }
  std::ranges::sort(records, {}, &ScannedRecord::key);
  const auto is_twin = [](const ScannedRecord& one, const ScannedRecord& other) { return one.key == other.key; };
  records.erase(std::unique(records.begin(), records.end(), is_twin), records.end());
  return records;
}

absl::Status CheckKnowsBuckets(const ClusterState& state, const Parcel& parcel) {
  const auto is_known = [&state](const SharedRecord& record) { return state.sites.map.Find(record.share) != nullptr; };
  if (std::ranges::all_of(parcel.records, is_known)) return absl::OkStatus();
  return absl::UnavailableError("a member there has yet to learn of a shared bucket");
}

std::vector<BucketId> BucketsAwaiting(const StagedCut& cut, const ClusterState& state, PartitionId partition) {
  std::vector<BucketId> buckets = cut.buckets;
  for (const Bucket& bucket : state.buckets) {
    if (bucket.role == SiteRole::kOnlyWriter && SharesTypedKeysIn(bucket, partition)) buckets.push_back(bucket.id);
  }
  return buckets;
}

const Bucket* FindTypedShareIn(const ClusterState& state, PartitionId partition) {
  for (const Bucket& bucket : state.buckets) {
    if (SharesTypedKeysIn(bucket, partition)) return &bucket;
  }
  return nullptr;
}

}  // namespace henge
