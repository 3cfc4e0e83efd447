#include "tools/cli/formats/find_format.h"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "tools/cli/formats/csv_layout.h"
#include "tools/cli/formats/export_csv.h"
#include "tools/cli/formats/json_shape.h"
#include "tools/cli/output/encoding.h"

namespace henge::cli {
namespace {

using HeadLines = std::vector<std::string_view>;

constexpr size_t kHeadLinesMax = 200;
constexpr size_t kNameBytesMax = 1024;  // Bounds the text examined for the name of a setting, or for a header row.
constexpr std::string_view kWhiteSpace = " \t\r\n";
constexpr std::pair<std::string_view, FileFormat> kExtensions[] = {
    {".jsonl", FileFormat::kJsonLines}, {".ndjson", FileFormat::kJsonLines}, {".json", FileFormat::kJson},
    {".tsv", FileFormat::kTsv},         {".csv", FileFormat::kCsv},          {".yaml", FileFormat::kYaml},
    {".yml", FileFormat::kYaml},        {".toml", FileFormat::kToml},        {".ini", FileFormat::kIni},
    {".env", FileFormat::kEnv},         {".rdb", FileFormat::kRdb},          {".properties", FileFormat::kProperties},
    {".aof", FileFormat::kAof}};

std::optional<FileFormat> FormatByName(const std::string& path) {
  std::string name = absl::AsciiStrToLower(std::filesystem::path(path).filename().string());
  if (name.ends_with(".gz")) name.resize(name.rfind('.'));
  for (const auto& [extension, format] : kExtensions) {
    if (name.ends_with(extension)) return format;
  }
  return name.starts_with(".env.") ? std::optional(FileFormat::kEnv) : std::nullopt;
}

std::string_view AfterSpace(std::string_view text) {
  return text.substr(std::min(text.find_first_not_of(kWhiteSpace), text.size()));
}

bool StartsWithOneOf(std::string_view text, std::string_view bytes) {
  return !text.empty() && bytes.find(text[0]) != std::string_view::npos;
}

// Returns the first non-blank lines of `head`.
HeadLines LinesOfHead(std::string_view head) {
  HeadLines lines;
  while (!head.empty() && lines.size() < kHeadLinesMax) {
    const std::string_view line = head.substr(0, head.find_first_of("\r\n"));
    if (!AfterSpace(line).empty()) lines.push_back(line);
    head.remove_prefix(std::min(line.size() + 1, head.size()));
  }
  return lines;
}

bool IsExportLine(std::string_view line) {
  if (!AfterSpace(line).starts_with('{')) return false;
  const JsonShape shape = ShapeOfJson(line);
  const bool failure = shape.complete && shape.Has("ok") && shape.Has("message") && shape.Has("code");
  return (shape.is_export_line() || failure) && AfterSpace(line.substr(shape.end)).empty();
}

// Returns whether `head` begins like JSON. The first character is not enough: a key may begin with a brace, and a
// section of settings begins with a bracket.
bool BeginsAsJson(std::string_view head) {
  head = AfterSpace(head);
  if (head.starts_with("//") || head.starts_with("/*")) return true;
  if (!StartsWithOneOf(head, "{[")) return false;
  const std::string_view next = AfterSpace(head.substr(1));
  if (head[0] == '{') return next.empty() || StartsWithOneOf(next, "\"}/");
  return next.empty() || StartsWithOneOf(next, "{]\"/0123456789") ||
         (next[0] == '[' && BeginsAsJson(next.substr(0, 8)));
}

bool LooksEncoded(const std::string& value) {
  const absl::StatusOr<std::string> bytes = FromBase64(value);
  return !value.empty() && bytes.ok() && Base64(*bytes) == value && IsPlainText(*bytes);
}

absl::StatusOr<FileFormat> FormatOfJson(std::string_view head, const HeadLines& lines, std::optional<FileFormat> named,
                                        const ReadOptions& options) {
  HENGE_CHECK(!lines.empty());
  const JsonShape shape = ShapeOfJson(head);
  if (options.names_columns()) return FileFormat::kJsonRecords;
  if ((shape.Has("key") && shape.Has("flags")) || (shape.Has("Key") && shape.Has("ModifyIndex")))
    return FileFormat::kConsul;
  if ((shape.Has("header") && (shape.Has("kvs") || lines[0].find("\"cluster_id\"") != std::string_view::npos)) ||
      (shape.Has("key") && shape.Has("mod_revision"))) {
    return FileFormat::kEtcd;
  }
  if (shape.is_list && shape.Has("key") && LooksEncoded(shape.value)) {
    return absl::FailedPreconditionError(
        absl::StrCat("the value ", Cited(shape.value), " could be Base64 or text: say ",
                     "--format consul to decode the values, or --format json to keep them"));
  }
  if (shape.is_list) return FileFormat::kJson;
  const std::string_view rest = AfterSpace(head.substr(shape.end));
  const bool several = shape.complete && rest.starts_with('{');
  if (!several && !shape.has_record_field()) return named == FileFormat::kJsonLines ? *named : FileFormat::kJson;
  const bool indented = shape.complete ? !ShapeOfJson(lines[0]).complete : ShapeOfJson(lines[0]).fields.empty();
  return indented ? FileFormat::kJsonRecords : FileFormat::kJsonLines;
}

// Chooses between TSV and CSV for a file with tabs. Plain TSV has two columns from its first line on. Any other table
// that spreadsheets save with tabs is read as CSV.
FileFormat FormatOfTabs(const HeadLines& lines, CsvSigns signs, const ReadOptions& options) {
  HENGE_CHECK(!lines.empty());
  const auto is_heading = [](std::string_view line) { return IsTsvHeading(std::string(line)); };
  const auto has_quotes = [](std::string_view line) {
    return line.starts_with('"') || line.find("\t\"") != std::string_view::npos;
  };
  if (options.names_columns() || options.header.has_value() || options.delimiter.has_value()) return FileFormat::kCsv;
  if (is_heading(lines[0])) return std::ranges::any_of(lines, has_quotes) ? FileFormat::kCsv : FileFormat::kTsv;
  const std::string first = absl::StrReplaceAll(absl::AsciiStrToLower(std::string(lines[0])), {{" ", ""}, {"\"", ""}});
  if (first == "value\tkey" || first == "key\tvalue") return FileFormat::kCsv;
  const bool pair = std::ranges::count(lines[0], '\t') == 1 && !lines[0].ends_with('\t');
  if (pair) return FileFormat::kTsv;
  const auto wide = [](std::string_view line) { return std::ranges::count(line, '\t') > 1; };
  return signs == CsvSigns::kHeader || std::ranges::all_of(lines, wide) ? FileFormat::kCsv : FileFormat::kTsv;
}

bool ReadsAs(FileFormat format, std::string_view text) {
  TextInput input(text);
  ReadNotes notes;
  const RecordSink sink = [](uint64_t, const absl::StatusOr<ImportRecord>& record) { return record.status(); };
  return ReadRecords({format, input, ReadOptions(), sink, notes}).ok();
}

// Returns whether `line` begins with a name that `separator` follows.
bool BeginsWithName(std::string_view line, std::string_view separator) {
  const size_t end = (std::string(line.substr(0, kNameBytesMax)) + " ").find(separator);
  return end != std::string::npos && end > 0 && line.substr(0, end).find_first_of(",;\t=") == std::string_view::npos;
}

// Returns the format of a settings file, or an error if it is ambiguous. Returns nullopt if the lines are not settings.
std::optional<absl::StatusOr<FileFormat>> FormatOfSettings(std::string_view head, HeadLines lines) {
  std::erase_if(lines, [](std::string_view line) { return StartsWithOneOf(AfterSpace(line), "#;!"); });
  if (lines.empty()) return FileFormat::kProperties;
  const std::string_view first = AfterSpace(lines[0]);
  if (first.starts_with("---") || first.starts_with("%YAML") || first.starts_with("- ") ||
      BeginsWithName(first, ": ")) {
    return FileFormat::kYaml;
  }
  const auto is_section = [](std::string_view line) {
    return line.starts_with('[') && line.find(']') != std::string_view::npos &&
           line.find_first_of(",=") == std::string_view::npos;
  };
  if (!is_section(first) && !BeginsWithName(first, "=")) return std::nullopt;
  if (std::ranges::any_of(lines, is_section))
    return ReadsAs(FileFormat::kToml, head) ? FileFormat::kToml : FileFormat::kIni;
  const std::string_view name = first.substr(0, first.find('='));
  const bool of_shell = name.starts_with("export ") || name.find_first_of(" .-:/") == std::string_view::npos;
  if (of_shell && ReadsAs(FileFormat::kEnv, head)) return FileFormat::kEnv;
  if (ReadsAs(FileFormat::kToml, head)) return FileFormat::kToml;
  // Without quotes, backslashes and comment marks, the remaining formats all read a line alike.
  const auto special = [](std::string_view line) { return line.find_first_of("\"'\\#;") != std::string_view::npos; };
  const bool java_comment = head.starts_with('!') || head.find("\n!") != std::string_view::npos;
  if (std::ranges::none_of(lines, special)) return java_comment ? FileFormat::kProperties : FileFormat::kIni;
  return absl::FailedPreconditionError(
      "these settings have quotes, backslashes or comments, which formats read differently: say --format env, ini, "
      "properties or toml");
}

absl::Status NoKnownFormat(std::string_view head) {
  const char* what = AfterSpace(head).starts_with('<')           ? "this is XML or HTML"
                     : head.find('\0') != std::string_view::npos ? "this is not text"
                                                                 : "the format of this file is not known";
  return absl::FailedPreconditionError(absl::StrCat("line 1: ", what,
                                                    ": name a format with --format, or convert the file to ", "one of ",
                                                    absl::StrJoin(FormatNames(), ", ")));
}

// Returns the first non-blank line without consuming it, and waits for no input beyond that line.
std::string_view FirstLine(TextInput& input) {
  size_t begin = 0;
  for (size_t at = 0;; ++at) {
    const std::string_view ready = input.Peek(at + 1);
    const bool last = at == ready.size() || at == kHeadBytes;
    if (!last && ready[at] != '\n' && ready[at] != '\r') continue;
    const std::string_view line = AfterSpace(ready.substr(begin, at - begin));
    if (last || !line.empty()) return line;
    begin = at;
  }
}

}  // namespace

absl::StatusOr<FileFormat> FindFormat(TextInput& input, const std::string& path, const ReadOptions& options) {
  if (!options.names_columns() && IsExportLine(FirstLine(input))) return FileFormat::kJsonLines;
  const std::string_view head = input.Peek(kHeadBytes);
  const std::optional<FileFormat> named = FormatByName(path);
  if (BeginsAsRdb(head) && named.has_value() && IsOfRedis(*named)) return *named;
  if (BeginsAsAof(head)) return FileFormat::kAof;
  if (BeginsAsRdb(head)) return FileFormat::kRdb;
  const HeadLines lines = LinesOfHead(head);
  if (lines.empty()) HENGE_RETURN_IF_ERROR(input.status());
  // An empty file with the name of a Redis dump comes from a failed copy. Leave it to the Redis reader, instead of
  // accepting it as an empty export.
  if (named.has_value() && IsOfRedis(*named) && lines.empty()) return *named;
  if (lines.empty()) return FileFormat::kJsonLines;
  if (IsExportCsvHeader(absl::StrSplit(std::string(lines[0].substr(0, kNameBytesMax)), ','))) return FileFormat::kCsv;
  if (lines[0].starts_with("```") && lines[0].find('\t') == std::string_view::npos) {
    return StopAtLine(1, "the file begins with ```, as code in Markdown does: remove those lines");
  }
  const bool named_json = named == FileFormat::kJson || named == FileFormat::kJsonLines;
  // An export's first record may be longer than `head`, the bytes examined here, and then can't be parsed. Recognize it
  // by its first bytes instead.
  const bool long_export = lines[0].size() == head.size() && !input.ended() && head.starts_with("{\"key");
  if (IsExportLine(lines[0]) || long_export || (BeginsAsJson(head) && (!named.has_value() || named_json))) {
    return FormatOfJson(head, lines, named, options);
  }
  if (named.has_value() && !named_json && named != FileFormat::kTsv) return *named;
  if (named != FileFormat::kTsv && std::ranges::any_of(lines, IsExportLine)) return FileFormat::kJsonLines;
  const CsvSigns signs = SignsOfCsv(head, input.ended());
  const bool tabs = lines[0].find('\t') != std::string_view::npos &&
                    lines[0].substr(0, lines[0].find('\t')).find('=') == std::string_view::npos;
  if (head.find('\0') != std::string_view::npos && !named.has_value()) return NoKnownFormat(head);
  if (named == FileFormat::kTsv || tabs) return FormatOfTabs(lines, signs, options);
  if (signs == CsvSigns::kHeader || options.names_columns() || options.delimiter.has_value() ||
      options.header.has_value()) {
    return FileFormat::kCsv;
  }
  if (named.has_value()) return *named;
  if (AfterSpace(head).starts_with('<')) return NoKnownFormat(head);
  if (auto settings = FormatOfSettings(head, lines); settings.has_value()) return *std::move(settings);
  if (signs == CsvSigns::kColumns) return FileFormat::kCsv;
  return NoKnownFormat(head);
}

absl::Status ReadRecords(const Reading& reading) {
  switch (reading.format) {
    case FileFormat::kJsonLines:
    case FileFormat::kTsv:
    case FileFormat::kPlainTsv:
      return ReadLineRecords(reading);
    case FileFormat::kCsv:
      return ReadCsvRecords(reading);
    case FileFormat::kJson:
    case FileFormat::kJsonRecords:
    case FileFormat::kConsul:
    case FileFormat::kEtcd:
      return ReadJsonRecords(reading);
    case FileFormat::kYaml:
      return ReadYamlRecords(reading);
    case FileFormat::kToml:
      return ReadTomlRecords(reading);
    case FileFormat::kRdb:
      return ReadRdbRecords(reading);
    case FileFormat::kAof:
      return ReadAofRecords(reading);
    case FileFormat::kIni:
    case FileFormat::kEnv:
    case FileFormat::kProperties:
      break;
  }
  return ReadSettingRecords(reading);
}

}  // namespace henge::cli
