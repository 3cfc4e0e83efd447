// The CSV that `henge export` writes for spreadsheets, and that `henge import` reads back unchanged
// (docs/internals/FORMAT.md). The functions do no I/O.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "henge/client.h"
#include "tools/cli/formats/export_line.h"

namespace henge::cli {

// Returns the header row. It begins with a byte order mark, without which spreadsheets mistake UTF-8 for another
// encoding.
std::string ExportCsvHeader();
// Returns one row for each version of `item`.
std::string ExportCsvRows(const ScanItem& item);
// Returns the text that ends a failed export. It has an unclosed quote, so that no CSV reader mistakes the file for a
// complete one.
std::string ExportCsvFailure();

// Returns whether `cells` are the header of an export. The rows of such a file need ParseExportCsvRow.
bool IsExportCsvHeader(const std::vector<std::string>& cells);

struct ExportCsvRow {
  ImportRecord version;
  bool continues = false;  // True if this version is a sibling of the previous row.
};
// Parses one row of an export. Returns INVALID_ARGUMENT if the row is malformed.
absl::StatusOr<ExportCsvRow> ParseExportCsvRow(std::vector<std::string> cells);

}  // namespace henge::cli
