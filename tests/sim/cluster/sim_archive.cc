#include "tests/sim/cluster/sim_archive.h"

#include <utility>

namespace henge::sim {
namespace {

constexpr char kRecordsPath[] = "/data/data";
constexpr char kHintsPath[] = "/data/hints/data";

class Writer final : public PartWriter {
 public:
  Writer(SimBackupFolder& folder, SimBackupFolder::Part part) : folder_(folder), part_(std::move(part)) {}

  absl::StatusOr<bool> Work(size_t) override { return true; }
  uint64_t bytes_done() const override { return 0; }
  uint64_t bytes_total() const override { return 0; }
  absl::Status Finish(int64_t ended_ms) override {
    part_.manifest.ended_ms = ended_ms;
    folder_.Add(std::move(part_));
    return absl::OkStatus();
  }

 private:
  SimBackupFolder& folder_;
  SimBackupFolder::Part part_;
};

}  // namespace

bool SimBackupFolder::Has(const std::string& name, MemberId member) const {
  const auto backup = backups_.find(name);
  return backup != backups_.end() && backup->second.contains(member);
}

void SimBackupFolder::Add(Part part) {
  auto& parts = backups_[part.manifest.name];
  const MemberId member = part.manifest.member;
  parts.insert_or_assign(member, std::move(part));
}

void SimBackupFolder::Delete(const std::string& name, uint64_t number) {
  const auto backup = backups_.find(name);
  if (backup == backups_.end()) return;
  std::erase_if(backup->second,
                [number](const auto& part) { return number == 0 || part.second.manifest.number == number; });
}

std::vector<BackupManifest> SimBackupFolder::Load(const std::string& name) const {
  std::vector<BackupManifest> manifests;
  const auto backup = backups_.find(name);
  if (backup == backups_.end()) return manifests;
  for (const auto& [member, part] : backup->second) manifests.push_back(part.manifest);
  return manifests;
}

absl::StatusOr<std::unique_ptr<BackupReader>> SimBackupFolder::Read(const std::vector<BackupManifest>& parts) const {
  std::vector<BackupReader::Stores> stores;
  for (const BackupManifest& manifest : parts) {
    const Part& part = backups_.at(manifest.name).at(manifest.member);
    stores.push_back({manifest, {kRecordsPath, part.records.get()}, {kHintsPath, part.hints.get()}});
  }
  return BackupReader::OpenStores(std::move(stores));
}

absl::Status SimArchive::LinkHints(HintStore& /*hints*/) {
  DropLinks();
  hints_ = copy_();
  return absl::OkStatus();
}

absl::Status SimArchive::LinkRecords(StoreEngine& /*engine*/) {
  records_ = copy_();
  return absl::OkStatus();
}

void SimArchive::DropLinks() {
  hints_.reset();
  records_.reset();
}

absl::StatusOr<std::unique_ptr<PartWriter>> SimArchive::Write(BackupManifest head, const std::string& /*base*/) {
  if (folder_.Has(head.name, head.member)) return absl::AlreadyExistsError("there is such a part already");
  if (hints_ == nullptr || records_ == nullptr) return absl::InternalError("the stores were not linked");
  if (bug_ == PlantedBug::kUncutBackups) head.spans.clear();
  return std::make_unique<Writer>(folder_, SimBackupFolder::Part{std::move(head), records_, hints_});
}

absl::StatusOr<std::unique_ptr<SlicedWork>> SimArchive::Compare(const std::string&, const std::vector<std::string>&) {
  return absl::UnimplementedError("a simulated backup has no bytes of its own");
}

absl::StatusOr<std::vector<BackupPart>> SimArchive::Find(const std::string& name) {
  std::vector<BackupPart> parts;
  for (BackupManifest& manifest : folder_.Load(name)) {
    parts.push_back({manifest.name, manifest.MemberName(), absl::OkStatus(), manifest});
  }
  return parts;
}

absl::StatusOr<std::vector<BackupManifest>> SimArchive::Load(const std::string& name) {
  std::vector<BackupManifest> parts = folder_.Load(name);
  if (parts.empty()) return absl::NotFoundError("there is no such backup");
  if (bug_ != PlantedBug::kFreshRestores) return parts;
  const std::vector<PartitionEras> now = eras_();
  for (BackupManifest& part : parts) {
    for (size_t p = 0; p < part.eras.size(); ++p) part.eras[p] = now[p].era;
  }
  return parts;
}

absl::StatusOr<std::unique_ptr<BackupReader>> SimArchive::Read(std::vector<BackupManifest> parts) {
  return folder_.Read(parts);
}

absl::Status SimArchive::Delete(const std::string& name, uint64_t number) {
  folder_.Delete(name, number);
  return absl::OkStatus();
}

}  // namespace henge::sim
