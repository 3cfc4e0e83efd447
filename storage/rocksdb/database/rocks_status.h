// Translates RocksDB's statuses into absl::Status. Internal to storage.
#pragma once

#include <string_view>

#include "absl/status/status.h"

namespace rocksdb {
class Status;
}

namespace henge {

// Damage is DATA_LOSS, a full disk RESOURCE_EXHAUSTED, and a read that needs the disk UNAVAILABLE. The system's errors
// become PERMISSION_DENIED, or FAILED_PRECONDITION if the store is locked. All others are INTERNAL. The message begins
// with `doing`, which says what the store was doing.
absl::Status FromRocks(const rocksdb::Status& status, std::string_view doing);

// The same for a read of stored data. A part of a file that the disk can't read any more is DATA_LOSS, too: other
// members have the data.
absl::Status FromRocksRead(const rocksdb::Status& status, std::string_view doing);

// The sticky status of a store that failed while `doing` something (P36). The message says what happened and what to
// do.
absl::Status FatalStatus(const rocksdb::Status& status, std::string_view doing);

// Advice for an operator whose store has lost data, as the end of a message. kDamageAdvice is for checks that have
// changed no file.
inline constexpr char kDamageAdvice[] =
    "nothing was changed; restore the disk or a backup. Only if other members have copies of all its data: wipe this "
    "node's data directory, and they rebuild it";
inline constexpr const char* kRebuildAdvice = kDamageAdvice + sizeof("nothing was changed; ") - 1;

}  // namespace henge
