// Reads one RDB value, in any encoding that Redis 5 to 8.8 or Valkey up to 9 writes. Does no I/O of its own.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "redis/model/rdb/rdb_format.h"
#include "redis/model/rdb/rdb_input.h"

namespace henge {

// A callback that receives one row (one member, field or entry) of a value. It may stop the reading by calling
// RdbInput::Fail().
using RdbRowSink = absl::FunctionRef<void(RdbSection, RdbRow)>;

// Reads a value, and passes its rows to `sink`. `type` is the value's type byte, and `version` is the RDB version of
// the file or payload. Errors are reported through `in`, possibly after some rows. A type that Henge lacks is an error.
void ReadRdbValue(RdbInput& in, uint8_t type, int version, RdbRowSink sink);

// Skips a module's value or data, and returns the name of the module's type.
std::string SkipRdbModule(RdbInput& in);
// Skips the metadata that modules have attached to a key. It follows RdbOpcode::kKeyMetadata.
void SkipRdbKeyMetadata(RdbInput& in);
// If Henge lacks this type, skips the value and returns a phrase that says so. Otherwise reads nothing.
std::optional<std::string> SkipForeignRdbValue(RdbInput& in, uint8_t type, int version);

// The value in a reply of DUMP.
struct RdbPayload {
  std::string_view value;  // Begins with the type byte.
  int version = 0;

  // Checks and splits a payload. Returns nullopt if its checksum is wrong or its version is unknown.
  static std::optional<RdbPayload> Open(std::string_view payload);
  // Passes the rows to `goes_on` until that returns false. Returns why the reading ended early, or an empty string.
  std::string Read(size_t string_bytes_max, absl::FunctionRef<bool(RdbSection, RdbRow)> goes_on) const;
};

}  // namespace henge
