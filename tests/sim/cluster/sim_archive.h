// The backups of a simulated cluster, in one folder that all its nodes see.
//
// A link is a copy of the node's disk as it is synced at that instant. A part consists of two of them, and the reader
// of the real backups reads it. Other tests use the files of real backups.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "replica/model/reap_step.h"
#include "storage/backup/backup_archive.h"
#include "storage/backup/backup_reader.h"
#include "tests/sim/cluster/planted_bug.h"
#include "tests/sim/seams/sim_env.h"

namespace henge::sim {

// Owned by the world; outlives all archives and readers.
class SimBackupFolder {
 public:
  struct Part {
    BackupManifest manifest;
    std::shared_ptr<SimEnv> records;
    std::shared_ptr<SimEnv> hints;
  };

  bool Has(const std::string& name, MemberId member) const;
  void Add(Part part);
  void Delete(const std::string& name, uint64_t number);
  std::vector<BackupManifest> Load(const std::string& name) const;
  absl::StatusOr<std::unique_ptr<BackupReader>> Read(const std::vector<BackupManifest>& parts) const;

 private:
  std::map<std::string, std::map<MemberId, Part>> backups_;
};

// One node's way to the folder. Owned by its service of backups.
class SimArchive final : public BackupArchive {
 public:
  using CopyFn = std::function<std::shared_ptr<SimEnv>()>;  // of the node's disk
  using ErasFn = std::function<std::vector<PartitionEras>()>;
  SimArchive(SimBackupFolder& folder, CopyFn copy, ErasFn eras, PlantedBug bug)
      : folder_(folder), copy_(std::move(copy)), eras_(std::move(eras)), bug_(bug) {}

  absl::Status Check() override { return absl::OkStatus(); }
  absl::Status LinkHints(HintStore& hints) override;
  absl::Status LinkRecords(StoreEngine& engine) override;
  void DropLinks() override;
  absl::StatusOr<std::unique_ptr<PartWriter>> Write(BackupManifest head, const std::string& base) override;
  absl::StatusOr<std::unique_ptr<SlicedWork>> Compare(const std::string& name,
                                                      const std::vector<std::string>& members) override;
  absl::StatusOr<std::vector<BackupPart>> Find(const std::string& name) override;
  absl::StatusOr<std::vector<BackupManifest>> Load(const std::string& name) override;
  absl::StatusOr<std::unique_ptr<BackupReader>> Read(std::vector<BackupManifest> parts) override;
  absl::Status Delete(const std::string& name, uint64_t number) override;

 private:
  SimBackupFolder& folder_;
  const CopyFn copy_;
  const ErasFn eras_;
  const PlantedBug bug_;
  std::shared_ptr<SimEnv> hints_;
  std::shared_ptr<SimEnv> records_;
};

}  // namespace henge::sim
