// The part of RocksEngine that tracks a bucket's places: the partitions in which it has records
// (storage/records/bucket_places.h).
#include <rocksdb/db.h>

#include "storage/records/key_format.h"
#include "storage/rocksdb/database/range_reader.h"
#include "storage/rocksdb/rocks_engine.h"

namespace henge {

// Returns the set of partitions in which the bucket has records, and loads it on first use. The key counts change in
// the same write batches as these sets. So if the counts show no records for the bucket, its empty set is complete.
BucketPlaces& RocksEngine::PlacesOf(BucketId bucket) {
  const auto [at, is_new] = places_.of_bucket.try_emplace(bucket);
  if (!is_new) return at->second;
  const std::shared_ptr<const KeyCounts> counts = shown_counts_.load();
  if (counts == nullptr || !counts->HasRecords(bucket)) {
    at->second.KnowUntil(kPartitionCount);
  } else if (const auto note = ReadMeta(PlacesName(bucket)); note.ok()) {
    at->second = BucketPlaces::Decode(note->value_or("")).value_or(BucketPlaces());
  }
  return at->second;
}

std::vector<std::pair<std::string, std::string>> RocksEngine::NotePlaces(std::span<const RecordKey* const> keys) {
  std::vector<std::pair<std::string, std::string>> notes;
  if (tree_key_ == ClusterId{}) return notes;
  const std::lock_guard lock(places_.mutex);
  std::map<BucketId, BucketPlaces*> written;
  for (const RecordKey* key : keys) {
    BucketPlaces*& places = written[key->bucket];
    if (places == nullptr) places = &PlacesOf(key->bucket);
    places->Add(key->partition);
  }
  // Below this release level, the buckets' sets of partitions are not stored. An earlier release may still open the
  // store, and would add records without updating them.
  if (level() < kLevelOfTerms) return notes;
  for (const auto& [bucket, places] : written) {
    if (places->TakeChange()) notes.emplace_back(PlacesName(bucket), places->Encode());
  }
  return notes;
}

// Scans only for a bucket that had records before the store began to track each bucket's partitions. The partitions of
// all other buckets are already known.
BucketPlaces RocksEngine::LearnPlaces(BucketId bucket, size_t bytes_max) {
  if (tree_key_ == ClusterId{}) return {};
  std::unique_lock lock(places_.mutex);
  BucketPlaces& places = PlacesOf(bucket);
  const int from = places.known_until();
  if (from == kPartitionCount) return places;
  lock.unlock();
  const std::string wanted = StorageKey({PartitionId(0), bucket, ""}).substr(kLeafKeyBytes);
  const RangeReader at(*parts_.db, PartitionEnd(PartitionId(kPartitionCount - 1)));
  std::vector<PartitionId> found;
  int partition = from;
  size_t bytes = 0;
  for (at->Seek(PartitionBegin(PartitionId(static_cast<uint16_t>(from)))); at->Valid(); at->Next()) {
    const std::string_view key = at->key().ToStringView();
    if (key.size() < kStorageKeyHeaderBytes) break;
    const PartitionId here = LeafOfKey(key).partition;
    partition = here.value();
    bytes += key.size() + at->value().size();
    if (bytes >= bytes_max && partition > from) break;
    if (key.substr(kLeafKeyBytes).starts_with(wanted) && (found.empty() || found.back() != here)) found.push_back(here);
  }
  lock.lock();
  for (const PartitionId place : found) places.Add(place);
  places.KnowUntil(!at->Valid() && at->status().ok() ? kPartitionCount : partition);
  return places;
}

}  // namespace henge
