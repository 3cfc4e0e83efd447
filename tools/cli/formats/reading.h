// What the readers of all formats share: their options, their limits, and where their records go
// (docs/reference/export.md).
//
// A reader runs on the caller's thread, keeps one record at a time, and gives each to the sink. It returns
// FAILED_PRECONDITION for a file that it can't read on, or could read in two ways; or the error of the input or the
// sink.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "tools/cli/formats/export_line.h"
#include "tools/cli/formats/text_input.h"

namespace henge::cli {

enum class FileFormat : uint8_t {
  kJsonLines,
  kTsv,
  kPlainTsv,
  kCsv,
  kJson,
  kConsul,
  kEtcd,
  kYaml,
  kToml,
  kIni,
  kEnv,
  kProperties,
  kRdb,
  kAof,
  kJsonRecords,  // as kJsonLines, but a record may have several lines, or other fields. It has no name of its own
};

// As --format takes them, in the order of the enum.
std::vector<std::string> FormatNames();
std::string FormatName(FileFormat format);
std::optional<FileFormat> FormatNamed(std::string_view name);
// What the numbers of its records count: "line" or "entry".
const char* UnitOf(FileFormat format);
// Whether its records are the keys of Redis databases.
inline bool IsOfRedis(FileFormat format) { return format == FileFormat::kRdb || format == FileFormat::kAof; }

// One row of CSV, or one entry of a document. Both have room for the largest value, written with escapes.
inline constexpr size_t kEntryBytesMax = size_t{8} << 20;
inline constexpr size_t kEntryValuesMax = 200'000;
inline constexpr size_t kDocumentDepthMax = 64;
// So much of a file decides about its format and its columns. It has room for a row with the largest value.
inline constexpr size_t kHeadBytes = size_t{3} << 20;

// What becomes of an object within an object.
enum class Nesting : uint8_t { kDots, kSlashes, kJson };

// All are absent or empty unless the user has given them.
struct ReadOptions {
  std::string key_column;  // a name, or a number from 1
  std::string value_column;
  std::optional<char> delimiter;
  std::optional<bool> header;
  std::optional<Nesting> nesting;
  std::optional<int> redis_db;  // the only database of a Redis file that is read

  bool names_columns() const { return !key_column.empty() || !value_column.empty(); }
};

// What a reader has decided or left out, to be told once at the end.
class ReadNotes {
 public:
  void Add(std::string text) { notes_.push_back({.text = std::move(text)}); }
  // Adds one to the note "3 lines TEXT". The arguments must be literals.
  void Count(const char* one, const char* several, const char* text);
  std::vector<std::string> Texts() const;

  std::vector<std::string> libraries;  // of functions, which are no records

 private:
  struct Note {
    std::string text;
    const char* one = nullptr;
    const char* several = nullptr;
    uint64_t count = 0;
  };
  std::vector<Note> notes_;
};

// Gets a record, or why there is none at this place. `number` rises from key to key. An error ends the reading.
using RecordSink = std::function<absl::Status(uint64_t number, absl::StatusOr<ImportRecord> record)>;

struct Reading {
  FileFormat format;
  TextInput& input;
  const ReadOptions& options;
  const RecordSink& sink;
  ReadNotes& notes;
  bool skips_first_line = false;  // so that line says nothing about the format
};

absl::Status ReadLineRecords(const Reading& reading);  // JSON lines and TSV
absl::Status ReadCsvRecords(const Reading& reading);
absl::Status ReadJsonRecords(const Reading& reading);  // also those of Consul and etcd
absl::Status ReadYamlRecords(const Reading& reading);
absl::Status ReadTomlRecords(const Reading& reading);
absl::Status ReadSettingRecords(const Reading& reading);  // INI, env and properties
// Before the keys of each database comes a record that names it as a bucket, with its number.
absl::Status ReadRdbRecords(const Reading& reading);
absl::Status ReadAofRecords(const Reading& reading);  // the same, but it keeps all keys in memory

// Whether these first bytes are those of an RDB file, or of an append-only file. They may be both.
bool BeginsAsRdb(std::string_view head);
bool BeginsAsAof(std::string_view head);

ImportRecord StartOfDatabase(int number);
ImportRecord PlainRecord(std::string key, std::string value);
// FAILED_PRECONDITION: "line 3: WHY".
absl::Status StopAtLine(uint64_t line, const std::string& why);
// Users' text for a message: escaped, short and in quotes.
std::string Cited(std::string_view text);

inline constexpr char kNotUtf8[] =
    "it is not valid UTF-8, or damaged: save the file as UTF-8, or name its encoding, such as --encoding windows-1252";

}  // namespace henge::cli
