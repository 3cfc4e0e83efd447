#include "storage/rocksdb/store_inspection.h"

#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>
#include <rocksdb/wal_filter.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/byte_codec.h"
#include "core/base/status_macros.h"
#include "core/base/text.h"
#include "storage/records/key_format.h"
#include "storage/records/stored_record.h"
#include "storage/rocksdb/database/data_dir.h"
#include "storage/rocksdb/database/opened_db.h"
#include "storage/rocksdb/database/rocks_options.h"
#include "storage/rocksdb/database/rocks_status.h"
#include "storage/rocksdb/database/synced_mark.h"

namespace henge {
namespace {

// A running node may delete a file between two steps of an inspection. Damage shows each time.
constexpr int kInspectionAttempts = 5;

// Refuses each change. It never opens a lock file: the close of any descriptor would end this process's lock on it.
class UnchangingFiles : public rocksdb::FileSystemWrapper {
 public:
  using Context = rocksdb::IODebugContext;
  using IOOptions = rocksdb::IOOptions;
  using IOStatus = rocksdb::IOStatus;

  using FileSystemWrapper::FileSystemWrapper;
  const char* Name() const override { return "UnchangingFiles"; }

  IOStatus LockFile(const std::string&, const IOOptions&, rocksdb::FileLock** lock, Context*) override {
    *lock = nullptr;
    return IOStatus::OK();
  }
  IOStatus CreateDirIfMissing(const std::string&, const IOOptions&, Context*) override { return IOStatus::OK(); }
  IOStatus NewWritableFile(const std::string& name, const rocksdb::FileOptions&,
                           std::unique_ptr<rocksdb::FSWritableFile>*, Context*) override {
    return Refuse(name);
  }
  IOStatus ReopenWritableFile(const std::string& name, const rocksdb::FileOptions&,
                              std::unique_ptr<rocksdb::FSWritableFile>*, Context*) override {
    return Refuse(name);
  }
  IOStatus DeleteFile(const std::string& name, const IOOptions&, Context*) override { return Refuse(name); }
  IOStatus RenameFile(const std::string& name, const std::string&, const IOOptions&, Context*) override {
    return Refuse(name);
  }

 private:
  static IOStatus Refuse(const std::string& name) {
    return IOStatus::NotSupported("an inspection changes no file", name);
  }
};

// Has RocksDB check each batch of the log, and keep none.
class LogSkimmer : public rocksdb::WalFilter {
 public:
  const char* Name() const override { return "LogSkimmer"; }
  uint64_t last_sequence() const { return last_sequence_; }

  WalProcessingOption LogRecordFound(unsigned long long, const std::string&, const rocksdb::WriteBatch& batch,
                                     rocksdb::WriteBatch*, bool*) override {
    // In the format of the log, a batch begins with the sequence number of its first write.
    const uint64_t first = ByteReader(batch.Data()).Fixed64();
    if (batch.Count() > 0) last_sequence_ = std::max(last_sequence_, first + batch.Count() - 1);
    return WalProcessingOption::kIgnoreCurrentRecord;
  }

 private:
  uint64_t last_sequence_ = 0;
};

struct InspectedStore {
  std::string findings;
  LogSkimmer skimmer;
  std::unique_ptr<rocksdb::Env> env;
  std::unique_ptr<rocksdb::DB> db;  // null: there is none yet. Last: it uses all of the above
};

absl::StatusOr<std::shared_ptr<InspectedStore>> InspectOnce(const StoreOptions& options, bool skims) {
  auto store = std::make_shared<InspectedStore>();
  const rocksdb::Env* const base = options.env != nullptr ? options.env : rocksdb::Env::Default();
  store->env = rocksdb::NewCompositeEnv(std::make_shared<UnchangingFiles>(base->GetFileSystem()));
  const std::string& path = options.data_dir;
  const std::string database = DataDir::DatabasePathIn(path);
  const bool has_database = store->env->FileExists(database + "/CURRENT").ok();
  if (has_database || store->env->FileExists(path + "/FORMAT").ok()) {
    HENGE_RETURN_IF_ERROR(DataDir::Open(*store->env, path, options.levels).status());
  }
  const uint64_t synced = SyncedMark::Read(*store->env->GetFileSystem(), path + "/synced");
  uint64_t found = 0;
  if (has_database) {
    rocksdb::Options rocks = MakeInspectOptions(options, store->env.get(), &store->findings);
    if (skims) rocks.wal_filter = &store->skimmer;
    OpenedDb opened = nullptr;
    const rocksdb::Status status = rocksdb::DB::OpenForReadOnly(rocks, database, &opened);
    store->db = TakeOpened(&opened);
    if (!status.ok()) {
      const absl::Status why = FromRocksRead(status, absl::StrCat("can't open the store in ", path));
      return absl::IsDataLoss(why) ? absl::DataLossError(absl::StrCat(why.message(), ": ", kRebuildAdvice)) : why;
    }
    found = std::max(store->db->GetLatestSequenceNumber(), store->skimmer.last_sequence());
  }
  if (found >= synced) return store;
  return absl::DataLossError(absl::StrCat("the store in ", path, " has lost the end of its log: it ends at write ",
                                          found, ", but write ", synced, " had been synced: ", kRebuildAdvice));
}

absl::StatusOr<std::shared_ptr<InspectedStore>> InspectUntilSteady(const StoreOptions& options, bool skims) {
  absl::StatusOr<std::shared_ptr<InspectedStore>> store = InspectOnce(options, skims);
  for (int attempt = 1; !store.ok() && attempt < kInspectionAttempts; ++attempt) {
    const absl::Status before = store.status();
    store = InspectOnce(options, skims);
    if (store.status() == before) break;
  }
  return store;
}

absl::StatusOr<std::optional<std::string>> ReadInspectedNote(const InspectedStore& store, std::string_view name) {
  if (store.db == nullptr) return std::nullopt;
  const std::string key = MetaKey(name);
  std::string value;
  const rocksdb::Status status = store.db->Get(rocksdb::ReadOptions(), key, &value);
  if (status.IsNotFound()) return std::nullopt;
  const std::string what = absl::StrCat("the store's metadata \"", AbslText(name), "\"");
  if (!status.ok()) return FromRocksRead(status, absl::StrCat("can't read ", what));
  absl::StatusOr<StoredRecord> record = DecodeStoredRecord(key, value);
  if (!record.ok()) return absl::DataLossError(absl::StrCat(what, " is damaged: ", kRebuildAdvice));
  return std::move(record->object);
}

}  // namespace

absl::StatusOr<StoreNotes> InspectStore(const StoreOptions& options) {
  HENGE_ASSIGN_OR_RETURN(const std::shared_ptr<InspectedStore> store, InspectUntilSteady(options, /*skims=*/false));
  StoreNotes notes{.store_id = {}, .read = [store](std::string_view name) { return ReadInspectedNote(*store, name); }};
  HENGE_ASSIGN_OR_RETURN(const std::optional<std::string> id, notes.read("store_id"));
  if (id.has_value()) notes.store_id = StoreId(ByteReader(*id).Fixed64());
  if (notes.store_id != StoreId() || store->db == nullptr || store->db->GetLatestSequenceNumber() == 0) return notes;
  return absl::DataLossError(absl::StrCat("the store in ", options.data_dir, " has lost its id: ", kRebuildAdvice));
}

absl::Status InspectStoreFiles(const StoreOptions& options) {
  return InspectUntilSteady(options, /*skims=*/true).status();
}

}  // namespace henge
