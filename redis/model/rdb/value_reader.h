// Reads one value of Redis 5 to 8.8 or of Valkey up to 9, in any of the forms that these write. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "redis/model/rdb/rdb_format.h"
#include "redis/model/rdb/rdb_input.h"

namespace henge {

// It may end the reading by RdbInput::Fail().
using RdbRowSink = absl::FunctionRef<void(RdbSection, RdbRow)>;

// `type` is its first byte, and `version` that of the file or the payload. `in` tells of an error, which may come after
// some rows. A type that Henge lacks is one, too.
void ReadRdbValue(RdbInput& in, uint8_t type, int version, RdbRowSink sink);

// Passes over the value or the data of a module, and returns the name of its type.
std::string SkipRdbModule(RdbInput& in);
// Passes over what modules have attached to a key, after RdbOpcode::kKeyMetadata.
void SkipRdbKeyMetadata(RdbInput& in);
// If Henge lacks this type, passes over the value and returns a phrase that says so. Otherwise it reads nothing.
std::optional<std::string> SkipForeignRdbValue(RdbInput& in, uint8_t type, int version);

// The value in a reply of DUMP.
struct RdbPayload {
  std::string_view value;  // with its type
  int version = 0;

  // None if the checksum is wrong, or the version unknown.
  static std::optional<RdbPayload> Open(std::string_view payload);
  // Gives the rows to `goes_on` until that returns false. Returns why it has ended early, or nothing.
  std::string Read(size_t string_bytes_max, absl::FunctionRef<bool(RdbSection, RdbRow)> goes_on) const;
};

}  // namespace henge
