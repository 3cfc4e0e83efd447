// A key of a typed bucket as a client sees it, for those who read records without a sequencer: scans and explain.
//
// Pure.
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

// The numbers are those on disk.
enum class KeyType : uint8_t { kNone = 0, kString = 1, kHash = 2, kSet = 3, kSortedSet = 4, kList = 5, kStream = 6 };

// As the command TYPE says them, by their numbers.
inline constexpr std::string_view kKeyTypeNames[] = {"none", "string", "hash", "set", "zset", "list", "stream"};
constexpr std::string_view NameOf(KeyType type) { return kKeyTypeNames[static_cast<size_t>(type)]; }

constexpr bool IsCollection(KeyType type) { return type >= KeyType::kHash; }

// The records that a collection may have beside its head.
inline constexpr uint32_t kPagesMax = (uint32_t{1} << 24) - 1;

struct TypedValue {
  KeyType type = KeyType::kNone;
  std::string text = {};
  // The members in the head: those of a hash in the order of their creation, others by name.
  std::vector<std::pair<std::string, std::string>> fields = {};
  int64_t expires_at_ms = 0;   // 0 = never
  uint32_t pages = 0;          // further members may lie in the pages from 1 to this one; also set if the key is absent
  bool in_pieces = false;      // `text` is only the beginning of a string, whose rest lies in the pages
  bool fields_expire = false;  // some of `fields` do

  bool operator==(const TypedValue&) const = default;
  bool IsLiveAt(int64_t now_ms) const {
    return type != KeyType::kNone && (expires_at_ms == 0 || expires_at_ms > now_ms);
  }
};

// Joins the siblings of `record`. A value that has expired is shown until a sequencer has deleted it.
absl::StatusOr<TypedValue> ReadTypedValue(const Object& record, int64_t now_ms);

}  // namespace henge
