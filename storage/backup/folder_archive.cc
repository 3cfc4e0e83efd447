// Backups in a folder of the operator's choice.
#include <utility>

#include "storage/backup/backup_files.h"
#include "storage/backup/backup_reader.h"
#include "storage/hints/store_link.h"

namespace henge {
namespace {

class FolderArchive final : public BackupArchive {
 public:
  explicit FolderArchive(BackupPlace place) : place_(std::move(place)) {}

  absl::Status Check() override { return CheckBackupPlace(place_); }
  absl::Status LinkHints(HintStore& hints) override {
    const absl::Status cleared = ClearScratch(place_);
    return cleared.ok() ? LinkStore(hints, place_.scratch + "/hints") : cleared;
  }
  absl::Status LinkRecords(StoreEngine& engine) override { return LinkStore(engine, place_.scratch + "/data"); }
  void DropLinks() override { DropScratch(place_); }

  absl::StatusOr<std::unique_ptr<PartWriter>> Write(BackupManifest head, const std::string& base) override {
    return BackupWriter::Begin(place_, std::move(head), base);
  }
  absl::StatusOr<std::unique_ptr<SlicedWork>> Compare(const std::string& name,
                                                      const std::vector<std::string>& members) override {
    return BackupCheck::Begin(place_, name, members);
  }
  absl::StatusOr<std::vector<BackupPart>> Find(const std::string& name) override {
    return FindBackupParts(place_, name);
  }
  absl::StatusOr<std::vector<BackupManifest>> Load(const std::string& name) override {
    return LoadBackup(place_, name);
  }
  absl::StatusOr<std::unique_ptr<BackupReader>> Read(std::vector<BackupManifest> parts) override {
    return BackupReader::Open(place_, std::move(parts));
  }
  absl::Status Delete(const std::string& name, uint64_t number) override { return DeleteBackup(place_, name, number); }

 private:
  const BackupPlace place_;
};

}  // namespace

std::unique_ptr<BackupArchive> MakeFolderArchive(BackupPlace place) {
  return std::make_unique<FolderArchive>(std::move(place));
}

}  // namespace henge
