// The bytes of the messages and notes of sites (docs/FORMAT.md, "Sites"). Pure.
//
// A struct lists its fields once, and is written as these in a row:
//
//   static auto Fields(auto& m) { return std::tie(m.site, m.records); }
//
// Numbers, ids and enums are varints. A string or a list follows its length, and a variant its index. An enum has a
// value kLast.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <variant>
#include <vector>

#include "core/base/byte_codec.h"
#include "core/base/limits.h"
#include "core/model/ring/site_map.h"
#include "replica/model/eras.h"

namespace henge {

inline constexpr size_t kFieldItemsMax = size_t{1} << 22;

class FieldWriter {
 public:
  explicit FieldWriter(std::string* bytes) : out_(bytes) {}

  template <class T>
  void Put(const T& value) {
    if constexpr (std::is_integral_v<T> || std::is_enum_v<T>) {
      out_.Varint(static_cast<uint64_t>(value));
    } else {
      std::apply([this](const auto&... field) { (Put(field), ...); }, T::Fields(value));
    }
  }
  template <class Tag, class Rep>
  void Put(const StrongId<Tag, Rep>& id) {
    out_.Varint(id.value());
  }
  template <class T>
  void Put(const std::vector<T>& list) {
    out_.Varint(list.size());
    for (const T& item : list) Put(item);
  }
  template <class... T>
  void Put(const std::variant<T...>& one) {
    out_.Varint(one.index());
    std::visit([this](const auto& value) { Put(value); }, one);
  }
  void Put(const std::string& text) { out_.String(text); }
  void Put(const SiteMap& map) { map.Write(&out_); }
  void Put(const JointEra& era) {
    Put(era.generation);
    Put(era.round);
  }

 private:
  ByteWriter out_;
};

class FieldReader {
 public:
  explicit FieldReader(std::string_view bytes) : in_(bytes) {}

  bool ok() const { return in_.ok(); }
  bool AtEnd() const { return in_.AtEnd(); }

  template <class T>
  void Get(T& value) {
    if constexpr (std::is_enum_v<T>) {
      value = static_cast<T>(in_.VarintUpTo(static_cast<uint64_t>(T::kLast)));
    } else if constexpr (std::is_integral_v<T>) {
      value = static_cast<T>(in_.VarintUpTo(static_cast<uint64_t>(std::numeric_limits<T>::max())));
    } else {
      std::apply([this](auto&... field) { (Get(field), ...); }, T::Fields(value));
    }
  }
  template <class Tag, class Rep>
  void Get(StrongId<Tag, Rep>& id) {
    id = StrongId<Tag, Rep>(static_cast<Rep>(in_.VarintUpTo(std::numeric_limits<Rep>::max())));
  }
  template <class T>
  void Get(std::vector<T>& list) {
    for (size_t left = in_.VarintUpTo(kFieldItemsMax); left > 0 && in_.ok(); --left) Get(list.emplace_back());
  }
  template <class... T>
  void Get(std::variant<T...>& one) {
    const uint64_t wanted = in_.VarintUpTo(sizeof...(T) - 1);
    uint64_t index = 0;
    ((index++ == wanted ? Get(one.template emplace<T>()) : void()), ...);
  }
  void Get(PartitionId& partition) {
    partition = PartitionId(static_cast<uint16_t>(in_.VarintUpTo(kPartitionCount - 1)));
  }
  void Get(std::string& text) { text = in_.String(); }
  void Get(SiteMap& map) { map = SiteMap::Read(&in_); }
  void Get(JointEra& era) {
    Get(era.generation);
    Get(era.round);
  }

 private:
  ByteReader in_;
};

// Each message and note begins with it.
inline constexpr uint8_t kSiteFormat = 1;

template <class... T>
std::string EncodeFields(const T&... values) {
  std::string bytes(1, static_cast<char>(kSiteFormat));
  FieldWriter out(&bytes);
  (out.Put(values), ...);
  return bytes;
}

// None unless `bytes` are exactly one.
template <class T>
std::optional<T> DecodeFields(std::string_view bytes) {
  FieldReader in(bytes);
  uint8_t format = 0;
  T value;
  in.Get(format);
  if (format != kSiteFormat) return std::nullopt;
  in.Get(value);
  return in.AtEnd() ? std::optional(std::move(value)) : std::nullopt;
}

// A reply without content.
struct NoFields {
  static auto Fields(auto& /*m*/) { return std::tie(); }
};

}  // namespace henge
