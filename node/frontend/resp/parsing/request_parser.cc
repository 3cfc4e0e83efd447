#include "node/frontend/resp/parsing/request_parser.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "absl/strings/ascii.h"
#include "core/base/check.h"
#include "redis/arguments.h"

namespace henge {
namespace {

constexpr int64_t kWordsReservedMax = 16;
// These two limits keep the vectors that a connection saves for reuse below 5 KiB in total.
constexpr size_t kSpareCommandsMax = 32;
constexpr size_t kSpareWordsMax = 4;

bool IsBlank(char c) { return absl::ascii_isspace(static_cast<unsigned char>(c)); }

// Consumes and decodes the escape sequence that follows a backslash in quotes. `rest` must not be empty.
char TakeEscaped(std::string_view& rest) {
  HENGE_CHECK(!rest.empty());
  const char first = rest.front();
  rest.remove_prefix(1);
  uint8_t byte = 0;
  if (first == 'x' && rest.size() >= 2 &&
      std::from_chars(rest.data(), rest.data() + 2, byte, 16).ptr == rest.data() + 2) {
    rest.remove_prefix(2);
    return static_cast<char>(byte);
  }
  const size_t known = std::string_view("nrtba").find(first);
  return known == std::string_view::npos ? first : "\n\r\t\b\a"[known];
}

// Consumes one word of an inline command. Returns false if a quote is not closed, or if text follows the closing quote.
bool TakeInlineWord(std::string_view& rest, std::string* word) {
  std::optional<char> quote;
  while (!rest.empty() && (quote.has_value() || !IsBlank(rest.front()))) {
    const char c = rest.front();
    rest.remove_prefix(1);
    if (c == quote) return rest.empty() || IsBlank(rest.front());
    if (!quote.has_value() && (c == '"' || c == '\'')) {
      quote = c;
    } else if (c == '\\' && !rest.empty() && (quote == '"' || quote == rest.front())) {
      word->push_back(TakeEscaped(rest));
    } else {
      word->push_back(c);
    }
  }
  return !quote.has_value();
}

// Appends `bytes` to `word`. `left` counts the bytes that the word still lacks, including `bytes`. When the word is
// nearly complete, this reserves its exact final size, because doubling the capacity could waste half the memory.
void AppendToBulk(std::string_view bytes, size_t left, std::string* word) {
  const bool grows = word->size() + bytes.size() > word->capacity();
  if (grows && left <= 4 * word->size()) word->reserve(word->size() + left);
  word->append(bytes);
}

// Parses the number in a line such as "$5\r".
std::optional<int64_t> LengthIn(std::string_view line) {
  if (line.size() < 2 || line.back() != '\r') return std::nullopt;
  return ParseRedisInteger(line.substr(1, line.size() - 2));
}

}  // namespace

size_t MemoryOfWords(const CommandWords& words) {
  size_t bytes = words.size() * sizeof(std::string);
  for (const std::string& word : words) bytes += word.size();
  return bytes;
}

void RequestParser::Append(std::string_view bytes) {
  if (at_ >= unparsed_bytes()) buffer_.erase(0, std::exchange(at_, 0));
  buffer_.append(bytes);
}

void RequestParser::Shrink(size_t kept_bytes) {
  if (buffer_.capacity() <= std::max(kept_bytes, 4 * unparsed_bytes())) return;
  buffer_.erase(0, std::exchange(at_, 0));
  buffer_.shrink_to_fit();
}

void RequestParser::Reuse(std::vector<CommandWords> spent) {
  for (CommandWords& words : spent) {
    if (spare_.size() == kSpareCommandsMax) return;
    words.clear();
    if (words.capacity() <= kSpareWordsMax) spare_.push_back(std::move(words));
  }
}

RequestParser::Result RequestParser::Next(bool stranger, CommandWords* words) {
  bool goes_on = error_.empty();
  while (goes_on && unparsed_bytes() > 0) {
    if (words_left_ == 0) {
      goes_on = buffer_[at_] == '*' ? ReadCount(stranger) : ReadInline();
    } else {
      goes_on = bulk_left_.has_value() ? ReadBulk() : ReadLength(stranger);
    }
    if (!goes_on || words_left_ > 0) continue;
    if (skips_.has_value()) return *std::exchange(skips_, std::nullopt);
    if (words_.empty()) continue;
    *words = std::exchange(words_, {});
    parsed_.TakeOver(begun_);
    words_bytes_ = 0;
    return Result::kCommand;
  }
  return error_.empty() ? Result::kIncomplete : Result::kBroken;
}

bool RequestParser::Fail(std::string_view what) {
  error_.assign("ERR Protocol error: ").append(what);
  return false;
}

std::optional<std::string_view> RequestParser::TakeLine(std::string_view if_too_long) {
  const std::string_view rest = std::string_view(buffer_).substr(at_, kRespLineBytesMax + 1);
  const size_t end = rest.find('\n', searched_);
  if (end == std::string_view::npos) {
    searched_ = rest.size();
    if (rest.size() > kRespLineBytesMax) Fail(if_too_long);
    return std::nullopt;
  }
  searched_ = 0;
  at_ += end + 1;
  return rest.substr(0, end);
}

bool RequestParser::ReadInline() {
  const std::optional<std::string_view> line = TakeLine("too big inline request");
  if (!line.has_value()) return false;
  for (std::string_view rest = *line; !rest.empty();) {
    if (IsBlank(rest.front())) {
      rest.remove_prefix(1);
    } else if (!TakeInlineWord(rest, &words_.emplace_back())) {
      return Fail("unbalanced quotes in request");
    }
  }
  // HTTP is refused, because a web page can make a browser send a request whose body holds commands.
  const bool http = !words_.empty() && (IsWord(words_[0], "post") || IsWord(words_[0].substr(0, 5), "host:"));
  return !http || Fail("this port speaks the Redis protocol, not HTTP");
}

bool RequestParser::ReadCount(bool stranger) {
  const std::optional<std::string_view> line = TakeLine("too big mbulk count string");
  if (!line.has_value()) return false;
  const std::optional<int64_t> count = LengthIn(*line);
  if (!count.has_value() || *count > INT32_MAX) return Fail("invalid multibulk length");
  if (stranger && *count > kStrangerWordsMax) return Fail("unauthenticated multibulk length");
  words_left_ = std::max<int64_t>(*count, 0);
  if (!spare_.empty()) {
    words_ = std::move(spare_.back());
    spare_.pop_back();
  }
  words_.reserve(static_cast<size_t>(std::min(words_left_, kWordsReservedMax)));
  return true;
}

bool RequestParser::ReadLength(bool stranger) {
  if (buffer_[at_] != '$') return Fail(std::string("expected '$', got '") + buffer_[at_] + '\'');
  const std::optional<std::string_view> line = TakeLine("too big bulk count string");
  if (!line.has_value()) return false;
  const int64_t length = LengthIn(*line).value_or(-1);
  if (length < 0 || length > kRespBulkBytesMax) return Fail("invalid bulk length");
  if (stranger && length > kStrangerBulkBytesMax) return Fail("unauthenticated bulk length");
  bulk_left_ = static_cast<size_t>(length);
  if (skips_.has_value()) return true;
  words_.emplace_back();
  words_bytes_ += sizeof(std::string);
  if (words_bytes_ + *bulk_left_ > command_bytes_max_) Skip(Result::kTooLarge);
  return true;
}

void RequestParser::Skip(Result why) {
  skips_ = why;
  words_ = CommandWords();
  words_bytes_ = 0;
  begun_.Release();
}

bool RequestParser::ReadBulk() {
  HENGE_CHECK(bulk_left_.has_value() && words_left_ > 0);
  const size_t bytes = std::min(*bulk_left_, unparsed_bytes());
  if (!skips_.has_value() && !begun_.GrowTo(words_bytes_ + bytes)) Skip(Result::kOverBudget);
  if (!skips_.has_value()) {
    AppendToBulk(std::string_view(buffer_).substr(at_, bytes), *bulk_left_, &words_.back());
    words_bytes_ += bytes;
  }
  at_ += bytes;
  *bulk_left_ -= bytes;
  if (unparsed_bytes() < 2) return false;
  // The CRLF is verified, because a wrong length would store part of the value and run the rest as commands.
  if (buffer_[at_] != '\r' || buffer_[at_ + 1] != '\n') return Fail("invalid CRLF in request");
  at_ += 2;
  bulk_left_.reset();
  --words_left_;
  return true;
}

}  // namespace henge
