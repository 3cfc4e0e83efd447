// The part of a job's keyspace that serves WATCH: it computes the versions of keys, and checks them at EXEC.
#include <optional>

#include "absl/strings/str_cat.h"
#include "core/base/hash.h"
#include "redis/model/types/typed_record.h"
#include "sequencer/typed/job_keyspace.h"

namespace henge {

// The version is odd if the key exists, and even if it is absent.
int64_t JobKeyspace::VersionOf(std::string_view key) {
  const LoadedKey& found = Read(key);
  if (job_.watch_use == WatchUse::kRefill) held_bytes_ += found.BatchBytes();
  if (found.type() != KeyType::kNone || job_.watch_use != WatchUse::kTransaction) return PlainVersionOf(key);
  AbsentVersion version = AbsentVersionOf(key);
  // A run that has met keys that aren't loaded has only assumed that this key is absent. So the key isn't recorded as
  // absent.
  if (lacks_keys_ || aborted()) return version.Encode();
  AbsentKeys& absent = tenure_.keys.absent();
  const std::optional<AbsentVersion> known = absent.Find(name_, tenure_.id());
  if (known.has_value() && known->bucket == version.bucket &&
      (version.tombstone == 0 || version.tombstone == known->tombstone)) {
    version = *known;
  } else if (is_cache()) {
    version = AbsentVersion::Of(tenure_.id() + tenure_.keys.NewMark(), name_, /*floor=*/0, bucket_->exchange);
  }
  absent.Note(name_, tenure_.id(), version);
  return version.Encode();
}

int64_t JobKeyspace::PlainVersionOf(std::string_view key) {
  const LoadedKey& found = Read(key);
  const Head& head = Held(key).head;
  if (is_cache()) {
    const uint64_t hash =
        Hash64(absl::StrCat(head.expires_at_ms()), found.marks.cas ^ SaltOfExchange(bucket_->exchange));
    return found.type() == KeyType::kNone ? 0 : static_cast<int64_t>(hash >> 1 | 1);
  }
  if (found.type() == KeyType::kNone) return static_cast<int64_t>(head.created.first << 2 >> 1);
  const size_t members = found.collection == nullptr ? 0 : found.collection->members().size();
  return VersionOfPresentKey(head, members, bucket_->exchange);
}

AbsentVersion JobKeyspace::AbsentVersionOf(std::string_view key) {
  const uint64_t stamp = Held(key).head.created.first;
  return AbsentVersion::Of(is_cache() ? 0 : stamp, name_, tenure_.FloorOf(bucket_->id).value(), bucket_->exchange);
}

bool JobKeyspace::HasChanged(std::string_view key, int64_t version) {
  const int64_t present = PlainVersionOf(key);
  const std::optional<AbsentVersion> watched = AbsentVersion::Decode(version);
  // A key whose tombstone has merely been erased doesn't count as changed.
  if (!watched.has_value()) return present != version && (present != 0 || version % 2 != 0);
  return present % 2 != 0 || MayHaveExisted(key, *watched);
}

// Without a proof that the key has stayed absent, the transaction fails and its client tries again.
bool JobKeyspace::MayHaveExisted(std::string_view key, const AbsentVersion& watched) {
  const AbsentVersion present = AbsentVersionOf(key);
  // After a flush, a conversion or a SWAPDB, the records that could prove the key's absence are elsewhere or gone.
  if (present.bucket != watched.bucket) return true;
  if (present.tombstone != 0) return present.tombstone != watched.tombstone;
  const std::optional<AbsentVersion> known = tenure_.keys.absent().Find(name_, tenure_.id());
  if (known.has_value() && known->Encode() == watched.Encode()) return false;
  return is_cache() || present.floor != watched.floor;
}

}  // namespace henge
