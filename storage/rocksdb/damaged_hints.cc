#include "storage/rocksdb/damaged_hints.h"

#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>
#include <rocksdb/options.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <bitset>
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

#include "absl/numeric/int128.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "core/base/limits.h"
#include "core/base/status_macros.h"
#include "storage/hints/hint_format.h"
#include "storage/rocksdb/database/data_dir.h"
#include "storage/rocksdb/database/opened_db.h"
#include "storage/rocksdb/database/range_reader.h"
#include "storage/rocksdb/database/rocks_options.h"
#include "storage/rocksdb/database/rocks_status.h"
#include "storage/rocksdb/database/synced_mark.h"

namespace henge {
namespace {

constexpr size_t kSavedBatchBytesMax = size_t{4} << 20;

// The first bytes of a key, as a number: target (4 bytes), partition (2), bucket (4), and some of the record's key.
using HintPlace = absl::uint128;
constexpr int kPlaceBytes = 15;  // with 16, the steps of FindReadable could overflow
constexpr int kBitsBehindPartition = 8 * (kPlaceBytes - 6);
constexpr int kBitsBehindTarget = 8 * (kPlaceBytes - 4);
// Behind all hints and marks: the broken hints that the store had set aside. They are not copied.
constexpr HintPlace kPlacesEnd = HintPlace{0xffffffffU} << kBitsBehindTarget;

using LostPartitions = std::bitset<kPartitionCount>;

HintPlace HintPlaceOf(std::string_view key) {
  HintPlace place = 0;
  for (size_t i = 0; i < size_t{kPlaceBytes}; ++i) {
    const unsigned byte = i < key.size() ? static_cast<uint8_t>(key[i]) : 0;
    place = (place << 8) | HintPlace{byte};
  }
  return place;
}

std::string HintKeyAt(HintPlace place) {
  std::string key;
  for (int i = kPlaceBytes - 1; i >= 0; --i) {
    key.push_back(static_cast<char>(absl::Uint128Low64(place >> (8 * i)) & 0xff));
  }
  return key;
}

// Hints may be missing from the place `from` up to `to`.
void NoteLost(HintPlace from, HintPlace to, LostPartitions* lost) {
  const HintPlace last = to - 1;
  if ((from >> kBitsBehindTarget) != (last >> kBitsBehindTarget)) {
    lost->set();
    return;
  }
  const auto partition_of = [](HintPlace place) {
    return size_t{absl::Uint128Low64(place >> kBitsBehindPartition) & 0xffff};
  };
  const size_t end = std::min(partition_of(last) + 1, lost->size());
  for (size_t partition = partition_of(from); partition < end; ++partition) lost->set(partition);
}

rocksdb::Env& EnvOf(const StoreOptions& options) {
  return options.env != nullptr ? *options.env : *rocksdb::Env::Default();
}

std::string DamagedPath(const StoreOptions& options) { return absl::StrCat(options.data_dir, ".damaged"); }

bool IsThere(rocksdb::FileSystem& fs, const std::string& path) {
  return fs.FileExists(path, rocksdb::IOOptions(), nullptr).ok();
}

// The message of `why` without its advice to wipe the whole data directory. Only a store of records needs that.
std::string DamageOf(const absl::Status& why) {
  absl::string_view text = why.message();
  if (!absl::ConsumeSuffix(&text, kDamageAdvice)) absl::ConsumeSuffix(&text, kRebuildAdvice);
  absl::ConsumeSuffix(&text, ": ");
  return std::string(text);
}

rocksdb::Status OpenToRead(const rocksdb::Options& how, const std::string& path, std::unique_ptr<rocksdb::DB>* db) {
  OpenedDb opened = nullptr;
  rocksdb::Status status = rocksdb::DB::OpenForReadOnly(how, path, &opened);
  *db = TakeOpened(&opened);
  return status;
}

// Opens the database in `path` read-only; null if nothing of it can be read. If its log or its list of tables is
// damaged, any hint may be missing. `findings` outlives the result.
//
// All attempts compare the logs with the list of tables. RocksDB can't turn that off in a read-only database: it would
// use a null pointer.
absl::StatusOr<std::unique_ptr<rocksdb::DB>> OpenDamaged(const StoreOptions& options, const std::string& path,
                                                         uint64_t synced, std::string* findings, LostPartitions* lost) {
  rocksdb::Options careful = MakeInspectOptions(options, &EnvOf(options), findings);
  std::unique_ptr<rocksdb::DB> db;
  rocksdb::Status status = OpenToRead(careful, path, &db);
  if (status.ok() && db->GetLatestSequenceNumber() >= synced) return db;
  lost->set();
  if (status.ok()) return db;
  careful.paranoid_checks = false;
  careful.wal_recovery_mode = rocksdb::WALRecoveryMode::kSkipAnyCorruptedRecords;
  status = OpenToRead(careful, path, &db);
  if (status.ok()) return db;
  absl::Status why = FromRocksRead(status, absl::StrCat("can't open the damaged hints in ", path));
  // Any other error may pass, and then the hints can be read.
  if (!absl::IsDataLoss(why)) return why;
  // Reads the tables without the logs: one of those may be missing or too short.
  careful.best_efforts_recovery = true;
  if (!OpenToRead(careful, path, &db).ok()) db.reset();
  return db;
}

// Copies all hints and dirty marks that can be read. Returns the number of the hints.
absl::StatusOr<uint64_t> CopyReadable(rocksdb::DB& from, RocksBase& to, LostPartitions* lost) {
  RangeReader at(from, AsideBegin());
  rocksdb::WriteBatch batch;
  uint64_t copied = 0;
  HintPlace place = 0;
  const HintPlace marks_begin = HintPlaceOf(MarksBegin());
  at->SeekToFirst();
  while (at->Valid() || !at->status().ok()) {
    if (!at->Valid()) {
      absl::Status why = FromRocksRead(at->status(), "can't read the damaged hints");
      if (!absl::IsDataLoss(why)) return why;
      const HintPlace next = FindReadable(place, HintPlace{1}, [&at](HintPlace tried) {
        if (tried >= kPlacesEnd) return true;
        at.Renew();
        at->Seek(HintKeyAt(tried));
        return at->Valid() || at->status().ok();
      });
      NoteLost(place, next, lost);
      if (next >= kPlacesEnd) break;
      place = next;
      at.Renew();
      at->Seek(HintKeyAt(place));
      continue;
    }
    place = HintPlaceOf(at->key().ToStringView());
    const rocksdb::Status put = batch.Put(at->key(), at->value());
    if (!put.ok()) return FromRocks(put, "can't copy a hint");
    copied += place < marks_begin ? 1 : 0;
    if (batch.GetDataSize() >= kSavedBatchBytesMax) {
      HENGE_RETURN_IF_ERROR(WriteSynced(to, &batch));
      batch.Clear();
    }
    at->Next();
  }
  if (batch.Count() > 0) HENGE_RETURN_IF_ERROR(WriteSynced(to, &batch));
  return copied;
}

absl::Status MarkLost(const LostPartitions& lost, int64_t now_ms, RocksBase& to) {
  if (lost.none()) return absl::OkStatus();
  MarkedPartition all{.segments = {}, .since_ms = now_ms};
  all.segments.set();
  rocksdb::WriteBatch batch;
  for (size_t p = 0; p < lost.size(); ++p) {
    if (!lost[p]) continue;
    const std::string key = MarksKey(PartitionId(static_cast<uint16_t>(p)));
    const rocksdb::Status put = batch.Put(key, EncodeMarks(key, all));
    if (!put.ok()) return FromRocks(put, "can't mark a partition");
  }
  return WriteSynced(to, &batch);
}

}  // namespace

absl::Status SetHintsAside(const StoreOptions& options, const absl::Status& why, Tracer& tracer) {
  rocksdb::FileSystem& fs = *EnvOf(options).GetFileSystem();
  const std::string aside = DamagedPath(options);
  if (IsThere(fs, aside)) {
    return absl::DataLossError(absl::StrCat(
        DamageOf(why), "; ", aside,
        " is there from an earlier damage: replace the disk, or delete that directory if you know the reason"));
  }
  rocksdb::IOStatus status = fs.RenameFile(options.data_dir, aside, rocksdb::IOOptions(), nullptr);
  if (status.ok()) status = SyncNamesIn(fs, aside.substr(0, aside.rfind('/')));
  if (!status.ok()) return FromRocks(status, absl::StrCat("can't move the damaged hints to ", aside));
  tracer.Event(Severity::kAlarm, "HintStoreDamaged", {{"folder", aside}, {"why", DamageOf(why)}});
  return absl::OkStatus();
}

absl::Status SaveHints(const StoreOptions& options, RocksBase& to, Tracer& tracer) {
  rocksdb::FileSystem& fs = *EnvOf(options).GetFileSystem();
  const std::string aside = DamagedPath(options);
  const std::string done = absl::StrCat(aside, "/COPIED");
  if (!IsThere(fs, aside) || IsThere(fs, done)) return absl::OkStatus();
  LostPartitions lost;
  std::string findings;
  std::unique_ptr<rocksdb::DB> from;
  const std::string database = absl::StrCat(aside, "/data");
  if (IsThere(fs, absl::StrCat(database, "/CURRENT"))) {
    const uint64_t synced = SyncedMark::Read(fs, absl::StrCat(aside, "/synced"));
    HENGE_ASSIGN_OR_RETURN(from, OpenDamaged(options, database, synced, &findings, &lost));
  } else {
    lost.set();
  }
  uint64_t copied = 0;
  if (from != nullptr) {
    HENGE_ASSIGN_OR_RETURN(copied, CopyReadable(*from, to, &lost));
  }
  const auto now_ms = static_cast<int64_t>(EnvOf(options).NowMicros() / 1000);
  HENGE_RETURN_IF_ERROR(MarkLost(lost, now_ms, to));
  rocksdb::IOStatus status = rocksdb::WriteStringToFile(&fs, "copied\n", done, true);
  if (status.ok()) status = SyncNamesIn(fs, aside);
  if (!status.ok()) return FromRocks(status, absl::StrCat("can't write ", done));
  tracer.Event(Severity::kWarning, "HintsSaved",
               {{"folder", aside}, {"hints", copied}, {"partitions_to_compare", uint64_t{lost.count()}}});
  return absl::OkStatus();
}

}  // namespace henge
