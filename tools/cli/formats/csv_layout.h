// Finds the delimiter, the header and the two columns of a CSV file in its first rows. Pure.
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
  uint64_t first_line = 1;          // rows before it are a title or the header
  std::vector<std::string> header;  // empty if there is none
  size_t key = 0;
  size_t value = 1;
  size_t width = 2;                // a row with more cells has lost its quotes
  std::vector<std::string> notes;  // what was guessed or is left out
};

// `whole`: `head` is all of the file. FAILED_PRECONDITION, with the flag that settles it, if there are two ways to read
// it.
absl::StatusOr<CsvLayout> FindCsvLayout(std::string_view head, bool whole, const ReadOptions& options);

// Whether it has only words, as the names of columns are. Keys and values mostly have digits or signs.
bool CouldNameColumns(std::string_view text);

// How much a text looks like CSV.
enum class CsvSigns : uint8_t { kNone, kColumns, kHeader };
CsvSigns SignsOfCsv(std::string_view head, bool whole);

}  // namespace henge::cli
