#include "tools/cli/transfer/record_source.h"

#include <CLI/App.hpp>
#include <cerrno>
#include <filesystem>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/hash.h"
#include "core/base/status_macros.h"
#include "tools/cli/formats/dumps/aof_manifest.h"
#include "tools/cli/formats/find_format.h"
#include "tools/cli/output/output_file.h"
#include "tools/cli/transfer/part_order.h"

namespace henge::cli {
namespace {

// A key that comes twice is noticed unless another one has taken its slot meanwhile. So the memory stays the same.
constexpr size_t kRecentKeySlots = size_t{1} << 18;

bool IsOfLines(FileFormat format) { return format <= FileFormat::kPlainTsv; }

// Nobody sees it in a spreadsheet, least of all a no-break space.
bool HasOuterSpace(std::string_view text) {
  return text.starts_with(' ') || text.ends_with(' ') || text.starts_with("\u00a0") || text.ends_with("\u00a0");
}

absl::StatusOr<ReadOptions> ReadOptionsOf(const SourceFlags& flags) {
  ReadOptions options{.key_column = flags.key_column, .value_column = flags.value_column};
  const std::string delimiter = flags.delimiter == "tab" || flags.delimiter == "\\t" ? "\t" : flags.delimiter;
  if (delimiter.size() > 1 || delimiter.find_first_of("\"\r\n") != std::string::npos) {
    return absl::InvalidArgumentError("--delimiter takes one character other than a quote, or the word tab");
  }
  if (!delimiter.empty()) options.delimiter = delimiter[0];
  options.redis_db = flags.redis_db;
  if (flags.header || flags.no_header) options.header = flags.header;
  if (!flags.nested.empty()) {
    options.nesting = flags.nested == "json"   ? Nesting::kJson
                      : flags.nested == "dots" ? Nesting::kDots
                                               : Nesting::kSlashes;
  }
  if (!flags.encoding.empty()) HENGE_RETURN_IF_ERROR(CheckEncoding(flags.encoding));
  return options;
}

// An option that is ignored would leave other records than were meant.
absl::Status CheckOptionsFit(FileFormat format, const ReadOptions& options) {
  const bool csv = format == FileFormat::kCsv;
  const bool has_lists = format == FileFormat::kJson || format == FileFormat::kYaml;
  const bool nests =
      has_lists || format == FileFormat::kToml || (format == FileFormat::kIni && options.nesting != Nesting::kJson);
  const char* misfit = nullptr;
  if (options.nesting.has_value() && !nests) misfit = "--nested doesn't";
  if ((options.delimiter.has_value() || options.header.has_value()) && !csv) misfit = "--delimiter and --header don't";
  if (options.names_columns() && !csv && !has_lists && format != FileFormat::kJsonRecords) {
    misfit = "--key-column and --value-column don't";
  }
  if (options.redis_db.has_value() && !IsOfRedis(format)) misfit = "--redis-db doesn't";
  if (misfit == nullptr) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(misfit, " fit the format ", FormatName(format),
                                                 ": leave that out, or name another format with --format"));
}

}  // namespace

std::string SourceFlags::TextOfOptions() const {
  const std::pair<const char*, const std::string&> named[] = {{"--encoding", encoding},
                                                              {"--key-column", key_column},
                                                              {"--delimiter", delimiter},
                                                              {"--value-column", value_column},
                                                              {"--nested", nested}};
  std::vector<std::string> words;
  for (const auto& [flag, value] : named) {
    if (!value.empty()) words.push_back(absl::StrCat(flag, " ", value));
  }
  if (header || no_header) words.emplace_back(header ? "--header" : "--no-header");
  if (redis_db.has_value()) words.push_back(absl::StrCat("--redis-db ", *redis_db));
  // Resume files of earlier releases name no format.
  if (!format.empty() && format != "jsonl" && format != "tsv") words.push_back("--format " + format);
  return absl::StrJoin(words, " ");
}

void AddSourceOptions(CLI::App& command, SourceFlags& flags) {
  command
      .add_option("FILE", flags.file,
                  "The records, perhaps in gzip, or an appendonlydir; without it, or for '-', standard input")
      ->type_name("FILE");
  command.add_option("--format", flags.format, "The format; by default found by the file's content and name")
      ->check(CLI::IsMember(FormatNames()));
  command.add_option("--encoding", flags.encoding, "The encoding, such as windows-1252, unless it is UTF-8 or UTF-16")
      ->type_name("NAME");
  command
      .add_option("--key-column", flags.key_column, "The column or field with the keys: its name, or its number from 1")
      ->type_name("COLUMN");
  command.add_option("--value-column", flags.value_column, "The same for the values")->type_name("COLUMN");
  command.add_option("--delimiter", flags.delimiter, "The character between the columns of CSV, or 'tab'")
      ->type_name("CHARACTER");
  CLI::Option* header = command.add_flag("--header", flags.header, "The first row of CSV names the columns");
  command.add_flag("--no-header", flags.no_header, "The first row of CSV is a record")->excludes(header);
  command
      .add_option("--nested", flags.nested,
                  "Store an object within an object as keys a.b or a/b, or as one value in JSON")
      ->check(CLI::IsMember({"dots", "slashes", "json"}));
  command.add_option("--redis-db", flags.redis_db, "Of an RDB or append-only file, only this database")
      ->type_name("N")
      ->check(CLI::NonNegativeNumber);
}

absl::StatusOr<RecordSource> RecordSource::Open(const SourceFlags& flags, std::istream& standard_input,
                                                bool skips_first_line) {
  RecordSource source;
  source.skips_first_line_ = skips_first_line;
  HENGE_ASSIGN_OR_RETURN(source.options_, ReadOptionsOf(flags));
  if (flags.from_file() && (flags.format.empty() || flags.format == FormatName(FileFormat::kAof))) {
    HENGE_ASSIGN_OR_RETURN(source.paths_, FilesOfAofDirectory(flags.file));
  }
  const bool is_directory = !source.paths_.empty();
  if (is_directory) {
    source.format_ = FileFormat::kAof;
  } else {
    HENGE_RETURN_IF_ERROR(source.OpenInput(flags, standard_input));
  }
  HENGE_RETURN_IF_ERROR(CheckOptionsFit(source.format_, source.options_));
  if (source.has_databases() && !flags.encoding.empty()) {
    return absl::InvalidArgumentError("a file of Redis is no text: leave out --encoding");
  }
  const bool may_be_part = source.has_databases() && !is_directory;
  bool is_only_base = may_be_part && BeginsAsAofBase(source.input_->Peek(kHeadBytes));
  if (source.format_ == FileFormat::kAof) {
    HENGE_RETURN_IF_ERROR(source.ReplayLog());
    if (source.log_->commands() > 0) is_only_base = false;
  } else if (!IsOfLines(source.format_)) {
    HENGE_RETURN_IF_ERROR(source.Check(flags.encoding));
  }
  if (is_only_base || (may_be_part && IsNameOfAofPart(flags.file))) {
    source.notes_.Add(
        "warning: this is only the base or an increment of an appendonlydir, so keys may be stale or missing: import "
        "the whole directory");
  }
  return source;
}

absl::Status RecordSource::OpenInput(const SourceFlags& flags, std::istream& standard_input) {
  if (flags.from_file()) {
    std::error_code unused;
    errno = EISDIR;
    if (std::filesystem::is_directory(flags.file, unused)) return FileError("read", flags.file);
    file_ = std::make_unique<std::ifstream>(flags.file, std::ios::binary);
    if (!*file_) return FileError("read", flags.file);
    // A pipe has no size.
    if (std::filesystem::is_regular_file(flags.file, unused)) {
      bytes_total_ = static_cast<double>(std::filesystem::file_size(flags.file, unused));
      paths_ = {flags.file};
    }
  }
  input_ = std::make_unique<TextInput>(flags.from_file() ? *file_ : standard_input, flags.encoding);
  if (const std::optional<FileFormat> named = FormatNamed(flags.format); named.has_value()) {
    const bool other_fields = named == FileFormat::kJsonLines && options_.names_columns();
    format_ = other_fields ? FileFormat::kJsonRecords : *named;
  } else {
    HENGE_ASSIGN_OR_RETURN(format_, FindFormat(*input_, flags.file, options_));
    if (format_ > FileFormat::kTsv) notes_.Add(absl::StrCat("read as --format ", FormatName(format_)));
  }
  return absl::OkStatus();
}

absl::Status RecordSource::ReplayLog() {
  log_ = std::make_unique<AppendOnlyLog>();
  HENGE_RETURN_IF_ERROR(input_ == nullptr ? log_->ReplayFiles(paths_, notes_) : log_->Replay(*input_, notes_));
  for (const int number : log_->Databases()) {
    if (options_.redis_db.value_or(number) == number) databases_.insert(number);
  }
  return absl::OkStatus();
}

absl::Status RecordSource::Check(const std::string& encoding) {
  ReadNotes unused;
  const RecordSink drop = [this](uint64_t, const absl::StatusOr<ImportRecord>& record) {
    if (format_ == FileFormat::kRdb && record.ok() && record->bucket.has_value())
      databases_.insert(*record->bucket->redis_db);
    return absl::OkStatus();
  };
  if (bytes_total_ < 0) {
    TextInput copy(input_->Peek(kHeadBytes));
    if (!input_->ended()) return absl::OkStatus();
    HENGE_RETURN_IF_ERROR(input_->status());
    return ReadRecords({format_, copy, options_, drop, unused});
  }
  HENGE_RETURN_IF_ERROR(ReadRecords({format_, *input_, options_, drop, unused}));
  if (!file_->seekg(0)) return absl::FailedPreconditionError("can't go back to the start of the file");
  input_ = std::make_unique<TextInput>(*file_, encoding);
  return absl::OkStatus();
}

absl::Status RecordSource::Read(const RecordSink& sink) {
  // Lines may well be a log of writes, and their keys are of several buckets, as those of an RDB file are.
  std::vector<uint64_t> recent(IsOfLines(format_) || has_databases() ? 0 : kRecentKeySlots);
  PartOrder order(sink);
  const RecordSink watch = [&](uint64_t number, absl::StatusOr<ImportRecord> record) {
    position_ = number;
    if (!recent.empty() && record.ok() && !record->bucket.has_value() && record->begins_key()) {
      const uint64_t hash = Hash64(record->key, /*seed=*/0);
      if (std::exchange(recent[hash % recent.size()], hash) == hash) {
        notes_.Count("record repeats", "records repeat", "the key of an earlier one");
      }
      if (HasOuterSpace(record->key) || (!record->values.empty() && HasOuterSpace(record->values[0]))) {
        notes_.Count("record has", "records have",
                     "a space at the start or the end of the key or the value, which is kept");
      }
    }
    return order.Add(number, std::move(record));
  };
  absl::Status status = log_ != nullptr ? log_->Read(options_, watch, notes_)
                                        : ReadRecords({format_, *input_, options_, watch, notes_, skips_first_line_});
  if (!absl::IsCancelled(status)) status.Update(order.End());
  return status;
}

std::string RecordSource::Place(uint64_t number) const { return absl::StrCat(UnitOf(format_), " ", number); }

}  // namespace henge::cli
