// Splits CSV into rows with libcsv, within the limits of reading.h. One thread uses a CsvRows.
//
// In a cell that doesn't begin with a quote, a quote is plain text. In a quoted cell, a quote that is neither doubled
// nor at the cell's end is an error. Without that rule, an unclosed quote would silently swallow the following rows.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "tools/cli/formats/text_input.h"

namespace henge::cli {

struct CsvDialect {
  char delimiter = ',';
  bool padded = false;  // If true, spaces around a cell are stripped.
};

struct CsvRow {
  uint64_t line = 0;  // The line on which the row begins.
  std::vector<std::string> cells;

  // Returns the indexes of the cells that hold more than spaces and tabs.
  std::vector<size_t> Filled() const;
};

class CsvRows {
 public:
  // `input` must outlive this object.
  CsvRows(TextInput& input, CsvDialect dialect);
  ~CsvRows();

  // Reads the next non-empty row into `row`. Returns false at the end of the input.
  absl::StatusOr<bool> Next(CsvRow* row);

 private:
  class Parser;
  std::unique_ptr<Parser> parser_;
};

}  // namespace henge::cli
