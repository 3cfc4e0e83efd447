// The answer of an owner that takes no repairs of typed keys while a backup begins there (T52). That ends within
// seconds, or after 30 s if the backup's command is gone. It says nothing against the owner or its other keys.
#pragma once

#include "absl/status/status.h"

namespace henge {

// Senders know the refusal by this text, which all releases with cuts of backups use.
inline constexpr char kRepairsWaitForBackup[] = "a backup is beginning, and repairs of typed keys wait for that";

inline absl::Status RepairsWaitForBackupError() { return absl::UnavailableError(kRepairsWaitForBackup); }
inline bool WaitsForBackup(const absl::Status& status) {
  return absl::IsUnavailable(status) && status.message() == kRepairsWaitForBackup;
}

}  // namespace henge
