#include "redis/glob.h"

#include <algorithm>

namespace henge {
namespace {

constexpr int64_t kGlobStepsPerByte = 16;

// Consumes a character class, and returns whether `byte` matches it. `rest` begins after the '['. An unclosed class
// ends with the pattern.
bool TakeGlobClass(std::string_view* rest, char byte) {
  const bool negated = rest->starts_with('^');
  if (negated) rest->remove_prefix(1);
  bool found = false;
  while (!rest->empty() && rest->front() != ']') {
    const bool escaped = rest->size() >= 2 && rest->front() == '\\';
    const bool range = !escaped && rest->size() >= 3 && (*rest)[1] == '-';
    const char first = (*rest)[escaped ? 1 : 0];
    const char last = range ? (*rest)[2] : first;
    found = found || (byte >= std::min(first, last) && byte <= std::max(first, last));
    rest->remove_prefix(range ? 3 : escaped ? 2 : 1);
  }
  if (!rest->empty()) rest->remove_prefix(1);
  return found != negated;
}

// Consumes from `rest` the next pattern item that matches a single byte, and returns whether `byte` matches it.
bool TakeGlobItem(std::string_view* rest, char byte) {
  const bool escaped = rest->size() >= 2 && rest->front() == '\\';
  const char item = (*rest)[escaped ? 1 : 0];
  rest->remove_prefix(escaped ? 2 : 1);
  if (escaped) return item == byte;
  return item == '[' ? TakeGlobClass(rest, byte) : item == '?' || item == byte;
}

}  // namespace

// Backtracks only to the latest star, which always suffices, so there is no recursion.
bool Glob::Matches(std::string_view text) {
  if (too_costly()) return false;
  steps_max_ += kGlobStepsPerByte * static_cast<int64_t>(text.size() + 1);
  std::string_view rest = pattern_;
  std::string_view after_star;
  std::string_view text_after_star;
  while (!too_costly()) {
    ++steps_;
    if (rest.starts_with('*')) {
      rest.remove_prefix(1);
      if (rest.empty()) return true;
      after_star = rest;
      text_after_star = text;
      continue;
    }
    if (text.empty()) return rest.empty();
    const size_t before = rest.size();
    const bool fits = !rest.empty() && TakeGlobItem(&rest, text.front());
    steps_ += static_cast<int64_t>(before - rest.size());
    text.remove_prefix(1);
    if (fits) continue;
    if (after_star.empty()) return false;
    text_after_star.remove_prefix(1);
    rest = after_star;
    text = text_after_star;
  }
  return false;
}

}  // namespace henge
