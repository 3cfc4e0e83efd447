// The commands that treat strings as bitmaps.
#include <algorithm>
#include <functional>
#include <map>
#include <utility>

#include "redis/command_table.h"
#include "redis/model/types/text_pieces.h"
#include "redis/strings/bit_string.h"
#include "redis/strings/sparse_text.h"
#include "redis/value_rules.h"

namespace henge {
namespace {

// Bit offsets stay below this, as in Redis. A write must also fit the size limit of a string.
constexpr int64_t kBitOffsetEnd = int64_t{1} << 32;

// Parses word `at` as a bit offset. With a `width`, "#3" means three times that width.
std::optional<int64_t> ReadBitOffset(CommandCall& call, size_t at, int width = 0) {
  const std::string_view word = call.words[at];
  const bool scaled = width > 0 && word.starts_with('#');
  const int64_t number = ParseRedisInteger(word.substr(scaled ? 1 : 0)).value_or(-1);
  const int64_t offset = std::clamp<int64_t>(number, -1, kBitOffsetEnd) * (scaled ? width : 1);
  if (offset >= 0 && offset < kBitOffsetEnd) return offset;
  call.reply.Error("ERR bit offset is not an integer or out of range");
  return std::nullopt;
}

// The few bytes of a string that hold one field. `field` is relative to those bytes.
struct FieldBytes {
  FieldBytes(CommandCall& call, const BitField& whole)
      : offset(static_cast<size_t>(whole.offset / 8)),
        field{whole.offset % 8, whole.width, whole.is_signed},
        bytes(call.keys.ReadText(call.key(), offset, field.bytes())) {}

  int64_t Read() const { return field.Read(bytes); }

  size_t offset;
  BitField field;
  std::string bytes;
};

// Collects changes to some bytes of the command's string, and lengthens the string to `size`. Store() then writes each
// changed piece of the string only once.
class BitmapEdit {
 public:
  BitmapEdit(CommandCall& call, bool existed, size_t size)
      : call_(call), existed_(existed), grown_(size > call.keys.TextSize(call.key())) {
    if (grown_) changed_[size - 1] = 0;
  }

  int64_t Read(const BitField& field) const { return Find(field).Read(); }
  void Write(const BitField& field, int64_t value) {
    FieldBytes found = Find(field);
    if (!grown_ && found.Read() == value) return;
    written_ = true;
    cleared_ = found.field.Write(value, &found.bytes) || cleared_;
    for (size_t i = 0; i < found.bytes.size(); ++i) changed_[found.offset + i] = found.bytes[i];
  }

  void Store() {
    const auto edit = cleared_ ? Keyspace::TextEdit::kBits : Keyspace::TextEdit::kOnlySetsBits;
    for (auto next = changed_.begin(); next != changed_.end();) {
      const size_t first = next->first;
      const auto end = changed_.lower_bound(first - first % kPieceBytes + kPieceBytes);
      std::string bytes = call_.keys.ReadText(call_.key(), first, std::prev(end)->first + 1 - first);
      for (; next != end; ++next) bytes[next->first - first] = next->second;
      if (!call_.Spend(StepsToCopy(call_.keys.WriteText(call_.key(), first, bytes, edit)))) return;
    }
    if (!existed_ && grown_) call_.Notify('n', "new", call_.key());
    if (written_) call_.Notify('$', "setbit", call_.key());
  }

 private:
  FieldBytes Find(const BitField& field) const {
    FieldBytes found(call_, field);
    const size_t end = found.offset + found.bytes.size();
    for (auto at = changed_.lower_bound(found.offset); at != changed_.end() && at->first < end; ++at) {
      found.bytes[at->first - found.offset] = at->second;
    }
    return found;
  }

  CommandCall& call_;
  bool existed_;
  bool grown_;
  std::map<size_t, char> changed_;
  bool written_ = false;
  bool cleared_ = false;
};

// Reads the range block by block, while `visit` returns true. `visit` gets the block's bytes, the range of bits within
// the block, and the number of bits before the block.
template <typename Visitor>
void VisitBits(CommandCall& call, IndexRange bits, Visitor visit) {
  for (int64_t first = bits.first; first <= bits.last;) {
    const int64_t before = first - first % 8;
    const int64_t last = std::min<int64_t>(bits.last, before + 8 * kTextBlockBytes - 1);
    const std::string block = call.keys.ReadText(call.key(), before / 8, (last - before) / 8 + 1);
    if (!call.Spend(block.size() / 8) || !visit(block, IndexRange{first - before, last - before}, before)) return;
    first = last + 1;
  }
}

void RunSetBit(CommandCall& call) {
  const std::optional<int64_t> offset = ReadBitOffset(call, 2);
  if (!offset) return;
  const std::string& bit = call.words[3];
  if (bit != "0" && bit != "1") return call.reply.Error("ERR bit is not an integer or out of range");
  const BitField field{.offset = *offset};
  const std::optional<bool> exists = call.FindToWrite(call.key(), KeyType::kString);
  if (!exists || !call.MayGrowTo(field.bytes())) return;
  BitmapEdit edit(call, *exists, field.bytes());
  call.reply.Integer(edit.Read(field));
  edit.Write(field, bit == "1");
  edit.Store();
}

void RunGetBit(CommandCall& call) {
  const std::optional<int64_t> offset = ReadBitOffset(call, 2);
  if (!offset || !call.FindToRead(call.key(), KeyType::kString)) return;
  call.reply.Integer(FieldBytes(call, {.offset = *offset}).Read());
}

// Returns the bits in the unit that word `at` names: 1 for BIT, and 8 for BYTE or if the word is missing.
std::optional<int> ReadBitUnit(CommandCall& call, size_t at) {
  if (at >= call.words.size() || IsWord(call.words[at], "byte")) return 8;
  if (IsWord(call.words[at], "bit")) return 1;
  call.reply.Error(kSyntaxError);
  return std::nullopt;
}

IndexRange BitsOfRange(IndexRange range, int unit, size_t bytes) {
  const auto [first, last] = range.Within(static_cast<int64_t>(bytes) * 8 / unit);
  return first > last ? IndexRange{0, -1} : IndexRange{first * unit, (last + 1) * unit - 1};
}

void RunBitCount(CommandCall& call) {
  if (call.words.size() == 3 || call.words.size() > 5) return call.reply.Error(kSyntaxError);
  const std::optional<IndexRange> range = call.words.size() == 2 ? IndexRange{} : ReadRange(call, 2);
  const std::optional<int> unit = range ? ReadBitUnit(call, 4) : std::nullopt;
  const std::optional<bool> exists = unit ? call.FindToRead(call.key(), KeyType::kString) : std::nullopt;
  if (!exists) return;
  if (!*exists || range->backwards()) return call.reply.Integer(0);
  int64_t count = 0;
  const auto add = [&count](std::string_view block, IndexRange bits, int64_t /*before*/) {
    count += CountBits(block, bits.first, bits.last);
    return true;
  };
  VisitBits(call, BitsOfRange(*range, *unit, call.keys.TextSize(call.key())), add);
  call.reply.Integer(count);
}

void RunBitPos(CommandCall& call) {
  const std::optional<int64_t> bit = call.Integer(2);
  if (!bit) return;
  if (*bit != 0 && *bit != 1) return call.reply.Error("ERR The bit argument must be 1 or 0.");
  if (call.words.size() > 6) return call.reply.Error(kSyntaxError);
  const std::optional<int64_t> start = call.words.size() > 3 ? call.Integer(3) : 0;
  const std::optional<int> unit = start ? ReadBitUnit(call, 5) : std::nullopt;
  if (!unit) return;
  const bool has_end = call.words.size() > 4;
  const std::optional<int64_t> end = has_end ? call.Integer(4) : -1;
  if (!end) return;
  const std::optional<bool> exists = call.FindToRead(call.key(), KeyType::kString);
  if (!exists) return;
  if (!*exists) return call.reply.Integer(-*bit);
  const IndexRange range = BitsOfRange({*start, *end}, *unit, call.keys.TextSize(call.key()));
  const bool padding_counts = *bit == 0 && !has_end && range.first <= range.last;
  int64_t position = padding_counts ? range.last + 1 : -1;
  VisitBits(call, range, [&](std::string_view block, IndexRange bits, int64_t before) {
    const std::optional<int64_t> found = FindBit(block, *bit == 1, bits.first, bits.last);
    if (found) position = before + *found;
    return !found;
  });
  call.reply.Integer(position);
}

// Runs BITOP. `combine` gets a byte of a source and a byte of the result so far. The first source is copied as it is,
// unless `unary` is set, in which case `combine` applies to that source too.
template <typename Combine>
void CombineBitmaps(CommandCall& call, Combine combine, bool unary = false) {
  const auto sources = std::span(call.words).subspan(3);
  size_t size = 0;
  for (const std::string& source : sources) {
    if (!call.FindToRead(source, KeyType::kString)) return;
    size = std::max(size, call.keys.TextSize(source));
  }
  SparseText result;
  while (result.size() < size) {
    std::string block;
    for (const std::string& source : sources) {
      std::string bytes = call.keys.ReadText(source, result.size(), std::min(kTextBlockBytes, size - result.size()));
      if (!call.Spend(kStepsOfElement + bytes.size() / 8)) return;
      const std::string& so_far = block.empty() ? bytes : block;
      if (!block.empty() || unary) std::transform(bytes.begin(), bytes.end(), so_far.begin(), bytes.begin(), combine);
      block = std::move(bytes);
    }
    result.Append(call, block);
  }
  const std::string& target = call.words[2];
  if (call.keys.TypeOf(target) == KeyType::kNone) call.keys.DeleteUnseen(target);
  call.reply.Integer(static_cast<int64_t>(size));
  if (size > 0) {
    if (call.keys.TypeOf(target) == KeyType::kNone) {
      call.Notify('n', "new", target);
    } else {
      call.keys.Delete(target);
    }
    result.Store(call, target);
    call.Notify('$', "set", target);
  } else if (call.keys.TypeOf(target) != KeyType::kNone) {
    call.Remove(target);
  }
}

void RunBitOp(CommandCall& call) {
  const std::string& operation = call.words[1];
  if (IsWord(operation, "and")) return CombineBitmaps(call, std::bit_and<>());
  if (IsWord(operation, "or")) return CombineBitmaps(call, std::bit_or<>());
  if (IsWord(operation, "xor")) return CombineBitmaps(call, std::bit_xor<>());
  if (!IsWord(operation, "not")) return call.reply.Error(kSyntaxError);
  if (call.words.size() != 4) return call.reply.Error("ERR BITOP NOT must be called with a single source key.");
  const auto invert = [](char source, char) { return ~source; };
  CombineBitmaps(call, invert, /*unary=*/true);
}

struct BitFieldStep {
  enum class Kind : uint8_t { kGet, kSet, kIncrement } kind = Kind::kGet;
  BitField field = {};
  int64_t operand = 0;
  BitOverflow overflow = BitOverflow::kWrap;
};

// Parses a type such as "i16" at word `at`, and the offset after it.
std::optional<BitField> ReadBitField(CommandCall& call, size_t at) {
  const std::string_view type = call.words[at];
  const bool is_signed = type.starts_with('i');
  const int64_t width = is_signed || type.starts_with('u') ? ParseRedisInteger(type.substr(1)).value_or(0) : 0;
  if (width < 1 || width > (is_signed ? 64 : 63)) {
    call.reply.Error(
        "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.");
    return std::nullopt;
  }
  const std::optional<int64_t> offset = ReadBitOffset(call, at + 1, static_cast<int>(width));
  if (!offset) return std::nullopt;
  return BitField{*offset, static_cast<int>(width), is_signed};
}

std::optional<BitOverflow> BitOverflowNamed(std::string_view word) {
  if (IsWord(word, "wrap")) return BitOverflow::kWrap;
  if (IsWord(word, "sat")) return BitOverflow::kSaturate;
  if (IsWord(word, "fail")) return BitOverflow::kFail;
  return std::nullopt;
}

bool ReadBitFieldSteps(CommandCall& call, std::vector<BitFieldStep>* steps) {
  using Kind = BitFieldStep::Kind;
  std::optional<BitOverflow> overflow = BitOverflow::kWrap;
  for (size_t at = 2; at < call.words.size();) {
    const auto is = [&](std::string_view name, size_t arguments) {
      return IsWord(call.words[at], name) && at + arguments < call.words.size();
    };
    if (is("overflow", 1)) {
      overflow = BitOverflowNamed(call.words[at + 1]);
      if (!overflow) return call.Refuse("ERR Invalid OVERFLOW type specified");
      at += 2;
      continue;
    }
    const Kind kind = is("set", 3) ? Kind::kSet : is("incrby", 3) ? Kind::kIncrement : Kind::kGet;
    if (kind == Kind::kGet && !is("get", 2)) return call.Refuse(kSyntaxError);
    const std::optional<BitField> field = ReadBitField(call, at + 1);
    if (!field) return false;
    at += 3;
    const std::optional<int64_t> operand = kind == Kind::kGet ? 0 : call.Integer(at++);
    if (!operand) return false;
    steps->push_back({kind, *field, *operand, *overflow});
  }
  return true;
}

// Applies one step of BITFIELD. Returns its reply, which is nullopt if OVERFLOW FAIL refuses the step.
std::optional<int64_t> TakeBitFieldStep(const BitFieldStep& step, BitmapEdit& edit) {
  const int64_t old = edit.Read(step.field);
  if (step.kind == BitFieldStep::Kind::kGet) return old;
  const bool sets = step.kind == BitFieldStep::Kind::kSet;
  absl::int128 wanted = absl::int128(step.operand) + (sets ? 0 : old);
  if (sets && !step.field.is_signed) wanted = static_cast<uint64_t>(step.operand);
  const std::optional<int64_t> value = step.field.Fit(wanted, step.overflow);
  if (!value) return std::nullopt;
  edit.Write(step.field, *value);
  return sets ? old : *value;
}

void RunBitField(CommandCall& call) {
  std::vector<BitFieldStep> steps;
  if (!ReadBitFieldSteps(call, &steps)) return;
  uint64_t bytes_written = 0;
  for (const BitFieldStep& step : steps) {
    if (step.kind != BitFieldStep::Kind::kGet) bytes_written = std::max(bytes_written, step.field.bytes());
  }
  if (bytes_written == 0) {
    if (!call.FindToRead(call.key(), KeyType::kString)) return;
    call.reply.Array(steps.size());
    for (const BitFieldStep& step : steps) call.reply.Integer(FieldBytes(call, step.field).Read());
    return;
  }
  if (call.spec.role < Role::kWrite) return call.reply.Error("ERR BITFIELD_RO only supports the GET subcommand");
  const std::optional<bool> exists = call.FindToWrite(call.key(), KeyType::kString);
  if (!exists || !call.MayGrowTo(bytes_written)) return;
  BitmapEdit edit(call, *exists, bytes_written);
  call.reply.Array(steps.size());
  for (const BitFieldStep& step : steps) {
    const std::optional<int64_t> result = TakeBitFieldStep(step, edit);
    result ? call.reply.Integer(*result) : call.reply.Null();
  }
  edit.Store();
}

constexpr CommandRow kBitmapRows[] = {
    {{"bitcount", -2, "readonly", kOneKey, Role::kRead, "key [start end [BYTE | BIT]]", "Counts the bits that are 1."},
     RunBitCount},
    {{"bitfield", -2, "write denyoom", kOneKey, Role::kWrite,
      "key [GET type offset | SET type offset value | INCRBY type offset increment | OVERFLOW mode ...]",
      "Reads and changes integers within a string.", CommandSpec::kAddsEachTime},
     RunBitField},
    {{"bitfield_ro", -2, "readonly fast", kOneKey, Role::kRead, "key [GET type offset ...]",
      "Reads integers within a string."},
     RunBitField},
    {{"bitop",
      -4,
      "write denyoom",
      {2, -1, 1},
      Role::kWrite,
      "operation destination key [key ...]",
      "Stores the AND, OR, XOR or NOT of strings."},
     RunBitOp},
    {{"bitpos", -3, "readonly", kOneKey, Role::kRead, "key bit [start [end [BYTE | BIT]]]",
      "Finds the first bit that is 0, or 1."},
     RunBitPos},
    {{"getbit", 3, "readonly fast", kOneKey, Role::kRead, "key offset", "Returns one bit."}, RunGetBit},
    {{"setbit", 4, "write denyoom", kOneKey, Role::kWrite, "key offset value", "Sets one bit and returns the old one."},
     RunSetBit},
};

}  // namespace

std::span<const CommandRow> BitmapRows() { return kBitmapRows; }

}  // namespace henge
