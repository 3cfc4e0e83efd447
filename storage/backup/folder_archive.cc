// Backups in a folder of the operator's choice.
#include <utility>

#include "storage/backup/backup_files.h"
#include "storage/backup/backup_reader.h"
#include "storage/backup/linking_archive.h"

namespace henge {
namespace {

class FolderArchive final : public LinkingArchive {
 public:
  explicit FolderArchive(BackupPlace place) : LinkingArchive(std::move(place)) {}

  absl::Status Check() override { return CheckBackupPlace(place()); }

  absl::StatusOr<std::unique_ptr<PartWriter>> Write(BackupManifest head, const std::string& base) override {
    return BackupWriter::Begin(place(), std::move(head), base);
  }
  absl::StatusOr<std::unique_ptr<SlicedWork>> Compare(const std::string& name,
                                                      const std::vector<std::string>& members) override {
    return BackupCheck::Begin(place(), name, members);
  }
  absl::StatusOr<std::vector<BackupPart>> Find(const std::string& name) override {
    return FindBackupParts(place(), name);
  }
  absl::StatusOr<std::vector<BackupManifest>> Load(const std::string& name) override {
    return LoadBackup(place(), name);
  }
  absl::StatusOr<std::unique_ptr<BackupReader>> Read(std::vector<BackupManifest> parts) override {
    return BackupReader::Open(place(), std::move(parts));
  }
  absl::Status Delete(const std::string& name, uint64_t number) override { return DeleteBackup(place(), name, number); }
};

}  // namespace

std::unique_ptr<BackupArchive> MakeFolderArchive(BackupPlace place) {
  return std::make_unique<FolderArchive>(std::move(place));
}

}  // namespace henge
