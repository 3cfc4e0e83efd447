// A reply of the Redis protocol, RESP2 or RESP3, as a tree.
//
// Pure. The parser takes any bytes. It allocates for the elements that are there, never for a length that is claimed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace henge {

inline constexpr int kRespDepthMax = 128;

struct RespValue {
  // Each is the first byte of its encoding. The null string and the null array of RESP2 are kNull.
  enum class Kind : char {
    kNull = '_',
    kSimple = '+',
    kError = '-',
    kInteger = ':',
    kBulk = '$',
    kArray = '*',
    kBoolean = '#',
    kDouble = ',',
    kBigNumber = '(',
    kVerbatim = '=',
    kMap = '%',
    kSet = '~',
    kPush = '>',
  };

  Kind kind = Kind::kNull;
  int64_t integer = 0;  // also of a boolean
  // Also the digits of a double or a big number. A verbatim string begins with its format, such as "txt:".
  std::string text = {};
  std::vector<RespValue> elements = {};  // of a map: key, value, key, value...

  bool operator==(const RespValue&) const = default;
};

// Takes the first reply off `bytes`. Nothing, and `bytes` stay, if it is incomplete. INVALID_ARGUMENT if it is
// malformed or too deep. Attributes are dropped.
absl::StatusOr<std::optional<RespValue>> TakeRespValue(std::string_view* bytes);
// `bytes` must be exactly one reply.
absl::StatusOr<RespValue> ParseRespValue(std::string_view bytes);

}  // namespace henge
