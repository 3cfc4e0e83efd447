// A reply of the Redis protocol, RESP2 or RESP3, as a tree.
//
// Pure. The parser accepts untrusted bytes. It allocates only for elements that are present, never for a claimed
// length.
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
  // Each value is the first byte of that kind's encoding. The null string and the null array of RESP2 are kNull.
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
  int64_t integer = 0;  // Holds an integer, or a boolean as 0 or 1.
  // Holds a string, an error, or the digits of a double or big number. A verbatim string begins with its format,
  // "txt:".
  std::string text = {};
  std::vector<RespValue> elements = {};  // A map alternates keys and values.

  bool operator==(const RespValue&) const = default;
};

// Parses the first reply and removes it from `bytes`. Returns nullopt and leaves `bytes` alone if the reply is
// incomplete. Returns INVALID_ARGUMENT if it is malformed or nested too deeply. Attributes are dropped.
absl::StatusOr<std::optional<RespValue>> TakeRespValue(std::string_view* bytes);
// Parses `bytes`, which must hold exactly one reply.
absl::StatusOr<RespValue> ParseRespValue(std::string_view bytes);

}  // namespace henge
