#include "redis/model/types/element.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <new>

#include "core/base/byte_codec.h"
#include "redis/model/types/cell.h"

namespace henge {
namespace {

// Flags in the byte that encodes a CellPart's kind. The first flag says that the part's bytes equal the element's
// value, and so are not stored twice.
constexpr uint8_t kPartIsTheValue = 0x80;
constexpr uint8_t kPartHasExpiry = 0x40;
constexpr uint8_t kPartHasFraction = 0x20;
constexpr uint8_t kPartHasLife = 0x10;

bool IsTheValue(const Cell& cell, const CellPart& part) {
  return !cell.computed.has_value() && &part == &cell.parts.back();
}

size_t PackedBytesOf(const Cell& cell, const CellPart& part) {
  size_t bytes = VarintSize(part.place) + 1 + 2 * sizeof(uint64_t) + VarintSize(part.writer.era.value());
  if (part.expiry.stamp != 0) bytes += 2 * sizeof(uint64_t);
  if (part.life != 0) bytes += VarintSize(part.life);
  if (part.kind != PartKind::kValue) bytes += VarintSize(part.since);
  if (part.adds()) bytes += VarintSize(part.total);
  if (part.adds() && part.bytes.empty()) return bytes;
  return IsTheValue(cell, part) ? bytes : bytes + VarintSize(part.bytes.size()) + part.bytes.size();
}

char* PackPart(const Cell& cell, const CellPart& part, char* to) {
  to = PutVarint(to, part.place);
  *to++ = static_cast<char>(static_cast<uint8_t>(part.kind) | (IsTheValue(cell, part) ? kPartIsTheValue : 0) |
                            (part.expiry.stamp != 0 ? kPartHasExpiry : 0) | (part.life != 0 ? kPartHasLife : 0) |
                            (part.adds() && !part.bytes.empty() ? kPartHasFraction : 0));
  if (part.expiry.stamp != 0)
    to = PutFixed64(PutFixed64(to, part.expiry.stamp), static_cast<uint64_t>(part.expiry.at_ms));
  if (part.life != 0) to = PutVarint(to, part.life);
  to = PutFixed64(PutVarint(PutFixed64(to, part.stamp), part.writer.era.value()), part.writer.id);
  if (part.kind != PartKind::kValue) to = PutVarint(to, part.since);
  if (part.adds()) to = PutVarint(to, part.total);
  if (part.adds() && part.bytes.empty()) return to;
  return IsTheValue(cell, part) ? to : std::ranges::copy(part.bytes, PutVarint(to, part.bytes.size())).out;
}

}  // namespace

// Encodes the cell's newest part first, so that place() has to read only the first varint.
Element::Ptr Element::Make(KeyType type, std::string_view name, const Cell& cell, PageNumber page) {
  const std::string_view value = cell.text();
  size_t parts_bytes = 0;
  for (const CellPart& part : cell.parts) parts_bytes += PackedBytesOf(cell, part);
  const int64_t expires_at_ms = type == KeyType::kHash ? cell.Expiry().at_ms : 0;
  const size_t tail_bytes = name.size() + value.size() + parts_bytes + (expires_at_ms != 0 ? sizeof(int64_t) : 0);
  Ptr element(new (::operator new(sizeof(Element) + tail_bytes)) Element());
  element->expires_ = expires_at_ms != 0 ? 1 : 0;
  element->name_bytes_ = static_cast<uint32_t>(name.size());
  element->value_bytes_ = static_cast<uint32_t>(value.size());
  element->parts_bytes_ = static_cast<uint32_t>(parts_bytes);
  element->page_ = page & kPagesMax;
  element->type_ = static_cast<uint8_t>(type);
  char* to = std::ranges::copy(value, std::ranges::copy(name, reinterpret_cast<char*>(element.get() + 1)).out).out;
  for (size_t i = cell.parts.size(); i-- > 0;) to = PackPart(cell, cell.parts[i], to);
  if (expires_at_ms != 0) PutFixed64(to, static_cast<uint64_t>(expires_at_ms));
  return element;
}

int64_t Element::expires_at_ms() const {
  if (expires_ == 0) return 0;
  return static_cast<int64_t>(ByteReader({parts().data() + parts_bytes_, sizeof(int64_t)}).Fixed64());
}

double Element::score() const {
  const std::string_view text = value();
  double number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return std::isnan(number) ? 0 : number;
}

uint64_t Element::place() const { return ByteReader(parts()).Varint(); }

// Reuses the strings of `cell`, so that unpacking all elements of a page allocates little.
void Element::Unpack(Cell* cell) const {
  size_t count = 0;
  for (ByteReader in(parts()); in.remaining() > 0; ++count) {
    CellPart& part = count < cell->parts.size() ? cell->parts[count] : cell->parts.emplace_back();
    part.place = in.Varint();
    const uint8_t kind = in.Byte();
    part.kind = static_cast<PartKind>(kind & ~(kPartIsTheValue | kPartHasExpiry | kPartHasFraction | kPartHasLife));
    part.expiry = {};
    if ((kind & kPartHasExpiry) != 0) part.expiry = {in.Fixed64(), static_cast<int64_t>(in.Fixed64())};
    part.life = (kind & kPartHasLife) != 0 ? in.Varint() : 0;
    part.stamp = in.Fixed64();
    part.writer = {Era(static_cast<uint32_t>(in.Varint())), in.Fixed64()};
    part.since = part.kind == PartKind::kValue ? 0 : in.Varint();
    part.total = part.adds() ? in.Varint() : 0;
    const bool has_no_bytes = part.adds() && (kind & kPartHasFraction) == 0;
    part.bytes = has_no_bytes ? std::string_view() : (kind & kPartIsTheValue) != 0 ? value() : in.String();
  }
  while (cell->parts.size() > count) cell->parts.pop_back();
  std::reverse(cell->parts.begin(), cell->parts.end());
}

}  // namespace henge
