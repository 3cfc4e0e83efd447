#include "storage/rocksdb/database/data_dir.h"

#include <rocksdb/env.h>
#include <rocksdb/file_system.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/status_macros.h"
#include "storage/rocksdb/database/rocks_status.h"

namespace henge {
namespace {

constexpr char kFormatName[] = "henge-store ";

// An operator sees every failure to create a file as a directory that can't be written, except for a full disk.
absl::Status NotWritable(const rocksdb::IOStatus& status, const std::string& path) {
  absl::Status mapped = FromRocks(status, "");
  if (mapped.code() == absl::StatusCode::kResourceExhausted) {
    return absl::ResourceExhaustedError(absl::StrCat("no space left for the data directory ", path, ": free some"));
  }
  const std::string cause = status.ToString();
  if (absl::StrContains(cause, "ot a directory")) {
    return absl::FailedPreconditionError(
        absl::StrCat("the data directory ", path, " is a file, or lies below one: choose another one"));
  }
  if (absl::StrContains(cause, std::strerror(EROFS))) {
    return absl::PermissionDeniedError(absl::StrCat(
        "the data directory ", path, " is read-only for henged: choose another one, mount it for writing, ",
        "or name it in the unit of henged (ReadWritePaths=)"));
  }
  return absl::PermissionDeniedError(absl::StrCat("can't write the data directory ", path, " (", cause,
                                                  "): give it to the user that henged runs as (chown ", geteuid(),
                                                  "), or choose another one"));
}

std::string ParentOf(const std::string& path) {
  size_t slash = path.find_last_of('/');
  if (slash == std::string::npos) return ".";
  return slash == 0 ? "/" : path.substr(0, slash);
}

absl::StatusOr<ReleaseLevel> ParseLevel(absl::string_view text) {
  uint32_t level = 0;
  if (!absl::ConsumePrefix(&text, kFormatName) || !absl::ConsumeSuffix(&text, "\n") ||
      !absl::SimpleAtoi(text, &level)) {
    return absl::DataLossError("unreadable");
  }
  return ReleaseLevel(level);
}

}  // namespace

DataDir::DataDir(std::shared_ptr<rocksdb::FileSystem> fs, std::string path, LevelRange known)
    : fs_(std::move(fs)), path_(std::move(path)), known_(known) {}

DataDir::~DataDir() {
  if (lock_ == nullptr) return;
  // A destructor can't report a failure, and the lock ends with the process anyway.
  fs_->UnlockFile(lock_, rocksdb::IOOptions(), nullptr).PermitUncheckedError();
}

absl::StatusOr<std::unique_ptr<DataDir>> DataDir::Open(rocksdb::Env& env, std::string path, LevelRange known) {
  while (path.size() > 1 && path.back() == '/') path.pop_back();
  if (path.empty()) return absl::InvalidArgumentError("the data directory's name is empty: set data_dir");
  std::unique_ptr<DataDir> dir(new DataDir(env.GetFileSystem(), std::move(path), known));
  HENGE_RETURN_IF_ERROR(dir->MakeDirectories(dir->path_));
  HENGE_RETURN_IF_ERROR(dir->Lock());
  HENGE_RETURN_IF_ERROR(dir->ReadLevel());
  HENGE_RETURN_IF_ERROR(dir->MakeDirectories(dir->DatabasePath()));
  return dir;
}

bool DataDir::HasDatabase() const {
  return fs_->FileExists(DatabasePath() + "/CURRENT", rocksdb::IOOptions(), nullptr).ok();
}

absl::Status DataDir::MakeDirectories(const std::string& path) {
  if (fs_->FileExists(path, rocksdb::IOOptions(), nullptr).ok()) return absl::OkStatus();
  std::string parent = ParentOf(path);
  if (parent != path) HENGE_RETURN_IF_ERROR(MakeDirectories(parent));
  rocksdb::IOStatus status = fs_->CreateDirIfMissing(path, rocksdb::IOOptions(), nullptr);
  if (!status.ok()) return NotWritable(status, path);
  return SyncDirectory(parent);
}

absl::Status DataDir::Lock() {
  std::string lock_path = path_ + "/LOCK";
  rocksdb::IOStatus status = fs_->LockFile(lock_path, rocksdb::IOOptions(), &lock_, nullptr);
  if (status.ok()) return absl::OkStatus();
  lock_ = nullptr;
  if (FromRocks(status, "").code() == absl::StatusCode::kFailedPrecondition) {
    return absl::FailedPreconditionError(absl::StrCat("the data directory ", path_, " is in use by another process (",
                                                      lock_path,
                                                      " is locked): stop that one, or choose another directory"));
  }
  return NotWritable(status, path_);
}

absl::Status DataDir::ReadLevel() {
  std::string format_path = path_ + "/FORMAT";
  if (!fs_->FileExists(format_path, rocksdb::IOOptions(), nullptr).ok()) {
    if (HasDatabase()) {
      return absl::DataLossError(
          absl::StrCat(path_, " holds a database, but its FORMAT file is missing: ", kDamageAdvice));
    }
    return WriteLevel(known_.oldest);
  }
  std::string text;
  rocksdb::IOStatus status = rocksdb::ReadFileToString(fs_.get(), format_path, &text);
  if (!status.ok()) return FromRocks(status, absl::StrCat("can't read ", format_path));
  const absl::StatusOr<ReleaseLevel> level = ParseLevel(text);
  if (!level.ok()) return absl::DataLossError(absl::StrCat(format_path, " is unreadable: ", kDamageAdvice));
  level_.store(*level, std::memory_order_release);
  return CheckLevel(absl::StrCat("the data directory ", path_), *level, known_);
}

absl::Status DataDir::RaiseLevel(ReleaseLevel level) {
  return level <= this->level() ? absl::OkStatus() : WriteLevel(level);
}

absl::Status DataDir::WriteLevel(ReleaseLevel level) {
  std::string format_path = path_ + "/FORMAT";
  std::string new_path = format_path + ".new";
  rocksdb::IOStatus status =
      rocksdb::WriteStringToFile(fs_.get(), absl::StrCat(kFormatName, level.value(), "\n"), new_path, true);
  if (status.ok()) status = fs_->RenameFile(new_path, format_path, rocksdb::IOOptions(), nullptr);
  if (!status.ok()) return NotWritable(status, path_);
  HENGE_RETURN_IF_ERROR(SyncDirectory(path_));
  level_.store(level, std::memory_order_release);
  return absl::OkStatus();
}

absl::Status DataDir::SyncDirectory(const std::string& path) {
  const rocksdb::IOStatus status = SyncNamesIn(*fs_, path);
  return status.ok() ? absl::OkStatus() : NotWritable(status, path);
}

rocksdb::IOStatus SyncNamesIn(rocksdb::FileSystem& fs, const std::string& folder) {
  std::unique_ptr<rocksdb::FSDirectory> directory;
  rocksdb::IOStatus status = fs.NewDirectory(folder, rocksdb::IOOptions(), &directory, nullptr);
  return status.ok() ? directory->Fsync(rocksdb::IOOptions(), nullptr) : status;
}

}  // namespace henge
