// The CSV that export writes for spreadsheets, and that import reads back unchanged (docs/internals/FORMAT.md). Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "henge/client.h"
#include "tools/cli/formats/export_line.h"

namespace henge::cli {

// With a byte order mark, without which spreadsheets take UTF-8 for another encoding.
std::string ExportCsvHeader();
// One row for each version.
std::string ExportCsvRows(const ScanItem& item);
// The end of an export that has failed: no reader takes it for a whole file.
std::string ExportCsvFailure();

// Whether these are the columns of an export, whose cells only ParseExportCsvRow understands.
bool IsExportCsvHeader(const std::vector<std::string>& cells);

struct ExportCsvRow {
  ImportRecord version;
  bool continues = false;  // it is a sibling of the row before
};
// INVALID_ARGUMENT, saying what is wrong with the row.
absl::StatusOr<ExportCsvRow> ParseExportCsvRow(std::vector<std::string> cells);

}  // namespace henge::cli
