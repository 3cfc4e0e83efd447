// Reads the formats with one record on each line: JSON lines, and TSV with or without escapes.
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "tools/cli/formats/csv_layout.h"
#include "tools/cli/formats/json_shape.h"
#include "tools/cli/formats/reading.h"
#include "tools/cli/formats/text_lines.h"
#include "tools/cli/output/encoding.h"

namespace henge::cli {
namespace {

// Bounds a line. The largest record with many siblings fits, even in Base64.
constexpr uint64_t kRecordLineBytesMax = uint64_t{64} << 20;
constexpr uint64_t kTitleLinesMax = 5;

absl::StatusOr<ImportRecord> ParsePlainTsvLine(const std::string& line) {
  if (!IsUtf8(line)) return absl::InvalidArgumentError(kNotUtf8);
  const size_t tab = line.find('\t');
  if (tab == std::string::npos) return absl::InvalidArgumentError("there is no tab between key and value");
  if (line.find('\t', tab + 1) != std::string::npos) {
    return absl::InvalidArgumentError("it has more than two columns: choose two with --format csv and --key-column");
  }
  return PlainRecord(line.substr(0, tab), line.substr(tab + 1));
}

absl::StatusOr<ImportRecord> ParseLine(const Reading& reading, const std::string& line) {
  if (reading.format == FileFormat::kJsonLines) return ParseJsonLine(line);
  if (reading.format == FileFormat::kPlainTsv) return ParsePlainTsvLine(line);
  absl::StatusOr<ImportRecord> record = ParseTsvLine(line);
  if (record.ok() && absl::StrContains(line, '\\')) {
    reading.notes.Count(
        "line had escapes", "lines had escapes",
        "such as \\t or \\\\, each of which stands for one byte. If the backslashes belong to the text, "
        "use --format tsv-plain");
  }
  return record;
}

// Adds a warning for the user if a TSV line looks like a header row, or like a title above one. Returns whether a
// header may still follow.
bool NoteHeaderLine(const Reading& reading, const std::string& line, uint64_t number) {
  const size_t tab = line.find('\t');
  if (tab == std::string::npos || line.find_first_not_of(" \t", tab) == std::string::npos) {
    if (tab != std::string::npos) {
      reading.notes.Add(absl::StrCat(
          "line ", number,
          " was read as a record without a value. If it is a title above the names of the columns, use --header"));
    }
    return number < kTitleLinesMax;
  }
  if (CouldNameColumns(line) || SignsOfCsv(line, /*whole=*/true) == CsvSigns::kHeader) {
    reading.notes.Add(absl::StrCat("line ", number, " was read as a record. If it names the columns, use --header"));
  }
  return false;
}

}  // namespace

absl::Status ReadLineRecords(const Reading& reading) {
  const bool json = reading.format == FileFormat::kJsonLines;
  TextLines lines(reading.input, kRecordLineBytesMax);
  std::string line;
  bool first = true;
  bool may_be_header = !reading.skips_first_line;
  bool too_long = false;
  for (uint64_t number = 1; lines.Next(&line, &too_long) || !lines.status().ok(); ++number) {
    if (!lines.status().ok()) {
      return absl::Status(lines.status().code(), absl::StrCat("line ", number, ": ", lines.status().message()));
    }
    if (line.find_first_not_of(" \t") == std::string::npos) continue;
    const bool is_first = std::exchange(first, false);
    if (is_first && !json && IsTsvHeading(line)) {
      may_be_header = false;
      continue;
    }
    if (!json && may_be_header) may_be_header = NoteHeaderLine(reading, line, number);
    absl::StatusOr<ImportRecord> record =
        too_long ? absl::InvalidArgumentError("it is longer than any record can be") : ParseLine(reading, line);
    if (absl::IsDataLoss(record.status())) {
      return absl::DataLossError(absl::StrCat("line ", number, ": ", record.status().message()));
    }
    // A bad value fails only its own record. But a first line of the wrong shape stops the import, because it shows
    // that the whole file has another format.
    if (is_first && !record.ok() && !reading.skips_first_line && !(json && ShapeOfJson(line).is_export_line())) {
      return StopAtLine(number, std::string(record.status().message()));
    }
    HENGE_RETURN_IF_ERROR(reading.sink(number, std::move(record)));
  }
  return absl::OkStatus();
}

}  // namespace henge::cli
