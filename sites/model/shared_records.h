// Converts between the records on a link and the records of this site's store.
//
// The functions are pure.
#pragma once

#include <optional>
#include <vector>

#include "core/model/messages/messages.h"
#include "core/model/ring/cluster_state.h"
#include "sites/model/link_message.h"
#include "sites/model/staged_cuts.h"

namespace henge {

// Returns the record's key at this site. Returns nullopt if its bucket is dropped or not known yet, or if the key is
// invalid.
std::optional<RecordKey> LocalName(const ClusterState& state, PartitionId partition, const SharedRecord& record);
// Returns the parcel's records that have a LocalName(), without duplicates. Each collection's main record comes before
// its pages, because the sequencer learns from that record which pages exist.
std::vector<ScannedRecord> LocalRecords(const ClusterState& state, Parcel parcel);
// Returns OK if the site map lists the bucket of each record in `parcel`. A dropped bucket counts as listed.
absl::Status CheckKnowsBuckets(const ClusterState& state, const Parcel& parcel);

// Returns true if `bucket` is typed and shared, and may have keys in `partition`.
inline bool SharesTypedKeysIn(const Bucket& bucket, PartitionId partition) {
  return bucket.typed && bucket.shared() && bucket.tablets.Uses(partition);
}
// Returns any typed, shared bucket that may have keys in `partition`, or null.
const Bucket* FindTypedShareIn(const ClusterState& state, PartitionId partition);
// Returns the buckets whose commands must wait while `cut` is applied, because they would see only half of its changes.
// That includes buckets that only this site writes, because the cut may bring the last writes of their former home site
// (S32).
std::vector<BucketId> BucketsAwaiting(const StagedCut& cut, const ClusterState& state, PartitionId partition);
// Returns true if the records with bucket id `id` belong to a typed, shared bucket. `id` may also be the id under which
// that bucket stores the pages of its collections.
inline bool IsTypedShare(const ClusterState& state, BucketId id) {
  const Bucket* const bucket = state.FindShared(id);
  return bucket != nullptr && bucket->typed;
}

}  // namespace henge
