// Writes one member's part of a backup.
#include <rocksdb/env.h>

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "storage/backup/backup_files.h"
#include "storage/backup/backup_paths.h"
#include "storage/backup/linked_files.h"
#include "storage/rocksdb/database/rocks_status.h"

namespace henge {

BackupWriter::BackupWriter(BackupPlace place, BackupManifest head)
    : place_(std::move(place)),
      manifest_(std::move(head)),
      path_(PartPath(place_, manifest_.name, manifest_.MemberName()).string()) {}

BackupWriter::~BackupWriter() {
  target_.reset();
  std::error_code error;  // what is left is found and deleted by the next backup of this name
  if (!finished_) fs::remove_all(path_ + kPartialSuffix, error);
  if (!finished_) fs::remove(fs::path(path_).parent_path(), error);  // only if no other part is there
  DropScratch(place_);
}

absl::StatusOr<std::unique_ptr<BackupWriter>> BackupWriter::Begin(BackupPlace place, BackupManifest head,
                                                                  std::string base) {
  if (!base.empty()) HENGE_RETURN_IF_ERROR(CheckBackupName(base));
  std::unique_ptr<BackupWriter> writer(new BackupWriter(std::move(place), std::move(head)));
  const std::string& path = writer->path_;
  std::error_code error;
  if (fs::exists(path, error)) {
    writer->finished_ = true;  // so that the destructor spares it
    return absl::AlreadyExistsError(absl::StrCat("there is a backup ", writer->manifest_.name, " already (", path,
                                                 "): choose another name, or delete it first"));
  }
  std::optional<BackupManifest> earlier;
  if (!base.empty()) {
    const fs::path part = PartPath(writer->place_, base, writer->manifest_.MemberName());
    if (!fs::exists(fs::path(writer->place_.dir) / base, error)) {
      return absl::NotFoundError(absl::StrCat("there is no backup ", base, " in ", writer->place_.dir,
                                              " to build on: name another one, or make a full backup"));
    }
    absl::StatusOr<BackupManifest> found = ReadManifest(part);
    if (found.ok() && found->state.origin() != writer->manifest_.state.origin()) {
      return absl::FailedPreconditionError(absl::StrCat(
          "the backup ", base, " is of another cluster: build on one of this cluster, or make a full backup"));
    }
    // A member that was not there yet, or has another store by now, copies everything.
    if (found.ok() && found->store == writer->manifest_.store) earlier = *std::move(found);
  }
  HENGE_RETURN_IF_ERROR(writer->Plan(earlier.has_value() ? &*earlier : nullptr));
  fs::remove_all(path + kPartialSuffix, error);
  for (const char* store : {"data", "hints"}) {
    if (!error) fs::create_directories(fs::path(path + kPartialSuffix) / store, error);
  }
  HENGE_RETURN_IF_ERROR(FileStatus(error, "make the directory", path + kPartialSuffix));
  HENGE_RETURN_IF_ERROR(
      WriteFile(fs::path(path + kPartialSuffix) / kOwnerName, absl::StrCat(writer->manifest_.store.value())));
  return writer;
}

absl::Status BackupWriter::Plan(const BackupManifest* base) {
  HENGE_ASSIGN_OR_RETURN(left_, ListLinkedFiles(place_, base));
  uint64_t to_copy = 0;
  for (const BackupFile& file : left_) {
    bytes_total_ += file.bytes;
    if (file.in.empty()) to_copy += file.bytes;
  }
  return CheckRoom(to_copy);
}

absl::Status BackupWriter::CheckRoom(uint64_t bytes) const {
  uint64_t free_bytes = 0;
  const rocksdb::Status status = rocksdb::Env::Default()->GetFreeSpace(place_.dir, &free_bytes);
  if (!status.ok()) return FromRocks(status, absl::StrCat("can't use the directory ", place_.dir));
  if (free_bytes >= place_.free_bytes_kept && free_bytes - place_.free_bytes_kept >= bytes)
    return CheckDataDisk(place_);
  return absl::ResourceExhaustedError(absl::StrCat(
      "the disk of ", place_.dir, " has no room for this backup: ", bytes >> 20, " MiB are left to write, ",
      free_bytes >> 20, " MiB are free, and ", place_.free_bytes_kept >> 20,
      " MiB of them stay free for the node. Delete old backups, or set backup_dir to a directory on another disk"));
}

absl::Status BackupWriter::OpenNext() {
  const BackupFile& file = left_.front();
  if (!file.in.empty()) {
    absl::StatusOr<std::unique_ptr<PieceReader>> source = PieceReader::Open(PathOfBackupFile(place_, manifest_, file));
    if (source.ok()) {
      source_ = *std::move(source);
      return absl::OkStatus();
    }
    left_.front().in.clear();
  }
  HENGE_ASSIGN_OR_RETURN(source_, PieceReader::Open((fs::path(place_.scratch) / file.path).string()));
  const std::string path = (fs::path(path_ + kPartialSuffix) / file.path).string();
  rocksdb::EnvOptions options;
  options.bytes_per_sync = kBackupPieceBytes;  // or the sync at the end would hold up those of the store
  return FromRocks(rocksdb::Env::Default()->NewWritableFile(path, &target_, options),
                   absl::StrCat("can't write ", path));
}

absl::Status BackupWriter::EndFile() {
  BackupFile file = std::move(left_.front());
  left_.pop_front();
  const bool reused = target_ == nullptr;
  const bool same = source_->bytes() == file.bytes && source_->hash() == file.hash;
  source_.reset();
  if (reused && !same) {
    // The base is damaged here. The store still has the file.
    bytes_done_ -= std::min(bytes_done_, file.bytes);
    file.in.clear();
    left_.push_front(std::move(file));
    return absl::OkStatus();
  }
  if (!reused) {
    rocksdb::Status status = target_->Sync();
    if (status.ok()) status = target_->Close();
    target_.reset();
    HENGE_RETURN_IF_ERROR(FromRocks(status, absl::StrCat("can't write ", file.path, " of the backup")));
  }
  // The link may be all that keeps a file which the store has replaced meanwhile.
  std::error_code error;  // the end of the writer deletes what is left
  fs::remove(fs::path(place_.scratch) / file.path, error);
  manifest_.files.push_back(std::move(file));
  return absl::OkStatus();
}

absl::StatusOr<bool> BackupWriter::Work(size_t bytes_max) {
  HENGE_RETURN_IF_ERROR(CheckRoom(bytes_max));
  for (size_t bytes = 0; bytes < bytes_max && !left_.empty();) {
    if (source_ == nullptr) HENGE_RETURN_IF_ERROR(OpenNext());
    const absl::StatusOr<std::string_view> piece = source_->Next();
    if (!piece.ok() && target_ != nullptr) return piece.status();
    if (target_ != nullptr && !piece->empty()) {
      HENGE_RETURN_IF_ERROR(
          FromRocks(target_->Append({piece->data(), piece->size()}), absl::StrCat("can't write to ", path_)));
    }
    const size_t size = piece.ok() ? piece->size() : 0;
    bytes += size;
    bytes_done_ += size;
    if (size == kBackupPieceBytes) continue;
    if (target_ != nullptr) {
      left_.front().bytes = source_->bytes();
      left_.front().hash = source_->hash();
    }
    HENGE_RETURN_IF_ERROR(EndFile());
  }
  return left_.empty();
}

// A delete hides the manifest before it looks for increments a second time.
absl::Status BackupWriter::CheckBases() const {
  std::set<std::string> bases;
  for (const BackupFile& file : manifest_.files) {
    if (file.in.empty()) continue;
    std::error_code gone;
    bool there = fs::file_size(PathOfBackupFile(place_, manifest_, file), gone) == file.bytes;
    if (there && bases.insert(file.in).second) {
      there = ReadManifest(PartPath(place_, file.in, manifest_.MemberName())).ok();
    }
    if (there) continue;
    return absl::NotFoundError(
        absl::StrCat("backup ", file.in, " was deleted while this one was built on it: start again"));
  }
  return absl::OkStatus();
}

absl::Status BackupWriter::Finish(int64_t ended_ms) {
  HENGE_RETURN_IF_ERROR(CheckBases());
  manifest_.ended_ms = ended_ms;
  const fs::path partial = path_ + kPartialSuffix;
  for (const char* store : {"data", "hints"}) HENGE_RETURN_IF_ERROR(SyncFolder(partial / store));
  HENGE_RETURN_IF_ERROR(WriteFile(partial / kManifestName, manifest_.Encode()));
  std::error_code error;
  fs::remove(partial / kOwnerName, error);
  HENGE_RETURN_IF_ERROR(SyncFolder(partial));
  fs::rename(partial, path_, error);
  HENGE_RETURN_IF_ERROR(FileStatus(error, "rename", partial));
  finished_ = true;
  HENGE_RETURN_IF_ERROR(SyncFolder(fs::path(path_).parent_path()));
  HENGE_RETURN_IF_ERROR(SyncFolder(place_.dir));
  // A delete of the base may have begun before this part could be seen.
  if (absl::Status bases = CheckBases(); !bases.ok()) {
    fs::rename(path_, partial, error);
    if (error) {
      return absl::NotFoundError(absl::StrCat(bases.message(), ". Delete ", path_, ", which lacks files"));
    }
    finished_ = false;  // so that the destructor deletes it
    return bases;
  }
  DropLeftovers();
  return absl::OkStatus();
}

// Other clusters may share the folder and have a member of this name, so the store's id decides.
void BackupWriter::DropLeftovers() const {
  std::error_code error;
  for (fs::directory_iterator at(place_.dir, error), end; !error && at != end; at.increment(error)) {
    const fs::path part = at->path() / absl::StrCat(manifest_.MemberName(), kPartialSuffix);
    std::string owner;
    const rocksdb::Status read =
        rocksdb::ReadFileToString(rocksdb::Env::Default(), (part / kOwnerName).string(), &owner);
    if (!read.ok() || owner != absl::StrCat(manifest_.store.value())) continue;
    std::error_code kept;  // until the next backup
    fs::remove_all(part, kept);
    fs::remove(at->path(), kept);  // only if no other part is there
  }
}

}  // namespace henge
