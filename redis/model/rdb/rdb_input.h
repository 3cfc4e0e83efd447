// Reads the numbers and strings of Redis's format from bytes that come in pieces.
//
// It takes any bytes, and allocates for those that have come, never for a length that is claimed. After the first error
// each read returns zero or nothing, so a loop has to check ok(). One thread uses it.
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
  // Returns the next bytes, which stay valid until the next call. Empty at the end.
  using Source = std::function<std::string_view()>;

  // A longer string is an error.
  RdbInput(Source source, size_t string_bytes_max) : source_(std::move(source)), string_bytes_max_(string_bytes_max) {}

  size_t string_bytes_max() const { return string_bytes_max_; }
  // It is an error if its compressed strings have more bytes together.
  void LimitUnpacked(uint64_t bytes) { unpacked_left_ = bytes; }

  bool ok() const { return error_.empty(); }
  // What is wrong, as a phrase.
  const std::string& error() const { return error_; }
  void Fail(std::string_view why);

  // Of the bytes that were read, up to an error.
  uint64_t offset() const { return offset_; }
  uint64_t checksum() const { return checksum_; }
  void RestartChecksum() { checksum_ = 0; }
  bool AtEnd();

  uint8_t Byte();
  std::string Raw(uint64_t bytes);
  uint64_t LittleEndian(size_t bytes);
  uint64_t Length();
  // It may be stored as an integer, or compressed.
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

// None unless `packed` is LZF for exactly so many bytes.
std::optional<std::string> UnpackLzf(std::string_view packed, size_t bytes);

}  // namespace henge
