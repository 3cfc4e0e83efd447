#include "storage/records/tablet_counts.h"

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/model/ring/stored_key.h"
#include "storage/records/key_format.h"

namespace henge {
namespace {

// Returns whether the key begins with the hash tag that selects its partition, as the stored keys of tablets do. The
// key of a collection's page has an extra tag in front, which is skipped.
bool HasTabletTag(const RecordKey& key) {
  const size_t begin = IsPageBucket(key.bucket) ? kPartitionTagBytes : 0;
  const std::string_view head = std::string_view(key.key).substr(std::min(begin, key.key.size()));
  return key.bucket != kPromiseBucket && LooksTagged(head) && head.starts_with(PartitionTag(key.partition));
}

}  // namespace

void TabletCounts::Apply(const RecordKey& key, const Change& change, int64_t now_ms, Counts* changed) const {
  const bool is_same = change.keys.before == change.keys.after && change.added_bytes == change.replaced_bytes;
  if (is_same || !HasTabletTag(key)) return;
  const auto [at, is_new] = changed->try_emplace({key.bucket, key.partition});
  if (const auto known = is_new ? counts_.find(at->first) : counts_.end(); known != counts_.end())
    at->second = known->second;
  OfTablet& counts = at->second;
  counts.keys.Apply(key.bucket, change.keys, now_ms);
  counts.bytes += change.added_bytes - std::min(counts.bytes, change.replaced_bytes);
}

void TabletCounts::Empty(BucketId bucket, PartitionId partition, Counts* changed) const {
  if (counts_.contains({bucket, partition})) (*changed)[{bucket, partition}] = {};
}

std::vector<std::pair<std::string, std::string>> TabletCounts::NotesOf(const Counts& changed) {
  std::vector<std::pair<std::string, std::string>> notes;
  notes.reserve(changed.size());
  for (const auto& [tablet, counts] : changed) {
    std::string note;
    ByteWriter(&note).Varint(counts.bytes);
    note += counts.keys.Encode(tablet.first);
    notes.emplace_back(absl::StrCat(KeyCountsName(tablet.first), "-", tablet.second.value()), std::move(note));
  }
  return notes;
}

void TabletCounts::Publish(Counts changed) {
  if (changed.empty()) return;
  const std::lock_guard lock(mutex_);
  while (!changed.empty()) {
    Counts::node_type one = changed.extract(changed.begin());
    counts_.erase(one.key());
    if (one.mapped().keys.HasRecords(one.key().first)) counts_.insert(std::move(one));
  }
}

absl::Status TabletCounts::Load(std::string_view name, std::string_view note) {
  const size_t dash = name.find('-');
  uint32_t bucket = 0;
  uint32_t partition = 0;
  if (!absl::SimpleAtoi(std::string(name.substr(0, dash)), &bucket) ||
      !absl::SimpleAtoi(std::string(name.substr(dash + 1)), &partition) || partition >= kPartitionCount) {
    return absl::DataLossError("the key counts of a tablet have no bucket or no partition");
  }
  Counts loaded;
  OfTablet& counts = loaded[{BucketId(bucket), PartitionId(static_cast<uint16_t>(partition))}];
  ByteReader in(note);
  counts.bytes = in.Varint();
  absl::Status status = counts.keys.Decode(BucketId(bucket), in.Raw(in.remaining()));
  Publish(std::move(loaded));
  return status;
}

void TabletCounts::Clear() {
  const std::lock_guard lock(mutex_);
  counts_.clear();
}

BucketKeys TabletCounts::At(BucketId bucket, PartitionId partition, int64_t now_ms) const {
  const std::lock_guard lock(mutex_);
  const auto found = counts_.find({bucket, partition});
  if (found == counts_.end()) return {.bucket = bucket};
  BucketKeys keys = found->second.keys.At(now_ms).front();
  keys.bytes = found->second.bytes;
  return keys;
}

}  // namespace henge
