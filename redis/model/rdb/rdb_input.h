// Reads the numbers and strings of Redis's RDB format from bytes that arrive in pieces.
//
// The input may be malformed: memory is allocated for the bytes that have arrived, never for a claimed length. After
// the first error each read returns zero or an empty string, so a loop must check ok(). Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace henge {

class RdbInput {
 public:
  // A Source returns the next bytes, which stay valid until its next call, or an empty view at the end.
  using Source = std::function<std::string_view()>;

  // A string longer than `string_bytes_max` is an error.
  RdbInput(Source source, size_t string_bytes_max) : source_(std::move(source)), string_bytes_max_(string_bytes_max) {}

  size_t string_bytes_max() const { return string_bytes_max_; }
  // Limits the total unpacked size of all compressed strings. Exceeding the limit is an error.
  void LimitUnpacked(uint64_t bytes) { unpacked_left_ = bytes; }

  bool ok() const { return error_.empty(); }
  // Returns the first error as a phrase, or an empty string.
  const std::string& error() const { return error_; }
  void Fail(std::string_view why);

  // Return the count and the checksum of the bytes read so far. Both stop at an error.
  uint64_t offset() const { return offset_; }
  uint64_t checksum() const { return checksum_; }
  void RestartChecksum() { checksum_ = 0; }
  bool AtEnd();

  uint8_t Byte();
  std::string Raw(uint64_t bytes);
  uint64_t LittleEndian(size_t bytes);
  uint64_t Length();
  // Reads a string in any of its encodings: plain, integer or compressed.
  std::string String();

 private:
  uint64_t LengthAfter(uint8_t first);
  std::string CompressedString();

  const Source source_;
  const size_t string_bytes_max_;
  std::string_view ready_;
  uint64_t offset_ = 0;
  uint64_t unpacked_left_ = UINT64_MAX;
  uint64_t checksum_ = 0;
  std::string error_;
};

// Decompresses LZF. Returns nullopt unless `packed` is valid and unpacks to exactly `bytes` bytes.
std::optional<std::string> UnpackLzf(std::string_view packed, size_t bytes);

}  // namespace henge
