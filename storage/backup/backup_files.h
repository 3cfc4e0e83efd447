// The files of backups. They lie in a folder that the operator has chosen:
//
//   <dir>/NAME/MEMBER/manifest      written last: without it there is no backup
//   <dir>/NAME/MEMBER/data/...      a RocksDB of records
//   <dir>/NAME/MEMBER/hints/...     a RocksDB of hints
//   <dir>/NAME/MEMBER~partial/...   a part that is being written
//
// All calls block, so a worker must make them. Long work is done in slices, so that the caller can pause and stop it.
// Nodes may share the folder. Each writes only parts under its own name.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "storage/backup/backup_archive.h"
#include "storage/model/backup_manifest.h"

namespace rocksdb {
class SequentialFile;
class WritableFile;
}  // namespace rocksdb

namespace henge {

struct BackupPlace {
  std::string dir;               // of all backups; empty = this node makes none
  std::string scratch;           // a folder on the disk of the data, for links
  uint64_t free_bytes_kept = 0;  // free space that a backup leaves on the disk of `dir`
  // Free space that a backup leaves on the disk of `scratch`. Its links keep files that the store has replaced. With
  // less space, the backup fails.
  uint64_t data_free_bytes_kept = 0;
  int open_files_max = 256;  // of a reader, for all parts together
};

// Reads a file in pieces, and hashes them as manifests do.
class PieceReader {
 public:
  static absl::StatusOr<std::unique_ptr<PieceReader>> Open(const std::string& path);
  ~PieceReader();

  // The next piece, valid until the next call; empty at the end.
  absl::StatusOr<std::string_view> Next();
  uint64_t hash() const { return hash_; }    // of what was read so far
  uint64_t bytes() const { return bytes_; }  // as well

 private:
  PieceReader(std::string path, std::unique_ptr<rocksdb::SequentialFile> file);

  const std::string path_;
  std::unique_ptr<rocksdb::SequentialFile> file_;
  std::string buffer_;
  uint64_t hash_ = 0;
  uint64_t bytes_ = 0;
};

class BackupWriter final : public PartWriter {
 public:
  // Copies the two stores in `place.scratch`, "data" and "hints". Tables that this store already has in backup `base`
  // are only read there, and copied again if they are damaged. `head` has everything except the list of files.
  // ALREADY_EXISTS: there is such a part. RESOURCE_EXHAUSTED: a disk has too little space. NOT_FOUND: there is no
  // backup `base`. FAILED_PRECONDITION: its part of this name is of another cluster.
  static absl::StatusOr<std::unique_ptr<BackupWriter>> Begin(BackupPlace place, BackupManifest head, std::string base);
  ~BackupWriter() override;

  // Copies the next bytes, or reads them in the base.
  absl::StatusOr<bool> Work(size_t bytes_max) override;
  // Makes the part durable, and adds it to the backup by its manifest. Then deletes unfinished parts of other backups
  // that a killed process of this node has left. NOT_FOUND if the base was deleted meanwhile. The part is then dropped.
  absl::Status Finish(int64_t ended_ms) override;

  uint64_t bytes_done() const override { return bytes_done_; }
  uint64_t bytes_total() const override { return bytes_total_; }

 private:
  BackupWriter(BackupPlace place, BackupManifest head);

  absl::Status Plan(const BackupManifest* base);
  absl::Status CheckRoom(uint64_t bytes) const;
  absl::Status OpenNext();
  absl::Status EndFile();
  absl::Status CheckBases() const;
  void DropLeftovers() const;

  const BackupPlace place_;
  BackupManifest manifest_;  // its files are those that are done
  const std::string path_;   // of the part, once it is finished
  std::deque<BackupFile> left_;
  std::unique_ptr<PieceReader> source_;
  std::unique_ptr<rocksdb::WritableFile> target_;  // null while a file of the base is read
  uint64_t bytes_done_ = 0;
  uint64_t bytes_total_ = 0;
  bool finished_ = false;
};

// Reads the bytes of some parts of a backup, and compares them with the manifests.
class BackupCheck final : public SlicedWork {
 public:
  static absl::StatusOr<std::unique_ptr<BackupCheck>> Begin(BackupPlace place, const std::string& name,
                                                            const std::vector<std::string>& members);

  // DATA_LOSS names the first file that is missing or differs.
  absl::StatusOr<bool> Work(size_t bytes_max) override;

  uint64_t bytes_done() const override { return bytes_done_; }
  uint64_t bytes_total() const override { return bytes_total_; }

 private:
  struct Planned {
    std::string path;
    BackupFile file;
  };
  std::deque<Planned> left_;
  std::unique_ptr<PieceReader> source_;
  uint64_t bytes_done_ = 0;
  uint64_t bytes_total_ = 0;
};

// The parts in the folder, by name and member; only those of backup `name` if it isn't empty. Folders whose names no
// backup can have are left out.
absl::StatusOr<std::vector<BackupPart>> FindBackupParts(const BackupPlace& place, const std::string& name);
// As above; an error if one of the parts can't be used, or if there is none.
absl::StatusOr<std::vector<BackupManifest>> LoadBackup(const BackupPlace& place, const std::string& name);

// Deletes all parts of a backup in the folder, or only those with this number. With the number, a failed attempt
// doesn't delete an earlier backup of the same name. FAILED_PRECONDITION: another backup needs the files, or the folder
// of that name has other files.
absl::Status DeleteBackup(const BackupPlace& place, const std::string& name, uint64_t number = 0);

// Where a file of the part lies.
std::string PathOfBackupFile(const BackupPlace& place, const BackupManifest& part, const BackupFile& file);

// The folder as a BackupArchive.
std::unique_ptr<BackupArchive> MakeFolderArchive(BackupPlace place);

// FAILED_PRECONDITION if there is no folder for backups.
absl::Status CheckBackupPlace(const BackupPlace& place);
// Makes an empty scratch folder.
absl::Status ClearScratch(const BackupPlace& place);
// Deletes the scratch folder. If that fails, the next ClearScratch reports it.
void DropScratch(const BackupPlace& place);

}  // namespace henge
