#include "redis/model/rdb/rdb_input.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/byte_codec.h"
#include "redis/model/rdb/rdb_format.h"

namespace henge {

void RdbInput::Fail(std::string_view why) {
  if (ok()) error_ = why;
}

bool RdbInput::AtEnd() {
  if (ready_.empty()) ready_ = source_();
  return ready_.empty();
}

std::string RdbInput::Raw(uint64_t bytes) {
  if (bytes > string_bytes_max_) Fail(absl::StrCat("a string has ", bytes, " bytes, the limit is ", string_bytes_max_));
  std::string text;
  while (ok() && text.size() < bytes) {
    if (AtEnd()) Fail("the data end too early");
    const std::string_view piece = ready_.substr(0, bytes - text.size());
    ready_.remove_prefix(piece.size());
    offset_ += piece.size();
    checksum_ = RdbChecksum(checksum_, piece);
    text += piece;
  }
  if (!ok()) text.clear();
  return text;
}

uint8_t RdbInput::Byte() { return static_cast<uint8_t>(LittleEndian(1)); }

uint64_t RdbInput::LittleEndian(size_t bytes) { return LittleEndianNumber(Raw(bytes)); }

uint64_t RdbInput::Length() { return LengthAfter(Byte()); }

uint64_t RdbInput::LengthAfter(uint8_t first) {
  if (first < 0x40) return first;
  if (first < 0x80) return static_cast<uint64_t>(first & 0x3f) << 8 | Byte();
  if (first <= 0x81) return BigEndianNumber(Raw(first == 0x80 ? 4 : 8));
  Fail("a length has an unknown form");
  return 0;
}

std::string RdbInput::String() {
  constexpr uint8_t kInteger8 = 0xc0;
  constexpr uint8_t kCompressed = 0xc3;
  const uint8_t first = Byte();
  if (first == kCompressed) return CompressedString();
  if (first < kInteger8 || first > kCompressed) return Raw(LengthAfter(first));
  return absl::StrCat(SignedLittleEndianNumber(Raw(size_t{1} << (first - kInteger8))));
}

std::string RdbInput::CompressedString() {
  const uint64_t packed_bytes = Length();
  const uint64_t bytes = Length();
  if (bytes > string_bytes_max_) return Raw(bytes);
  if (bytes > unpacked_left_) Fail("the compressed strings are too large together");
  if (!ok()) return "";
  unpacked_left_ -= bytes;
  std::optional<std::string> text = UnpackLzf(Raw(packed_bytes), bytes);
  if (!text.has_value()) Fail("a compressed string is damaged");
  return std::move(text).value_or("");
}

// In LZF, a control byte below 32 gives the count of the literal bytes that follow, minus 1. Any other control byte
// begins a copy of earlier bytes.
std::optional<std::string> UnpackLzf(std::string_view packed, size_t bytes) {
  constexpr size_t kLongCopy = 7;
  std::string text;
  ByteReader in(packed);
  while (in.remaining() > 0 && in.ok() && text.size() <= bytes) {
    const size_t control = in.Byte();
    if (control < 32) {
      text += in.Raw(control + 1);
      continue;
    }
    size_t length = control >> 5;
    if (length == kLongCopy) length += in.Byte();
    const size_t distance = ((control & 0x1f) << 8 | in.Byte()) + 1;
    if (distance > text.size()) return std::nullopt;
    // The copy may overlap what it appends.
    const size_t from = text.size() - distance;
    for (const size_t end = text.size() + length + 2; text.size() < end;) text.append(text, from, end - text.size());
  }
  if (!in.AtEnd() || text.size() != bytes) return std::nullopt;
  return text;
}

}  // namespace henge
