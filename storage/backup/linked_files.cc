#include "storage/backup/linked_files.h"

#include <rocksdb/env.h>

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/hash.h"
#include "core/base/status_macros.h"
#include "storage/backup/backup_paths.h"
#include "storage/rocksdb/database/rocks_status.h"

namespace henge {
namespace {

// Returns whether an incremental backup may reuse the file. Tables and blob files never change, and RocksDB never
// reuses their numbers. The other files are small.
bool IsFinal(const std::string& path) { return absl::EndsWith(path, ".sst") || absl::EndsWith(path, ".blob"); }

absl::StatusOr<uint64_t> HashTail(const std::string& path, uint64_t bytes) {
  std::unique_ptr<rocksdb::RandomAccessFile> file;
  rocksdb::Status status = rocksdb::Env::Default()->NewRandomAccessFile(path, &file, rocksdb::EnvOptions());
  const size_t size = std::min<uint64_t>(bytes, kBackupTailBytes);
  std::string buffer(size, '\0');
  rocksdb::Slice got;
  // A log file may be empty, and RocksDB 9 treats a read of zero bytes as an error.
  if (status.ok() && size > 0) status = file->Read(bytes - size, size, &got, buffer.data());
  if (!status.ok()) return FromRocks(status, absl::StrCat("can't read ", path));
  return Hash64(got.ToStringView());
}

const BackupFile* FindSame(const BackupManifest* base, const BackupFile& file) {
  if (base == nullptr || !IsFinal(file.path)) return nullptr;
  const auto same = std::find_if(base->files.begin(), base->files.end(), [&file](const BackupFile& one) {
    return one.path == file.path && one.bytes == file.bytes && one.tail == file.tail;
  });
  return same == base->files.end() ? nullptr : &*same;
}

}  // namespace

absl::StatusOr<std::deque<BackupFile>> ListLinkedFiles(const BackupPlace& place, const BackupManifest* base) {
  std::deque<BackupFile> files;
  for (const char* store : {"data", "hints"}) {
    const fs::path directory = fs::path(place.scratch) / store;
    std::vector<std::string> names;
    const rocksdb::Status listed = rocksdb::Env::Default()->GetChildren(directory.string(), &names);
    if (!listed.ok()) return FromRocks(listed, absl::StrCat("can't read the directory ", directory.string()));
    std::ranges::sort(names);
    for (const std::string& name : names) {
      if (name == "." || name == "..") continue;
      BackupFile& file = files.emplace_back(BackupFile{.path = absl::StrCat(store, "/", name)});
      const std::string path = (directory / name).string();
      const rocksdb::Status sized = rocksdb::Env::Default()->GetFileSize(path, &file.bytes);
      if (!sized.ok()) return FromRocks(sized, absl::StrCat("can't read ", path));
      HENGE_ASSIGN_OR_RETURN(file.tail, HashTail(path, file.bytes));
      if (const BackupFile* same = FindSame(base, file); same != nullptr) {
        file.hash = same->hash;
        file.in = same->in.empty() ? base->name : same->in;
      }
    }
  }
  return files;
}

absl::Status CheckDataDisk(const BackupPlace& place) {
  uint64_t free_bytes = 0;
  const rocksdb::Status status = rocksdb::Env::Default()->GetFreeSpace(place.scratch, &free_bytes);
  if (!status.ok()) return FromRocks(status, absl::StrCat("can't use the directory ", place.scratch));
  if (free_bytes >= place.data_free_bytes_kept) return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat(
      "the disk of the data has too little room for a backup: ", free_bytes >> 20, " MiB are free, and ",
      place.data_free_bytes_kept >> 20, " MiB stay free for the node. Until a backup ends, files that the store has ",
      "replaced stay on that disk, too. Free space there, or add nodes, and start again"));
}

}  // namespace henge
