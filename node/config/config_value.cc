#include "node/config/config_value.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <span>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/quantity.h"
#include "core/base/status_macros.h"
#include "core/base/text.h"
#include "platform/tls/secret_text.h"

namespace henge {
namespace {

using Unit = std::pair<std::string_view, int64_t>;
constexpr Unit kIntegerUnits[] = {{"", 1}};
constexpr Unit kByteUnits[] = {{"", 1}, {"KiB", 1 << 10}, {"MiB", 1 << 20}, {"GiB", 1 << 30}};
constexpr Unit kTimeUnits[] = {{"ms", 1}, {"s", 1000}};

// Those of the texts that this file writes.
std::span<const Unit> UnitsOf(ConfigKind kind) {
  if (kind == ConfigKind::kInteger) return kIntegerUnits;
  if (kind == ConfigKind::kBytes) return kByteUnits;
  return kTimeUnits;
}

std::optional<int64_t> ParseNumber(ConfigKind kind, std::string_view text) {
  if (kind == ConfigKind::kBytes) return ParseByteSize(text);
  if (kind == ConfigKind::kDuration) return ParseMilliseconds(text);
  int64_t number = 0;
  const char* const text_end = text.data() + text.size();
  const auto [end, error] = std::from_chars(text.data(), text_end, number);
  return error == std::errc() && end == text_end ? std::optional<int64_t>(number) : std::nullopt;
}

// In the largest unit that gives a whole number. People read 60s and 90s more easily than 1m and 90s.
std::string NumberText(ConfigKind kind, int64_t number) {
  const std::span<const Unit> units = UnitsOf(kind);
  Unit best = units[0];
  for (const Unit& unit : units) {
    if (number != 0 && number % unit.second == 0 && unit.second > best.second) best = unit;
  }
  return absl::StrCat(number / best.second, AbslText(best.first));
}

std::vector<std::string> ChoicesOf(const ConfigKey& key) { return absl::StrSplit(AbslText(key.range.choices), '|'); }

// Of any kind but kString; a choice is its place among the choices.
std::optional<int64_t> NumberOf(const ConfigKey& key, const std::string& text) {
  if (key.kind == ConfigKind::kChoice) {
    const std::vector<std::string> choices = ChoicesOf(key);
    const auto found = std::find(choices.begin(), choices.end(), text);
    return found == choices.end() ? std::nullopt : std::optional<int64_t>(found - choices.begin());
  }
  const std::optional<int64_t> number = ParseNumber(key.kind, text);
  return number >= key.range.min && number <= key.range.max ? number : std::nullopt;
}

bool IsAuto(const ConfigKey& key, std::string_view text) { return key.fit != nullptr && text == kConfigAuto; }

void SetNumber(const ConfigKey& key, int64_t number, NodeConfig* config) {
  std::visit(
      [number, config](auto place) {
        auto& option = *place(*config);
        using Option = std::decay_t<decltype(option)>;
        if constexpr (std::is_same_v<Option, Duration>) {
          option = std::chrono::milliseconds(number);
        } else if constexpr (!std::is_same_v<Option, std::string>) {
          option = static_cast<Option>(number);
        }
      },
      key.place);
}

int64_t GetNumber(const ConfigKey& key, NodeConfig* config) {
  return std::visit(
      [config](auto place) -> int64_t {
        const auto& option = *place(*config);
        using Option = std::decay_t<decltype(option)>;
        if constexpr (std::is_same_v<Option, Duration>) {
          return std::chrono::duration_cast<std::chrono::milliseconds>(option).count();
        } else if constexpr (std::is_same_v<Option, std::string>) {
          return 0;
        } else {
          return static_cast<int64_t>(option);
        }
      },
      key.place);
}

// Null for an option that is no text.
std::string* TextIn(const ConfigKey& key, NodeConfig* config) {
  const auto* place = std::get_if<std::string* (*)(NodeConfig&)>(&key.place);
  return place == nullptr ? nullptr : (*place)(*config);
}

}  // namespace

std::string DefaultOf(const ConfigKey& key) {
  return key.fit != nullptr ? std::string(kConfigAuto) : ConfigValueOf(key, NodeConfig());
}

std::string ExpectedOf(const ConfigKey& key) {
  if (key.kind == ConfigKind::kString) return "a text";
  if (key.kind == ConfigKind::kChoice) return absl::StrCat("one of ", AbslText(key.range.choices));
  const char* what = "a whole number";
  if (key.kind == ConfigKind::kBytes) what = "a size such as 64MiB,";
  if (key.kind == ConfigKind::kDuration) what = "a time such as 500ms or 5s,";
  return absl::StrCat(key.fit != nullptr ? "auto, or " : "", what, " from ", NumberText(key.kind, key.range.min),
                      key.range.max == kConfigNoMax ? "" : absl::StrCat(" to ", NumberText(key.kind, key.range.max)));
}

absl::Status CheckIsNoSecret(std::string_view name, std::string_view text) {
  if (HasPem(text)) {
    return absl::InvalidArgumentError(
        absl::StrCat(AbslText(name), " has the text of a certificate or a key: write it into a file, and name that"));
  }
  if (!HasToken(text)) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat(AbslText(name), " has the token of a client, and logs show settings: keep the token in a file that ",
                   "only its owner can read, and correct the setting"));
}

absl::Status CheckConfigValue(const ConfigKey& key, const std::string& text) {
  if (!IsHidden(key)) HENGE_RETURN_IF_ERROR(CheckIsNoSecret(key.name, text));
  if (key.kind == ConfigKind::kString || IsAuto(key, text) || NumberOf(key, text).has_value()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(AbslText(key.name), " is \"", text, "\": expected ", ExpectedOf(key)));
}

void SetConfigValue(const ConfigKey& key, const std::string& text, NodeConfig* config) {
  if (std::string* option = TextIn(key, config)) {
    *option = text;
  } else if (IsAuto(key, text)) {
    NodeConfig defaults;
    SetNumber(key, key.fit(*config, GetNumber(key, &defaults)), config);
  } else if (const std::optional<int64_t> number = NumberOf(key, text)) {
    SetNumber(key, *number, config);
  }
}

std::string ConfigValueOf(const ConfigKey& key, NodeConfig config) {
  if (const std::string* option = TextIn(key, &config)) return *option;
  const int64_t number = GetNumber(key, &config);
  return key.kind == ConfigKind::kChoice ? ChoicesOf(key).at(static_cast<size_t>(number))
                                         : NumberText(key.kind, number);
}

}  // namespace henge
