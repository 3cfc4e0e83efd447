#include "tools/cli/transfer/record_source.h"

#include <cerrno>
#include <filesystem>
#include <utility>

#include "absl/strings/match.h"
#include "tools/cli/output/output_file.h"

namespace henge::cli {
namespace {

// Room for the largest record with many siblings, in base64.
constexpr uint64_t kLineBytesMax = uint64_t{64} << 20;

bool IsTsv(const std::string& path, const std::string& format) {
  if (!format.empty()) return format == "tsv";
  return absl::EndsWithIgnoreCase(path, ".tsv");
}

}  // namespace

RecordSource::RecordSource(std::unique_ptr<std::ifstream> file, std::istream& in, bool tsv)
    : file_(std::move(file)), lines_(in, kLineBytesMax), tsv_(tsv) {}

absl::StatusOr<RecordSource> RecordSource::Open(const std::string& path, const std::string& format,
                                                std::istream& standard_input) {
  const bool tsv = IsTsv(path, format);
  if (path.empty() || path == "-") return RecordSource(nullptr, standard_input, tsv);
  std::error_code unused;
  if (std::filesystem::is_directory(path, unused)) {
    errno = EISDIR;
    return FileError("read", path);
  }
  auto file = std::make_unique<std::ifstream>(path, std::ios::binary);
  if (!*file) return FileError("read", path);
  std::istream& in = *file;
  RecordSource source(std::move(file), in, tsv);
  // A pipe has no size.
  if (std::filesystem::is_regular_file(path, unused)) {
    source.bytes_total_ = static_cast<double>(std::filesystem::file_size(path, unused));
  }
  return source;
}

std::optional<absl::StatusOr<ImportRecord>> RecordSource::Next() {
  bool too_long = false;
  do {
    if (ended_) return std::nullopt;
    if (!lines_.Next(&line_, &too_long) && lines_.status().ok()) return std::nullopt;
    ++lines_read_;
  } while (line_.find_first_not_of(" \t") == std::string::npos && lines_.status().ok());
  ended_ = !lines_.status().ok();
  if (ended_) return lines_.status();
  if (too_long) return absl::InvalidArgumentError("it is longer than any record can be");
  if (lines_.replaced())
    return absl::InvalidArgumentError("it has an incomplete character: the file is truncated or damaged");
  if (!tsv_) return ParseJsonLine(line_);
  if (lines_read_ == 1 && IsTsvHeading(line_)) {
    return absl::InvalidArgumentError("it holds the names of the columns and no record: leave it out");
  }
  return ParseTsvLine(line_);
}

}  // namespace henge::cli
