// Encodes and decodes the messages and the stored metadata of sites (docs/internals/FORMAT.md, "Sites"). Each type
// lists its fields as core/base/fields.h describes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>

#include "core/base/fields.h"
#include "core/model/ring/site_map.h"
#include "replica/model/eras.h"

namespace henge {

template <>
struct FieldCodec<SiteMap> {
  static void Write(const SiteMap& map, ByteWriter* out) { map.Write(out); }
  static void Read(ByteReader* in, SiteMap& map) { map = SiteMap::Read(in); }
};

// The format version, which is the first byte of each message and each stored metadata entry.
inline constexpr uint8_t kSiteFormat = 1;

template <class... T>
std::string EncodeFields(const T&... values) {
  return EncodeMessage(kSiteFormat, values...);
}

// Decodes a T. Returns nullopt if `bytes` are malformed, or have anything left over.
template <class T>
std::optional<T> DecodeFields(std::string_view bytes) {
  ByteReader in(bytes);
  if (in.Byte() != kSiteFormat) return std::nullopt;
  T value;
  ReadFields(&in, value);
  return in.AtEnd() ? std::optional(std::move(value)) : std::nullopt;
}

// A reply without content.
struct NoFields {
  static auto Fields(auto& /*m*/) { return std::tie(); }
};

}  // namespace henge
