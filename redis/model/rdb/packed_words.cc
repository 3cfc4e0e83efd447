#include "redis/model/rdb/packed_words.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "redis/model/rdb/rdb_format.h"

namespace henge {
namespace {

constexpr size_t kZiplistHeaderBytes = 10;
constexpr size_t kListpackHeaderBytes = 6;
constexpr char kPackedEnd = '\xff';

// Returns the size of an entry's trailer. A listpack's entry ends with its own size, in groups of 7 bits, so that the
// list can be read backwards.
size_t BytesOfBackLength(size_t size) {
  if (size <= 127) return 1;
  size_t bytes = 2;
  while (bytes < 5 && size >= (size_t{1} << (7 * bytes)) - 1) ++bytes;
  return bytes;
}

// Returns a ziplist or listpack without its terminating byte. Both formats begin with their total size; if that size is
// wrong, the result is empty.
std::string_view WithoutEndMark(Packing packing, std::string_view bytes) {
  if (packing == Packing::kIntset) return bytes;
  const bool whole = bytes.ends_with(kPackedEnd) && LittleEndianNumber(bytes.substr(0, 4)) == bytes.size();
  return whole ? bytes.substr(0, bytes.size() - 1) : "";
}

}  // namespace

PackedWords::PackedWords(Packing packing, std::string_view bytes)
    : packing_(packing), in_(WithoutEndMark(packing, bytes)) {
  if (packing != Packing::kIntset) {
    in_.Raw(packing == Packing::kZiplist ? kZiplistHeaderBytes : kListpackHeaderBytes);
    return;
  }
  integer_bytes_ = in_.Fixed32();
  const uint64_t count = in_.Fixed32();
  const bool known = integer_bytes_ == 2 || integer_bytes_ == 4 || integer_bytes_ == 8;
  if (!known || count * integer_bytes_ != in_.remaining()) in_.Fail();
}

std::string PackedWords::Take() {
  if (packing_ == Packing::kIntset) return absl::StrCat(SignedLittleEndianNumber(in_.Raw(integer_bytes_)));
  return packing_ == Packing::kZiplist ? TakeOfZiplist() : TakeOfListpack();
}

int64_t PackedWords::TakeInteger() {
  int64_t number = 0;
  if (absl::SimpleAtoi(Take(), &number)) return number;
  in_.Fail();
  return 0;
}

std::string PackedWords::TakeOfZiplist() {
  constexpr uint8_t kLongPrevious = 254;
  if (in_.Byte() == kLongPrevious) in_.Raw(4);
  const uint8_t first = in_.Byte();
  if (first < 0x40) return std::string(in_.Raw(first));
  if (first < 0x80) return std::string(in_.Raw(static_cast<size_t>(first & 0x3f) << 8 | in_.Byte()));
  if (first < 0xc0) return std::string(in_.Raw(BigEndianNumber(in_.Raw(4))));
  if (first >= 0xf1 && first <= 0xfd) return absl::StrCat(first - 0xf1);
  constexpr std::pair<uint8_t, size_t> kIntegers[] = {{0xfe, 1}, {0xc0, 2}, {0xf0, 3}, {0xd0, 4}, {0xe0, 8}};
  for (const auto& [mark, bytes] : kIntegers) {
    if (first == mark) return absl::StrCat(SignedLittleEndianNumber(in_.Raw(bytes)));
  }
  in_.Fail();
  return "";
}

std::string PackedWords::TakeOfListpack() {
  const size_t before = in_.remaining();
  const uint8_t first = in_.Byte();
  std::string word;
  if (first < 0x80) {
    word = absl::StrCat(int{first});
  } else if (first < 0xc0) {
    word = in_.Raw(first & 0x3f);
  } else if (first < 0xe0) {
    const int bits = (first & 0x1f) << 8 | in_.Byte();
    word = absl::StrCat(bits < 0x1000 ? bits : bits - 0x2000);
  } else if (first < 0xf0) {
    word = in_.Raw(static_cast<size_t>(first & 0x0f) << 8 | in_.Byte());
  } else if (first == 0xf0) {
    word = in_.Raw(in_.Fixed32());
  } else if (first <= 0xf4) {
    word = absl::StrCat(SignedLittleEndianNumber(in_.Raw(first == 0xf4 ? 8 : first - 0xef)));
  } else {
    in_.Fail();
  }
  // Skip the entry's trailer, which repeats the entry's size in groups of 7 bits. Redis versions differ in how many
  // groups they write for a size such as 2^14 - 1, so stop as soon as the decoded number reaches `size`.
  const size_t size = before - in_.remaining();
  size_t told = 0;
  for (size_t i = 0; i < BytesOfBackLength(size) && told < size; ++i) told = told << 7 | (in_.Byte() & 0x7f);
  if (told != size) in_.Fail();
  return word;
}

void ListpackWriter::AddText(std::string_view text) {
  const size_t begin = entries_.size();
  if (text.size() < 0x40) {
    AppendBigEndian(0x80 | text.size(), 1, &entries_);
  } else if (text.size() < 0x1000) {
    AppendBigEndian(0xe000 | text.size(), 2, &entries_);
  } else {
    entries_ += '\xf0';
    AppendLittleEndian(text.size(), 4, &entries_);
  }
  entries_ += text;
  EndEntry(begin);
}

void ListpackWriter::AddInteger(int64_t number) {
  const size_t begin = entries_.size();
  const auto bits = static_cast<uint64_t>(number);
  if (number >= 0 && number < 0x80) {
    AppendLittleEndian(bits, 1, &entries_);
  } else {
    const bool is_short = number >= INT32_MIN && number <= INT32_MAX;
    entries_ += is_short ? '\xf3' : '\xf4';
    AppendLittleEndian(bits, is_short ? 4 : 8, &entries_);
  }
  EndEntry(begin);
}

void ListpackWriter::Add(const ListpackWriter& more) {
  entries_ += more.entries_;
  count_ += more.count_;
}

void ListpackWriter::EndEntry(size_t begin) {
  const size_t size = entries_.size() - begin;
  const size_t bytes = BytesOfBackLength(size);
  for (size_t i = 0; i < bytes; ++i) {
    entries_ += static_cast<char>((size >> (7 * (bytes - 1 - i)) & 0x7f) | (i == 0 ? 0 : 0x80));
  }
  ++count_;
}

std::string ListpackWriter::Finish() const {
  std::string bytes;
  AppendLittleEndian(kListpackHeaderBytes + entries_.size() + 1, 4, &bytes);
  AppendLittleEndian(std::min<size_t>(count_, UINT16_MAX), 2, &bytes);
  return bytes + entries_ + kPackedEnd;
}

}  // namespace henge
