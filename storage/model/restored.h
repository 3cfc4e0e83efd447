// How the records of a backup get into a cluster without bringing back what was deleted since (P42).
//
// Pure. A backup's record is old content. The eras of reaping (P21, P22) prove whether its versions may still count. As
// long as a partition's floor is not above the stamp, each later delete still has its tombstone there, and the merge
// heeds it. A bucket without a past needs no proof.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/model/ring/cluster_state.h"
#include "core/model/versions/object.h"
#include "storage/model/backup_manifest.h"

namespace henge {

// The bucket that takes the records of a backup.
enum class RestoreInto : uint8_t {
  // The bucket that they are from. Later writes and deletes win.
  kSame = 1,
  // A bucket that was made for them, so that nothing was ever deleted there.
  kNew = 2,
  // Another bucket, which is empty. Its partitions must never have had a round of reaping.
  kEmpty = 3,
  // As kSame. But where the proof fails, a key without any record comes back, at the risk that it was deleted.
  kSameUndeleting = 4,
};

// The stamp under which the owners get a record. `read` is the partition's era in the backup, `now` the present one.
Era RestoreStamp(RestoreInto into, Era read, Era now);

// Whether `now` is a later state of the cluster of `parts`. A cluster that was made anew from the same settings is
// another one: none of its members has an old store.
bool IsSameCluster(std::span<const BackupManifest> parts, const ClusterState& now);

// FAILED_PRECONDITION if a cluster at the level `of_cluster` can't take the bucket `from` of a backup.
absl::Status CheckLevelOfRecords(const Bucket& from, ReleaseLevel of_backup, ReleaseLevel of_cluster);

// Whether `to` looks like the bucket `from` of a backup after one or more conversions. Without the line of `to`, only
// other tablets show that.
bool MayBeConverted(const Bucket& from, const Bucket& to);
// Returns the ids that the bucket has had between `from` and `to`. It succeeds only if conversions alone lead from one
// to the other. A flush also leaves a dropped id behind, so the conversions must account for all dropped ids.
// FAILED_PRECONDITION if they don't, and NOT_FOUND if `from` was dropped.
absl::StatusOr<std::vector<BucketId>> TraceConversions(const ClusterState& then, const Bucket& from,
                                                       const ClusterState& now, const Bucket& to);
absl::Status DroppedSinceBackup(const std::string& bucket);
absl::Status PerhapsFlushedSinceBackup(const std::string& bucket);
// The end of a message about a merge that might bring deleted keys back.
std::string WaysAroundMerge(const std::string& bucket);

// The same versions, minted by other stores: for all buckets but the one that they are from. There no node has minted
// them. One that met versions of its present run would conclude that it has lost data (P7). All records of a bucket get
// the same other stores, so that their merges stay what they were.
Object WithOtherStores(const Object& object, ClusterId cluster, BucketId bucket);

// The record of a linearizable key for another bucket, under a ballot below all terms. Its ballot came from promises
// that the cluster may not know, and would hide later writes (T20).
Object BeforeAllTerms(Object record);

}  // namespace henge
