// Records from a file or standard input, a line at a time; for import and verify.
#pragma once

#include <cstdint>
#include <fstream>
#include <istream>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "tools/cli/transfer/export_line.h"
#include "tools/cli/transfer/text_lines.h"

namespace henge::cli {

class RecordSource {
 public:
  // An empty `path` or "-" means `standard_input`, which must outlive this object. `format` is jsonl or tsv; if it is
  // empty, the file's name decides. FAILED_PRECONDITION if the file can't be read.
  static absl::StatusOr<RecordSource> Open(const std::string& path, const std::string& format,
                                           std::istream& standard_input);

  // The record of the next line that isn't blank, or why that line holds none. Absent at the end.
  std::optional<absl::StatusOr<ImportRecord>> Next();

  uint64_t lines_read() const { return lines_read_; }
  // 0..1 of the whole; negative if unknown.
  double share() const { return bytes_total_ > 0 ? static_cast<double>(lines_.bytes_read()) / bytes_total_ : -1; }

 private:
  RecordSource(std::unique_ptr<std::ifstream> file, std::istream& in, bool tsv);

  std::unique_ptr<std::ifstream> file_;  // null = standard input
  TextLines lines_;
  bool tsv_;
  bool ended_ = false;
  std::string line_;
  double bytes_total_ = -1;
  uint64_t lines_read_ = 0;
};

}  // namespace henge::cli
