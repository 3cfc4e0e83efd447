// Encodes and decodes a Head, the value of a typed key's record, as described in docs/internals/FORMAT.md, "Typed
// keys".

#include <algorithm>

#include "core/base/byte_codec.h"
#include "core/model/ring/stored_key.h"
#include "redis/model/types/head.h"
#include "redis/model/types/typed_record.h"

namespace henge {
namespace {

// The format numbers of an encoded Head. The encoder picks the lowest format that can hold the data.
constexpr char kHashHeadFormat = 1;
constexpr char kTypedHeadFormat = 2;
constexpr char kPagedHeadFormat = 3;
// This flag is added to the format number if a sequencer has seen the key expire (Head::lapsed).
constexpr char kLapsedHeadFlag = 4;
// This flag is added to the kind byte of a CellPart that has an expiry.
constexpr uint8_t kExpiringPartFlag = 8;
// Two more flags of a CellPart's kind byte. The first marks increments with a fraction. The second stands for bit 3
// (value 8) of the PartKind number, because kExpiringPartFlag occupies that bit.
constexpr uint8_t kFractionPartFlag = 16;
constexpr uint8_t kHighKindFlag = 32;
// This flag is added to the kind byte of a CellPart that stores a creation time (CellPart::life).
constexpr uint8_t kLifePartFlag = 64;
constexpr size_t kHeadCoreBytes = 64;

// Encodes a Head. Each timestamp is written as its distance from the newest timestamp. A CellWriter is written in full
// once, and after that by its index.
class HeadEncoder : public ByteWriter {
 public:
  HeadEncoder(std::string* out, uint64_t newest) : ByteWriter(out), newest_(newest) {}

  void Stamp(uint64_t stamp) { Varint(stamp == 0 ? 0 : newest_ - stamp + 1); }
  void Who(const CellWriter& writer) {
    const auto index = static_cast<size_t>(std::ranges::find(writers_, writer) - writers_.begin());
    Varint(index);
    if (index < writers_.size()) return;
    writers_.push_back(writer);
    Varint(writer.era.value());
    Fixed64(writer.id);
  }
  void Parts(const Cell& cell) {
    Varint(cell.parts.size());
    for (const CellPart& part : cell.parts) {
      const auto kind = static_cast<uint8_t>(part.kind);
      const bool has_fraction = part.adds() && !part.bytes.empty();
      Byte(kind % kExpiringPartFlag + kind / kExpiringPartFlag * kHighKindFlag +
           (part.expiry.stamp != 0 ? kExpiringPartFlag : 0) + (has_fraction ? kFractionPartFlag : 0) +
           (part.life != 0 ? kLifePartFlag : 0));
      Stamp(part.stamp);
      Who(part.writer);
      Varint(part.place);
      if (part.kind != PartKind::kValue) Varint(part.since);
      part.adds() ? Varint(part.total) : String(part.bytes);
      if (has_fraction) String(part.bytes);
      if (part.life != 0) Varint(part.life);
      if (part.expiry.stamp == 0) continue;
      Stamp(part.expiry.stamp);
      Varint(static_cast<uint64_t>(part.expiry.at_ms));
    }
  }

 private:
  const uint64_t newest_;
  absl::InlinedVector<CellWriter, 4> writers_;
};

class HeadDecoder : public ByteReader {
 public:
  explicit HeadDecoder(std::string_view bytes) : ByteReader(bytes) {
    const uint64_t version = VarintUpTo(kPagedHeadFormat + kLapsedHeadFlag);
    format_ = static_cast<char>(version % kLapsedHeadFlag);
    lapsed_ = version >= kLapsedHeadFlag;
    if (format_ == 0) Fail();
    newest_ = Fixed64();
    if (newest_ > INT64_MAX) Fail();
  }

  char format() const { return format_; }
  bool lapsed() const { return lapsed_; }
  KeyType Type() { return static_cast<KeyType>(VarintUpTo(static_cast<uint64_t>(KeyType::kStream))); }
  uint64_t newest() const { return newest_; }
  uint64_t Stamp() {
    const uint64_t distance = VarintUpTo(newest_);
    return distance == 0 ? 0 : newest_ - distance + 1;
  }
  Era AnEra() { return Era(static_cast<uint32_t>(VarintUpTo(UINT32_MAX))); }
  CellWriter Who() {
    const size_t index = VarintUpTo(writers_.size());
    if (index == writers_.size()) writers_.push_back({AnEra(), Fixed64()});
    return writers_[index];
  }
  Cell Parts() {
    Cell cell;
    for (size_t left = Count(1); left > 0 && ok(); --left) {
      const uint64_t flagged = VarintUpTo(kLifePartFlag + kHighKindFlag + kExpiringPartFlag);
      const uint64_t first = flagged % kLifePartFlag;
      const auto kind = static_cast<PartKind>(first % kExpiringPartFlag + first / kHighKindFlag * kExpiringPartFlag);
      if (kind > PartKind::kFirst || first > kHighKindFlag + kExpiringPartFlag) Fail();
      CellPart part{.stamp = Stamp(), .writer = Who(), .kind = kind, .place = Varint()};
      if (kind != PartKind::kValue) part.since = Varint();
      if (part.adds()) {
        part.total = Varint();
      } else {
        part.bytes = String();
      }
      if ((first & kFractionPartFlag) != 0) {
        part.bytes = String();
        if (!part.adds() || part.bytes.empty()) Fail();
      }
      if (flagged >= kLifePartFlag) {
        part.life = Varint();
        if ((!part.adds() && !part.raises()) || part.life == 0) Fail();
      }
      if ((first & kExpiringPartFlag) != 0) {
        part.expiry = {Stamp(), static_cast<int64_t>(VarintUpTo(INT64_MAX))};
        if (part.expiry.stamp == 0) Fail();
      }
      if (!cell.empty() && cell.parts.back().identity() >= part.identity()) Fail();
      cell.parts.push_back(std::move(part));
    }
    return cell;
  }

 private:
  char format_ = 0;
  bool lapsed_ = false;
  uint64_t newest_ = 0;
  absl::InlinedVector<CellWriter, 4> writers_;
};

char FormatOf(const Head& head, std::span<const Element::Ptr> elements) {
  if (head.pages > 0) return kPagedHeadFormat;
  const bool needs_types =
      head.created.second > KeyType::kHash ||
      std::ranges::count(head.string.parts, PartKind::kRegisters, &CellPart::kind) > 0 ||
      std::ranges::any_of(head.fields, [](const auto& field) { return TypeOfField(field.first) != KeyType::kHash; }) ||
      std::ranges::any_of(elements, [](const Element::Ptr& element) { return element->type() != KeyType::kHash; });
  return needs_types ? kTypedHeadFormat : kHashHeadFormat;
}

bool HasResetFractions(const Head& head) {
  return std::ranges::any_of(head.resets, [](const SubtotalReset& reset) { return !reset.fraction.empty(); });
}

bool CountsPages(const Sibling& head) {
  return !head.value.empty() && (head.value[0] & ~kLapsedHeadFlag) == kPagedHeadFormat;
}

}  // namespace

bool HoldsPages(const Object& head) { return std::ranges::any_of(head.siblings(), CountsPages); }

bool HoldsEmptyPages(const Object& head) {
  return std::ranges::any_of(head.siblings(), [](const Sibling& one) {
    if (!CountsPages(one)) return false;
    HeadDecoder in(one.value);
    const uint64_t pages = in.VarintUpTo(kPagesMax);
    const std::pair<uint64_t, KeyType> filled = {in.Stamp(), in.Type()};
    const uint64_t cleared = in.Stamp();
    return in.ok() && pages > 0 && filled.first <= cleared;
  });
}

std::string Head::Encode(std::span<const Element::Ptr> elements) const {
  size_t bytes = kHeadCoreBytes + string.bytes();
  for (const Element::Ptr& element : elements) bytes += element->bytes();
  std::string encoded;
  encoded.reserve(bytes);
  const char format = FormatOf(*this, elements);
  HeadEncoder out(&encoded, newest);
  out.Byte(static_cast<uint8_t>(lapsed ? format + kLapsedHeadFlag : format));
  out.Fixed64(newest);
  if (format == kPagedHeadFormat) {
    out.Varint(pages);
    out.Stamp(filled.first);
    out.Byte(static_cast<uint8_t>(filled.second));
  }
  out.Stamp(cleared);
  out.Stamp(created.first);
  out.Byte(static_cast<uint8_t>(created.second));
  out.Stamp(expiry.first);
  out.Varint(static_cast<uint64_t>(expiry.second));
  out.Varint(settled.first.value());
  out.Stamp(settled.second);
  out.Varint(written.value());
  out.Varint(born.value());
  out.Varint(places);
  out.Varint(seen.size());
  for (const auto& [writer, stamp] : seen) {
    out.Who(writer);
    out.Stamp(stamp);
  }
  out.Varint(resets.size());
  for (const SubtotalReset& reset : resets) {
    out.Who(reset.writer);
    out.Varint(reset.since);
    out.Stamp(reset.stamp);
    out.Varint(reset.total);
  }
  out.Parts(string);
  out.Varint(fields.size() + elements.size());
  const auto add_field = [&](KeyType of, std::string_view member, const Cell& cell) {
    if (format != kHashHeadFormat) out.Byte(static_cast<uint8_t>(of));
    out.String(member);
    out.Parts(cell);
  };
  for (const auto& [name, cell] : fields) add_field(TypeOfField(name), MemberOfField(name), cell);
  Cell unpacked;
  for (const Element::Ptr& element : elements) {
    element->Unpack(&unpacked);
    add_field(element->type(), element->name(), unpacked);
  }
  if (HasResetFractions(*this)) {
    for (const SubtotalReset& reset : resets) out.String(reset.fraction);
  }
  return encoded;
}

absl::StatusOr<Head> Head::Decode(std::string_view bytes) {
  HeadDecoder in(bytes);
  Head head;
  head.newest = in.newest();
  if (in.format() == kPagedHeadFormat) {
    head.pages = static_cast<PageNumber>(in.VarintUpTo(kPagesMax));
    head.filled = {in.Stamp(), in.Type()};
  }
  head.cleared = in.Stamp();
  head.created = {in.Stamp(), in.Type()};
  head.expiry = {in.Stamp(), static_cast<int64_t>(in.Varint())};
  head.lapsed = in.lapsed();
  head.settled = {in.AnEra(), in.Stamp()};
  head.written = in.AnEra();
  head.born = in.AnEra();
  head.places = in.Varint();
  for (size_t left = in.Count(1); left > 0 && in.ok(); --left) {
    const CellWriter writer = in.Who();
    head.NoteSeen(writer, in.Stamp());
  }
  for (size_t left = in.Count(1); left > 0 && in.ok(); --left) {
    head.NoteReset({in.Who(), in.Varint(), in.Stamp(), in.Varint()});
  }
  head.string = in.Parts();
  for (size_t left = in.Count(1); left > 0 && in.ok(); --left) {
    const KeyType of = in.format() == kHashHeadFormat ? KeyType::kHash : in.Type();
    if (of == KeyType::kNone) in.Fail();
    std::string name = FieldName(of, in.String());
    head.fields.emplace_hint(head.fields.end(), std::move(name), in.Parts());
  }
  if (in.remaining() > 0) {
    for (SubtotalReset& reset : head.resets) reset.fraction = in.String();
    if (!HasResetFractions(head)) in.Fail();
  }
  if (!in.AtEnd()) {
    return absl::DataLossError("cannot parse the record as a typed key: it is damaged, or of a later release");
  }
  head.Tidy();
  return head;
}

}  // namespace henge
