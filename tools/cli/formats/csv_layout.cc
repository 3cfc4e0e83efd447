#include "tools/cli/formats/csv_layout.h"

#include <algorithm>
#include <map>
#include <optional>
#include <span>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"

namespace henge::cli {
namespace {

constexpr size_t kSampleRows = 100;
constexpr size_t kTitleRowsMax = 20;
constexpr size_t kColumnsShownMax = 8;
// The candidate delimiters. Among those that fit a file equally well, the earliest in this list wins: a tab seldom
// occurs in ordinary text, and few files use '|'.
constexpr std::string_view kDelimiters = "\t,;|";
// The column names by which a row is recognized as the header. The first name of each list is recognized in any row.
// The other names are recognized only in the first row below any title rows, and only if that row has exactly two
// non-empty cells.
constexpr std::string_view kKeyWords[] = {"key",    "keys",     "name",     "id",        "k",         "setting",
                                          "option", "property", "variable", "parameter", "schlüssel", "clé"};
constexpr std::string_view kValueWords[] = {"value", "values", "val", "v", "wert", "valeur"};

// The first rows of the file, parsed with one candidate dialect (delimiter and padding).
struct CsvSample {
  CsvDialect dialect;
  std::vector<CsvRow> rows;
  absl::Status status;  // The error that ended the sample, if any.
};

std::string ColumnName(const std::string& cell) { return absl::AsciiStrToLower(absl::StripAsciiWhitespace(cell)); }

CsvSample SampleCsv(std::string_view head, bool whole, CsvDialect dialect) {
  CsvSample sample{.dialect = dialect};
  TextInput input(head);
  CsvRows rows(input, dialect);
  for (CsvRow row; sample.rows.size() < kSampleRows;) {
    const absl::StatusOr<bool> more = rows.Next(&row);
    if (!whole && input.Peek().empty()) break;  // The end of `head` may have truncated this row.
    sample.status = more.status();
    if (!more.ok() || !*more) break;
    sample.rows.push_back(row);
  }
  return sample;
}

// Parses `column` as a column number, counted from 1. Returns 0 if `column` is a name instead.
size_t ColumnNumber(const std::string& column) {
  size_t number = 0;
  return absl::SimpleAtoi(column, &number) ? number : 0;
}

// Returns the index of the cell of `row` that equals `named`. If `named` is empty, looks for any of `words`.
std::optional<size_t> FindColumn(const CsvRow& row, const std::string& named, std::span<const std::string_view> words) {
  if (ColumnNumber(named) > 0) return std::nullopt;
  const auto found = std::ranges::find_if(row.cells, [&](const std::string& cell) {
    return named.empty() ? std::ranges::find(words, ColumnName(cell)) != words.end()
                         : ColumnName(cell) == ColumnName(named);
  });
  return found == row.cells.end() ? std::nullopt : std::optional<size_t>(found - row.cells.begin());
}

struct NamedColumns {
  size_t row = 0;
  std::optional<size_t> key, value;
};

// Finds the row whose column names show that it is the header.
std::optional<NamedColumns> FindNamedHeader(const CsvSample& sample, const ReadOptions& options) {
  if (options.header == false) return std::nullopt;
  bool only_titles = true;
  for (size_t i = 0; i < std::min(sample.rows.size(), kTitleRowsMax); ++i) {
    const CsvRow& row = sample.rows[i];
    const size_t filled = row.Filled().size();
    if (filled < 2) continue;
    const bool loosely = std::exchange(only_titles, false) && filled == 2;
    const auto words = [loosely](std::span<const std::string_view> all) { return loosely ? all : all.first(1); };
    const NamedColumns found{i, FindColumn(row, options.key_column, words(kKeyWords)),
                             FindColumn(row, options.value_column, words(kValueWords))};
    const bool as_asked = (found.key.has_value() && !options.key_column.empty()) ||
                          (found.value.has_value() && !options.value_column.empty());
    if (as_asked || (found.key.has_value() && found.value.has_value())) return found;
    // Even if the user chose the columns by number, the usual names reveal the header.
    if (FindColumn(row, "", words(kKeyWords)).has_value() && FindColumn(row, "", words(kValueWords)).has_value()) {
      return NamedColumns{.row = i};
    }
  }
  return std::nullopt;
}

// Returns how many rows share the most common number of cells. Rows with a single cell don't count.
size_t RowsAlike(const CsvSample& sample) {
  std::map<size_t, size_t> rows;
  size_t most = 0;
  for (const CsvRow& row : sample.rows) {
    if (row.cells.size() >= 2) most = std::max(most, ++rows[row.cells.size()]);
  }
  return most;
}

// Returns the delimiter that a first line such as "sep=;" announces, as spreadsheets do.
std::optional<char> AnnouncedDelimiter(std::string_view head) {
  constexpr std::string_view kStart = "sep=";
  const std::string_view line = head.substr(0, head.find_first_of("\r\n"));
  return line.starts_with(kStart) && line.size() == kStart.size() + 1 ? std::optional(line.back()) : std::nullopt;
}

// Returns whether a space follows each delimiter, as is common in files typed by hand.
bool IsPadded(const CsvSample& sample, const ReadOptions& options) {
  const auto spaced = [](const CsvRow& row) { return row.cells.size() < 2 || row.cells[1].starts_with(' '); };
  const std::optional<NamedColumns> header = FindNamedHeader(sample, options);
  if (header.has_value()) return spaced(sample.rows[header->row]);
  return RowsAlike(sample) > 0 && std::ranges::all_of(sample.rows, spaced);
}

absl::StatusOr<CsvSample> ChooseDelimiter(std::string_view head, bool whole, const ReadOptions& options) {
  const std::optional<char> given = options.delimiter.has_value() ? options.delimiter : AnnouncedDelimiter(head);
  if (given.has_value()) return SampleCsv(head, whole, {.delimiter = *given});
  std::vector<CsvSample> samples;
  for (const char delimiter : kDelimiters) {
    samples.push_back(SampleCsv(head, whole, {.delimiter = delimiter}));
    if (FindNamedHeader(samples.back(), options).has_value()) return std::move(samples.back());
  }
  std::ranges::stable_sort(samples, std::greater(), RowsAlike);
  const bool tie = RowsAlike(samples[0]) > 0 && RowsAlike(samples[0]) == RowsAlike(samples[1]);
  if (tie && samples[0].dialect.delimiter == ',' && samples[1].dialect.delimiter == ';') {
    return absl::FailedPreconditionError(
        "the rows have both commas and semicolons: say which separate the columns, with --delimiter , or --delimiter "
        "';'");
  }
  return std::move(samples[0]);
}

bool CouldBeHeader(const CsvRow& row) {
  const std::vector<size_t> filled = row.Filled();
  return filled.size() >= 2 && std::ranges::all_of(filled, [&row](size_t i) { return CouldNameColumns(row.cells[i]); });
}

// Returns the number of title rows above the table. A row with one filled cell is a title if a header follows, and may
// otherwise be a record with an empty value.
size_t CountTitleRows(const CsvSample& sample, const ReadOptions& options) {
  const std::vector<CsvRow>& rows = sample.rows;
  const auto table = std::ranges::find_if(rows, [](const CsvRow& row) { return row.Filled().size() >= 2; });
  if (table != rows.end() && options.header.value_or(CouldBeHeader(*table)))
    return static_cast<size_t>(table - rows.begin());
  const auto cells = std::ranges::find_if(
      rows, [](const CsvRow& row) { return row.cells.size() >= 2 && !row.cells[0].starts_with("sep="); });
  return static_cast<size_t>(cells - rows.begin());
}

std::string CitedCells(const CsvRow& row, const std::vector<size_t>& places) {
  std::string text;
  for (size_t i = 0; i < std::min(places.size(), kColumnsShownMax); ++i) {
    absl::StrAppend(&text, i == 0 ? "" : ", ", Cited(row.cells[places[i]]));
  }
  return places.size() > kColumnsShownMax ? text + ", ..." : text;
}

// Sets the key and value columns of `layout`. `first` is the header or, without a header, the first record.
absl::Status ChooseColumns(const CsvRow& first, NamedColumns found, const ReadOptions& options, CsvLayout* layout) {
  std::vector<size_t> filled = first.Filled();
  for (auto [named, place] : {std::pair(&options.key_column, &found.key), {&options.value_column, &found.value}}) {
    if (const size_t number = ColumnNumber(*named); number > 0 && number <= first.cells.size()) *place = number - 1;
    if (named->empty() || place->has_value()) continue;
    return StopAtLine(first.line, absl::StrCat("there is no column ", Cited(*named), ", but ",
                                               CitedCells(first, filled), ": give one of these, or its number from 1"));
  }
  if (filled.size() < 2) filled = {0, 1};
  if (filled.size() > 2 && (!found.key.has_value() || !found.value.has_value())) {
    return StopAtLine(first.line, absl::StrCat("there are ", filled.size(), " columns (", CitedCells(first, filled),
                                               "): choose two with --key-column and --value-column"));
  }
  layout->key = found.key.value_or(found.value == filled[0] ? filled[1] : filled[0]);
  layout->value = found.value.value_or(layout->key == filled[1] ? filled[0] : filled[1]);
  layout->width = options.names_columns() ? first.cells.size() : filled.back() + 1;
  std::erase_if(filled, [layout](size_t i) { return i == layout->key || i == layout->value; });
  if (!filled.empty() && !options.names_columns()) {
    layout->notes.push_back(absl::StrCat("these columns were left out: ", CitedCells(first, filled)));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<CsvLayout> FindCsvLayout(std::string_view head, bool whole, const ReadOptions& options) {
  HENGE_ASSIGN_OR_RETURN(CsvSample sample, ChooseDelimiter(head, whole, options));
  CsvLayout layout;
  if (IsPadded(sample, options)) {
    sample = SampleCsv(head, whole, {.delimiter = sample.dialect.delimiter, .padded = true});
    layout.notes.emplace_back("a space follows each delimiter, so spaces around cells were left out");
  }
  layout.dialect = sample.dialect;
  const std::optional<NamedColumns> named = FindNamedHeader(sample, options);
  const size_t titles = named.has_value() ? named->row : CountTitleRows(sample, options);
  if (titles == sample.rows.size()) {
    HENGE_RETURN_IF_ERROR(sample.status);
    if (titles == 0) return layout;
    return StopAtLine(sample.rows[0].line,
                      "there is only one column, and a record needs a key and a value: name the "
                      "delimiter with --delimiter, or another format with --format");
  }
  const CsvRow& first = sample.rows[titles];
  HENGE_RETURN_IF_ERROR(ChooseColumns(first, named.value_or(NamedColumns()), options, &layout));
  if (!named.has_value() && !options.header.has_value()) {
    if (CouldBeHeader(first)) {
      return StopAtLine(first.line, absl::StrCat(CitedCells(first, first.Filled()),
                                                 " could be a header or a record: say --header or --no-header"));
    }
    layout.notes.push_back(
        absl::StrCat("line ", first.line, " was read as a record. If it names the columns, use --header"));
  }
  if (titles > (AnnouncedDelimiter(head).has_value() ? 1 : 0)) {
    layout.notes.push_back(absl::StrCat("what stands before line ", first.line, " was left out as a title"));
  }
  if (named.has_value() || options.header == true) layout.header = first.cells;
  layout.first_line = first.line + (layout.header.empty() ? 0 : 1);
  return layout;
}

bool CouldNameColumns(std::string_view text) {
  return text.find_first_of("0123456789:/@={[,") == std::string_view::npos;
}

CsvSigns SignsOfCsv(std::string_view head, bool whole) {
  CsvSigns signs = AnnouncedDelimiter(head).has_value() ? CsvSigns::kHeader : CsvSigns::kNone;
  for (const char delimiter : kDelimiters) {
    const CsvSample sample = SampleCsv(head, whole, {.delimiter = delimiter});
    if (FindNamedHeader(sample, {}).has_value()) return CsvSigns::kHeader;
    if (2 * RowsAlike(sample) > sample.rows.size()) signs = std::max(signs, CsvSigns::kColumns);
  }
  return signs;
}

}  // namespace henge::cli
