// The files of settings with a name and a value on each line: INI, env files and Java's properties.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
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

// What a backslash and this letter stand for; the letter itself if it is no escape.
char EscapedLetter(char letter) {
  constexpr std::string_view kLetters = "tnrf", kBytes = "\t\n\r\f";
  const size_t at = kLetters.find(letter);
  return at == std::string_view::npos ? letter : kBytes[at];
}

// Those of properties. Absent for a wrong \u.
std::optional<std::string> WithoutJavaEscapes(std::string_view text) {
  constexpr size_t kUnitBytes = 6;  // \u and four digits
  std::string bytes;
  while (!text.empty()) {
    size_t units = 0;
    while (text.substr(std::min(units, text.size())).starts_with("\\u")) units += kUnitBytes;
    if (units > 0) {
      // JSON has the same notation, with its pairs of surrogates.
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

  // A comment begins with one of `marks` after a blank.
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
    // The name in "a:b=c" has a colon, and the value in "a: b=c" an equals sign.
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

  // The text up to the quote that closes the one at the start of `line`, which may be on a later line.
  absl::StatusOr<std::string> TakeQuoted(std::string line) {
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
  absl::Status status_;  // why there are no more lines
  uint64_t number_ = 0;
  uint64_t first_ = 0;   // the line on which the present setting begins
  std::string section_;  // with its separator
};

}  // namespace

absl::Status ReadSettingRecords(const Reading& reading) { return SettingsReader(reading).Read(); }

}  // namespace henge::cli
