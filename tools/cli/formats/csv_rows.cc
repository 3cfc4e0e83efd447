#include "tools/cli/formats/csv_rows.h"

#include <csv.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "tools/cli/formats/reading.h"

namespace henge::cli {
namespace {

constexpr size_t kCsvCellsMax = 16'384;  // The same limit as in spreadsheets.
constexpr size_t kCellGrowthBytes = size_t{64} << 10;

}  // namespace

std::vector<size_t> CsvRow::Filled() const {
  std::vector<size_t> places;
  for (size_t i = 0; i < cells.size(); ++i) {
    if (cells[i].find_first_not_of(" \t") != std::string::npos) places.push_back(i);
  }
  return places;
}

class CsvRows::Parser {
 public:
  Parser(TextInput& input, CsvDialect dialect) : input_(input), dialect_(dialect) {
    csv_init(&parser_, 0);
    csv_set_delim(&parser_, static_cast<unsigned char>(dialect.delimiter));
    csv_set_blk_size(&parser_, kCellGrowthBytes);
    csv_set_space_func(&parser_, dialect.padded ? IsPadding : IsNoPadding);
  }
  ~Parser() { csv_free(&parser_); }

  absl::StatusOr<bool> Next(CsvRow* row) {
    row_ = row;
    row->cells.clear();
    row_ended_ = false;
    for (size_t bytes = 0; !row_ended_;) {
      const std::string_view ready = input_.Peek();
      if (bytes == 0) row->line = line_;
      if (ready.empty()) {
        HENGE_RETURN_IF_ERROR(input_.status());
        if (csv_fini(&parser_, OnCell, OnRow, this) == 0) return row_ended_;
        return StopAtLine(row->line, "a quote has no end: is the file truncated?");
      }
      const std::string_view piece = NextPiece(ready);
      if (bytes > 0 || (piece != "\n" && piece != "\r")) bytes += piece.size();
      if (bytes > kEntryBytesMax || row->cells.size() > kCsvCellsMax) {
        return StopAtLine(row->line, absl::StrCat("the row has more than ", kEntryBytesMax >> 20, " MiB or ",
                                                  kCsvCellsMax, " cells, which is the limit: has a quote no end?"));
      }
      if (csv_parse(&parser_, piece.data(), piece.size(), OnCell, OnRow, this) != piece.size()) {
        return StopAtLine(row->line, "text follows the quote that ends a cell: write a quote within a cell twice");
      }
      if (piece.back() == '\r' || (piece.back() == '\n' && !(after_return_ && piece.size() == 1))) ++line_;
      after_return_ = piece.back() == '\r';
      input_.Consume(piece.size());
    }
    return true;
  }

 private:
  static int IsPadding(unsigned char c) { return c == ' ' ? 1 : 0; }
  static int IsNoPadding(unsigned char) { return 0; }
  static void OnCell(void* bytes, size_t size, void* self) {
    auto& parser = *static_cast<Parser*>(self);
    parser.row_->cells.push_back(size == 0 ? "" : std::string(static_cast<const char*>(bytes), size));
    parser.in_cell_ = false;
  }
  static void OnRow(int, void* self) { static_cast<Parser*>(self)->row_ended_ = true; }

  // Returns `ready` up to and including the next byte that may end a cell. The parser is fed in such pieces so that its
  // options can change between cells: it checks quotes strictly only in a cell that begins with a quote.
  std::string_view NextPiece(std::string_view ready) {
    HENGE_CHECK(!ready.empty());
    const auto ends = [this](char c) { return c == dialect_.delimiter || c == '\n' || c == '\r'; };
    if (!in_cell_) {
      if (ends(ready[0]) || (dialect_.padded && ready[0] == ' ')) return ready.substr(0, 1);
      in_cell_ = true;
      csv_set_opts(&parser_, ready[0] == '"' ? CSV_STRICT | CSV_STRICT_FINI : 0);
    }
    return ready.substr(0, static_cast<size_t>(std::ranges::find_if(ready, ends) - ready.begin()) + 1);
  }

  TextInput& input_;
  const CsvDialect dialect_;
  csv_parser parser_{};
  CsvRow* row_ = nullptr;
  uint64_t line_ = 1;
  bool in_cell_ = false;
  bool row_ended_ = false;
  bool after_return_ = false;
};

CsvRows::CsvRows(TextInput& input, CsvDialect dialect) : parser_(std::make_unique<Parser>(input, dialect)) {}
CsvRows::~CsvRows() = default;

absl::StatusOr<bool> CsvRows::Next(CsvRow* row) {
  for (;;) {
    HENGE_ASSIGN_OR_RETURN(const bool more, parser_->Next(row));
    if (!more || !row->Filled().empty()) return more;
  }
}

}  // namespace henge::cli
