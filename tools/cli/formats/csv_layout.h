// Infers the delimiter, the header, and the key and value columns of a CSV file from its first rows. The code does no
// I/O.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "tools/cli/formats/csv_rows.h"
#include "tools/cli/formats/reading.h"

namespace henge::cli {

struct CsvLayout {
  CsvDialect dialect;
  uint64_t first_line = 1;          // The line of the first record. Earlier rows are a title or the header.
  std::vector<std::string> header;  // empty if there is none
  size_t key = 0;
  size_t value = 1;
  // The maximum number of cells that a row may have. A longer row probably lacks quotes around a cell.
  size_t width = 2;
  std::vector<std::string> notes;  // Messages for the user about what was guessed or left out.
};

// Infers the layout from `head`, the start of the file. `whole` says that `head` is the entire file. If the file can be
// read in two ways, returns FAILED_PRECONDITION and names the flag that settles the choice.
absl::StatusOr<CsvLayout> FindCsvLayout(std::string_view head, bool whole, const ReadOptions& options);

// Returns whether `text` consists only of words, as column names do. Keys and values mostly have digits or punctuation.
bool CouldNameColumns(std::string_view text);

// How much a text looks like CSV.
enum class CsvSigns : uint8_t { kNone, kColumns, kHeader };
CsvSigns SignsOfCsv(std::string_view head, bool whole);

}  // namespace henge::cli
