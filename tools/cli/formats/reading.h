// What the readers of all formats share: their options, their limits, and the sink for their records
// (docs/reference/export.md).
//
// A reader runs on the caller's thread, holds one record at a time, and passes each record to the sink. It returns
// FAILED_PRECONDITION if the file is malformed or could be read in two ways. It passes on errors of the input and of
// the sink.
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
  // Like kJsonLines, but a record may span lines or have other fields. --format has no separate name for it.
  kJsonRecords,
};

// Returns the names that --format accepts, in the order of the enum.
std::vector<std::string> FormatNames();
std::string FormatName(FileFormat format);
std::optional<FileFormat> FormatNamed(std::string_view name);
// Returns what the record numbers of `format` count: "line" or "entry".
const char* UnitOf(FileFormat format);
// Returns whether the records of `format` are the keys of Redis databases.
inline bool IsOfRedis(FileFormat format) { return format == FileFormat::kRdb || format == FileFormat::kAof; }

// These bound one row of CSV or one entry of a document. The largest value fits, even when written with escapes.
inline constexpr size_t kEntryBytesMax = size_t{8} << 20;
inline constexpr size_t kEntryValuesMax = 200'000;
inline constexpr size_t kDocumentDepthMax = 64;
// The first this many bytes of a file decide its format and its columns. A row with the largest value fits.
inline constexpr size_t kHeadBytes = size_t{3} << 20;

// How a nested object is read: as keys joined with dots, as keys joined with slashes, or as one JSON value.
enum class Nesting : uint8_t { kDots, kSlashes, kJson };

// The user's flags for reading a file. A member is empty unless the user has given its flag.
struct ReadOptions {
  std::string key_column;  // A column name, or a column number from 1.
  std::string value_column;
  std::optional<char> delimiter;
  std::optional<bool> header;
  std::optional<Nesting> nesting;
  std::optional<int> redis_db;  // If set, only this database of a Redis file is read.

  bool names_columns() const { return !key_column.empty() || !value_column.empty(); }
};

// Collects what a reader has guessed or left out, so that the user is told once, at the end.
class ReadNotes {
 public:
  void Add(std::string text) { notes_.push_back({.text = std::move(text)}); }
  // Counts one occurrence for a summary message such as "3 lines TEXT". `one` and `several` are the singular and plural
  // of what is counted. The arguments must be string literals.
  void Count(const char* one, const char* several, const char* text);
  std::vector<std::string> Texts() const;

  std::vector<std::string> libraries;  // The libraries of Redis functions in the file, which are not records.

 private:
  struct Note {
    std::string text;
    const char* one = nullptr;
    const char* several = nullptr;
    uint64_t count = 0;
  };
  std::vector<Note> notes_;
};

// Receives each record, or the reason why the input at that position is not a record. `number` rises from key to key.
// Returning an error stops the reader.
using RecordSink = std::function<absl::Status(uint64_t number, absl::StatusOr<ImportRecord> record)>;

struct Reading {
  FileFormat format;
  TextInput& input;
  const ReadOptions& options;
  const RecordSink& sink;
  ReadNotes& notes;
  // If true, the import skips the first line, so that line says nothing about the format.
  bool skips_first_line = false;
};

absl::Status ReadLineRecords(const Reading& reading);  // JSON lines and TSV
absl::Status ReadCsvRecords(const Reading& reading);
absl::Status ReadJsonRecords(const Reading& reading);  // also those of Consul and etcd
absl::Status ReadYamlRecords(const Reading& reading);
absl::Status ReadTomlRecords(const Reading& reading);
absl::Status ReadSettingRecords(const Reading& reading);  // INI, env and properties
// Reads an RDB file. Before the keys of each Redis database, it yields a record that names the database's bucket and
// number.
absl::Status ReadRdbRecords(const Reading& reading);
// Yields the same records as ReadRdbRecords, but keeps all keys in memory.
absl::Status ReadAofRecords(const Reading& reading);

// Return whether `head` is the start of an RDB file, or of an append-only file. Both can be true.
bool BeginsAsRdb(std::string_view head);
bool BeginsAsAof(std::string_view head);

ImportRecord StartOfDatabase(int number);
ImportRecord PlainRecord(std::string key, std::string value);
// Returns FAILED_PRECONDITION with a message such as "line 3: WHY".
absl::Status StopAtLine(uint64_t line, const std::string& why);
// Returns the user's `text` escaped, shortened and quoted, for use in a message.
std::string Cited(std::string_view text);

inline constexpr char kNotUtf8[] =
    "it is not valid UTF-8, or damaged: save the file as UTF-8, or name its encoding, such as --encoding windows-1252";

}  // namespace henge::cli
