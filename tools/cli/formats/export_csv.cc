#include "tools/cli/formats/export_csv.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/time/time.h"
#include "core/base/status_macros.h"
#include "tools/cli/formats/reading.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/json.h"

namespace henge::cli {
namespace {

enum ExportColumn : uint8_t { kKeyCell, kValueCell, kExpiryCell, kSiblingCell, kNotationCell, kExportColumns };
constexpr const char* kExportColumnNames[kExportColumns] = {"key", "value", "expires_at", "sibling", "notation"};
constexpr char kEscapedNotation[] = "escaped";
// Spreadsheets leave a time in this format unchanged, whereas they would round a number of milliseconds.
constexpr char kExpiryFormat[] = "%Y-%m-%dT%H:%M:%E3SZ";
// The characters with which a spreadsheet formula begins. The last four are full-width forms, which East Asian
// spreadsheets also accept.
constexpr std::string_view kFormulaStarts[] = {"=", "+", "-", "@", "\t", "＝", "＋", "－", "＠"};

// Returns whether `cell` needs a leading apostrophe so that a spreadsheet doesn't run it as a formula. A formula that
// already has apostrophes in front gets one more, so that an import can always remove exactly one.
bool NeedsApostrophe(std::string_view cell) {
  cell.remove_prefix(std::min(cell.find_first_not_of("' \n\""), cell.size()));
  return std::ranges::any_of(kFormulaStarts, [cell](std::string_view start) { return cell.starts_with(start); });
}

// Returns whether a formula follows a semicolon, tab or newline in `cell`. A spreadsheet that splits at semicolons or
// tabs ignores our quotes, and would run that formula.
bool HidesFormula(std::string_view cell) {
  for (size_t at = cell.find_first_of(";\t\n"); at != std::string_view::npos; at = cell.find_first_of(";\t\n", at)) {
    if (NeedsApostrophe(cell.substr(++at))) return true;
    at = cell.find_first_not_of("' \n\"", at);
  }
  return false;
}

bool NeedsEscapes(std::string_view bytes) {
  return !IsPlainText(bytes) || bytes.find('\r') != std::string_view::npos || HidesFormula(bytes) ||
         (!bytes.empty() && bytes.find_first_not_of(" \t") == std::string_view::npos);
}

std::string ExportCell(const std::string& bytes, bool escaped) {
  std::string cell = escaped ? absl::StrReplaceAll(Escape(bytes), {{";", "\\x3b"}}) : bytes;
  if (NeedsApostrophe(cell)) cell.insert(0, "'");
  const bool plain =
      cell.find_first_of(",;\t\n\"") == std::string::npos && !cell.starts_with(' ') && !cell.ends_with(' ');
  return plain ? cell : absl::StrCat("\"", absl::StrReplaceAll(cell, {{"\"", "\"\""}}), "\"");
}

absl::StatusOr<std::string> BytesOfCell(std::string cell, bool escaped) {
  if (cell.starts_with('\'') && NeedsApostrophe(cell)) cell.erase(0, 1);
  return escaped ? Unescape(cell) : cell;
}

}  // namespace

std::string ExportCsvHeader() { return absl::StrCat("\xef\xbb\xbf", absl::StrJoin(kExportColumnNames, ","), "\r\n"); }

std::string ExportCsvRows(const ScanItem& item) {
  std::string rows;
  for (size_t i = 0; i < item.values.size(); ++i) {
    const bool escaped = NeedsEscapes(item.key) || NeedsEscapes(item.values[i]);
    const int64_t expiry = UnixMillis(item.expires_at(i));
    absl::StrAppend(
        &rows, ExportCell(item.key, escaped), ",", ExportCell(item.values[i], escaped), ",",
        expiry == 0 ? "" : absl::FormatTime(kExpiryFormat, absl::FromUnixMillis(expiry), absl::UTCTimeZone()), ",",
        item.values.size() == 1 ? "" : absl::StrCat(i + 1), ",", escaped ? kEscapedNotation : "", "\r\n");
  }
  return rows;
}

std::string ExportCsvFailure() { return "\"the export has failed here\r\n"; }

bool IsExportCsvHeader(const std::vector<std::string>& cells) {
  return cells.size() >= kExportColumns &&
         std::equal(std::begin(kExportColumnNames), std::end(kExportColumnNames), cells.begin());
}

absl::StatusOr<ExportCsvRow> ParseExportCsvRow(std::vector<std::string> cells) {
  cells.resize(kExportColumns);
  const bool escaped = cells[kNotationCell] == kEscapedNotation;
  if (!escaped && !cells[kNotationCell].empty())
    return absl::InvalidArgumentError("its notation must be 'escaped', or empty");
  uint32_t sibling = 1;
  if (!cells[kSiblingCell].empty() && !absl::SimpleAtoi(cells[kSiblingCell], &sibling)) {
    return absl::InvalidArgumentError("its sibling must be a number from 1, or empty");
  }
  absl::Time expiry = absl::UnixEpoch();
  if (!cells[kExpiryCell].empty() && !absl::ParseTime(absl::RFC3339_full, cells[kExpiryCell], &expiry, nullptr)) {
    return absl::InvalidArgumentError(
        absl::StrCat(Cited(cells[kExpiryCell]), " is not a time with a zone: write ",
                     "expires_at as in 2030-01-31T12:00:00Z, or leave it empty for never"));
  }
  HENGE_RETURN_IF_ERROR(CheckImportedExpiry(absl::ToUnixMillis(expiry)));
  HENGE_ASSIGN_OR_RETURN(std::string key, BytesOfCell(std::move(cells[kKeyCell]), escaped));
  HENGE_ASSIGN_OR_RETURN(std::string value, BytesOfCell(std::move(cells[kValueCell]), escaped));
  ExportCsvRow row{.version = PlainRecord(std::move(key), std::move(value)), .continues = sibling > 1};
  row.version.expires_at_ms[0] = absl::ToUnixMillis(expiry);
  return row;
}

}  // namespace henge::cli
