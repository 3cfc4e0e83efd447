// The paths of backup files, and the file operations that backups need. Internal to storage.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "storage/backup/backup_files.h"
#include "storage/model/backup_manifest.h"

namespace henge {

namespace fs = std::filesystem;

inline constexpr char kManifestName[] = "manifest";
inline constexpr char kHiddenManifestName[] = "manifest~";  // while the part is being deleted
inline constexpr char kPartialSuffix[] = "~partial";        // no member's name holds a '~'
inline constexpr char kOwnerName[] = "store";               // in an unfinished part: the id of the store that writes it
inline constexpr char kUnfinishedPart[] = "this part is being written, or its node stopped while it wrote it";

fs::path PartPath(const BackupPlace& place, const std::string& name, const std::string& member);

// The status of a failed call to the file system. `doing` says what it was to do.
absl::Status FileStatus(const std::error_code& error, std::string_view doing, const fs::path& path);
// Makes the entries of a folder durable.
absl::Status SyncFolder(const fs::path& folder);
// Writes a small file durably.
absl::Status WriteFile(const fs::path& path, std::string_view bytes);
absl::StatusOr<BackupManifest> ReadManifest(const fs::path& part);

// These hold for a directory and for an object store.
BackupPart PartOfManifest(const std::string& name, const std::string& member, absl::StatusOr<BackupManifest> manifest);
// The finished ones among the `parts` of a backup. An error if one can't be used, or if there is none.
absl::StatusOr<std::vector<BackupManifest>> FinishedParts(const BackupPlace& place, const std::string& name,
                                                          std::vector<BackupPart> parts);
// FAILED_PRECONDITION if one of `all` needs files of the backup `name`.
absl::Status CheckNotNeeded(const std::vector<BackupPart>& all, const std::string& name);

}  // namespace henge
