// The column family of the Merkle leaves. The engine loads it into memory when it opens, makes it by a scan if a store
// has none, and computes single leaves again.
#include <rocksdb/db.h>
#include <rocksdb/iterator.h>
#include <rocksdb/options.h>
#include <rocksdb/write_batch.h>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/byte_codec.h"
#include "core/base/limits.h"
#include "core/base/status_macros.h"
#include "core/base/text.h"
#include "storage/records/key_format.h"
#include "storage/records/stored_record.h"
#include "storage/rocksdb/batch_parts.h"
#include "storage/rocksdb/database/range_reader.h"
#include "storage/rocksdb/database/rocks_options.h"
#include "storage/rocksdb/database/rocks_status.h"
#include "storage/rocksdb/database/space_reclaimer.h"
#include "storage/rocksdb/rocks_engine.h"

namespace henge {
namespace {

constexpr char kTreesName[] = "trees";
// The version of the record hash and of the leaves' keys and values. With version 1 the leaves are right, and there are
// no key counts, or wrong ones.
constexpr uint8_t kTreesVersion = 2;
constexpr uint8_t kTreesWithoutCounts = 1;
constexpr size_t kBatchBytesMax = size_t{1} << 20;

std::string HashBytes(uint64_t hash) {
  std::string bytes;
  ByteWriter(&bytes).Fixed64(hash);
  return bytes;
}

std::string TreesNote(ClusterId cluster, uint8_t version = kTreesVersion) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Byte(version);
  out.Fixed64(cluster.value());
  return bytes;
}

}  // namespace

absl::Status RocksEngine::OpenTrees(ClusterId cluster) {
  HENGE_RETURN_IF_ERROR(LoadOrMakeTrees(cluster));
  uint64_t records = 0;
  for (const BucketKeys& keys : CountKeys(0)) records += keys.records;
  parts_.space->NoteReady(records);
  OpenSizes(records > 0);
  return absl::OkStatus();
}

// Damaged leaves are no loss: they are computed from the records again.
absl::Status RocksEngine::LoadOrMakeTrees(ClusterId cluster) {
  HENGE_ASSIGN_OR_RETURN(std::optional<std::string> note, ReadMeta(kTreesName));
  const bool kept = note.has_value() && !note->empty();
  const bool counted = !kept || *note != TreesNote(cluster, kTreesWithoutCounts);
  if (kept && counted && *note != TreesNote(cluster)) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the Merkle trees in ", parts_.dir->path(),
        " are of another cluster, or of a version that this program doesn't know: use the henged that wrote them"));
  }
  tree_key_ = cluster;
  leaves_.Clear();
  counts_.Clear();
  tablet_counts_.Clear();
  if (!kept) return MakeTrees();
  if (!counted) {
    // The leaves themselves stay: a scan can't tell the hash of a leaf with a block that can't be read.
    ScanForTrees();
    leaves_.Clear();
  }
  absl::Status loaded = LoadTrees();
  if (loaded.ok()) loaded = counted ? LoadCounts() : StoreCounts();
  if (loaded.ok() && !counted) loaded = WriteMeta(kTreesName, TreesNote(cluster));
  if (!absl::IsDataLoss(loaded)) return loaded;
  tracer_.Event(Severity::kAlarm, "LeavesBroken", {{"why", std::string(loaded.message())}});
  leaves_.Clear();
  counts_.Clear();
  tablet_counts_.Clear();
  return MakeTrees();
}

absl::Status RocksEngine::LoadCounts() {
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  const std::string begin = MetaKey(kKeyCountsPrefix);
  std::unique_ptr<rocksdb::Iterator> at = OpenIterator(*parts_.db, options);
  for (at->Seek(begin); at->Valid() && at->key().starts_with(begin); at->Next()) {
    uint32_t bucket = 0;
    HENGE_ASSIGN_OR_RETURN(const StoredRecord note,
                           DecodeStoredRecord(at->key().ToStringView(), at->value().ToStringView()));
    const std::string_view name = at->key().ToStringView().substr(begin.size());
    if (TabletCounts::IsNameOfTablet(name)) {
      HENGE_RETURN_IF_ERROR(tablet_counts_.Load(name, note.object));
      continue;
    }
    if (!absl::SimpleAtoi(AbslText(name), &bucket)) {
      return absl::DataLossError("the key counts of a bucket have no bucket");
    }
    HENGE_RETURN_IF_ERROR(counts_.Decode(BucketId(bucket), note.object));
  }
  HENGE_RETURN_IF_ERROR(ReadStatus(at->status(), "can't read the key counts"));
  shown_counts_.store(std::make_shared<const KeyCounts>(counts_));
  return absl::OkStatus();
}

// Also replaces the counts of buckets that have no record any more.
absl::Status RocksEngine::StoreCounts() {
  rocksdb::WriteBatch batch;
  const std::string begin = MetaKey(kKeyCountsPrefix);
  {
    std::unique_ptr<rocksdb::Iterator> at = OpenIterator(*parts_.db);
    for (at->Seek(begin); at->Valid() && at->key().starts_with(begin); at->Next()) batch.Delete(at->key());
    HENGE_RETURN_IF_ERROR(ReadStatus(at->status(), "can't read the key counts"));
  }
  HENGE_RETURN_IF_ERROR(FromRocks(PutTabletCounts(tablet_counts_.all(), &batch), "can't build a batch"));
  if (batch.Count() > 0) HENGE_RETURN_IF_ERROR(WriteSynced(parts_, &batch));
  for (const BucketKeys& keys : counts_.At(0)) {
    HENGE_RETURN_IF_ERROR(WriteMeta(KeyCountsName(keys.bucket), counts_.Encode(keys.bucket)));
  }
  shown_counts_.store(std::make_shared<const KeyCounts>(counts_));
  return absl::OkStatus();
}

// Release 0.4, which may still open the store, would take these notes for damaged ones.
rocksdb::Status RocksEngine::PutTabletCounts(const TabletCounts::Counts& changed, rocksdb::WriteBatch* batch) const {
  if (changed.empty() || level() < kLevelOfTablets) return rocksdb::Status::OK();
  for (const auto& [name, note] : TabletCounts::NotesOf(changed)) {
    if (rocksdb::Status status = PutMeta(name, note, batch); !status.ok()) return status;
  }
  return rocksdb::Status::OK();
}

std::vector<BucketKeys> RocksEngine::CountKeys(int64_t now_ms) const {
  const std::shared_ptr<const KeyCounts> counts = shown_counts_.load();
  return counts == nullptr ? std::vector<BucketKeys>() : counts->At(now_ms);
}

absl::Status RocksEngine::LoadTrees() {
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  std::unique_ptr<rocksdb::Iterator> at = OpenIterator(*parts_.db, options, leaves_family());
  for (at->SeekToFirst(); at->Valid(); at->Next()) {
    ByteReader value(at->value().ToStringView());
    const uint64_t hash = value.Fixed64();
    const std::string_view key = at->key().ToStringView();
    const bool whole = value.AtEnd() && key.size() == kLeafKeyBytes;
    if (!whole || LeafOfKey(key).partition.value() >= kPartitionCount) {
      return absl::DataLossError(absl::StrCat("a leaf of the Merkle trees in ", parts_.dir->path(), " is damaged"));
    }
    leaves_.Set(LeafOfKey(key), hash);
  }
  return ReadStatus(at->status(), "can't read the leaves of the Merkle trees");
}

// A crash before the end leaves no valid note, so the next open starts again.
absl::Status RocksEngine::MakeTrees() {
  HENGE_RETURN_IF_ERROR(EmptyLeaves());
  ScanForTrees();
  rocksdb::WriteBatch batch;
  for (int partition = 0; partition < kPartitionCount; ++partition) {
    if (!leaves_.Has(PartitionId(static_cast<uint16_t>(partition)))) continue;
    for (int segment = 0; segment < kTreeLeaves; ++segment) {
      const LeafId leaf{PartitionId(static_cast<uint16_t>(partition)), static_cast<uint8_t>(segment)};
      if (leaves_.Leaf(leaf) == 0) continue;
      batch.Put(leaves_family(), LeafKey(leaf), HashBytes(leaves_.Leaf(leaf)));
    }
    if (batch.GetDataSize() < kBatchBytesMax) continue;
    HENGE_RETURN_IF_ERROR(WriteSynced(parts_, &batch));
    batch.Clear();
  }
  HENGE_RETURN_IF_ERROR(WriteSynced(parts_, &batch));
  HENGE_RETURN_IF_ERROR(StoreCounts());
  return WriteMeta(kTreesName, TreesNote(tree_key_));
}

// Drops the whole family rather than its keys, because its contents may be unreadable.
absl::Status RocksEngine::EmptyLeaves() {
  {
    std::unique_ptr<rocksdb::Iterator> at = OpenIterator(*parts_.db, {}, leaves_family());
    at->SeekToFirst();
    if (!at->Valid() && at->status().ok()) return absl::OkStatus();
  }
  HENGE_RETURN_IF_ERROR(WriteMeta(kTreesName, ""));
  const rocksdb::ColumnFamilyOptions options(parts_.db->GetOptions(leaves_family()));
  rocksdb::Status status = parts_.db->DropColumnFamily(leaves_family());
  if (!status.ok()) return FromRocks(status, "can't drop the leaves of the Merkle trees");
  parts_.leaves.reset();
  rocksdb::ColumnFamilyHandle* made = nullptr;
  status = parts_.db->CreateColumnFamily(options, kLeavesFamily, &made);
  if (!status.ok()) return FromRocks(status, "can't create the column family for the leaves of the Merkle trees");
  parts_.leaves.reset(made);
  return absl::OkStatus();
}

// After a block that can't be read, the rest of its partition is left out. The trees then differ from those of the
// peers, which still have the records.
void RocksEngine::ScanForTrees() {
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  std::unique_ptr<rocksdb::Iterator> at = OpenIterator(*parts_.db, options);
  const std::string end = PartitionBegin(PartitionId(kPartitionCount));
  uint32_t next = 0;  // the partition that the scan has reached
  at->SeekToFirst();
  while (next < kPartitionCount) {
    if (!at->Valid() && !at->status().ok()) {
      const absl::Status why = ReadStatus(at->status(), "can't scan a partition");
      tracer_.Event(Severity::kAlarm, "PartitionUnreadable",
                    {{"partition", uint64_t{next}}, {"why", std::string(why.message())}});
      at = OpenIterator(*parts_.db, options);  // as RangeReader::Renew
      at->Seek(PartitionBegin(PartitionId(static_cast<uint16_t>(++next))));
      continue;
    }
    if (!at->Valid() || at->key().ToStringView() >= end) return;
    next = LeafOfKey(at->key().ToStringView()).partition.value();
    TakeUp(at->key().ToStringView(), at->value().ToStringView());
    at->Next();
  }
}

void RocksEngine::TakeUp(std::string_view storage_key, std::string_view value) {
  const std::optional<KeyedRecord> stored = ParseStored(storage_key, value);
  if (!stored.has_value()) return;
  const auto& [key, record] = *stored;
  const LeafId leaf = LeafOfKey(storage_key);
  leaves_.Set(leaf, leaves_.Leaf(leaf) ^ RecordHash(tree_key_, key.bucket, key.key, record.object));
  const absl::StatusOr<Object> object = Object::Decode(record.object);
  const KeyKind kind = object.ok() ? KeyKind::Of(*object) : KeyKind::Dead();
  counts_.Apply(key.bucket, {.before = KeyKind(), .after = kind}, record.written_at_ms);
  TabletCounts::Counts changed;
  tablet_counts_.Apply(key, {{KeyKind(), kind}, key.key.size() + record.object.size()}, record.written_at_ms, &changed);
  tablet_counts_.Publish(std::move(changed));
}

// Runs on the commit worker, as Rewrite does, so no record changes meanwhile.
absl::StatusOr<uint64_t> RocksEngine::HashOfLeaf(LeafId leaf) {
  const RangeReader at(*parts_.db, SegmentEnd(leaf));
  uint64_t hash = 0;
  for (at->Seek(SegmentBegin(leaf)); at->Valid(); at->Next()) {
    std::optional<LeafRecord> record = HashStored(at->key().ToStringView(), at->value().ToStringView());
    if (record.has_value()) hash ^= record->hash;
  }
  HENGE_RETURN_IF_ERROR(ReadStatus(at->status(), "can't scan a leaf"));
  return hash;
}

absl::StatusOr<uint64_t> RocksEngine::Rewrite(LeafId leaf) {
  HENGE_RETURN_IF_ERROR(parts_.sticky->Get());
  if (tree_key_ == ClusterId{}) return absl::FailedPreconditionError("this store has no Merkle trees yet");
  HENGE_ASSIGN_OR_RETURN(const uint64_t hash, HashOfLeaf(leaf));
  const uint64_t wrong = leaves_.Leaf(leaf) ^ hash;
  if (wrong == 0) return 0;
  rocksdb::WriteBatch batch;
  batch.Put(leaves_family(), LeafKey(leaf), HashBytes(hash));
  HENGE_RETURN_IF_ERROR(WriteSynced(parts_, &batch));
  leaves_.Set(leaf, hash);
  parts_.synced->Note(parts_.db->GetLatestSequenceNumber());
  return wrong;
}

// From both ends of the segment up to a block that can't be read.
void RocksEngine::DeleteReadable(LeafId leaf, rocksdb::WriteBatch* batch) {
  const std::string begin = SegmentBegin(leaf), end = SegmentEnd(leaf);
  const rocksdb::Slice begin_slice = begin, end_slice = end;
  rocksdb::ReadOptions options;
  options.iterate_lower_bound = &begin_slice;
  options.iterate_upper_bound = &end_slice;
  options.fill_cache = false;
  std::unique_ptr<rocksdb::Iterator> at = OpenIterator(*parts_.db, options);
  for (at->SeekToFirst(); at->Valid(); at->Next()) batch->Delete(at->key());
  if (at->status().ok()) return;
  for (at->SeekToLast(); at->Valid(); at->Prev()) batch->Delete(at->key());
}

// By the note, the next start makes the key counts anew. It goes first: after a crash in between, that start only scans
// for nothing.
absl::StatusOr<bool> RocksEngine::Drop(LeafId leaf, uint64_t hash) {
  HENGE_RETURN_IF_ERROR(parts_.sticky->Get());
  if (tree_key_ == ClusterId{}) return absl::FailedPreconditionError("this store has no Merkle trees yet");
  if (leaves_.Leaf(leaf) != hash) return false;
  HENGE_RETURN_IF_ERROR(WriteMeta(kTreesName, TreesNote(tree_key_, kTreesWithoutCounts)));
  rocksdb::WriteBatch batch;
  DeleteReadable(leaf, &batch);
  batch.Put(leaves_family(), LeafKey(leaf), HashBytes(0));
  HENGE_RETURN_IF_ERROR(WriteSynced(parts_, &batch));
  leaves_.Set(leaf, 0);
  parts_.synced->Note(parts_.db->GetLatestSequenceNumber());
  return true;
}

}  // namespace henge
