// Reads the records of a CSV file, either from two chosen columns or from all columns of an export.
#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/limits.h"
#include "core/base/status_macros.h"
#include "tools/cli/formats/csv_layout.h"
#include "tools/cli/formats/export_csv.h"
#include "tools/cli/formats/reading.h"
#include "tools/cli/output/encoding.h"

namespace henge::cli {
namespace {

absl::Status CheckCsvRow(const CsvLayout& layout, const CsvRow& row) {
  if (row.cells.size() <= std::max(layout.key, layout.value)) {
    return absl::InvalidArgumentError(absl::StrCat("it ends before column ", std::max(layout.key, layout.value) + 1));
  }
  if (row.Filled().back() < layout.width) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("it has more than ", layout.width, " columns: put a cell with ",
                                                 Cited({&layout.dialect.delimiter, 1}), " in quotes"));
}

// Collects the rows of an export that are siblings (concurrent versions) of one key. A record is passed on only when
// the next row shows that it has no further sibling.
class SiblingRows {
 public:
  explicit SiblingRows(const RecordSink& sink) : sink_(sink) {}

  absl::Status Add(uint64_t line, absl::StatusOr<ExportCsvRow> row) {
    if (row.ok() && row->continues && held_.has_value() && held_->key == row->version.key) {
      bytes_ += row->version.values[0].size();
      if (held_->values.size() >= kSiblingsMax * kReplicasMax || bytes_ > kEntryBytesMax) {
        return StopAtLine(line, "the key has more siblings than a record can hold");
      }
      held_->values.push_back(std::move(row->version.values[0]));
      held_->expires_at_ms.push_back(row->version.expires_at_ms[0]);
      return absl::OkStatus();
    }
    HENGE_RETURN_IF_ERROR(Flush());
    if (!row.ok()) return sink_(line, row.status());
    if (row->continues) {
      return sink_(line,
                   absl::InvalidArgumentError("this sibling doesn't follow the first one of its key: sort the rows by "
                                              "key and sibling, or empty its cell 'sibling'"));
    }
    line_ = line;
    held_ = std::move(row->version);
    bytes_ = held_->values[0].size();
    return absl::OkStatus();
  }

  absl::Status Flush() {
    return held_.has_value() ? sink_(line_, *std::exchange(held_, std::nullopt)) : absl::OkStatus();
  }

 private:
  const RecordSink& sink_;
  std::optional<ImportRecord> held_;
  uint64_t line_ = 0;
  size_t bytes_ = 0;
};

}  // namespace

absl::Status ReadCsvRecords(const Reading& reading) {
  const std::string_view head = reading.input.Peek(kHeadBytes);
  HENGE_ASSIGN_OR_RETURN(CsvLayout layout, FindCsvLayout(head, reading.input.ended(), reading.options));
  const bool exported = IsExportCsvHeader(layout.header) && layout.key == 0 && layout.value == 1;
  for (std::string& note : layout.notes) {
    if (!exported) reading.notes.Add(std::move(note));
  }
  CsvRows rows(reading.input, layout.dialect);
  SiblingRows siblings(reading.sink);
  for (CsvRow row;;) {
    HENGE_ASSIGN_OR_RETURN(const bool more, rows.Next(&row));
    if (!more) return siblings.Flush();
    if (row.line < layout.first_line) continue;
    // Concatenated files repeat the header, possibly with its byte order mark.
    if (row.cells == layout.header || (!layout.header.empty() && row.cells[0] == "\xef\xbb\xbf" + layout.header[0])) {
      reading.notes.Count("row repeats the header, and was", "rows repeat the header, and each was",
                          "not read as a record");
      continue;
    }
    const absl::Status shape = CheckCsvRow(layout, row);
    if (shape.ok() && (!IsUtf8(row.cells[layout.key]) || !IsUtf8(row.cells[layout.value])))
      return StopAtLine(row.line, kNotUtf8);
    if (exported) {
      HENGE_RETURN_IF_ERROR(siblings.Add(row.line, shape.ok() ? ParseExportCsvRow(std::move(row.cells)) : shape));
    } else if (shape.ok()) {
      HENGE_RETURN_IF_ERROR(reading.sink(row.line, PlainRecord(row.cells[layout.key], row.cells[layout.value])));
    } else {
      HENGE_RETURN_IF_ERROR(reading.sink(row.line, shape));
    }
  }
}

}  // namespace henge::cli
