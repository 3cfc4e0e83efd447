// A key of a typed bucket as a client sees it. Scans and `henge explain` use this type to read records without a
// sequencer.
//
// The code here does no I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "core/model/versions/object.h"

namespace henge {

// The numbers of the key types are stored on disk.
enum class KeyType : uint8_t { kNone = 0, kString = 1, kHash = 2, kSet = 3, kSortedSet = 4, kList = 5, kStream = 6 };

// The names that the command TYPE replies with, indexed by KeyType.
inline constexpr std::string_view kKeyTypeNames[] = {"none", "string", "hash", "set", "zset", "list", "stream"};
constexpr std::string_view NameOf(KeyType type) { return kKeyTypeNames[static_cast<size_t>(type)]; }

constexpr bool IsCollection(KeyType type) { return type >= KeyType::kHash; }

// The maximum number of pages that a collection may have in addition to its main record.
inline constexpr uint32_t kPagesMax = (uint32_t{1} << 24) - 1;

struct TypedValue {
  KeyType type = KeyType::kNone;
  std::string text = {};
  // The members that lie in the key's main record. A hash's fields are in the order of creation; other members are
  // sorted by name.
  std::vector<std::pair<std::string, std::string>> fields = {};
  int64_t expires_at_ms = 0;  // 0 = never
  uint32_t pages = 0;  // Further members may lie in the pages numbered 1 to `pages`. An absent key may have pages too.
  bool in_pieces = false;      // `text` is only the beginning of a string, whose rest lies in the pages.
  bool fields_expire = false;  // At least one of `fields` has an expiry.

  bool operator==(const TypedValue&) const = default;
  bool IsLiveAt(int64_t now_ms) const {
    return type != KeyType::kNone && (expires_at_ms == 0 || expires_at_ms > now_ms);
  }
};

// Merges the siblings of `record`, and returns the resulting value. An expired value is still returned until a
// sequencer deletes it.
absl::StatusOr<TypedValue> ReadTypedValue(const Object& record, int64_t now_ms);

}  // namespace henge
