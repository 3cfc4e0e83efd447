// One member's part of a backup in an object store: its keys, and how it is written and read. Internal to storage.
//
// All calls block, and the worker of backups makes them. The store outlives all that they return.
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
  std::string name;  // of the backup
  std::string member;

  // The part that has the bytes of `file`.
  static ObjectPart Holding(ObjectStore& store, const BackupManifest& part, const BackupFile& file) {
    return {store, file.in.empty() ? part.name : file.in, part.MemberName()};
  }
  std::string KeyOf(const std::string& path) const { return absl::StrCat(name, "/", member, "/", path); }
  std::string MarkKey() const { return absl::StrCat(name, "/", member, kPartialSuffix, "/", kOwnerName); }

  // NOT_FOUND if it has none. Only DATA_LOSS and OUT_OF_RANGE (an unknown format) say more about the part.
  absl::StatusOr<BackupManifest> ReadManifest() const;
  // Deletes all of it. It never looks whole meanwhile, and a later call can end what this one has begun.
  absl::Status Delete() const;
};

// The files of `part` that the store lacks, or has with another size.
absl::StatusOr<std::vector<BackupFile>> FindMissingObjects(ObjectStore& store, const BackupManifest& part);

// As BackupWriter::Begin. It doesn't read the files of the base, which would be a download of all of it.
absl::StatusOr<std::unique_ptr<PartWriter>> BeginObjectWriter(ObjectStore& store, BackupPlace place,
                                                              BackupManifest head, const std::string& base);
// Reads the tables of the parts in ranges, without a copy on the disk.
absl::StatusOr<std::unique_ptr<BackupReader>> OpenObjectReader(ObjectStore& store, BackupPlace place,
                                                               std::vector<BackupManifest> parts);

}  // namespace henge
