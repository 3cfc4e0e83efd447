// The folder of backups: finding, checking and deleting parts.
#include "storage/backup/backup_files.h"

#include <rocksdb/env.h>

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/hash.h"
#include "core/base/status_macros.h"
#include "core/base/text.h"
#include "storage/backup/backup_paths.h"
#include "storage/rocksdb/database/rocks_status.h"

namespace henge {

// ---- Paths and files

fs::path PartPath(const BackupPlace& place, const std::string& name, const std::string& member) {
  return fs::path(place.dir) / name / member;
}

std::string PathOfBackupFile(const BackupPlace& place, const BackupManifest& part, const BackupFile& file) {
  return (PartPath(place, file.in.empty() ? part.name : file.in, part.MemberName()) / file.path).string();
}

absl::Status FileStatus(const std::error_code& error, std::string_view doing, const fs::path& path) {
  if (!error) return absl::OkStatus();
  const std::string text = absl::StrCat("can't ", AbslText(doing), " ", path.string(), ": ", error.message());
  if (error == std::errc::no_space_on_device) return absl::ResourceExhaustedError(text);
  if (error == std::errc::permission_denied) return absl::PermissionDeniedError(text);
  return absl::InternalError(text);
}

absl::Status SyncFolder(const fs::path& folder) {
  std::unique_ptr<rocksdb::Directory> directory;
  rocksdb::Status status = rocksdb::Env::Default()->NewDirectory(folder.string(), &directory);
  if (status.ok()) status = directory->Fsync();
  return FromRocks(status, absl::StrCat("can't sync the directory ", folder.string()));
}

absl::Status WriteFile(const fs::path& path, std::string_view bytes) {
  return FromRocks(rocksdb::WriteStringToFile(rocksdb::Env::Default(), {bytes.data(), bytes.size()}, path.string(),
                                              /*should_sync=*/true),
                   absl::StrCat("can't write ", path.string()));
}

absl::StatusOr<BackupManifest> ReadManifest(const fs::path& part) {
  std::string bytes;
  const std::string path = (part / kManifestName).string();
  const rocksdb::Status read = rocksdb::ReadFileToString(rocksdb::Env::Default(), path, &bytes);
  if (!read.ok()) return absl::DataLossError(absl::StrCat(path, " can't be read: ", read.ToString()));
  absl::StatusOr<BackupManifest> manifest = BackupManifest::Decode(bytes);
  if (manifest.ok()) return manifest;
  return absl::Status(manifest.status().code(), absl::StrCat(path, ": ", manifest.status().message()));
}

absl::Status CheckBackupPlace(const BackupPlace& place) {
  if (place.dir.empty()) {
    return absl::FailedPreconditionError("this node has no directory for backups: set backup_dir, and start it again");
  }
  // It is not made here: the operator's disk may not be mounted.
  std::error_code error;
  if (fs::is_directory(place.dir, error)) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("there is no directory ", place.dir, ", the backup_dir of this node: make it, or mount its disk"));
}

void DropScratch(const BackupPlace& place) {
  std::error_code error;
  fs::remove_all(place.scratch, error);
}

absl::Status ClearScratch(const BackupPlace& place) {
  std::error_code error;
  fs::remove_all(place.scratch, error);
  if (!error) fs::create_directories(place.scratch, error);
  return FileStatus(error, "empty", place.scratch);
}

// ---- Pieces

PieceReader::PieceReader(std::string path, std::unique_ptr<rocksdb::SequentialFile> file)
    : path_(std::move(path)), file_(std::move(file)), buffer_(kBackupPieceBytes, '\0') {}
PieceReader::~PieceReader() = default;

absl::StatusOr<std::unique_ptr<PieceReader>> PieceReader::Open(const std::string& path) {
  std::unique_ptr<rocksdb::SequentialFile> file;
  const rocksdb::Status status = rocksdb::Env::Default()->NewSequentialFile(path, &file, rocksdb::EnvOptions());
  if (!status.ok()) return absl::DataLossError(absl::StrCat(path, " can't be read: ", status.ToString()));
  return std::unique_ptr<PieceReader>(new PieceReader(path, std::move(file)));
}

// A read may return less than was asked for, but a piece is cut short by the end of the file only.
absl::StatusOr<std::string_view> PieceReader::Next() {
  size_t size = 0;
  while (size < buffer_.size()) {
    rocksdb::Slice got;
    const rocksdb::Status status = file_->Read(buffer_.size() - size, &got, buffer_.data() + size);
    if (!status.ok()) return absl::DataLossError(absl::StrCat(path_, " can't be read: ", status.ToString()));
    if (got.empty()) break;
    if (got.data() != buffer_.data() + size) std::copy_n(got.data(), got.size(), buffer_.data() + size);
    size += got.size();
  }
  const std::string_view piece(buffer_.data(), size);
  if (size > 0) hash_ = Hash64(piece, hash_);
  bytes_ += size;
  return piece;
}

// ---- Finding

namespace {

absl::StatusOr<std::vector<std::string>> FoldersIn(const fs::path& folder) {
  std::vector<std::string> names;
  std::error_code error;
  if (!fs::exists(folder, error)) return names;
  for (fs::directory_iterator at(folder, error), end; !error && at != end; at.increment(error)) {
    std::error_code gone;  // another node may just have deleted it
    if (at->is_directory(gone)) names.push_back(at->path().filename().string());
  }
  HENGE_RETURN_IF_ERROR(FileStatus(error, "read the directory", folder));
  std::sort(names.begin(), names.end());
  return names;
}

}  // namespace

BackupPart PartOfManifest(const std::string& name, const std::string& member, absl::StatusOr<BackupManifest> manifest) {
  BackupPart part{.name = name, .member = member};
  if (!manifest.ok()) {
    part.status = manifest.status();
  } else if (manifest->name != name || manifest->MemberName() != member) {
    part.status = absl::FailedPreconditionError(absl::StrCat("the directory ", name, "/", member, " holds the part ",
                                                             manifest->name, "/", manifest->MemberName(),
                                                             ": give it that name again"));
  } else {
    part.manifest = *std::move(manifest);
  }
  return part;
}

absl::StatusOr<std::vector<BackupPart>> FindBackupParts(const BackupPlace& place, const std::string& name) {
  HENGE_RETURN_IF_ERROR(CheckBackupPlace(place));
  std::vector<std::string> names{name};
  if (name.empty()) {
    HENGE_ASSIGN_OR_RETURN(names, FoldersIn(place.dir));
    // Other folders may lie there, such as lost+found, which only root can read.
    std::erase_if(names, [](const std::string& folder) { return !CheckBackupName(folder).ok(); });
  } else {
    HENGE_RETURN_IF_ERROR(CheckBackupName(name));
  }
  std::vector<BackupPart> parts;
  for (const std::string& backup : names) {
    const absl::StatusOr<std::vector<std::string>> members = FoldersIn(fs::path(place.dir) / backup);
    // It may be somebody else's directory, which must not hide the backups beside it.
    if (name.empty() && absl::IsPermissionDenied(members.status())) {
      parts.push_back({.name = backup, .member = "", .status = members.status()});
      continue;
    }
    HENGE_RETURN_IF_ERROR(members.status());
    for (const std::string& member : *members) {
      BackupPart& part = parts.emplace_back(BackupPart{.name = backup, .member = member});
      if (absl::EndsWith(member, kPartialSuffix)) {
        part.member.resize(member.size() - std::string_view(kPartialSuffix).size());
        part.status = absl::UnavailableError(kUnfinishedPart);
        continue;
      }
      part = PartOfManifest(backup, member, ReadManifest(PartPath(place, backup, member)));
    }
  }
  return parts;
}

absl::StatusOr<std::vector<BackupManifest>> LoadBackup(const BackupPlace& place, const std::string& name) {
  HENGE_RETURN_IF_ERROR(CheckBackupName(name));
  HENGE_ASSIGN_OR_RETURN(std::vector<BackupPart> parts, FindBackupParts(place, name));
  return FinishedParts(place, name, std::move(parts));
}

absl::StatusOr<std::vector<BackupManifest>> FinishedParts(const BackupPlace& place, const std::string& name,
                                                          std::vector<BackupPart> parts) {
  if (parts.empty()) {
    return absl::NotFoundError(absl::StrCat("there is no backup ", name, " in ", place.dir, " of this node"));
  }
  std::vector<BackupManifest> manifests;
  for (BackupPart& part : parts) {
    if (absl::IsUnavailable(part.status)) continue;  // not finished: the set is judged without it
    HENGE_RETURN_IF_ERROR(part.status);
    manifests.push_back(std::move(part.manifest));
  }
  if (manifests.empty()) return parts.front().status;
  return manifests;
}

// ---- Checking

absl::StatusOr<std::unique_ptr<BackupCheck>> BackupCheck::Begin(BackupPlace place, const std::string& name,
                                                                const std::vector<std::string>& members) {
  HENGE_ASSIGN_OR_RETURN(const std::vector<BackupManifest> parts, LoadBackup(place, name));
  auto check = std::make_unique<BackupCheck>();
  for (const std::string& member : members) {
    const auto part = std::find_if(parts.begin(), parts.end(),
                                   [&member](const BackupManifest& one) { return one.MemberName() == member; });
    if (part == parts.end()) {
      return absl::NotFoundError(absl::StrCat("the part of ", member, " in backup ", name, " is not in ", place.dir));
    }
    for (const BackupFile& file : part->files) {
      check->left_.push_back({PathOfBackupFile(place, *part, file), file});
      check->bytes_total_ += file.bytes;
    }
  }
  return check;
}

absl::StatusOr<bool> BackupCheck::Work(size_t bytes_max) {
  for (size_t bytes = 0; bytes < bytes_max && !left_.empty();) {
    const Planned& next = left_.front();
    if (source_ == nullptr) {
      HENGE_ASSIGN_OR_RETURN(source_, PieceReader::Open(next.path));
    }
    HENGE_ASSIGN_OR_RETURN(const std::string_view piece, source_->Next());
    bytes += piece.size();
    bytes_done_ += piece.size();
    if (piece.size() == kBackupPieceBytes) continue;
    if (source_->bytes() != next.file.bytes || source_->hash() != next.file.hash) {
      return absl::DataLossError(absl::StrCat(next.path, " is damaged: it has ", source_->bytes(),
                                              " bytes with another ", "checksum than the ", next.file.bytes,
                                              " that were written"));
    }
    source_.reset();
    left_.pop_front();
  }
  return left_.empty();
}

// ---- Deleting

absl::Status CheckNotNeeded(const std::vector<BackupPart>& all, const std::string& name) {
  for (const BackupPart& part : all) {
    for (const BackupFile& file : part.manifest.files) {
      if (file.in != name) continue;
      return absl::FailedPreconditionError(absl::StrCat("backup ", name, " has files that backup ", part.name,
                                                        " needs: delete that one first, or keep both"));
    }
  }
  return absl::OkStatus();
}

namespace {

// Other folders may lie beside the backups, such as a data_dir, and look like parts that have lost their manifest.
absl::Status CheckIsPart(const fs::path& part) {
  std::error_code error;
  const bool known = fs::exists(part / kManifestName, error) || fs::exists(part / kHiddenManifestName, error) ||
                     fs::is_empty(part, error);
  if (known) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(part.string(), " has no manifest, so it may be no backup: look at it, and delete it by hand"));
}

// The manifest goes last: without it, a delete that was interrupted could not be ended by another one.
absl::Status DeletePart(const fs::path& part) {
  std::error_code error;
  for (const char* store : {"data", "hints"}) {
    if (!error) fs::remove_all(part / store, error);
  }
  if (!error) fs::remove_all(part, error);
  return FileStatus(error, "delete", part);
}

absl::Status RenameIfThere(const fs::path& from, const fs::path& to) {
  std::error_code error;
  fs::rename(from, to, error);
  return error == std::errc::no_such_file_or_directory ? absl::OkStatus() : FileStatus(error, "rename", from);
}

// Without its manifest no part passes for a whole one, whenever the delete stops. An increment that was finished since
// the first look is either seen now, or finds no manifest of its base and gives up.
absl::Status HideManifests(const BackupPlace& place, const std::string& name, const std::vector<fs::path>& parts) {
  absl::Status status;
  for (const fs::path& part : parts) status.Update(RenameIfThere(part / kManifestName, part / kHiddenManifestName));
  if (status.ok()) {
    const absl::StatusOr<std::vector<BackupPart>> all = FindBackupParts(place, "");
    status = all.ok() ? CheckNotNeeded(*all, name) : all.status();
  }
  if (status.ok()) return status;
  for (const fs::path& part : parts) {
    const absl::Status back = RenameIfThere(part / kHiddenManifestName, part / kManifestName);
    if (!back.ok()) return absl::Status(status.code(), absl::StrCat(status.message(), "; ", back.message()));
  }
  return status;
}

}  // namespace

absl::Status DeleteBackup(const BackupPlace& place, const std::string& name, uint64_t number) {
  HENGE_RETURN_IF_ERROR(CheckBackupName(name));
  HENGE_ASSIGN_OR_RETURN(const std::vector<BackupPart> all, FindBackupParts(place, ""));
  HENGE_RETURN_IF_ERROR(CheckNotNeeded(all, name));
  const fs::path folder = fs::path(place.dir) / name;
  std::error_code error;
  if (!fs::exists(folder, error)) return absl::OkStatus();
  std::vector<fs::path> parts;
  for (const BackupPart& part : all) {
    if (part.name == name && part.member.empty()) return part.status;
    if (part.name != name || (number != 0 && part.manifest.number != number)) continue;
    const fs::path& path = parts.emplace_back(PartPath(place, name, part.member));
    if (!absl::IsUnavailable(part.status)) HENGE_RETURN_IF_ERROR(CheckIsPart(path));
  }
  HENGE_RETURN_IF_ERROR(HideManifests(place, name, parts));
  for (const fs::path& part : parts) HENGE_RETURN_IF_ERROR(DeletePart(part));
  if (number == 0 && !parts.empty()) {
    fs::remove_all(folder, error);
    HENGE_RETURN_IF_ERROR(FileStatus(error, "delete", folder));
  } else {
    fs::remove(folder, error);  // only if no other part is there
  }
  return SyncFolder(place.dir);
}

}  // namespace henge
