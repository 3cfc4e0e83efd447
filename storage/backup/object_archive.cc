#include "storage/backup/object_archive.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/strip.h"
#include "core/base/hash.h"
#include "core/base/status_macros.h"
#include "storage/backup/backup_reader.h"
#include "storage/backup/linking_archive.h"
#include "storage/backup/object_parts.h"

namespace henge {
namespace {

constexpr size_t kComparedPiecesAtOnce = 8;

// Verifies a backup: downloads its files, and compares each file with its entry in the manifest.
class ObjectCheck final : public SlicedWork {
 public:
  explicit ObjectCheck(ObjectStore& store) : store_(store) {}

  void Add(const BackupManifest& part) {
    for (const BackupFile& file : part.files) {
      left_.emplace_back(ObjectPart::Holding(store_, part, file).KeyOf(file.path), file);
      bytes_total_ += file.bytes;
    }
  }
  absl::StatusOr<bool> Work(size_t bytes_max) override {
    for (const uint64_t until = bytes_done_ + bytes_max; bytes_done_ < until && !left_.empty();) {
      HENGE_RETURN_IF_ERROR(CompareSome(left_.front().first, left_.front().second));
    }
    return left_.empty();
  }
  uint64_t bytes_done() const override { return bytes_done_; }
  uint64_t bytes_total() const override { return bytes_total_; }

 private:
  absl::Status CompareSome(const std::string& key, const BackupFile& file) {
    constexpr size_t kBytes = kComparedPiecesAtOnce * kBackupPieceBytes;
    const absl::StatusOr<std::string> read = store_.GetRange(key, offset_, kBytes);
    if (absl::IsNotFound(read.status())) return absl::DataLossError(read.status().message());
    HENGE_RETURN_IF_ERROR(read.status());
    for (size_t at = 0; at < read->size(); at += kBackupPieceBytes) {
      hash_ = Hash64(std::string_view(*read).substr(at, kBackupPieceBytes), hash_);
    }
    offset_ += read->size();
    bytes_done_ += read->size();
    if (read->size() == kBytes && offset_ <= file.bytes) return absl::OkStatus();
    if (offset_ != file.bytes || hash_ != file.hash) {
      return absl::DataLossError(
          absl::StrCat(store_.UrlOf(key), " is damaged: it differs from the ", file.bytes, " bytes that were written"));
    }
    offset_ = hash_ = 0;
    left_.pop_front();
    return absl::OkStatus();
  }

  ObjectStore& store_;
  std::deque<std::pair<std::string, BackupFile>> left_;  // The files left to check, each with its object key.
  uint64_t offset_ = 0;                                  // How many bytes of the first file were checked.
  uint64_t hash_ = 0;
  uint64_t bytes_done_ = 0;
  uint64_t bytes_total_ = 0;
};

class ObjectArchive final : public LinkingArchive {
 public:
  ObjectArchive(BackupPlace place, std::unique_ptr<ObjectStore> store)
      : LinkingArchive(std::move(place)), store_(std::move(store)) {}

  // Returns OK without contacting the object store, because a backup's first step must be quick and can't wait for an
  // outage to end. Write() later reports an unusable store.
  absl::Status Check() override { return absl::OkStatus(); }

  absl::StatusOr<std::unique_ptr<PartWriter>> Write(BackupManifest head, const std::string& base) override {
    return BeginObjectWriter(*store_, place(), std::move(head), base);
  }
  absl::StatusOr<std::unique_ptr<SlicedWork>> Compare(const std::string& name,
                                                      const std::vector<std::string>& members) override;
  absl::StatusOr<std::vector<BackupPart>> Find(const std::string& name) override;
  absl::StatusOr<std::vector<BackupManifest>> Load(const std::string& name) override {
    HENGE_RETURN_IF_ERROR(CheckBackupName(name));
    HENGE_ASSIGN_OR_RETURN(std::vector<BackupPart> parts, Find(name));
    return FinishedParts(place(), name, std::move(parts));
  }
  absl::StatusOr<std::unique_ptr<BackupReader>> Read(std::vector<BackupManifest> parts) override {
    return OpenObjectReader(*store_, place(), std::move(parts));
  }
  absl::Status Delete(const std::string& name, uint64_t number) override;

 private:
  absl::Status AddParts(const std::string& name, std::vector<BackupPart>* parts);
  absl::Status HideManifests(const std::string& name, const std::vector<ObjectPart>& parts);

  const std::unique_ptr<ObjectStore> store_;
};

absl::StatusOr<std::unique_ptr<SlicedWork>> ObjectArchive::Compare(const std::string& name,
                                                                   const std::vector<std::string>& members) {
  HENGE_ASSIGN_OR_RETURN(const std::vector<BackupManifest> parts, Load(name));
  auto check = std::make_unique<ObjectCheck>(*store_);
  for (const std::string& member : members) {
    const auto part = std::ranges::find(parts, member, &BackupManifest::MemberName);
    if (part == parts.end()) {
      return absl::NotFoundError(absl::StrCat("the part of ", member, " in backup ", name, " is not in ", place().dir));
    }
    check->Add(*part);
  }
  return check;
}

absl::Status ObjectArchive::AddParts(const std::string& name, std::vector<BackupPart>* parts) {
  HENGE_ASSIGN_OR_RETURN(const ObjectStore::Listing listing, store_->List(name + "/", ObjectStore::Depth::kOneLevel));
  std::set<std::string> members;
  for (const std::string& directory : listing.directories)
    members.emplace(absl::StripSuffix(directory, kPartialSuffix));
  for (const std::string& member : members) {
    const ObjectPart part{*store_, name, member};
    absl::StatusOr<BackupManifest> manifest = part.ReadManifest();
    absl::Status status = manifest.status();
    if (status.ok() || absl::IsDataLoss(status)) {
      parts->push_back(PartOfManifest(name, member, std::move(manifest)));
      continue;
    }
    if (absl::IsOutOfRange(status)) {
      parts->push_back({name, member, absl::FailedPreconditionError(status.message())});
      continue;
    }
    if (!absl::IsNotFound(status)) return status;
    HENGE_ASSIGN_OR_RETURN(const ObjectStore::Listing files, store_->List(part.KeyOf(""), ObjectStore::Depth::kAll));
    const absl::Status marked = store_->Get(part.MarkKey()).status();
    if (!marked.ok() && !absl::IsNotFound(marked)) return marked;
    if (marked.ok() || files.objects.contains(kHiddenManifestName)) {
      parts->push_back(
          {name, member,
           absl::UnavailableError(marked.ok() ? kUnfinishedPart : "its deletion has not ended: delete it again")});
    } else if (!files.objects.empty()) {  // Some stores still list a directory that has become empty.
      parts->push_back({name, member, absl::DataLossError(store_->UrlOf(part.KeyOf("")) + " has no manifest")});
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<BackupPart>> ObjectArchive::Find(const std::string& name) {
  ObjectStore::Listing backups{.directories = {name}};
  if (name.empty()) {
    HENGE_ASSIGN_OR_RETURN(backups, store_->List("", ObjectStore::Depth::kOneLevel));
  } else {
    HENGE_RETURN_IF_ERROR(CheckBackupName(name));
  }
  std::vector<BackupPart> parts;
  for (const std::string& backup : backups.directories) {
    if (CheckBackupName(backup).ok()) HENGE_RETURN_IF_ERROR(AddParts(backup, &parts));
  }
  return parts;
}

// Begins to delete the backup `name` by removing its manifests. Then checks again that no incremental backup builds on
// `name`, and puts the manifests back on an error. If an incremental backup finishes meanwhile, either this check sees
// it, or that backup finds its base's manifest missing and gives up.
absl::Status ObjectArchive::HideManifests(const std::string& name, const std::vector<ObjectPart>& parts) {
  std::map<const ObjectPart*, std::string> hidden;
  absl::Status status;
  for (const ObjectPart& part : parts) {
    absl::StatusOr<std::string> bytes = store_->Get(part.KeyOf(kManifestName));
    if (absl::IsNotFound(bytes.status())) continue;
    status = bytes.ok() ? store_->Put(part.KeyOf(kHiddenManifestName), *bytes) : bytes.status();
    if (status.ok()) {
      hidden[&part] = *std::move(bytes);
      status = store_->Delete(std::vector{part.KeyOf(kManifestName)});
    }
    if (!status.ok()) break;
  }
  if (status.ok()) {
    const absl::StatusOr<std::vector<BackupPart>> all = Find("");
    status = all.ok() ? CheckNotNeeded(*all, name) : all.status();
  }
  if (status.ok()) return status;
  for (const auto& [part, bytes] : hidden) {
    absl::Status back = store_->Put(part->KeyOf(kManifestName), bytes);
    if (back.ok()) back = store_->Delete(std::vector{part->KeyOf(kHiddenManifestName)});
    if (!back.ok()) return {status.code(), absl::StrCat(status.message(), "; ", back.message())};
  }
  return status;
}

absl::Status ObjectArchive::Delete(const std::string& name, uint64_t number) {
  HENGE_RETURN_IF_ERROR(CheckBackupName(name));
  // Every node gets the request to delete the backup. The first node deletes it, so the others find nothing.
  HENGE_ASSIGN_OR_RETURN(const std::vector<BackupPart> found, Find(name));
  std::vector<ObjectPart> parts;
  for (const BackupPart& one : found) {
    if (number != 0 && one.manifest.number != number) continue;
    const ObjectPart& part = parts.emplace_back(ObjectPart{*store_, name, one.member});
    if (!absl::IsDataLoss(one.status) || !absl::IsNotFound(part.ReadManifest().status())) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        store_->UrlOf(part.KeyOf("")), " has no manifest, so it may be no backup: look at it, and delete it by hand"));
  }
  if (parts.empty()) return absl::OkStatus();
  HENGE_ASSIGN_OR_RETURN(const std::vector<BackupPart> all, Find(""));
  HENGE_RETURN_IF_ERROR(CheckNotNeeded(all, name));
  HENGE_RETURN_IF_ERROR(HideManifests(name, parts));
  for (const ObjectPart& part : parts) HENGE_RETURN_IF_ERROR(part.Delete());
  return absl::OkStatus();
}

}  // namespace

std::unique_ptr<BackupArchive> MakeObjectArchive(BackupPlace place, std::unique_ptr<ObjectStore> store) {
  return std::make_unique<ObjectArchive>(std::move(place), std::move(store));
}

}  // namespace henge
