// Reads settings files with a name and a value on each line: INI, env files and Java properties.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "tools/cli/formats/reading.h"
#include "tools/cli/formats/text_lines.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/json.h"

namespace henge::cli {
namespace {

constexpr std::string_view kBlanks = " \t\f";

std::string_view TrimmedLeft(std::string_view text) {
  return text.substr(std::min(text.find_first_not_of(kBlanks), text.size()));
}
std::string_view Trimmed(std::string_view text) {
  text = TrimmedLeft(text);
  return text.substr(0, text.find_last_not_of(kBlanks) + 1);
}

// Returns the byte that a backslash and `letter` stand for, or `letter` itself if they form no escape.
char EscapedLetter(char letter) {
  constexpr std::string_view kLetters = "tnrf", kBytes = "\t\n\r\f";
  const size_t at = kLetters.find(letter);
  return at == std::string_view::npos ? letter : kBytes[at];
}

// Decodes the escapes of a Java properties file. Returns nullopt for a malformed \u escape.
std::optional<std::string> WithoutJavaEscapes(std::string_view text) {
  constexpr size_t kUnitBytes = 6;  // \u and four digits
  std::string bytes;
  while (!text.empty()) {
    size_t units = 0;
    while (text.substr(std::min(units, text.size())).starts_with("\\u")) units += kUnitBytes;
    if (units > 0) {
      // JSON has the same \u notation, including surrogate pairs, so the JSON parser decodes it.
      const Json decoded = Json::parse("\"" + std::string(text.substr(0, units)) + "\"", nullptr, false);
      if (!decoded.is_string()) return std::nullopt;
      bytes += decoded.get_ref<const std::string&>();
      text.remove_prefix(units);
    } else if (text[0] == '\\' && text.size() > 1) {
      bytes += EscapedLetter(text[1]);
      text.remove_prefix(2);
    } else {
      bytes += text[0];
      text.remove_prefix(1);
    }
  }
  return bytes;
}

class SettingsReader {
 public:
  explicit SettingsReader(const Reading& reading) : reading_(reading), lines_(reading.input, kEntryBytesMax) {}

  absl::Status Read() {
    const FileFormat format = reading_.format;
    const std::string_view comments = format == FileFormat::kIni ? "#;" : format == FileFormat::kEnv ? "#" : "#!";
    for (std::string line; NextLine(&line);) {
      first_ = number_;
      const std::string_view text = TrimmedLeft(line);
      if (text.empty() || comments.find(text[0]) != std::string_view::npos) continue;
      const absl::Status taken = format == FileFormat::kIni   ? TakeIni(text)
                                 : format == FileFormat::kEnv ? TakeEnv(text)
                                                              : TakeProperty(std::string(text));
      HENGE_RETURN_IF_ERROR(status_);
      HENGE_RETURN_IF_ERROR(taken);
    }
    return status_;
  }

 private:
  bool NextLine(std::string* line) {
    bool too_long = false;
    const bool more = lines_.Next(line, &too_long);
    ++number_;
    status_ = too_long ? TooLong() : lines_.status();
    return more && status_.ok();
  }

  absl::Status TooLong() const {
    return StopAtLine(number_,
                      absl::StrCat("a setting is longer than ", kEntryBytesMax >> 20, " MiB, which is the limit"));
  }

  absl::Status NoSetting() const {
    return StopAtLine(first_, absl::StrCat("it is not NAME=VALUE, as the format ", FormatName(reading_.format),
                                           " wants: correct it, or name another format with --format"));
  }

  absl::Status Emit(std::string key, std::string value) {
    HENGE_RETURN_IF_ERROR(status_);
    if (!IsUtf8(key) || !IsUtf8(value)) return StopAtLine(first_, kNotUtf8);
    return reading_.sink(first_, PlainRecord(std::move(key), std::move(value)));
  }

  // Returns `value` trimmed and without a trailing comment. A comment begins with one of `marks` after a blank.
  std::string WithoutComment(std::string_view value, std::string_view marks) {
    for (size_t i = 1; i < value.size(); ++i) {
      if (marks.find(value[i]) == std::string_view::npos || kBlanks.find(value[i - 1]) == std::string_view::npos)
        continue;
      reading_.notes.Count("value was", "values were", "cut before a comment. Quotes keep such text");
      return std::string(Trimmed(value.substr(0, i)));
    }
    return std::string(Trimmed(value));
  }

  absl::Status TakeIni(std::string_view text) {
    if (text[0] == '[') {
      const size_t end = text.find(']');
      const std::string_view rest = end == std::string_view::npos ? text : TrimmedLeft(text.substr(end + 1));
      if (!rest.empty() && rest[0] != ';' && rest[0] != '#') return NoSetting();
      section_ = absl::StrCat(std::string(Trimmed(text.substr(1, end - 1))),
                              reading_.options.nesting == Nesting::kSlashes ? "/" : ".");
      return absl::OkStatus();
    }
    // Both '=' and ':' can separate name and value. In "a:b=c" the name is "a:b", and in "a: b=c" the value is "b=c".
    const size_t middle = std::min(text.find('='), text.find(text.find('=') == std::string_view::npos ? ":" : ": "));
    if (middle == std::string_view::npos || middle == 0) return NoSetting();
    std::string key = section_ + std::string(Trimmed(text.substr(0, middle)));
    const std::string_view value = TrimmedLeft(text.substr(middle + 1));
    if (value.starts_with('"') || value.starts_with('\'')) {
      const size_t end = value.find(value[0], 1);
      const std::string_view rest = end == std::string_view::npos ? value : TrimmedLeft(value.substr(end + 1));
      if (rest.empty() || rest[0] == ';' || rest[0] == '#') return Emit(key, std::string(value.substr(1, end - 1)));
    }
    return Emit(std::move(key), WithoutComment(text.substr(middle + 1), ";#"));
  }

  absl::Status TakeEnv(std::string_view text) {
    if (text.starts_with("export ") || text.starts_with("export\t"))
      text = TrimmedLeft(text.substr(text.find_first_of(kBlanks)));
    const size_t middle = text.find('=');
    const std::string key(Trimmed(text.substr(0, middle)));
    if (middle == std::string_view::npos || key.empty() || key.find_first_of(" \t\"'") != std::string::npos)
      return NoSetting();
    const std::string_view raw = TrimmedLeft(text.substr(middle + 1));
    std::string value;
    if (raw.starts_with('"') || raw.starts_with('\'')) {
      HENGE_ASSIGN_OR_RETURN(value, TakeQuoted(std::string(raw)));
    } else {
      value = WithoutComment(text.substr(middle + 1), "#");
    }
    if (!raw.starts_with('\'') && absl::StrContains(value, '$')) {
      reading_.notes.Count("value has", "values have", "a '$', which stays as it is: variables are not replaced");
    }
    return Emit(key, std::move(value));
  }

  // Returns the quoted text that begins at the start of `line`. The closing quote may be on a later line.
  absl::StatusOr<std::string> TakeQuoted(std::string line) {
    HENGE_CHECK(!line.empty());
    constexpr std::string_view kEscapable = "tnr\"\\$";
    const char quote = line[0];
    std::string value;
    for (size_t at = 1;; ++at) {
      while (at == line.size()) {
        if (value.size() > kEntryBytesMax) return TooLong();
        if (!NextLine(&line)) return StopAtLine(first_, "the quote has no end: close it");
        value += '\n';
        at = 0;
      }
      if (line[at] == quote) {
        const std::string_view rest = TrimmedLeft(std::string_view(line).substr(at + 1));
        if (rest.empty() || rest[0] == '#') return value;
        return StopAtLine(number_, "text follows the closing quote: put the whole value in one pair of quotes");
      }
      const bool escape = quote == '"' && line[at] == '\\' && kEscapable.find(line[at + 1]) != std::string_view::npos;
      if (escape && absl::ascii_isalpha(static_cast<unsigned char>(line[at + 1]))) {
        reading_.notes.Count("escape", "escapes",
                             "such as \\n in double quotes became one byte. Single quotes keep a backslash");
      }
      value += escape ? EscapedLetter(line[++at]) : line[at];
    }
  }

  absl::Status TakeProperty(std::string text) {
    const auto goes_on = [](std::string_view line) {
      return (line.size() - (line.find_last_not_of('\\') + 1)) % 2 == 1;
    };
    for (std::string line = text; goes_on(line);) {
      text.pop_back();
      if (text.size() > kEntryBytesMax) return TooLong();
      if (!NextLine(&line)) break;
      text += TrimmedLeft(line);
    }
    size_t middle = 0;
    while (middle < text.size() && std::string_view("=: \t\f").find(text[middle]) == std::string_view::npos) {
      middle += text[middle] == '\\' ? 2 : 1;
    }
    middle = std::min(middle, text.size());
    std::string_view rest = TrimmedLeft(std::string_view(text).substr(middle));
    if (rest.starts_with('=') || rest.starts_with(':')) rest = TrimmedLeft(rest.substr(1));
    if (!IsUtf8(text)) return StopAtLine(first_, kNotUtf8);
    if (absl::StrContains(text, '\\')) {
      reading_.notes.Count("property had", "properties had", "escapes, read as Java does: \\\\ is one backslash");
    }
    if (rest.size() > 1 && rest.starts_with('"') && rest.ends_with('"')) {
      reading_.notes.Count("value is", "values are", "in quotes, which Java keeps. --format ini leaves them out");
    }
    std::optional<std::string> key = WithoutJavaEscapes(std::string_view(text).substr(0, middle));
    std::optional<std::string> value = WithoutJavaEscapes(rest);
    if (key.has_value() && value.has_value()) return Emit(*std::move(key), *std::move(value));
    return StopAtLine(first_, "\\u needs four hexadecimal digits of a character: write a backslash as \\\\");
  }

  const Reading& reading_;
  TextLines lines_;
  absl::Status status_;  // The error that ended the lines, if any.
  uint64_t number_ = 0;
  uint64_t first_ = 0;   // The line on which the current setting begins.
  std::string section_;  // The current INI section and its separator, which prefix each key.
};

}  // namespace

absl::Status ReadSettingRecords(const Reading& reading) { return SettingsReader(reading).Read(); }

}  // namespace henge::cli
