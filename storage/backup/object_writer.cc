// Uploads one member's part of a backup from the hard links to its stores' files.
#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "storage/backup/linked_files.h"
#include "storage/backup/object_parts.h"

namespace henge {
namespace {

// The size of one part of a multipart upload. It bounds the memory, and the bytes that a failed request repeats.
constexpr uint64_t kUploadPartBytes = uint64_t{8} << 20;

class ObjectWriter final : public PartWriter {
 public:
  ObjectWriter(ObjectStore& store, BackupPlace place, BackupManifest head)
      : store_(store),
        place_(std::move(place)),
        manifest_(std::move(head)),
        part_{store, manifest_.name, manifest_.MemberName()} {}
  ~ObjectWriter() override {
    DropScratch(place_);
    if (!is_unfinished_ || !CheckMark().ok()) return;
    // MinIO lists an upload only by its exact key.
    absl::Status deleted = upload_.has_value() ? store_.AbortUploads(upload_->key) : absl::OkStatus();
    if (deleted.ok()) deleted = part_.Delete();
    deleted.IgnoreError();  // discarded: the marker object stays, so the next backup finds and deletes the rest
  }
  ObjectWriter(const ObjectWriter&) = delete;
  ObjectWriter& operator=(const ObjectWriter&) = delete;

  absl::Status Begin(const std::string& base);
  absl::StatusOr<bool> Work(size_t bytes_max) override;
  absl::Status Finish(int64_t ended_ms) override;
  uint64_t bytes_done() const override { return bytes_done_; }
  uint64_t bytes_total() const override { return bytes_total_; }

 private:
  // Returns this member's manifest of the backup `base`, without the files that the object store no longer has. Returns
  // nullopt if there is no usable manifest.
  absl::StatusOr<std::optional<BackupManifest>> ReadBase(const std::string& base) const;
  absl::Status DropLeftovers() const;
  // Checks that this node owns the unfinished backup part. Returns NOT_FOUND if the part has no marker object, and
  // ALREADY_EXISTS if the marker holds the store id of another node.
  absl::Status CheckMark() const;
  absl::Status SendPart(const BackupFile& file);
  absl::Status EndFile();
  absl::Status CheckBases() const;

  ObjectStore& store_;
  const BackupPlace place_;
  BackupManifest manifest_;  // Lists the files that are done so far.
  const ObjectPart part_;
  std::deque<BackupFile> left_;
  std::unique_ptr<PieceReader> source_;
  std::string unsent_;
  std::optional<ObjectStore::Upload> upload_;
  uint64_t bytes_done_ = 0;
  uint64_t bytes_total_ = 0;
  bool is_unfinished_ = false;
};

absl::StatusOr<std::optional<BackupManifest>> ObjectWriter::ReadBase(const std::string& base) const {
  if (base.empty()) return std::nullopt;
  HENGE_RETURN_IF_ERROR(CheckBackupName(base));
  HENGE_ASSIGN_OR_RETURN(const ObjectStore::Listing members, store_.List(base + "/", ObjectStore::Depth::kOneLevel));
  if (members.directories.empty()) {
    return absl::NotFoundError(absl::StrCat("there is no backup ", base, " in ", place_.dir,
                                            " to build on: name another one, or make a full backup"));
  }
  absl::StatusOr<BackupManifest> found = ObjectPart{store_, base, part_.member}.ReadManifest();
  if (absl::IsNotFound(found.status()) || absl::IsDataLoss(found.status())) return std::nullopt;
  HENGE_RETURN_IF_ERROR(found.status());
  if (found->state.origin() != manifest_.state.origin()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the backup ", base, " is of another cluster: build on one of this cluster, or make a full backup"));
  }
  if (found->store != manifest_.store) return std::nullopt;
  HENGE_ASSIGN_OR_RETURN(const std::vector<BackupFile> missing, FindMissingObjects(store_, *found));
  for (const BackupFile& file : missing) std::erase(found->files, file);
  return *std::move(found);
}

// Deletes what this node's unfinished backups have left. Another cluster may use the same key prefix and have a member
// of the same name. So leftovers count as this node's only if their marker object holds this node's store id.
absl::Status ObjectWriter::DropLeftovers() const {
  HENGE_ASSIGN_OR_RETURN(const ObjectStore::Listing backups, store_.List("", ObjectStore::Depth::kOneLevel));
  for (const std::string& name : backups.directories) {
    if (!CheckBackupName(name).ok()) continue;
    const ObjectPart part{store_, name, part_.member};
    const absl::StatusOr<std::string> owner = store_.Get(part.MarkKey());
    if (absl::IsNotFound(owner.status())) continue;
    HENGE_RETURN_IF_ERROR(owner.status());
    if (*owner != absl::StrCat(manifest_.store.value())) continue;
    absl::Status finished = store_.Get(part.KeyOf(kManifestName)).status();
    if (!finished.ok() && !absl::IsNotFound(finished)) return finished;
    HENGE_RETURN_IF_ERROR(finished.ok() ? store_.Delete(std::vector{part.MarkKey()}) : part.Delete());
  }
  return absl::OkStatus();
}

// Two clusters with the same backup schedule may choose the same backup name. The cluster that writes the marker object
// last may continue, and this check stops the other.
absl::Status ObjectWriter::CheckMark() const {
  HENGE_ASSIGN_OR_RETURN(const std::string owner, store_.Get(part_.MarkKey()));
  if (owner == absl::StrCat(manifest_.store.value())) return absl::OkStatus();
  return absl::AlreadyExistsError(absl::StrCat("another cluster, or a former disk of this node, has begun ",
                                               store_.UrlOf(part_.KeyOf("")),
                                               ": choose another name, and give each cluster a prefix of its own"));
}

absl::Status ObjectWriter::Begin(const std::string& base) {
  HENGE_RETURN_IF_ERROR(DropLeftovers());
  HENGE_ASSIGN_OR_RETURN(const ObjectStore::Listing present, store_.List(part_.KeyOf(""), ObjectStore::Depth::kAll));
  if (!present.objects.empty()) {
    return absl::AlreadyExistsError(absl::StrCat("there is a backup ", part_.name, " already (",
                                                 store_.UrlOf(part_.KeyOf("")),
                                                 "): choose another name, or delete it first"));
  }
  HENGE_ASSIGN_OR_RETURN(const std::optional<BackupManifest> earlier, ReadBase(base));
  HENGE_ASSIGN_OR_RETURN(left_, ListLinkedFiles(place_, earlier.has_value() ? &*earlier : nullptr));
  for (const BackupFile& file : left_) bytes_total_ += file.bytes;
  if (absl::Status marked = CheckMark(); !marked.ok() && !absl::IsNotFound(marked)) return marked;
  is_unfinished_ = true;
  return store_.Put(part_.MarkKey(), absl::StrCat(manifest_.store.value()));
}

absl::Status ObjectWriter::SendPart(const BackupFile& file) {
  if (!upload_.has_value()) {
    HENGE_ASSIGN_OR_RETURN(upload_, store_.BeginUpload(part_.KeyOf(file.path)));
  }
  HENGE_RETURN_IF_ERROR(store_.UploadPart(&*upload_, unsent_));
  unsent_.clear();
  return absl::OkStatus();
}

absl::Status ObjectWriter::EndFile() {
  HENGE_CHECK(!left_.empty());
  BackupFile& file = left_.front();
  if (source_ != nullptr) {
    HENGE_RETURN_IF_ERROR(CheckMark());
    if (upload_.has_value() && !unsent_.empty()) HENGE_RETURN_IF_ERROR(SendPart(file));
    HENGE_RETURN_IF_ERROR(upload_.has_value() ? store_.EndUpload(*upload_)
                                              : store_.Put(part_.KeyOf(file.path), unsent_));
    file.bytes = source_->bytes();
    file.hash = source_->hash();
  }
  source_.reset();
  upload_.reset();
  unsent_.clear();
  // Remove the hard link at once to free disk space: if the store has deleted the file since, only this link keeps it.
  std::error_code error;  // Ignored: the destructor deletes the remaining links.
  fs::remove(fs::path(place_.scratch) / file.path, error);
  manifest_.files.push_back(std::move(file));
  left_.pop_front();
  return absl::OkStatus();
}

absl::StatusOr<bool> ObjectWriter::Work(size_t bytes_max) {
  HENGE_RETURN_IF_ERROR(CheckDataDisk(place_));
  for (const uint64_t until = bytes_done_ + bytes_max; bytes_done_ < until && !left_.empty();) {
    const BackupFile& file = left_.front();
    if (!file.in.empty()) {
      bytes_done_ += file.bytes;
      HENGE_RETURN_IF_ERROR(EndFile());
      continue;
    }
    if (source_ == nullptr) {
      HENGE_ASSIGN_OR_RETURN(source_, PieceReader::Open((fs::path(place_.scratch) / file.path).string()));
    }
    HENGE_ASSIGN_OR_RETURN(const std::string_view piece, source_->Next());
    bytes_done_ += piece.size();
    unsent_ += piece;
    if (piece.size() < kBackupPieceBytes) {
      HENGE_RETURN_IF_ERROR(EndFile());
    } else if (unsent_.size() >= std::max(kUploadPartBytes, file.bytes / ObjectStore::kUploadPartsMax + 1)) {
      HENGE_RETURN_IF_ERROR(SendPart(file));
    }
  }
  return left_.empty();
}

// Checks that the earlier backups whose files this backup reuses still exist. A concurrent deletion of such a backup
// can't go unnoticed: the deletion first removes the manifest, and then searches once more for backups that need it.
absl::Status ObjectWriter::CheckBases() const {
  std::set<std::string> bases;
  for (const BackupFile& file : manifest_.files) {
    if (file.in.empty() || !bases.insert(file.in).second) continue;
    absl::Status there = ObjectPart::Holding(store_, manifest_, file).ReadManifest().status();
    if (absl::IsNotFound(there)) {
      return absl::NotFoundError(
          absl::StrCat("backup ", file.in, " was deleted while this one was built on it: start again"));
    }
    HENGE_RETURN_IF_ERROR(there);
  }
  HENGE_ASSIGN_OR_RETURN(const std::vector<BackupFile> missing, FindMissingObjects(store_, manifest_));
  if (missing.empty()) return absl::OkStatus();
  const std::string key = ObjectPart::Holding(store_, manifest_, missing[0]).KeyOf(missing[0].path);
  return absl::NotFoundError(absl::StrCat(store_.UrlOf(key), " was deleted or changed during the backup: start again"));
}

absl::Status ObjectWriter::Finish(int64_t ended_ms) {
  // A retried request to begin an upload may have left an orphaned upload.
  HENGE_RETURN_IF_ERROR(store_.AbortUploads(part_.KeyOf("")));
  HENGE_RETURN_IF_ERROR(CheckBases());
  manifest_.ended_ms = ended_ms;
  // From here on, a failure must not delete the uploaded files. Even if the next request seems to fail, it may have
  // stored the manifest, which refers to those files.
  is_unfinished_ = false;
  HENGE_RETURN_IF_ERROR(store_.Put(part_.KeyOf(kManifestName), manifest_.Encode()));
  // Check again, because a delete of the base may have begun before this part was visible.
  absl::Status bases = CheckBases();
  is_unfinished_ = !bases.ok();
  // discarded: the next backup deletes the marker object
  if (bases.ok()) store_.Delete(std::vector{part_.MarkKey()}).IgnoreError();
  return bases;
}

}  // namespace

absl::StatusOr<std::unique_ptr<PartWriter>> BeginObjectWriter(ObjectStore& store, BackupPlace place,
                                                              BackupManifest head, const std::string& base) {
  auto writer = std::make_unique<ObjectWriter>(store, std::move(place), std::move(head));
  HENGE_RETURN_IF_ERROR(writer->Begin(base));
  return writer;
}

}  // namespace henge
