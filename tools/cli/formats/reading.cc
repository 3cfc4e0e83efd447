#include "tools/cli/formats/reading.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "tools/cli/output/encoding.h"

namespace henge::cli {
namespace {

constexpr std::string_view kFormatNames[] = {"jsonl", "tsv",  "tsv-plain", "csv", "json",       "consul", "etcd",
                                             "yaml",  "toml", "ini",       "env", "properties", "rdb",    "aof"};
constexpr size_t kCitedBytesMax = 40;

}  // namespace

std::vector<std::string> FormatNames() { return {std::begin(kFormatNames), std::end(kFormatNames)}; }

std::string FormatName(FileFormat format) {
  return std::string(kFormatNames[format == FileFormat::kJsonRecords ? 0 : static_cast<size_t>(format)]);
}

std::optional<FileFormat> FormatNamed(std::string_view name) {
  const auto* const found = std::ranges::find(kFormatNames, name);
  if (found == std::end(kFormatNames)) return std::nullopt;
  return static_cast<FileFormat>(found - std::begin(kFormatNames));
}

const char* UnitOf(FileFormat format) {
  const bool document = (format >= FileFormat::kJson && format <= FileFormat::kToml) || format >= FileFormat::kRdb;
  return document ? "entry" : "line";
}

void ReadNotes::Count(const char* one, const char* several, const char* text) {
  auto note = std::ranges::find(notes_, std::string_view(text), &Note::text);
  if (note == notes_.end()) note = notes_.insert(note, {.text = text, .one = one, .several = several});
  ++note->count;
}

std::vector<std::string> ReadNotes::Texts() const {
  std::vector<std::string> texts;
  texts.reserve(notes_.size());
  for (const Note& note : notes_) {
    const char* counted = note.count == 1 ? note.one : note.several;
    texts.push_back(note.count == 0 ? note.text : absl::StrCat(note.count, " ", counted, " ", note.text));
  }
  return texts;
}

ImportRecord StartOfDatabase(int number) {
  ImportRecord start;
  start.bucket = BucketOptions{.name = absl::StrCat("database ", number), .kind = "typed", .redis_db = number};
  return start;
}

ImportRecord PlainRecord(std::string key, std::string value) {
  ImportRecord record;
  record.key = std::move(key);
  record.values.push_back(std::move(value));
  record.expires_at_ms.emplace_back();
  return record;
}

absl::Status StopAtLine(uint64_t line, const std::string& why) {
  return absl::FailedPreconditionError(absl::StrCat("line ", line, ": ", why));
}

std::string Cited(std::string_view text) { return absl::StrCat("'", OneLine(text, kCitedBytesMax), "'"); }

}  // namespace henge::cli
