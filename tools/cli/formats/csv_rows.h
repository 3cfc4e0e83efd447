// The rows of CSV, by libcsv, within the limits of reading.h. One thread uses it.
//
// A quote within a cell that doesn't begin with one is text. In a cell that does, a lone quote is an error: else a
// quote without an end would swallow the next rows.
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
  bool padded = false;  // spaces around a cell are no part of it
};

struct CsvRow {
  uint64_t line = 0;  // on which it begins
  std::vector<std::string> cells;

  // Of the cells with more than spaces, the places.
  std::vector<size_t> Filled() const;
};

class CsvRows {
 public:
  // `input` must outlive this object.
  CsvRows(TextInput& input, CsvDialect dialect);
  ~CsvRows();

  // The next row that isn't empty. False at the end.
  absl::StatusOr<bool> Next(CsvRow* row);

 private:
  class Parser;
  std::unique_ptr<Parser> parser_;
};

}  // namespace henge::cli
