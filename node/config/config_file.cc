#include "node/config/config_file.h"

#include <algorithm>
#include <cmath>
#include <optional>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "core/base/status_macros.h"
#include "core/base/toml_library.h"
#include "core/base/toml_text.h"
#include "node/config/config_schema.h"

namespace henge {
namespace {

constexpr size_t kKeyPartsMax = 8;

absl::Status Mistake(const std::string& path, uint64_t line, const std::string& what) {
  return absl::InvalidArgumentError(absl::StrCat(path, ", line ", line, ": ", what));
}

// As the flag would have it. Absent for a date, a list or a table.
std::optional<std::string> ScalarText(const toml::node& node) {
  if (const auto* text = node.as_string()) return text->get();
  if (const auto* number = node.as_integer()) return absl::StrCat(number->get());
  if (const auto* truth = node.as_boolean()) return truth->get() ? "true" : "false";
  const auto* number = node.as_floating_point();
  if (number == nullptr) return std::nullopt;
  const bool whole =
      std::abs(number->get()) <= static_cast<double>(kConfigNoMax) && std::trunc(number->get()) == number->get();
  return whole ? absl::StrCat(static_cast<int64_t>(number->get())) : TomlFloatText(number->get());
}

// The items of a list, or NAME=VALUE of a table, separated by commas. Absent unless all are texts.
std::optional<std::string> ListText(const toml::node& node) {
  std::vector<std::string> items;
  if (const toml::array* list = node.as_array()) {
    for (const toml::node& item : *list) {
      if (!item.is_string()) return std::nullopt;
      items.push_back(item.as_string()->get());
    }
  } else {
    for (const auto& [name, item] : *node.as_table()) {
      if (!item.is_string()) return std::nullopt;
      items.push_back(absl::StrCat(std::string(name.str()), "=", item.as_string()->get()));
    }
  }
  return absl::StrJoin(items, ",");
}

bool IsListSetting(const std::string& name) {
  return name == "initial_cluster" || name == "join" || name == "admin_hosts" || name == "peer_dial";
}

absl::Status Flatten(const toml::table& table, const std::string& prefix, const std::string& path,
                     std::vector<FileValue>* out) {
  for (const auto& [key, node] : table) {
    // With dashes, as in the flags.
    const std::string name = absl::StrCat(prefix, absl::StrReplaceAll(std::string(key.str()), {{"-", "_"}}));
    const uint32_t line = node.source().begin.line;
    if (node.is_table() && !IsListSetting(name)) {
      if (!prefix.empty()) return Mistake(path, line, absl::StrCat("no section ", name));
      HENGE_RETURN_IF_ERROR(Flatten(*node.as_table(), absl::StrCat(name, "."), path, out));
      continue;
    }
    const ConfigKey* known = FindConfigKey(name);
    const bool is_list = IsListSetting(name) && (node.is_array() || node.is_table());
    const std::optional<std::string> text = is_list ? ListText(node) : ScalarText(node);
    if (!text.has_value() && known != nullptr) {
      return Mistake(path, line,
                     absl::StrCat(name, is_list ? " must list texts in quotes"
                                                : " must be one text in quotes, a number, true or false"));
    }
    // The number 1.10 would be the name 1.1, and false a file of that name.
    if ((node.is_floating_point() || node.is_boolean()) && known != nullptr && known->kind == ConfigKind::kString) {
      return Mistake(path, line, absl::StrCat(name, " must be a text in quotes"));
    }
    const auto earlier = known == nullptr ? out->end() : std::ranges::find(*out, name, &FileValue::name);
    if (earlier != out->end()) return Mistake(path, line, absl::StrCat(name, " is also set in line ", earlier->line));
    out->push_back(
        {.name = name, .value = text.value_or(""), .is_number = node.is_number(), .line = static_cast<int>(line)});
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::vector<FileValue>> ParseConfigFile(const std::string& text, const std::string& path) {
  if (text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff"))
    return Mistake(path, 1, "the file is in UTF-16: save it as UTF-8");
  if (const uint64_t line = LineOfDeepTomlKey(text, kKeyPartsMax); line != 0) {
    return Mistake(path, line, "no name has so many dots: put a value in quotes");
  }
  const AsciiToml ascii = ToAsciiToml(text);
  if (ascii.wrong_line != 0) return Mistake(path, ascii.wrong_line, kNoAsciiToml);
  const toml::parse_result result = toml::parse(ascii.text, path);
  if (!result) {
    return Mistake(path, result.error().source().begin.line,
                   absl::StrCat(std::string(result.error().description()),
                                " (texts, sizes and times go in quotes, such as \"64MiB\")"));
  }
  std::vector<FileValue> values;
  HENGE_RETURN_IF_ERROR(Flatten(result.table(), "", path, &values));
  return values;
}

}  // namespace henge
