#include "redis/lua/pattern_matcher.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "redis/lua/sandbox.h"

namespace henge {
namespace {

// Bounds the recursion over one pattern's repetitions and parentheses, as later versions of Lua do.
constexpr int kPatternDepthMax = 200;

// Returns whether `byte` matches the pattern item "%<letter>", such as %d for a digit.
bool FitsEscape(unsigned char byte, unsigned char letter) {
  const bool wanted = absl::ascii_islower(letter);
  switch (absl::ascii_tolower(letter)) {
    case 'a':
      return absl::ascii_isalpha(byte) == wanted;
    case 'c':
      return absl::ascii_iscntrl(byte) == wanted;
    case 'd':
      return absl::ascii_isdigit(byte) == wanted;
    case 'l':
      return absl::ascii_islower(byte) == wanted;
    case 'p':
      return absl::ascii_ispunct(byte) == wanted;
    case 's':
      return absl::ascii_isspace(byte) == wanted;
    case 'u':
      return absl::ascii_isupper(byte) == wanted;
    case 'w':
      return absl::ascii_isalnum(byte) == wanted;
    case 'x':
      return absl::ascii_isxdigit(byte) == wanted;
    case 'z':
      return (byte == 0) == wanted;
    default:
      return byte == letter;
  }
}

bool FitsItem(unsigned char byte, std::string_view item) {
  const auto at = [item](size_t i) { return static_cast<unsigned char>(item[i]); };
  if (item[0] == '%') return FitsEscape(byte, at(1));
  if (item[0] != '[') return item[0] == '.' || at(0) == byte;
  const bool negated = item[1] == '^';
  const size_t close = item.size() - 1;
  for (size_t i = negated ? 2 : 1; i < close;) {
    const bool escape = item[i] == '%';
    const size_t last = i + (escape ? 1 : i + 2 < close && item[i + 1] == '-' ? 2 : 0);
    if (escape ? FitsEscape(byte, at(last)) : byte >= at(i) && byte <= at(last)) return !negated;
    i = last + 1;
  }
  return negated;
}

bool BeginsWithSpecial(std::string_view rest) {
  return rest.size() >= 2 && rest[0] == '%' && (rest[1] == 'b' || rest[1] == 'f' || absl::ascii_isdigit(rest[1]));
}

}  // namespace

LuaPatternMatcher::LuaPatternMatcher(lua_State* lua, std::string_view text, std::string_view pattern, bool may_anchor)
    : lua_(lua),
      budget_(RunOf(lua).budget),
      text_(text),
      pattern_(pattern.substr(0, pattern.find('\0'))),
      anchored_(may_anchor && pattern.starts_with('^')) {
  if (anchored_) pattern_.remove_prefix(1);
  Spend(StepsToCopy(pattern.size()));
}

bool LuaPatternMatcher::Search(size_t from) {
  for (begin_ = from; begin_ <= text_.size(); ++begin_) {
    capture_count_ = 0;
    if (Match(begin_, pattern_, 0)) return true;
    if (anchored_) break;
  }
  return false;
}

void LuaPatternMatcher::PushCapture(int index) const {
  if (index == 0 && capture_count_ == 0) return PushLuaText(lua_, text_.substr(begin_, end_ - begin_));
  if (index >= capture_count_) luaL_error(lua_, "invalid capture index");
  const Capture& capture = captures_[index];
  if (capture.state == Capture::State::kOpen) luaL_error(lua_, "unfinished capture");
  if (capture.state == Capture::State::kPosition) return lua_pushinteger(lua_, capture.begin + 1);
  PushLuaText(lua_, text_.substr(capture.begin, capture.end - capture.begin));
}

int LuaPatternMatcher::PushCaptures() const {
  const int count = std::max(capture_count_, 1);
  luaL_checkstack(lua_, count, "too many captures");
  for (int i = 0; i < count; ++i) PushCapture(i);
  return count;
}

// Returns whether `rest`, the remaining pattern, matches at `at`. A failed match leaves the captures unchanged.
bool LuaPatternMatcher::Match(size_t at, std::string_view rest, int depth) {
  if (depth > kPatternDepthMax) luaL_error(lua_, "pattern too complex");
  Spend(2);
  while (!rest.empty() && rest != "$") {
    if (rest[0] == '(' || rest[0] == ')') return MatchCapture(at, rest, depth + 1);
    if (BeginsWithSpecial(rest)) {
      const std::optional<size_t> after = TakeSpecial(at, &rest);
      if (!after) return false;
      at = *after;
      continue;
    }
    const std::string_view item = TakeItem(&rest);
    if (!rest.empty() && (rest[0] == '*' || rest[0] == '+' || rest[0] == '-' || rest[0] == '?')) {
      return MatchRepeated(at, item, rest, depth + 1);
    }
    if (!FitsAt(at++, item)) return false;
  }
  end_ = at;
  return rest.empty() || at == text_.size();
}

bool LuaPatternMatcher::MatchCapture(size_t at, std::string_view rest, int depth) {
  using State = Capture::State;
  if (rest[0] == '(') {
    if (capture_count_ == LUA_MAXCAPTURES) luaL_error(lua_, "too many captures");
    const bool position = rest.starts_with("()");
    captures_[capture_count_++] = {position ? State::kPosition : State::kOpen, at, at};
    if (Match(at, rest.substr(position ? 2 : 1), depth)) return true;
    --capture_count_;
    return false;
  }
  int open = capture_count_ - 1;
  while (open >= 0 && captures_[open].state != State::kOpen) --open;
  if (open < 0) luaL_error(lua_, "invalid pattern capture");
  captures_[open] = {State::kClosed, captures_[open].begin, at};
  if (Match(at, rest.substr(1), depth)) return true;
  captures_[open].state = State::kOpen;
  return false;
}

// Matches a repeated `item`, and then the remaining pattern. `rest` begins with the quantifier: *, +, - or ?.
bool LuaPatternMatcher::MatchRepeated(size_t at, std::string_view item, std::string_view rest, int depth) {
  const char sign = rest[0];
  rest.remove_prefix(1);
  if (sign == '-') {
    while (!Match(at, rest, depth)) {
      if (!FitsAt(at++, item)) return false;
    }
    return true;
  }
  ptrdiff_t count = 0;
  while ((sign != '?' || count == 0) && FitsAt(at + count, item)) ++count;
  for (; count >= (sign == '+' ? 1 : 0); --count) {
    if (Match(at + count, rest, depth)) return true;
  }
  return false;
}

// Consumes and matches a frontier (%f), a balanced pair (%b) or a back reference. Returns the position after the match.
std::optional<size_t> LuaPatternMatcher::TakeSpecial(size_t at, std::string_view* rest) {
  Spend(2);
  const char kind = (*rest)[1];
  rest->remove_prefix(2);
  if (kind == 'f') {
    if (!rest->starts_with('[')) luaL_error(lua_, "missing '[' after '%%f' in pattern");
    const std::string_view set = TakeItem(rest);
    const bool enters = !FitsItem(at == 0 ? 0 : text_[at - 1], set) && FitsItem(at < text_.size() ? text_[at] : 0, set);
    return enters ? std::optional(at) : std::nullopt;
  }
  if (kind == 'b') {
    if (rest->size() < 2) luaL_error(lua_, "unbalanced pattern");
    const std::string_view pair = rest->substr(0, 2);
    rest->remove_prefix(2);
    if (!text_.substr(at).starts_with(pair[0])) return std::nullopt;
    for (ptrdiff_t open = 1; ++at < text_.size(); Spend(1)) {
      open += text_[at] == pair[1] ? -1 : text_[at] == pair[0] ? 1 : 0;
      if (open == 0) return at + 1;
    }
    return std::nullopt;
  }
  const int index = kind - '1';
  if (index < 0 || index >= capture_count_ || captures_[index].state == Capture::State::kOpen) {
    luaL_error(lua_, "invalid capture index");
  }
  const Capture& capture = captures_[index];
  const std::string_view earlier = text_.substr(capture.begin, capture.end - capture.begin);
  Spend(StepsToCopy(earlier.size()));
  if (capture.state == Capture::State::kPosition || !text_.substr(at).starts_with(earlier)) return std::nullopt;
  return at + earlier.size();
}

// Consumes and returns the pattern for one byte: a literal, '.', an escape or a set.
std::string_view LuaPatternMatcher::TakeItem(std::string_view* rest) {
  size_t size = rest->starts_with('%') || rest->starts_with("[^") ? 2 : 1;
  if (size > rest->size()) luaL_error(lua_, "malformed pattern (ends with '%%')");
  if (rest->starts_with('[')) {
    const size_t first = size;  // A ']' in the first position is a member of the set.
    while (size < rest->size() && (size == first || (*rest)[size] != ']')) size += (*rest)[size] == '%' ? 2 : 1;
    if (++size > rest->size()) luaL_error(lua_, "malformed pattern (missing ']')");
  }
  Spend(size);
  const std::string_view item = rest->substr(0, size);
  rest->remove_prefix(size);
  return item;
}

bool LuaPatternMatcher::FitsAt(size_t at, std::string_view item) {
  Spend(1 + item.size() / 4);
  return at < text_.size() && FitsItem(text_[at], item);
}

void LuaPatternMatcher::Spend(size_t steps) {
  if (!budget_.Spend(steps)) LuaSandbox::Stop(lua_, kTooMuchWork);
}

}  // namespace henge
