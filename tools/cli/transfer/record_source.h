// Records from a file or standard input, in any format of formats/reading.h; for import and verify.
#pragma once

#include <cstdint>
#include <fstream>
#include <istream>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "tools/bench/command_line.h"
#include "tools/cli/formats/dumps/append_only_log.h"
#include "tools/cli/formats/reading.h"
#include "tools/cli/transfer/import_source.h"

namespace henge::cli {

// As they were given; empty texts weren't.
struct SourceFlags {
  std::string file;
  std::string format;
  std::string encoding;
  std::string key_column;
  std::string value_column;
  std::string delimiter;
  std::string nested;
  std::optional<int> redis_db;
  bool header = false;
  bool no_header = false;

  bool from_file() const { return !file.empty() && file != "-"; }
  // Those that change what a file's records are.
  std::string TextOfOptions() const;
};
// `flags` outlives `command`.
void AddSourceOptions(CLI::App& command, SourceFlags& flags);

class RecordSource final : public ImportSource {
 public:
  // Finds the format. A file that isn't made of lines is read once here, so that a mistake near its end stops the work
  // before it begins; of a pipe, only one that fits into the head. `standard_input` must outlive this object.
  // FAILED_PRECONDITION if the file can't be read, INVALID_ARGUMENT for flags that don't fit it.
  static absl::StatusOr<RecordSource> Open(const SourceFlags& flags, std::istream& standard_input,
                                           bool skips_first_line = false);

  FileFormat format() const { return format_; }
  // Of a Redis file: those with keys that Open() has seen.
  const std::set<int>& databases() const { return databases_; }

  absl::Status Read(const RecordSink& sink) override;
  std::string format_name() const override { return FormatName(format_); }
  bool has_databases() const override { return IsOfRedis(format_); }
  std::vector<std::string> files() const override { return paths_; }
  std::string Place(uint64_t number) const override;
  uint64_t position() const override { return position_; }
  double share() const override {
    return bytes_total_ > 0 && log_ == nullptr ? static_cast<double>(input_->bytes_read()) / bytes_total_ : -1;
  }
  std::vector<std::string> notes() const override { return notes_.Texts(); }
  std::vector<std::string> libraries() const override { return notes_.libraries; }

 private:
  RecordSource() = default;
  absl::Status OpenInput(const SourceFlags& flags, std::istream& standard_input);
  absl::Status Check(const std::string& encoding);
  absl::Status ReplayLog();

  std::unique_ptr<std::ifstream> file_;  // null = standard input
  std::unique_ptr<TextInput> input_;     // null for an appendonlydir
  std::unique_ptr<AppendOnlyLog> log_;   // only of that format
  std::vector<std::string> paths_;
  FileFormat format_ = FileFormat::kJsonLines;
  ReadOptions options_;
  ReadNotes notes_;
  std::set<int> databases_;
  bool skips_first_line_ = false;
  double bytes_total_ = -1;  // negative unless it is a regular file
  uint64_t position_ = 0;
};

}  // namespace henge::cli
