// The part of RocksEngine that reads named metadata values (notes), writes several of them atomically, and takes
// snapshots.
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/base/text.h"
#include "storage/records/commit_job.h"
#include "storage/records/key_format.h"
#include "storage/records/stored_record.h"
#include "storage/rocksdb/batch_parts.h"
#include "storage/rocksdb/database/range_reader.h"
#include "storage/rocksdb/database/rocks_status.h"
#include "storage/rocksdb/rocks_engine.h"

namespace henge {

absl::StatusOr<std::optional<std::string>> RocksEngine::ReadMeta(std::string_view name) {
  std::string key = MetaKey(name);
  std::string value;
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  rocksdb::Status status = parts_.db->Get(options, key, &value);
  if (status.IsNotFound()) return std::nullopt;
  if (!status.ok()) {
    absl::Status why = ReadStatus(status, absl::StrCat("can't read the store's metadata \"", AbslText(name), "\""));
    if (!absl::IsDataLoss(why)) return why;
    return absl::DataLossError(absl::StrCat(why.message(), ": ", kRebuildAdvice));
  }
  absl::StatusOr<StoredRecord> record = DecodeStoredRecord(key, value);
  if (!record.ok()) {
    return absl::DataLossError(
        absl::StrCat("the store's metadata \"", AbslText(name), "\" is damaged: ", kRebuildAdvice));
  }
  return std::move(record->object);
}

void RocksEngine::CommitNotes(NoteChanges changes, Sync sync, Executor& loop, MetaDone done) {
  auto job = std::make_unique<CommitJob>(
      std::vector<CommitItem>(), &loop,
      [done = std::move(done)](absl::Status status, const std::vector<CommitItem>&) mutable {
        done(std::move(status));
      });
  job->bytes = BytesOfNotes(changes);
  job->notes = std::move(changes);
  job->notes_sync = sync;
  parts_.commit_worker->Submit(std::move(job));
}

void RocksEngine::TakeSnapshot(Executor& loop, absl::AnyInvocable<void(Snapshot)> done) {
  auto job = std::make_unique<CommitJob>(std::vector<CommitItem>(), nullptr, nullptr);
  job->step = [this, &loop, done = std::move(done)]() mutable {
    Snapshot taken = parts_.sticky->ok() ? parts_.snapshots->Take(*parts_.db) : nullptr;
    loop.Post([done = std::move(done), taken = std::move(taken)]() mutable { done(std::move(taken)); });
  };
  parts_.commit_worker->Submit(std::move(job));
}

absl::Status RocksEngine::WriteNotes(const NoteChanges& changes) {
  if (!parts_.sticky->ok()) return parts_.sticky->Get();
  rocksdb::WriteBatch batch;
  const rocksdb::Status filled = PutNotes(changes, &batch);
  if (!filled.ok()) return FromRocks(filled, "can't build a batch");
  return WriteSynced(parts_, &batch);
}

absl::StatusOr<std::vector<std::pair<std::string, std::string>>> RocksEngine::ReadNotes(std::string_view prefix) {
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  const std::string begin = MetaKey(prefix);
  std::vector<std::pair<std::string, std::string>> notes;
  const std::unique_ptr<rocksdb::Iterator> at = OpenIterator(*parts_.db, options);
  for (at->Seek(begin); at->Valid() && at->key().starts_with(begin); at->Next()) {
    const std::string_view key = at->key().ToStringView();
    HENGE_ASSIGN_OR_RETURN(StoredRecord note, DecodeStoredRecord(key, at->value().ToStringView()));
    notes.emplace_back(key.substr(begin.size() - prefix.size()), std::move(note.object));
  }
  HENGE_RETURN_IF_ERROR(ReadStatus(at->status(), "can't read the store's metadata"));
  return notes;
}

}  // namespace henge
