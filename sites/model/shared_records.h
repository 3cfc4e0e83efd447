// Between the records on a link and those of this site's store.
//
// Pure.
#pragma once

#include <optional>
#include <vector>

#include "core/model/messages/messages.h"
#include "core/model/ring/cluster_state.h"
#include "sites/model/link_message.h"
#include "sites/model/staged_cuts.h"

namespace henge {

// The record's name at this site. None if its bucket is dropped or not known yet, or if it can't be a record's.
std::optional<RecordKey> LocalName(const ClusterState& state, PartitionId partition, const SharedRecord& record);
// Those that have such a name, each once. Heads come first, so that a sequencer knows the pages that follow.
std::vector<ScannedRecord> LocalRecords(const ClusterState& state, Parcel parcel);
// A dropped bucket counts as known.
absl::Status CheckKnowsBuckets(const ClusterState& state, const Parcel& parcel);

// Whether the bucket is typed and shared, and may have keys in the partition.
inline bool SharesTypedKeysIn(const Bucket& bucket, PartitionId partition) {
  return bucket.typed && bucket.shared() && bucket.tablets.Uses(partition);
}
// Any such bucket, or null.
const Bucket* FindTypedShareIn(const ClusterState& state, PartitionId partition);
// Returns the buckets that would show half of a complete cut while it is applied. Buckets that only this site writes
// count too, because the cut may have the last writes of a former home (S32).
std::vector<BucketId> BucketsAwaiting(const StagedCut& cut, const ClusterState& state, PartitionId partition);
// Whether the records with this id are heads or pages of a shared bucket.
inline bool IsTypedShare(const ClusterState& state, BucketId id) {
  const Bucket* const bucket = state.FindShared(id);
  return bucket != nullptr && bucket->typed;
}

}  // namespace henge
