#include "storage/model/restored.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/byte_codec.h"
#include "core/base/hash.h"
#include "core/model/versions/object_builder.h"

namespace henge {
namespace {

constexpr uint64_t kStoreSeed = 0x6261636b00000000;

Actor InOtherStore(Actor actor, uint64_t seed) {
  char bytes[8];
  PutFixed64(bytes, actor.store.value());
  const uint64_t store = Hash64({bytes, sizeof(bytes)}, seed);
  actor.store = StoreId(store != 0 ? store : 1);
  return actor;
}

}  // namespace

Era RestoreStamp(RestoreInto into, Era read, Era now) {
  switch (into) {
    case RestoreInto::kSame:
    case RestoreInto::kSameUndeleting:
      return read;
    case RestoreInto::kNew:
      return now;
    case RestoreInto::kEmpty:
      break;
  }
  return Era(0);
}

bool IsSameCluster(std::span<const BackupManifest> parts, const ClusterState& now) {
  return std::any_of(parts.begin(), parts.end(), [&now](const BackupManifest& part) {
    if (part.state.origin() != now.origin()) return false;
    // Changes have random numbers. They tell a cluster whose disks were all replaced, one after the other.
    const bool follows = !part.state.changes.empty() && std::ranges::count(now.changes, part.state.changes.back()) > 0;
    return follows || now.FindMemberByStore(part.store) != nullptr;
  });
}

absl::Status CheckLevelOfRecords(const Bucket& from, ReleaseLevel of_backup, ReleaseLevel of_cluster) {
  const std::string bucket = absl::StrCat("the bucket ", from.name, " of this backup");
  if (from.typed || from.linearizable()) return CheckFeature(bucket, kLevelOfTerms, of_cluster);
  // Records that list retried writes must not enter a cluster that can still go back to a release without them (P62).
  return of_backup < kLevelOfAttempts ? absl::OkStatus() : CheckFeature(bucket, kLevelOfAttempts, of_cluster);
}

bool MayBeConverted(const Bucket& from, const Bucket& to) {
  if (from.name != to.name || from.id == to.id || !from.typed || !to.typed || to.cache.has_value()) return false;
  const bool is_converted_in_line = to.first_id == from.lasting_id() && to.conversions != from.conversions;
  return is_converted_in_line || !from.tablets.HasTabletsOf(to.tablets);
}

absl::Status DroppedSinceBackup(const std::string& bucket) {
  return absl::NotFoundError(absl::StrCat("bucket ", bucket, " was dropped since the backup"));
}

absl::StatusOr<std::vector<BucketId>> TraceConversions(const ClusterState& then, const Bucket& from,
                                                       const ClusterState& now, const Bucket& to) {
  if (from.lasting_id() != to.lasting_id() || !to.IsConvertedSince(from)) return DroppedSinceBackup(from.name);
  std::vector<BucketId> between;
  // A conversion that was under way had its id already.
  const BucketSwap* const swap = then.FindSwap(from.id);
  if (swap != nullptr && swap->copy.has_value() && swap->copy->id != to.id) between.push_back(swap->copy->id);
  for (uint32_t number = then.next_bucket_id.value(); number < to.id.value(); ++number) {
    const BucketId id(number);
    if (now.IsDropped(id) && std::ranges::count(now.buckets, id, &Bucket::first_id) == 0) between.push_back(id);
  }
  // Conversions are counted from kLevelOfTablets on.
  const uint32_t conversions = std::max<uint32_t>(to.conversions - from.conversions, 1);
  if (between.size() >= conversions) return PerhapsFlushedSinceBackup(from.name);
  return between;
}

absl::Status PerhapsFlushedSinceBackup(const std::string& bucket) {
  return absl::FailedPreconditionError(
      absl::StrCat("bucket ", bucket, " was converted since the backup, and may have been flushed too, so a merge ",
                   "could bring deleted keys back. ", WaysAroundMerge(bucket)));
}

std::string WaysAroundMerge(const std::string& bucket) {
  return absl::StrCat("--merge --undelete restores the keys that hold nothing now, also those that were deleted since ",
                      "the backup. --into ", bucket, "=NAME restores it into a new bucket");
}

Object WithOtherStores(const Object& object, ClusterId cluster, BucketId bucket) {
  const uint64_t seed = (kStoreSeed | bucket.value()) ^ cluster.value();
  Object renamed;
  ObjectBuilder::Retried(renamed) = object.retried();
  for (const VersionVector::Entry& entry : object.vv().entries()) {
    ObjectBuilder::Vv(renamed).Raise(InOtherStore(entry.actor, seed), entry.counter);
  }
  for (Sibling sibling : object.siblings()) {
    sibling.dot.actor = InOtherStore(sibling.dot.actor, seed);
    ObjectBuilder::Add(renamed, std::move(sibling));
  }
  return renamed;
}

Object BeforeAllTerms(Object record) {
  for (Sibling& version : ObjectBuilder::Siblings(record)) version.hlc = 1;
  return record;
}

}  // namespace henge
