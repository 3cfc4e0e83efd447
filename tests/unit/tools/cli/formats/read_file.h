// Reads a text as `henge import` would read a file with a given name, but without a cluster.
#pragma once

#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "tools/cli/transfer/record_source.h"

namespace henge::cli {

using Pairs = std::vector<std::pair<std::string, std::string>>;

struct FileRead {
  absl::Status status;
  std::string format;
  std::vector<ImportRecord> records;
  Pairs pairs;         // Each key with its first value.
  std::string errors;  // The errors of single records.
  std::string notes;
};

// Reads `text` as the file `flags.file`, or as standard input if no file is named.
inline FileRead ReadAsFile(const std::string& text, SourceFlags flags = {}) {
  const std::filesystem::path directory = absl::StrCat(testing::TempDir(), "henge_formats_", getpid());
  if (flags.from_file()) {
    std::filesystem::create_directories(directory);
    flags.file = directory / flags.file;
    std::ofstream(flags.file, std::ios::binary) << text;
  }
  FileRead read;
  std::istringstream in(text);
  absl::StatusOr<RecordSource> source = RecordSource::Open(flags, in);
  read.status = source.status();
  if (source.ok()) {
    read.status = source->Read([&](uint64_t number, absl::StatusOr<ImportRecord> record) {
      if (!record.ok()) absl::StrAppend(&read.errors, source->Place(number), ": ", record.status().message(), "\n");
      if (!record.ok() || record->bucket.has_value()) return absl::OkStatus();
      read.pairs.emplace_back(record->key, record->values[0]);
      read.records.push_back(*std::move(record));
      return absl::OkStatus();
    });
    read.format = FormatName(source->format());
    read.notes = absl::StrJoin(source->notes(), "\n");
  }
  if (flags.from_file()) std::filesystem::remove_all(directory);
  return read;
}

// Reads `text`, and expects exactly the records `wanted` and no error.
inline FileRead ExpectRecords(const std::string& text, const SourceFlags& flags, const Pairs& wanted) {
  FileRead read = ReadAsFile(text, flags);
  EXPECT_TRUE(read.status.ok()) << read.status << "\n" << text.substr(0, 500);
  EXPECT_EQ(read.errors, "") << text.substr(0, 500);
  EXPECT_EQ(read.pairs, wanted) << "as " << read.format << ":\n" << text.substr(0, 500);
  return read;
}

// Reads `text`, and expects the reader to stop before the first record, with a message that contains `cause`.
inline void ExpectStop(const std::string& text, const SourceFlags& flags, const std::string& cause) {
  const FileRead read = ReadAsFile(text, flags);
  EXPECT_THAT(std::string(read.status.message()), testing::HasSubstr(cause)) << text.substr(0, 500);
  EXPECT_THAT(read.pairs, testing::IsEmpty()) << text.substr(0, 500);
}

}  // namespace henge::cli
