// The paths of backup files, and the file operations that backups need. Internal to storage.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/model/backup/backup_manifest.h"
#include "storage/backup/backup_files.h"

namespace henge {

namespace fs = std::filesystem;

inline constexpr char kManifestName[] = "manifest";
inline constexpr char kHiddenManifestName[] = "manifest~";  // while the part is being deleted
inline constexpr char kPartialSuffix[] = "~partial";        // no member's name holds a '~'
inline constexpr char kOwnerName[] = "store";               // in an unfinished part: the id of the store that writes it

fs::path PartPath(const BackupPlace& place, const std::string& name, const std::string& member);

// The status of a failed call to the file system. `doing` says what it was to do.
absl::Status FileStatus(const std::error_code& error, std::string_view doing, const fs::path& path);
// Makes the entries of a folder durable.
absl::Status SyncFolder(const fs::path& folder);
// Writes a small file durably.
absl::Status WriteFile(const fs::path& path, std::string_view bytes);
absl::StatusOr<BackupManifest> ReadManifest(const fs::path& part);

}  // namespace henge
