#include "storage/backup/backup_reader.h"

#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/options.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/model/ring/stored_key.h"
#include "core/model/trees/merkle.h"
#include "core/model/versions/conflict.h"
#include "storage/backup/backup_paths.h"
#include "storage/backup/collection_spool.h"
#include "storage/hints/hint_format.h"
#include "storage/model/backup_set.h"
#include "storage/records/generations.h"
#include "storage/records/key_format.h"
#include "storage/records/stored_record.h"
#include "storage/rocksdb/database/opened_db.h"
#include "storage/rocksdb/database/range_reader.h"
#include "storage/rocksdb/database/rocks_options.h"
#include "storage/rocksdb/database/rocks_status.h"

namespace henge {
namespace {

constexpr char kReadingRecords[] = "can't read the backup";
constexpr char kReadingHints[] = "can't read the hints of the backup";
// Of each remote part. Each partition reads a table of each level, and a table that was closed needs its index again.
constexpr int kRemoteOpenFilesMin = 48;

// The members that the hints are for. `state` may no longer list one whose hints still wait for an owner. `*whole`
// becomes false if some can't be read. Then the hints may be for any member.
absl::StatusOr<std::vector<MemberId>> TargetsOf(rocksdb::DB& hints, const ClusterState& state, bool* whole) {
  std::set<MemberId> targets;
  const std::string end = MarksBegin();
  const std::unique_ptr<rocksdb::Iterator> at = OpenIterator(hints);
  at->SeekToFirst();
  while (at->Valid() && at->key().compare(end) < 0) {
    const absl::StatusOr<HintKey> key = DecodeHintKey(at->key().ToStringView());
    if (key.ok()) {
      targets.insert(key->target);
      at->Seek(HintRangeEnd(key->target));
    } else {
      at->Next();
    }
  }
  const absl::Status read = FromRocksRead(at->status(), kReadingHints);
  if (absl::IsDataLoss(read)) {
    *whole = false;
    for (const Member& member : state.members) targets.insert(member.id);
  } else if (!read.ok()) {
    return read;
  }
  return std::vector<MemberId>(targets.begin(), targets.end());
}

// Without them, records that the store had dropped would come back.
absl::Status ReadGenerations(rocksdb::DB& data, Generations* generations) {
  const std::string key = MetaKey(kGenerationsName);
  std::string value;
  const rocksdb::Status status = data.Get(rocksdb::ReadOptions(), key, &value);
  if (status.IsNotFound()) return absl::OkStatus();
  HENGE_RETURN_IF_ERROR(FromRocksRead(status, kReadingRecords));
  HENGE_ASSIGN_OR_RETURN(const StoredRecord note, DecodeStoredRecord(key, value));
  return generations->Load(note.object);
}

absl::StatusOr<Object> SavedObject(std::string_view storage_key, const rocksdb::Slice& value) {
  HENGE_ASSIGN_OR_RETURN(const StoredRecord stored, DecodeStoredRecord(storage_key, value.ToStringView()));
  return Object::Decode(stored.object);
}

}  // namespace

// The hints of all parts for one partition, merged, in storage order. There are few: members rarely miss writes.
class BackupReader::Hints {
 public:
  std::map<std::string, Record> by_key;  // that Read() has yet to return
  std::map<std::string, Record> of_pages;
};

struct BackupReader::Part {
  // `whole` becomes false if the database is damaged, but can be read in part.
  absl::StatusOr<std::unique_ptr<rocksdb::DB>> Open(const Database& database, int open_files_max);
  // Reads the present partition from a segment on.
  void Seek(LeafId from);
  // To be called after each step. If it met a block that can't be read, this goes on at the first segment behind it.
  // `last` is the segment of the last record, or the first one of the partition.
  // It also passes dropped records.
  absl::Status PassDamage(LeafId last);
  absl::Status SeekBehindDamage(LeafId last);
  // Whether its records of this bucket count in the present partition (T52).
  bool Counts(BucketId bucket) const { return is_of_cut || !IsCutByBatches(manifest.state, bucket); }

  std::string findings;  // must outlive the databases
  BackupManifest manifest;
  std::unique_ptr<rocksdb::DB> data;
  std::unique_ptr<rocksdb::DB> hints;  // null if there are none
  std::vector<MemberId> targets;       // of the hints
  Generations generations;
  bool has_remote_blobs = false;
  bool whole = true;       // if not, any partition may have records that can't be read
  bool whole_here = true;  // the same for the present partition, as far as it was read
  bool is_of_cut = true;   // of the present partition
  std::string end;         // of the present partition
  rocksdb::Slice end_slice;
  std::unique_ptr<rocksdb::Iterator> at;  // null if the part says nothing more about the partition
};

// RocksDB keeps ten files open at least, and those that iterators are at.
absl::StatusOr<std::unique_ptr<rocksdb::DB>> BackupReader::Part::Open(const Database& database, int open_files_max) {
  rocksdb::Options options = MakeInspectOptions(StoreOptions(), database.env, &findings);
  options.max_open_files = open_files_max;
  options.max_file_opening_threads = 1;         // an object store serves only this thread
  options.table_cache_numshardbits = 0;         // each shard would keep a file at least
  options.skip_stats_update_on_db_open = true;  // only compactions need them
  // If the list of files was cut short, it may name logs that are gone. RocksDB 7.8 ends the process on that unless it
  // checks the logs.
  options.track_and_verify_wals_in_manifest = true;
  OpenedDb opened = nullptr;
  rocksdb::Status status = rocksdb::DB::OpenForReadOnly(options, database.path, &opened);
  if (absl::IsDataLoss(FromRocksRead(status, kReadingRecords))) {
    // The index of a table may be damaged. Then only the reads of this table fail.
    whole = false;
    options.paranoid_checks = false;
    status = rocksdb::DB::OpenForReadOnly(options, database.path, &opened);
  }
  std::unique_ptr<rocksdb::DB> db = TakeOpened(&opened);
  if (status.ok()) return db;
  const absl::Status failure = FromRocksRead(status, absl::StrCat("can't open the part of ", manifest.MemberName()));
  if (!absl::IsDataLoss(failure)) return failure;
  return absl::DataLossError(
      absl::StrCat(failure.message(), ". Move its directory out of the backup: the other parts may hold all of it"));
}

void BackupReader::Part::Seek(LeafId from) {
  rocksdb::ReadOptions options;
  options.iterate_upper_bound = &end_slice;
  options.fill_cache = false;
  at = OpenIterator(*data, options);
  at->Seek(SegmentBegin(from));
}

absl::Status BackupReader::Part::PassDamage(LeafId last) {
  while (true) {
    for (; at->Valid() && generations.Hides(at->key().ToStringView(), at->value().ToStringView()); at->Next()) {
      last = LeafOfKey(at->key().ToStringView());
    }
    if (at->Valid() || at->status().ok()) return absl::OkStatus();
    HENGE_RETURN_IF_ERROR(SeekBehindDamage(last));
    if (at == nullptr) return absl::OkStatus();
  }
}

absl::Status BackupReader::Part::SeekBehindDamage(LeafId last) {
  absl::Status failure = FromRocksRead(at->status(), kReadingRecords);
  if (!absl::IsDataLoss(failure)) return failure;
  whole_here = false;
  failure = absl::OkStatus();
  // Each try has an iterator of its own: RocksDB 7.8 may take the next block for the damaged one if an iterator goes
  // back.
  const auto can_read_from = [&](int segment) {
    Seek({last.partition, static_cast<uint8_t>(segment)});
    const absl::Status read = FromRocksRead(at->status(), kReadingRecords);
    if (!absl::IsDataLoss(read)) failure.Update(read);
    return read.ok();
  };
  // A block may have one segment or many partitions, so the steps double. Then the first good segment is searched for
  // between the last two.
  int bad = last.segment;
  int good = bad + 1;
  for (int step = 1; good < kTreeLeaves && !can_read_from(good); step *= 2) {
    bad = good;
    good += step;
  }
  good = std::min(good, kTreeLeaves);
  while (good - bad > 1) {
    const int middle = (bad + good) / 2;
    (can_read_from(middle) ? good : bad) = middle;
  }
  if (good < kTreeLeaves) {
    can_read_from(good);
  } else {
    at.reset();
  }
  return failure;
}

BackupReader::BackupReader(BackupPlace place) : place_(std::move(place)), hints_(std::make_unique<Hints>()) {}

BackupReader::~BackupReader() {
  parts_.clear();
  if (!place_.scratch.empty()) DropScratch(place_);
}

absl::StatusOr<std::unique_ptr<BackupReader>> BackupReader::Open(BackupPlace place, std::vector<BackupManifest> parts) {
  HENGE_RETURN_IF_ERROR(ClearScratch(place));
  std::unique_ptr<BackupReader> reader(new BackupReader(std::move(place)));
  const int stores = 2 * std::max(static_cast<int>(parts.size()), 1);
  const int open_files_max = reader->place_.open_files_max / stores;
  for (BackupManifest& part : parts) {
    HENGE_ASSIGN_OR_RETURN(Stores stores, reader->LinkFiles(std::move(part)));
    HENGE_RETURN_IF_ERROR(reader->OpenPart(std::move(stores), open_files_max));
  }
  return reader;
}

absl::StatusOr<std::unique_ptr<BackupReader>> BackupReader::OpenStores(std::vector<Stores> parts) {
  return OpenRemote(BackupPlace(), std::move(parts), nullptr);
}

absl::StatusOr<std::unique_ptr<BackupReader>> BackupReader::OpenRemote(BackupPlace place, std::vector<Stores> parts,
                                                                       std::shared_ptr<rocksdb::Env> env) {
  std::unique_ptr<BackupReader> reader(new BackupReader(std::move(place)));
  reader->remote_ = std::move(env);
  // These files take no descriptors, but each open table keeps its index in memory.
  const int open_files_max =
      std::max(BackupPlace().open_files_max / std::max(static_cast<int>(parts.size()), 1), kRemoteOpenFilesMin);
  for (Stores& stores : parts) {
    HENGE_RETURN_IF_ERROR(reader->OpenPart(std::move(stores), open_files_max));
  }
  return reader;
}

// The files of an incremental part lie in several folders, but RocksDB wants one.
absl::StatusOr<BackupReader::Stores> BackupReader::LinkFiles(BackupManifest manifest) const {
  const std::filesystem::path folder = std::filesystem::path(place_.scratch) / manifest.MemberName();
  std::error_code error;
  for (const char* store : {"data", "hints"}) {
    if (!error) std::filesystem::create_directories(folder / store, error);
  }
  for (const BackupFile& file : manifest.files) {
    if (error) break;
    const std::filesystem::path target = std::filesystem::absolute(PathOfBackupFile(place_, manifest, file), error);
    if (!error) std::filesystem::create_symlink(target, folder / file.path, error);
  }
  HENGE_RETURN_IF_ERROR(FileStatus(error, "link the backup to", folder));
  // RocksDB doesn't notice if its list of tables has lost its end.
  const bool whole = std::all_of(manifest.files.begin(), manifest.files.end(), [&](const BackupFile& file) {
    std::error_code gone;
    return std::filesystem::file_size(PathOfBackupFile(place_, manifest, file), gone) == file.bytes;
  });
  rocksdb::Env* env = rocksdb::Env::Default();
  return Stores{std::move(manifest), {(folder / "data").string(), env}, {(folder / "hints").string(), env}, whole};
}

absl::Status BackupReader::OpenPart(Stores stores, int open_files_max) {
  auto part = std::make_unique<Part>();
  part->manifest = std::move(stores.manifest);
  part->whole = stores.whole;
  const auto is_blob = [](const BackupFile& file) { return file.path.ends_with(".blob"); };
  part->has_remote_blobs = remote_ != nullptr && std::ranges::any_of(part->manifest.files, is_blob);
  HENGE_ASSIGN_OR_RETURN(part->data, part->Open(stores.records, open_files_max));
  const absl::Status generations = ReadGenerations(*part->data, &part->generations);
  if (!absl::IsDataLoss(generations)) HENGE_RETURN_IF_ERROR(generations);
  // Then no record of the part is known to count. Stores of earlier releases drop none.
  if (!generations.ok() && part->manifest.state.level >= kLevelOfTables) {
    part->whole = false;
    part->manifest.behind.assign(kPartitionCount, true);
  }
  HENGE_ASSIGN_OR_RETURN(part->hints, part->Open(stores.hints, open_files_max));
  HENGE_ASSIGN_OR_RETURN(part->targets, TargetsOf(*part->hints, part->manifest.state, &part->whole));
  if (part->targets.empty()) part->hints.reset();
  parts_.push_back(std::move(part));
  return absl::OkStatus();
}

void BackupReader::Merge(Record* into, Object object, Era era) const {
  const bool first = into->object.empty();
  if (first || era < into->era) into->era = era;
  const Bucket* bucket = parts_.front()->manifest.state.FindBucket(into->key.bucket);
  MergeRecord(bucket == nullptr ? ConflictPolicy::kSiblings : bucket->conflict, &into->object, std::move(object));
}

absl::Status BackupReader::ReadHints(Part& part, PartitionId partition) {
  for (MemberId target : part.targets) {
    const RangeReader at(*part.hints, HintRangeBegin(target, partition.value() + 1));
    for (at->Seek(HintRangeBegin(target, partition.value())); at->Valid(); at->Next()) {
      const absl::StatusOr<HintKey> key = DecodeHintKey(at->key().ToStringView());
      const absl::StatusOr<StoredHint> hint = DecodeStoredHint(at->key().ToStringView(), at->value().ToStringView());
      absl::StatusOr<Object> object = hint.ok() ? Object::Decode(hint->object) : absl::StatusOr<Object>(hint.status());
      // Another part may have an older version, or none.
      part.whole_here = part.whole_here && object.ok();
      if (!key.ok()) continue;  // it names no record
      Record& merged = hints_->by_key[StorageKey(key->record)];
      merged.key = key->record;
      // If it was damaged before the backup was made, other parts may have the record.
      if (object.ok()) Merge(&merged, *std::move(object), Era(static_cast<uint32_t>(hint->era)));
    }
    absl::Status read = FromRocksRead(at->status(), kReadingHints);
    if (!read.ok() && !absl::IsDataLoss(read)) return read;
    part.whole_here = part.whole_here && read.ok();
  }
  return absl::OkStatus();
}

bool BackupReader::IsUnreadable(PartitionId partition) const {
  std::vector<const BackupManifest*> whole;
  for (const std::unique_ptr<Part>& part : parts_) {
    if (part->whole_here && part->is_of_cut) whole.push_back(&part->manifest);
  }
  return !std::ranges::all_of(parts_, &Part::whole_here) &&
         MayLackWrites(parts_.front()->manifest.state, partition, whole);
}

absl::StatusOr<int> BackupReader::NextUsed(int partition) {
  int next = kPartitionCount;
  if (partition >= next) return next;
  const PartitionId from(static_cast<uint16_t>(partition));
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  for (const std::unique_ptr<Part>& part : parts_) {
    // An iterator reads the value at which it stops, so the search would download large values once more.
    if (!part->whole || part->has_remote_blobs) return partition;
    const std::unique_ptr<rocksdb::Iterator> record = OpenIterator(*part->data, options);
    record->Seek(PartitionBegin(from));
    // Behind all partitions lies the metadata, whose keys begin with higher bytes.
    if (record->Valid() && record->key().size() >= kLeafKeyBytes) {
      next = std::min<int>(next, LeafOfKey(record->key().ToStringView()).partition.value());
    }
    absl::Status read = FromRocksRead(record->status(), kReadingRecords);
    if (absl::IsDataLoss(read)) return partition;
    HENGE_RETURN_IF_ERROR(read);
    if (part->hints == nullptr) continue;
    const std::unique_ptr<rocksdb::Iterator> hint = OpenIterator(*part->hints, options);
    for (MemberId target : part->targets) {
      hint->Seek(HintRangeBegin(target, from.value()));
      read = FromRocksRead(hint->status(), kReadingHints);
      if (absl::IsDataLoss(read)) return partition;
      HENGE_RETURN_IF_ERROR(read);
      if (!hint->Valid() || hint->key().compare(HintRangeEnd(target)) >= 0) continue;
      const absl::StatusOr<HintKey> key = DecodeHintKey(hint->key().ToStringView());
      next = std::min<int>(next, key.ok() ? key->record.partition.value() : partition);
    }
  }
  return next;
}

absl::Status BackupReader::Enter(PartitionId partition) {
  partition_ = partition.value();
  hints_->by_key.clear();
  spool_ = std::make_unique<CollectionSpool>(place_);
  std::vector<const BackupManifest*> manifests;
  for (const std::unique_ptr<Part>& part : parts_) manifests.push_back(&part->manifest);
  const std::optional<std::vector<bool>> cut = parts_.empty() ? std::nullopt : PartsOfCut(partition, manifests);
  for (size_t i = 0; i < parts_.size(); ++i) parts_[i]->is_of_cut = !cut.has_value() || (*cut)[i];
  for (const std::unique_ptr<Part>& part : parts_) {
    part->whole_here = part->whole;
    if (part->hints != nullptr) HENGE_RETURN_IF_ERROR(ReadHints(*part, partition));
    part->at.reset();
    if (part->manifest.behind[partition.value()]) continue;
    part->end = PartitionEnd(partition);
    part->end_slice = part->end;
    part->Seek({partition, 0});
    HENGE_RETURN_IF_ERROR(part->PassDamage({partition, 0}));
  }
  hints_->of_pages.clear();
  for (const auto& hint : hints_->by_key) {
    if (IsPageBucket(hint.second.key.bucket)) hints_->of_pages.insert(hint);
  }
  return absl::OkStatus();
}

void BackupReader::ExpectLookups(BucketId bucket, HasPagesFn has_pages) {
  if (remote_ != nullptr) spooled_buckets_.emplace(bucket, has_pages);
}

absl::Status BackupReader::AddRecord(Record record, Page* page) {
  page->bytes += record.key.key.size() + record.object.EncodedSize();
  const bool is_page = IsPageBucket(record.key.bucket);
  const auto spooled = spooled_buckets_.find(ListedBucketOf(record.key.bucket));
  if (spooled != spooled_buckets_.end() && (is_page || spooled->second(record.object))) {
    HENGE_RETURN_IF_ERROR(spool_->Add(record));
    if (!is_page && !spool_->is_full()) return absl::OkStatus();
  }
  page->records.push_back(std::move(record));
  return absl::OkStatus();
}

absl::Status BackupReader::AddRest(PartitionId partition, Page* page) {
  HENGE_ASSIGN_OR_RETURN(std::optional<Record> head, spool_->NextHead());
  if (head.has_value()) {
    page->bytes += head->key.key.size() + head->object.EncodedSize();
    page->records.push_back(*std::move(head));
    return absl::OkStatus();
  }
  page->done = true;
  page->unreadable = IsUnreadable(partition);
  partition_ = -1;
  return absl::OkStatus();
}

absl::StatusOr<BackupReader::Record> BackupReader::FindPage(const RecordKey& key) const {
  if (spooled_buckets_.contains(ListedBucketOf(key.bucket))) {
    HENGE_ASSIGN_OR_RETURN(std::optional<Record> spooled, spool_->Find(key));
    if (spooled.has_value()) return *std::move(spooled);
    // Behind a damaged block the scan skips some records that a lookup can find.
    if (!spool_->is_full() && std::ranges::all_of(parts_, &Part::whole_here)) return Record{.key = key};
  }
  const std::string wanted = StorageKey(key);
  const auto hint = hints_->of_pages.find(wanted);
  Record record = hint == hints_->of_pages.end() ? Record{.key = key} : hint->second;
  for (const std::unique_ptr<Part>& part : parts_) {
    if (part->manifest.behind[key.partition.value()] || !part->Counts(key.bucket)) continue;
    const RangeReader at(*part->data, wanted + '\0');
    at->Seek(wanted);
    absl::Status read = FromRocksRead(at->status(), kReadingRecords);
    if (!read.ok() && !absl::IsDataLoss(read)) return read;
    if (!at->Valid() || part->generations.Hides(wanted, at->value().ToStringView())) continue;
    absl::StatusOr<Object> object = SavedObject(wanted, at->value());
    if (object.ok()) Merge(&record, *std::move(object), part->manifest.eras[key.partition.value()]);
  }
  return record;
}

absl::StatusOr<BackupReader::Page> BackupReader::Read(PartitionId partition, size_t bytes_max, size_t records_max) {
  if (partition_ != partition.value()) HENGE_RETURN_IF_ERROR(Enter(partition));
  Page page;
  while (!page.done && page.bytes < bytes_max && page.records.size() < records_max) {
    std::string least;
    if (!hints_->by_key.empty()) least = hints_->by_key.begin()->first;
    for (const std::unique_ptr<Part>& part : parts_) {
      if (part->at == nullptr || !part->at->Valid()) continue;
      if (least.empty() || part->at->key().compare(least) < 0) least = part->at->key().ToString();
    }
    if (least.empty()) {
      HENGE_RETURN_IF_ERROR(AddRest(partition, &page));
      continue;
    }
    Record record;
    bool counts = false;
    if (const auto hint = hints_->by_key.find(least); hint != hints_->by_key.end()) {
      counts = true;
      record = std::move(hint->second);
      hints_->by_key.erase(hint);
    }
    std::vector<Part*> damaged;  // their copy is
    for (const std::unique_ptr<Part>& part : parts_) {
      if (part->at == nullptr || !part->at->Valid() || part->at->key() != least) continue;
      absl::StatusOr<RecordKey> key = ParseStorageKey(least);
      absl::StatusOr<Object> object = SavedObject(least, part->at->value());
      part->at->Next();
      HENGE_RETURN_IF_ERROR(part->PassDamage(LeafOfKey(least)));
      if (key.ok() && !part->Counts(key->bucket)) continue;
      counts = true;
      if (!key.ok()) continue;
      record.key = *std::move(key);
      // If it was damaged before the backup was made, other parts may have it.
      if (object.ok()) {
        Merge(&record, *std::move(object), part->manifest.eras[partition.value()]);
      } else {
        damaged.push_back(part.get());
      }
    }
    if (!counts) continue;
    if (record.object.empty()) {
      ++page.damaged[ListedBucketOf(record.key.bucket)];
      continue;
    }
    for (Part* part : damaged) part->whole_here = false;  // theirs may have been newer
    HENGE_RETURN_IF_ERROR(AddRecord(std::move(record), &page));
  }
  return page;
}

}  // namespace henge
