#include "redis/model/rdb/rdb_format.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "absl/strings/str_cat.h"

namespace henge {
namespace {

constexpr std::array<uint64_t, 256> MakeChecksumTable() {
  constexpr uint64_t kReflectedPolynomial = 0x95ac9329ac4bc9b5;
  std::array<uint64_t, 256> table{};
  for (size_t byte = 0; byte < table.size(); ++byte) {
    uint64_t crc = byte;
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ ((crc & 1) != 0 ? kReflectedPolynomial : 0);
    table[byte] = crc;
  }
  return table;
}

constexpr std::array<uint64_t, 256> kChecksumTable = MakeChecksumTable();

}  // namespace

std::string RdbStreamId::Text() const { return absl::StrCat(ms, "-", sequence); }

RdbStreamId RdbStreamId::Parse(std::string_view text) {
  RdbStreamId id;
  const char* const end = text.data() + text.size();
  const char* const dash = std::from_chars(text.data(), end, id.ms).ptr;
  if (dash != end) std::from_chars(dash + 1, end, id.sequence);
  return id;
}

uint64_t RdbChecksum(uint64_t crc, std::string_view bytes) {
  for (const char byte : bytes) crc = kChecksumTable[(crc ^ static_cast<uint8_t>(byte)) & 0xff] ^ (crc >> 8);
  return crc;
}

uint64_t LittleEndianNumber(std::string_view bytes) {
  uint64_t number = 0;
  for (size_t i = bytes.size(); i-- > 0;) number = number << 8 | static_cast<uint8_t>(bytes[i]);
  return number;
}

uint64_t BigEndianNumber(std::string_view bytes) {
  uint64_t number = 0;
  for (const char byte : bytes) number = number << 8 | static_cast<uint8_t>(byte);
  return number;
}

int64_t SignedLittleEndianNumber(std::string_view bytes) {
  if (bytes.empty()) return 0;
  const size_t unused = 64 - 8 * bytes.size();
  return static_cast<int64_t>(LittleEndianNumber(bytes) << unused) >> unused;
}

void AppendLittleEndian(uint64_t number, size_t bytes, std::string* out) {
  for (size_t i = 0; i < bytes; ++i) out->push_back(static_cast<char>(number >> (8 * i)));
}

void AppendBigEndian(uint64_t number, size_t bytes, std::string* out) {
  for (size_t i = bytes; i-- > 0;) out->push_back(static_cast<char>(number >> (8 * i)));
}

// The first two bits of the encoding tell how many bytes it has.
void AppendRdbLength(uint64_t length, std::string* out) {
  if (length < 0x40) return AppendBigEndian(length, 1, out);
  if (length < 0x4000) return AppendBigEndian(0x4000 | length, 2, out);
  out->push_back(length <= UINT32_MAX ? '\x80' : '\x81');
  AppendBigEndian(length, length <= UINT32_MAX ? 4 : 8, out);
}

void AppendRdbString(std::string_view text, std::string* out) {
  AppendRdbLength(text.size(), out);
  out->append(text);
}

}  // namespace henge
