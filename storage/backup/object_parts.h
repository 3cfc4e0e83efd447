// Names, writes and reads one member's part of a backup in an object store. Internal to storage.
//
// All calls block, and run on the backup worker. The store must outlive all objects that they return.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/runtime/object_store.h"
#include "storage/backup/backup_paths.h"

namespace henge {

struct ObjectPart {
  ObjectStore& store;
  std::string name;  // The backup's name.
  std::string member;

  // Returns the backup part that stores the bytes of `file`. That is `part` itself or, if an incremental backup has
  // reused the file, the same member's part of an earlier backup.
  static ObjectPart Holding(ObjectStore& store, const BackupManifest& part, const BackupFile& file) {
    return {store, file.in.empty() ? part.name : file.in, part.MemberName()};
  }
  std::string KeyOf(const std::string& path) const { return absl::StrCat(name, "/", member, "/", path); }
  std::string MarkKey() const { return absl::StrCat(name, "/", member, kPartialSuffix, "/", kOwnerName); }

  // Reads the part's manifest. Returns NOT_FOUND if there is none, DATA_LOSS if it is damaged, and OUT_OF_RANGE if its
  // format is unknown. Any other error comes from the object store, and doesn't mean that the part is bad.
  absl::StatusOr<BackupManifest> ReadManifest() const;
  // Deletes the whole part. A half-deleted part never appears complete, and a later call can finish the deletion.
  absl::Status Delete() const;
};

// Returns the files of `part` that the store lacks, or has with a different size.
absl::StatusOr<std::vector<BackupFile>> FindMissingObjects(ObjectStore& store, const BackupManifest& part);

// Starts writing one member's part of a backup, like BackupWriter::Begin. It doesn't verify the contents of the files
// in the earlier backup `base`, because that would download them all.
absl::StatusOr<std::unique_ptr<PartWriter>> BeginObjectWriter(ObjectStore& store, BackupPlace place,
                                                              BackupManifest head, const std::string& base);
// Returns a reader that fetches the backup's RocksDB files by ranged requests, without copying them to the disk.
absl::StatusOr<std::unique_ptr<BackupReader>> OpenObjectReader(ObjectStore& store, BackupPlace place,
                                                               std::vector<BackupManifest> parts);

}  // namespace henge
