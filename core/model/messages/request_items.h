// The parts of a client's request that has several keys, as plain values. The fields mean the same as in henge.v1.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace henge {

struct RequestItem {
  // The numbers are those of henge.v1.Item.Kind.
  enum class Kind : uint8_t { kCheck = 0, kPut = 1, kDelete = 2, kIncrement = 3 };

  Kind kind = Kind::kCheck;
  std::string key = {};
  std::string value = {};
  int64_t delta = 0;
  std::optional<uint64_t> ttl_ms = {};
  bool if_absent = false;
  std::optional<std::string> if_unchanged = {};  // a sealed context

  // Returns what the item counts towards kTransactionBytesMax.
  size_t Bytes() const { return key.size() + value.size() + (if_unchanged.has_value() ? if_unchanged->size() : 0); }
};

struct RangeBounds {
  std::string start = {};
  std::string end = {};
  std::string cursor = {};
};

}  // namespace henge
