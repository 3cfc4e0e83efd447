#include "sites/shard/shard_core.h"

#include "core/model/ring/fence.h"
#include "core/model/ring/slot.h"
#include "replica/replica.h"

namespace henge {

std::optional<RecordKey> LocalName(const ClusterState& state, PartitionId partition, const SharedRecord& record) {
  const Bucket* const bucket = state.FindBucket(record.share);
  if (bucket == nullptr || (record.is_page && !bucket->typed)) return std::nullopt;
  const BucketId id = record.is_page ? PageBucketOf(bucket->id) : bucket->id;
  if (!CheckKeyIn(id, record.key).ok() || PartitionOf(record.key) != partition) return std::nullopt;
  return RecordKey{partition, id, record.key};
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
