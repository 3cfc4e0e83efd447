#include "redis/model/rdb/value_reader.h"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>
#include <cstdlib>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "redis/model/rdb/packed_words.h"

namespace henge {
namespace {

constexpr char kDamagedPacking[] = "a packed collection is damaged";
constexpr size_t kRawStreamIdBytes = 16;
// The most memory for the decoded fields and values of one stream entry. It matches the largest XADD.
constexpr size_t kEntryRowBytesMax = size_t{128} << 20;

int64_t AsCount(uint64_t number) { return static_cast<int64_t>(std::min<uint64_t>(number, INT64_MAX)); }

class CollectionDecoder {
 public:
  CollectionDecoder(RdbInput& in, RdbRowSink sink) : in_(in), sink_(sink) {}

  // Passes a row to the sink. A caller may make several reads inside the braced list for `row`, because C++ evaluates
  // such a list from left to right.
  void Add(RdbSection section, RdbRow row) {
    if (in_.ok()) sink_(section, std::move(row));
  }

  template <class ReadOne>
  void Repeat(ReadOne read_one) {
    for (uint64_t left = in_.Length(); left > 0 && in_.ok(); --left) read_one();
  }

  void AddScore(std::string member, double score) {
    if (std::isnan(score)) in_.Fail("a score is no number");
    char digits[32];
    Add(RdbSection::kScore, {std::move(member), {digits, std::to_chars(digits, std::end(digits), score).ptr}});
  }

  void AddField(std::string name, std::string value, int64_t expires_at_ms) {
    RdbRow row = {std::move(name), std::move(value)};
    if (expires_at_ms > 0) row.push_back(absl::StrCat(expires_at_ms));
    Add(RdbSection::kField, std::move(row));
  }

  void ReadSortedSet(bool binary) {
    Repeat([&] {
      std::string member = in_.String();
      AddScore(std::move(member), binary ? std::bit_cast<double>(in_.LittleEndian(8)) : ScoreAsText());
    });
  }

  void ReadPacked(Packing packing, RdbSection section, bool with_expiries = false) {
    const std::string bytes = in_.String();
    PackedWords words(packing, bytes);
    while (in_.ok() && !words.empty()) {
      std::string first = words.Take();
      const bool is_pair = section == RdbSection::kField || section == RdbSection::kScore;
      std::string second = is_pair ? words.Take() : "";
      const int64_t expires_at_ms = with_expiries ? words.TakeInteger() : 0;
      if (!words.ok()) break;
      if (section == RdbSection::kField) {
        AddField(std::move(first), std::move(second), expires_at_ms);
      } else if (section == RdbSection::kScore) {
        AddScore(std::move(first), ScoreOfText(second));
      } else {
        Add(section, {std::move(first)});
      }
    }
    if (!words.ok()) in_.Fail(kDamagedPacking);
  }

  void ReadListOfListpacks() {
    constexpr uint64_t kPlainNode = 1;
    constexpr uint64_t kPackedNode = 2;
    Repeat([&] {
      const uint64_t container = in_.Length();
      if (container == kPlainNode) return Add(RdbSection::kItem, {in_.String()});
      if (container != kPackedNode) in_.Fail("a list has a node of an unknown kind");
      ReadPacked(Packing::kListpack, RdbSection::kItem);
    });
  }

  // Each field's expiry is stored as 1 + its distance from the earliest expiry, or as 0 for none.
  void ReadHashWithExpiries() {
    const uint64_t earliest = in_.LittleEndian(8);
    Repeat([&] {
      const uint64_t later = in_.Length();
      std::string name = in_.String();
      AddField(std::move(name), in_.String(), later == 0 ? 0 : AsCount(earliest + later - 1));
    });
  }

  void ReadValkeyHashWithExpiries() {
    Repeat([&] {
      std::string name = in_.String();
      std::string value = in_.String();
      AddField(std::move(name), std::move(value), static_cast<int64_t>(in_.LittleEndian(8)));
    });
  }

 private:
  static double ScoreOfText(const std::string& text) {
    char* end = nullptr;
    const double score = std::strtod(text.c_str(), &end);
    return !text.empty() && end == text.c_str() + text.size() ? score : NAN;
  }

  // Reads a score that is stored as text. The lengths 253 to 255 stand for NaN, infinity and minus infinity.
  double ScoreAsText() {
    const uint8_t bytes = in_.Byte();
    if (bytes < 253) return ScoreOfText(in_.Raw(bytes));
    if (bytes == 253) return NAN;
    return bytes == 254 ? HUGE_VAL : -HUGE_VAL;
  }

  RdbInput& in_;
  RdbRowSink sink_;
};

class StreamDecoder : CollectionDecoder {
 public:
  StreamDecoder(RdbInput& in, RdbRowSink sink, RdbType type) : CollectionDecoder(in, sink), in_(in), type_(type) {}

  void Read() {
    Repeat([this] { ReadNode(); });
    uint64_t added = in_.Length();
    const RdbStreamId last = std::max(Id(), last_entry_);
    RdbStreamId deleted;
    if (type_ != RdbType::kStream1) {
      Id();  // Skip the id of the first entry.
      deleted = std::min(Id(), last);
      added = in_.Length();
    }
    Add(RdbSection::kState, {last.Text(), absl::StrCat(AsCount(std::max(added, entries_))), deleted.Text()});
    Repeat([this, last] { ReadGroup(last); });
    if (type_ >= RdbType::kStream4) SkipProducers();
  }

 private:
  // The pending entries that no consumer has listed yet, each with its delivery time and its count of deliveries.
  using Unclaimed = std::map<RdbStreamId, std::pair<int64_t, int64_t>>;

  // Skips the state of idempotent producers (XADD with IDMP), which Henge doesn't support.
  void SkipProducers() {
    in_.Length();  // How long ids are remembered.
    in_.Length();  // How many ids are remembered for each producer.
    Repeat([this] {
      in_.String();
      Repeat([this] {
        in_.String();
        Id();
      });
    });
    in_.Length();  // How many ids were ever added.
    in_.Length();  // How many of those ids were duplicates.
  }

  RdbStreamId Id() { return {in_.Length(), in_.Length()}; }

  RdbStreamId IdOfBytes(std::string_view bytes) {
    if (bytes.size() == kRawStreamIdBytes)
      return {BigEndianNumber(bytes.substr(0, 8)), BigEndianNumber(bytes.substr(8))};
    in_.Fail("the id of a stream's entry is damaged");
    return {};
  }

  // Reads `times` strings for each of a stream entry's `count` fields. Checks `count` against a limit first, because a
  // packed string of two bytes takes many times that in memory, and each field ends up as two strings.
  std::vector<std::string> TakeWords(PackedWords& words, int64_t count, int times) {
    std::vector<std::string> taken;
    if (count > 0 &&
        static_cast<size_t>(count) > std::min(in_.string_bytes_max(), kEntryRowBytesMax) / (2 * sizeof(std::string))) {
      in_.Fail("a stream's entry has too many fields");
    }
    for (; count > 0 && words.ok() && in_.ok(); --count) {
      for (int i = 0; i < times; ++i) taken.push_back(words.Take());
    }
    return taken;
  }

  // Reads one node of a stream. A node begins with two counts, and with the field names that most of its entries share.
  void ReadNode() {
    const RdbStreamId base = IdOfBytes(in_.String());
    const std::string bytes = in_.String();
    PackedWords words(Packing::kListpack, bytes);
    words.TakeInteger();
    words.TakeInteger();
    const std::vector<std::string> names = TakeWords(words, words.TakeInteger(), 1);
    words.TakeInteger();
    while (in_.ok() && !words.empty()) ReadEntry(base, names, words);
    if (!words.ok()) in_.Fail(kDamagedPacking);
  }

  void ReadEntry(RdbStreamId base, const std::vector<std::string>& names, PackedWords& words) {
    const int64_t flags = words.TakeInteger();
    const RdbStreamId id{base.ms + static_cast<uint64_t>(words.TakeInteger()),
                         base.sequence + static_cast<uint64_t>(words.TakeInteger())};
    const bool has_same_names = (flags & kRdbEntryHasSameNames) != 0;
    std::vector<std::string> own =
        has_same_names ? TakeWords(words, std::ssize(names), 1) : TakeWords(words, words.TakeInteger(), 2);
    words.TakeInteger();  // Skip the entry's count of words, which serves reading backwards.
    if (!words.ok() || (flags & kRdbEntryDeleted) != 0) return;
    if (own.empty() || id <= std::exchange(last_entry_, id)) in_.Fail("a stream's entries are empty or out of order");
    RdbRow row = {id.Text()};
    for (size_t i = 0; i < own.size(); ++i) {
      if (has_same_names) row.push_back(names[i]);
      row.push_back(std::move(own[i]));
    }
    if (++entries_ == 1) first_entry_ = id;
    Add(RdbSection::kEntry, std::move(row));
  }

  // Estimates how many entries a group has read, which Redis before 7.0 didn't store. Returns -1 unless the group's
  // position is at either end of the stream.
  int64_t EstimateRead(RdbStreamId position, RdbStreamId end) const {
    if (entries_ == 0 || position == end) return static_cast<int64_t>(entries_);
    if (position > first_entry_) return -1;
    return position == first_entry_ ? 1 : 0;
  }

  // Reads one consumer group. The format lists all pending entries of the group first, and then, for each consumer, the
  // ids that are pending for that consumer.
  void ReadGroup(RdbStreamId end) {
    const std::string group = in_.String();
    const RdbStreamId last = Id();
    const int64_t read = type_ == RdbType::kStream1 ? EstimateRead(last, end) : static_cast<int64_t>(in_.Length());
    Add(RdbSection::kGroup, {group, last.Text(), absl::StrCat(std::max<int64_t>(read, -1))});
    Unclaimed pending;
    Repeat([&] {
      const RdbStreamId id = IdOfBytes(in_.Raw(kRawStreamIdBytes));
      pending[id] = {AsCount(in_.LittleEndian(8)), AsCount(in_.Length())};
    });
    Repeat([&] {
      const std::string consumer = in_.String();
      RdbRow row = {group, consumer, absl::StrCat(AsCount(in_.LittleEndian(8)))};
      if (type_ >= RdbType::kStream3)
        row.push_back(absl::StrCat(std::max<int64_t>(static_cast<int64_t>(in_.LittleEndian(8)), -1)));
      Add(RdbSection::kConsumer, std::move(row));
      ReadPendingOf(group, consumer, pending);
    });
    if (type_ >= RdbType::kStream5) {
      if (!pending.empty()) Add(RdbSection::kConsumer, {group, kConsumerOfReleased, "0"});
      ReadPendingOf(group, kConsumerOfReleased, pending);
    }
    if (!pending.empty()) in_.Fail("a pending entry has no consumer");
  }

  void ReadPendingOf(const std::string& group, const std::string& consumer, Unclaimed& pending) {
    Repeat([&] {
      const auto entry = pending.extract(IdOfBytes(in_.Raw(kRawStreamIdBytes)));
      if (entry.empty()) return in_.Fail("a consumer has an entry that its group doesn't list");
      const auto [delivered_at_ms, deliveries] = entry.mapped();
      Add(RdbSection::kPending,
          {group, consumer, entry.key().Text(), absl::StrCat(delivered_at_ms), absl::StrCat(deliveries)});
    });
  }

  RdbInput& in_;
  const RdbType type_;
  RdbStreamId first_entry_;
  RdbStreamId last_entry_;
  uint64_t entries_ = 0;
};

// Reads a value that is one packed string. Returns false, without reading, if `type` is not such a type.
bool ReadPackedValue(CollectionDecoder& decoder, RdbType type) {
  struct Form {
    RdbType type;
    Packing packing;
    RdbSection section;
  };
  constexpr Form kForms[] = {{RdbType::kListZiplist, Packing::kZiplist, RdbSection::kItem},
                             {RdbType::kSetIntset, Packing::kIntset, RdbSection::kMember},
                             {RdbType::kSetListpack, Packing::kListpack, RdbSection::kMember},
                             {RdbType::kSortedSetZiplist, Packing::kZiplist, RdbSection::kScore},
                             {RdbType::kSortedSetListpack, Packing::kListpack, RdbSection::kScore},
                             {RdbType::kHashZiplist, Packing::kZiplist, RdbSection::kField},
                             {RdbType::kHashListpack, Packing::kListpack, RdbSection::kField}};
  const Form* const form = std::ranges::find(kForms, type, &Form::type);
  if (form == std::end(kForms)) return false;
  decoder.ReadPacked(form->packing, form->section);
  return true;
}

// Skips a module's data, in which a type tag precedes each number and string.
void SkipMarkedData(RdbInput& in) {
  enum Mark : uint8_t { kEnd, kSigned, kUnsigned, kFloat, kDouble, kString };
  for (uint64_t mark = in.Length(); mark != kEnd; mark = in.Length()) {
    if (mark == kSigned || mark == kUnsigned) {
      in.Length();
    } else if (mark == kFloat || mark == kDouble) {
      in.Raw(mark == kFloat ? sizeof(float) : sizeof(double));
    } else if (mark == kString) {
      in.String();
    } else {
      in.Fail("the data of a module are damaged");
    }
  }
}

void SkipSparseArray(RdbInput& in) {
  enum Tag : uint8_t { kString, kInteger, kDouble, kShortString };
  uint64_t left = in.Length();
  if (in.Length() != 0) in.Length();  // Skip the cursor of ARINSERT.
  for (; left > 0 && in.ok(); --left) {
    in.Length();  // Skip the index.
    const uint64_t tag = in.Length();
    if (tag == kString || tag == kShortString) {
      in.String();
    } else if (tag == kInteger || tag == kDouble) {
      in.Raw(sizeof(uint64_t));
    } else {
      in.Fail("an array is damaged");
    }
  }
}

}  // namespace

void ReadRdbValue(RdbInput& in, uint8_t type, int version, RdbRowSink sink) {
  if (const std::optional<std::string> lack = SkipForeignRdbValue(in, type, version)) return in.Fail(*lack);
  CollectionDecoder decoder(in, sink);
  const bool of_valkey = version >= kRdbVersionOfValkey9;
  switch (const auto known = static_cast<RdbType>(type)) {
    case RdbType::kString:
      return decoder.Add(RdbSection::kString, {in.String()});
    case RdbType::kList:
      return decoder.Repeat([&] { decoder.Add(RdbSection::kItem, {in.String()}); });
    case RdbType::kSet:
      return decoder.Repeat([&] { decoder.Add(RdbSection::kMember, {in.String()}); });
    case RdbType::kHash:
      return decoder.Repeat([&] { decoder.Add(RdbSection::kField, {in.String(), in.String()}); });
    case RdbType::kSortedSetOfTexts:
    case RdbType::kSortedSet:
      return decoder.ReadSortedSet(/*binary=*/known == RdbType::kSortedSet);
    case RdbType::kListOfZiplists:
      return decoder.Repeat([&] { decoder.ReadPacked(Packing::kZiplist, RdbSection::kItem); });
    case RdbType::kListOfListpacks:
      return decoder.ReadListOfListpacks();
    case RdbType::kStream1:
    case RdbType::kStream2:
    case RdbType::kStream3:
      return StreamDecoder(in, sink, known).Read();
    case RdbType::kStream4:
    case RdbType::kStream5:
      if (!of_valkey) return StreamDecoder(in, sink, known).Read();
      break;
    case RdbType::kValkeyHashWithExpiries:
      if (of_valkey) return decoder.ReadValkeyHashWithExpiries();
      break;
    case RdbType::kHashWithExpiries:
      if (!of_valkey) return decoder.ReadHashWithExpiries();
      break;
    case RdbType::kHashListpackWithExpiries:
      if (of_valkey) break;
      in.LittleEndian(8);  // Skip the earliest expiry.
      return decoder.ReadPacked(Packing::kListpack, RdbSection::kField, /*with_expiries=*/true);
    default:
      if (ReadPackedValue(decoder, known)) return;
  }
  in.Fail(absl::StrCat("the type ", int{type}, " is unknown"));
}

// A module's id consists of nine letters of 6 bits each, and a version of 10 bits.
std::string SkipRdbModule(RdbInput& in) {
  constexpr std::string_view kLetters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  const uint64_t id = in.Length();
  std::string name;
  for (int shift = 58; shift >= 10; shift -= 6) name += kLetters[id >> shift & 63];
  SkipMarkedData(in);
  return name;
}

void SkipRdbKeyMetadata(RdbInput& in) {
  constexpr size_t kClassBytes = 4;
  for (uint64_t left = in.Length(); left > 0 && in.ok(); --left) {
    in.Raw(kClassBytes);
    SkipMarkedData(in);
  }
}

std::optional<std::string> SkipForeignRdbValue(RdbInput& in, uint8_t type, int version) {
  if (type == static_cast<uint8_t>(RdbType::kModule)) {
    return absl::StrCat("Henge has no type ", SkipRdbModule(in), ", which is a module's");
  }
  if (type != static_cast<uint8_t>(RdbType::kArray) || version >= kRdbVersionOfValkey9) return std::nullopt;
  SkipSparseArray(in);
  return "Henge has no type array";
}

std::optional<RdbPayload> RdbPayload::Open(std::string_view payload) {
  constexpr size_t kChecksumBytes = 8;
  constexpr size_t kVersionBytes = 2;
  if (payload.size() < kVersionBytes + kChecksumBytes) return std::nullopt;
  const std::string_view checked = payload.substr(0, payload.size() - kChecksumBytes);
  const std::string_view value = checked.substr(0, checked.size() - kVersionBytes);
  const auto version = static_cast<int>(LittleEndianNumber(checked.substr(value.size())));
  if (version > kRdbVersionOfValkey9) return std::nullopt;
  if (RdbChecksum(0, checked) != LittleEndianNumber(payload.substr(checked.size()))) return std::nullopt;
  return RdbPayload{value, version};
}

std::string RdbPayload::Read(size_t string_bytes_max, absl::FunctionRef<bool(RdbSection, RdbRow)> goes_on) const {
  RdbInput in([rest = value]() mutable { return std::exchange(rest, {}); }, string_bytes_max);
  in.LimitUnpacked(2 * std::min(string_bytes_max, SIZE_MAX / 2));
  uint8_t type = in.Byte();
  if (type == static_cast<uint8_t>(RdbOpcode::kKeyMetadata)) {
    SkipRdbKeyMetadata(in);
    type = in.Byte();
  }
  ReadRdbValue(in, type, version, [&](RdbSection section, RdbRow row) {
    if (!goes_on(section, std::move(row))) in.Fail("the reading was stopped");
  });
  if (!in.AtEnd()) in.Fail("bytes follow the value");
  return in.error();
}

}  // namespace henge
