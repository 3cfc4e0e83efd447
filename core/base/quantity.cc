#include "core/base/quantity.h"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <span>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

namespace henge {
namespace {

struct NamedUnit {
  std::string_view name;  // lower case
  int64_t factor;
};

constexpr NamedUnit kSizeUnits[] = {
    {"", 1},
    {"b", 1},
    {"kb", 1000},
    {"mb", 1'000'000},
    {"gb", 1'000'000'000},
    {"tb", 1'000'000'000'000},
    {"k", int64_t{1} << 10},
    {"m", int64_t{1} << 20},
    {"g", int64_t{1} << 30},
    {"t", int64_t{1} << 40},
    {"ki", int64_t{1} << 10},
    {"mi", int64_t{1} << 20},
    {"gi", int64_t{1} << 30},
    {"ti", int64_t{1} << 40},
    {"kib", int64_t{1} << 10},
    {"mib", int64_t{1} << 20},
    {"gib", int64_t{1} << 30},
    {"tib", int64_t{1} << 40},
};
constexpr NamedUnit kTimeUnits[] = {
    {"ms", 1},           {"s", 1000},           {"sec", 1000},          {"second", 1000},    {"seconds", 1000},
    {"m", 60'000},       {"min", 60'000},       {"minute", 60'000},     {"minutes", 60'000}, {"h", 3'600'000},
    {"hour", 3'600'000}, {"hours", 3'600'000},  {"d", 86'400'000},      {"day", 86'400'000}, {"days", 86'400'000},
    {"w", 604'800'000},  {"week", 604'800'000}, {"weeks", 604'800'000},
};
// So that a fraction of the largest unit fits 64 bits.
constexpr size_t kDecimalsMax = 6;

std::string_view TakeWhile(std::string_view* text, bool (*belongs)(unsigned char)) {
  const auto end = std::find_if_not(text->begin(), text->end(), [belongs](char c) { return belongs(c); });
  const std::string_view taken = text->substr(0, static_cast<size_t>(end - text->begin()));
  text->remove_prefix(taken.size());
  return taken;
}

bool IsBlank(unsigned char c) { return c == ' ' || c == '\t'; }

// The number of 10^-6 in ".5"; moves `text` behind it.
std::optional<int64_t> TakeMillionths(std::string_view* text) {
  if (text->empty() || text->front() != '.') return 0;
  text->remove_prefix(1);
  const std::string_view digits = TakeWhile(text, absl::ascii_isdigit);
  if (digits.empty() || digits.size() > kDecimalsMax) return std::nullopt;
  int64_t millionths = 0;
  for (size_t i = 0; i < kDecimalsMax; ++i) millionths = millionths * 10 + (i < digits.size() ? digits[i] - '0' : 0);
  return millionths;
}

std::optional<int64_t> FactorOf(std::string_view name, std::span<const NamedUnit> units) {
  const auto same = [name](const NamedUnit& unit) {
    return std::equal(name.begin(), name.end(), unit.name.begin(), unit.name.end(),
                      [](char a, char b) { return absl::ascii_tolower(static_cast<unsigned char>(a)) == b; });
  };
  const auto unit = std::find_if(units.begin(), units.end(), same);
  return unit == units.end() ? std::nullopt : std::optional<int64_t>(unit->factor);
}

std::optional<int64_t> ParseSum(std::string_view text, std::span<const NamedUnit> units) {
  TakeWhile(&text, IsBlank);
  if (text.empty()) return std::nullopt;
  int64_t sum = 0;
  for (bool first = true; !text.empty(); first = false) {
    const std::string_view digits = TakeWhile(&text, absl::ascii_isdigit);
    int64_t whole = 0;
    if (std::from_chars(digits.data(), digits.data() + digits.size(), whole).ec != std::errc()) return std::nullopt;
    const std::optional<int64_t> millionths = TakeMillionths(&text);
    TakeWhile(&text, IsBlank);
    const std::string_view unit = TakeWhile(&text, absl::ascii_isalpha);
    const std::optional<int64_t> factor = FactorOf(unit, units);
    TakeWhile(&text, IsBlank);
    // "1 000 000" is no sum of three numbers.
    if (unit.empty() && !(first && text.empty())) return std::nullopt;
    if (!millionths.has_value() || !factor.has_value()) return std::nullopt;
    constexpr int64_t kMillion = 1'000'000;
    const int64_t part =
        *millionths * (*factor / kMillion) + (*millionths * (*factor % kMillion) + kMillion - 1) / kMillion;
    if (__builtin_mul_overflow(whole, *factor, &whole) || __builtin_add_overflow(sum, whole, &sum) ||
        __builtin_add_overflow(sum, part, &sum)) {
      return std::nullopt;
    }
  }
  return sum;
}

}  // namespace

std::optional<int64_t> ParseByteSize(std::string_view text) { return ParseSum(text, kSizeUnits); }

std::optional<int64_t> ParseMilliseconds(std::string_view text) { return ParseSum(text, kTimeUnits); }

std::string ReadWholeNumber(std::string& text) {
  if (text.empty() || !std::all_of(text.begin(), text.end(), absl::ascii_isdigit)) {
    return absl::StrCat("'", text, "' is not a whole number: write digits only, such as 10");
  }
  text.erase(0, std::min(text.find_first_not_of('0'), text.size() - 1));
  uint64_t unused = 0;
  const bool fits = std::from_chars(text.data(), text.data() + text.size(), unused).ec == std::errc();
  return fits ? "" : absl::StrCat("'", text, "' is too large a number");
}

std::string CheckPositive(const std::string& number) { return number == "0" ? "must be at least 1" : ""; }

}  // namespace henge
