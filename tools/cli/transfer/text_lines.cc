#include "tools/cli/transfer/text_lines.h"

#include <algorithm>
#include <cstdio>
#include <ios>
#include <iterator>
#include <string_view>

#include "absl/strings/str_cat.h"

namespace henge::cli {
namespace {

constexpr size_t kHeadBytes = 4;
constexpr uint32_t kReplacement = 0xfffd;
// An input with a line that is so many times too long is no text. It may not even end, such as /dev/zero.
constexpr uint64_t kTimesTooLongMax = 4;
// How files of gzip, zstd, xz, and zip (also those of spreadsheets) begin. No text begins so.
constexpr std::string_view kPacked[] = {"\x1f\x8b", "\x28\xb5\x2f\xfd", "\xfd\x37zX", "PK\x03\x04"};

bool IsLeadSurrogate(int unit) { return unit >= 0xd800 && unit < 0xdc00; }
bool IsTrailSurrogate(int unit) { return unit >= 0xdc00 && unit < 0xe000; }

std::string Utf8Of(uint32_t character) {
  if (character < 0x80) return {static_cast<char>(character)};
  std::string bytes;
  const int continuations = character < 0x800 ? 1 : character < 0x10000 ? 2 : 3;
  constexpr uint32_t kFirst[] = {0, 0xc0, 0xe0, 0xf0};
  bytes += static_cast<char>(kFirst[continuations] | character >> (6 * continuations));
  for (int i = continuations - 1; i >= 0; --i) bytes += static_cast<char>(0x80 | (character >> (6 * i) & 0x3f));
  return bytes;
}

}  // namespace

bool TextLines::Next(std::string* line, bool* too_long) {
  line->clear();
  *too_long = false;
  replaced_ = false;
  if (form_ == Form::kUnknown) DetectForm();
  int c = Take();
  if (c == EOF) return false;
  for (uint64_t bytes = 1; c != EOF && c != '\n' && c != '\r'; c = Take(), ++bytes) {
    if (bytes <= line_bytes_max_) {
      line->push_back(static_cast<char>(c));
      continue;
    }
    *too_long = true;
    if (bytes <= kTimesTooLongMax * line_bytes_max_) continue;
    status_ = absl::DataLossError(absl::StrCat("the line has not ended after ", bytes, " bytes: is the input text?"));
    return true;
  }
  if (c != '\r') return true;
  if (const int after = Take(); after != EOF && after != '\n') bytes_.insert(bytes_.begin(), static_cast<char>(after));
  return true;
}

int TextLines::TakeRaw() {
  if (!raw_.empty()) {
    const auto byte = static_cast<uint8_t>(raw_.front());
    raw_.erase(raw_.begin());
    return byte;
  }
  if (!status_.ok()) return EOF;
  try {
    const int c = in_->rdbuf()->sbumpc();
    if (c != EOF) ++bytes_read_;
    return c;
  } catch (const std::ios_base::failure& error) {  // how the library tells that a file can't be read
    status_ = absl::DataLossError(absl::StrCat("the input can't be read on: ", error.code().message()));
    return EOF;
  }
}

// By the byte order mark. Without one, two characters of ASCII show that it is UTF-16.
void TextLines::DetectForm() {
  std::string head;
  for (int c = 0; head.size() < kHeadBytes && (c = TakeRaw()) != EOF;) head.push_back(static_cast<char>(c));
  const auto begins = [&head](std::string_view mark) { return head.compare(0, mark.size(), mark) == 0; };
  size_t mark_bytes = 0;
  form_ = Form::kUtf8;
  if (std::any_of(std::begin(kPacked), std::end(kPacked), begins)) {
    status_ = absl::FailedPreconditionError("this is a compressed file, not text: decompress it, or save it as text");
  } else if (begins(std::string_view("\xff\xfe\0\0", 4)) || begins(std::string_view("\0\0\xfe\xff", 4))) {
    status_ = absl::FailedPreconditionError("the text is in UTF-32: save it as UTF-8");
  } else if (begins("\xef\xbb\xbf")) {
    mark_bytes = 3;
  } else if (begins("\xff\xfe") || begins("\xfe\xff")) {
    mark_bytes = 2;
    form_ = head[0] == '\xff' ? Form::kUtf16Little : Form::kUtf16Big;
  } else if (head.size() == kHeadBytes && (head[0] == '\0') == (head[2] == '\0') &&
             (head[1] == '\0') == (head[3] == '\0') && (head[0] == '\0') != (head[1] == '\0')) {
    form_ = head[1] == '\0' ? Form::kUtf16Little : Form::kUtf16Big;
  }
  raw_ = head.substr(mark_bytes);
}

int TextLines::Take() {
  if (bytes_.empty() && (form_ == Form::kUtf8 || !Transcode())) return form_ == Form::kUtf8 ? TakeRaw() : EOF;
  const auto byte = static_cast<uint8_t>(bytes_.front());
  bytes_.erase(bytes_.begin());
  return byte;
}

int TextLines::TakeUnit() {
  if (unit_ != EOF) {
    const int unit = unit_;
    unit_ = EOF;
    return unit;
  }
  const int first = TakeRaw();
  if (first == EOF) return EOF;
  const int second = TakeRaw();
  if (second == EOF) return static_cast<int>(kReplacement);  // half a unit at the end
  return form_ == Form::kUtf16Little ? first | second << 8 : first << 8 | second;
}

bool TextLines::Transcode() {
  const int unit = TakeUnit();
  if (unit == EOF) return false;
  auto character = static_cast<uint32_t>(unit);
  if (IsLeadSurrogate(unit)) {
    const int trail = TakeUnit();
    if (IsTrailSurrogate(trail)) {
      character = 0x10000 + ((character & 0x3ff) << 10 | (static_cast<uint32_t>(trail) & 0x3ff));
    } else {
      unit_ = trail;
      character = kReplacement;
    }
  } else if (IsTrailSurrogate(unit)) {
    character = kReplacement;
  }
  replaced_ |= character == kReplacement;
  bytes_ = Utf8Of(character);
  return true;
}

}  // namespace henge::cli
