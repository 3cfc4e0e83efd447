// The version with which each message between members begins (docs/internals/FORMAT.md).
#pragma once

#include <cstdint>

#include "absl/status/status.h"
#include "core/base/byte_codec.h"

namespace henge {

// Reads the version of `message`, such as "a gossip message". INVALID_ARGUMENT if that is empty, FAILED_PRECONDITION if
// it has another version than `known`.
absl::Status ReadMessageVersion(ByteReader& in, uint8_t known, const char* message);
// INVALID_ARGUMENT, for all that is wrong behind the version.
absl::Status CorruptMessage(const char* message);

}  // namespace henge
