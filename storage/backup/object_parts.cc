#include "storage/backup/object_parts.h"

#include <map>

#include "core/base/status_macros.h"

namespace henge {

absl::StatusOr<BackupManifest> ObjectPart::ReadManifest() const {
  HENGE_ASSIGN_OR_RETURN(const std::string bytes, store.Get(KeyOf(kManifestName)));
  absl::StatusOr<BackupManifest> manifest = BackupManifest::Decode(bytes);
  if (manifest.ok()) return manifest;
  const std::string why = absl::StrCat(store.UrlOf(KeyOf(kManifestName)), ": ", manifest.status().message());
  return absl::IsDataLoss(manifest.status()) ? absl::DataLossError(why) : absl::OutOfRangeError(why);
}

absl::Status ObjectPart::Delete() const {
  HENGE_RETURN_IF_ERROR(store.Delete(std::vector{KeyOf(kManifestName)}));
  HENGE_RETURN_IF_ERROR(store.AbortUploads(KeyOf("")));
  HENGE_ASSIGN_OR_RETURN(const ObjectStore::Listing found, store.List(KeyOf(""), ObjectStore::Depth::kAll));
  std::vector<std::string> keys;
  for (const auto& [path, bytes] : found.objects) {
    if (path != kHiddenManifestName) keys.push_back(KeyOf(path));
  }
  HENGE_RETURN_IF_ERROR(store.Delete(keys));
  return store.Delete(std::vector{KeyOf(kHiddenManifestName), MarkKey()});
}

absl::StatusOr<std::vector<BackupFile>> FindMissingObjects(ObjectStore& store, const BackupManifest& part) {
  std::map<std::string, ObjectStore::Listing> listings;  // Keyed by the name of the backup.
  std::vector<BackupFile> missing;
  for (const BackupFile& file : part.files) {
    const ObjectPart holder = ObjectPart::Holding(store, part, file);
    if (!listings.contains(holder.name)) {
      HENGE_ASSIGN_OR_RETURN(listings[holder.name], store.List(holder.KeyOf(""), ObjectStore::Depth::kAll));
    }
    const auto& objects = listings[holder.name].objects;
    const auto found = objects.find(file.path);
    if (found == objects.end() || found->second != file.bytes) missing.push_back(file);
  }
  return missing;
}

}  // namespace henge
