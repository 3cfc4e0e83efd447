// A key of a typed bucket as a client sees it, for those who read records without a sequencer: scans and explain.
//
// Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "core/model/versions/object.h"

namespace henge {

// The numbers are those on disk.
enum class KeyType : uint8_t { kNone = 0, kString = 1, kHash = 2 };

// As the command TYPE says it.
constexpr std::string_view NameOf(KeyType type) {
  return type == KeyType::kString ? "string" : type == KeyType::kHash ? "hash" : "none";
}

struct TypedValue {
  KeyType type = KeyType::kNone;
  std::string text = {};
  std::vector<std::pair<std::string, std::string>> fields = {};  // in the order of their creation
  int64_t expires_at_ms = 0;                                     // 0 = never

  bool operator==(const TypedValue&) const = default;
  bool IsLiveAt(int64_t now_ms) const {
    return type != KeyType::kNone && (expires_at_ms == 0 || expires_at_ms > now_ms);
  }
};

// Joins the siblings of `record`. A value that has expired is shown until a sequencer has deleted it.
absl::StatusOr<TypedValue> ReadTypedValue(const Object& record, int64_t now_ms);

}  // namespace henge
