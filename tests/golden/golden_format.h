// The formats that golden files hold: how this release writes a sample of each, and how it reads and writes again what
// another release has written.
//
// A format has the same name in all releases. A release that writes it differently gets a new golden file. It must
// still read the old files of each release that it can follow (docs/internals/TESTING.md, "Golden files").
#pragma once

#include <span>
#include <string>

#include "absl/status/statusor.h"

namespace henge::golden {

struct GoldenFormat {
  const char* name;
  std::string (*sample)();
  // Reads `bytes` and writes the same content. An error if this release can't read them.
  absl::StatusOr<std::string> (*again)(const std::string& bytes);
};

// What lies on a node's disk.
std::span<const GoldenFormat> DiskFormats();
// What members send to each other, and clients to nodes and back.
std::span<const GoldenFormat> MessageFormats();
// The same for typed buckets and caches.
std::span<const GoldenFormat> TypedDiskFormats();
std::span<const GoldenFormat> TypedMessageFormats();
// What sites store and send.
std::span<const GoldenFormat> SiteFormats();
// The messages between members, other than their calls on keys.
std::span<const GoldenFormat> NoticeFormats();

// For a type with Encode() and Decode().
template <class T>
absl::StatusOr<std::string> DecodeAndEncode(const std::string& bytes) {
  const absl::StatusOr<T> value = T::Decode(bytes);
  if (!value.ok()) return value.status();
  return value->Encode();
}

// For bytes that are found or understood only if this release makes the same ones, such as a key.
template <std::string (*make)()>
absl::StatusOr<std::string> MadeAgain(const std::string& /*bytes*/) {
  return make();
}

}  // namespace henge::golden
