// The writes that a node still accepts when its disk runs low (P37). Pure.
#pragma once

#include <cstdint>

#include "absl/status/status.h"
#include "core/model/versions/object.h"
#include "storage/records/store_engine.h"

namespace henge {

// Whether the record has only tombstones. Such a write frees space later.
bool IsControlWrite(const Object& object);

// RESOURCE_EXHAUSTED, with advice for the operator.
absl::Status DiskFullError(DiskClass disk);

// The kinds of writes, in the order in which a disk that fills up refuses them.
enum class WriteClass : uint8_t {
  kCopy,     // of another node's record: clients need the space that is left
  kClient,   // a client's
  kControl,  // frees space later: only tombstones, or the last records of a move
};

// Whether the disk accepts the write.
inline absl::Status CheckDisk(DiskClass disk, WriteClass write) {
  if (static_cast<uint8_t>(disk) <= static_cast<uint8_t>(write)) return absl::OkStatus();
  return DiskFullError(disk);
}

}  // namespace henge
