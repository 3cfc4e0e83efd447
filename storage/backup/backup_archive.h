// The place where a node keeps backups. This interface separates BackupService from the disks.
//
// In production it is a folder (backup_files.h) or an object store (object_archive.h), in the simulator a copy of the
// disks in memory. All calls block, so a worker must make them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "storage/model/backup_manifest.h"

namespace henge {

class BackupReader;
class HintStore;
class StoreEngine;

// Long work on files. It is done in slices, so that the caller can pause and stop it.
class SlicedWork {
 public:
  virtual ~SlicedWork() = default;

  // Does the work for about `bytes_max` bytes. Returns true once everything is done.
  virtual absl::StatusOr<bool> Work(size_t bytes_max) = 0;
  virtual uint64_t bytes_done() const = 0;
  virtual uint64_t bytes_total() const = 0;
};

// Writes this member's part of a backup. The destructor deletes a part that was not finished, and drops the links.
class PartWriter : public SlicedWork {
 public:
  // Adds the part to the backup. Call it once everything is written.
  virtual absl::Status Finish(int64_t ended_ms) = 0;
};

// A part that was found. `status` says why its manifest can't be used.
struct BackupPart {
  std::string name;    // of the backup
  std::string member;  // of the folder
  absl::Status status;
  BackupManifest manifest;
};

class BackupArchive {
 public:
  virtual ~BackupArchive() = default;

  // FAILED_PRECONDITION if there is no place for backups.
  virtual absl::Status Check() = 0;

  // These two link the files of the node's stores, so that the next part has them as they are at the call. Call
  // LinkHints first. It drops earlier links.
  virtual absl::Status LinkHints(HintStore& hints) = 0;
  virtual absl::Status LinkRecords(StoreEngine& engine) = 0;
  virtual void DropLinks() = 0;

  // Begins to write the linked files. `head` has everything except the list of files. `base`: a backup whose files need
  // not be written again; empty = none.
  virtual absl::StatusOr<std::unique_ptr<PartWriter>> Write(BackupManifest head, const std::string& base) = 0;
  // Begins to compare the bytes of the parts of `members` with their manifests.
  virtual absl::StatusOr<std::unique_ptr<SlicedWork>> Compare(const std::string& name,
                                                              const std::vector<std::string>& members) = 0;
  // The parts of backup `name`, or of all backups if it is empty.
  virtual absl::StatusOr<std::vector<BackupPart>> Find(const std::string& name) = 0;
  // The finished parts of backup `name`. An error if one of them can't be used, or if there is none.
  virtual absl::StatusOr<std::vector<BackupManifest>> Load(const std::string& name) = 0;
  // Opens these parts, which must belong to one backup.
  virtual absl::StatusOr<std::unique_ptr<BackupReader>> Read(std::vector<BackupManifest> parts) = 0;
  // Deletes the parts with this number; 0 = all of the name.
  virtual absl::Status Delete(const std::string& name, uint64_t number) = 0;
};

}  // namespace henge
