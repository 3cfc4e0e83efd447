#include "tools/cli/formats/dumps/append_only_log.h"

#include <algorithm>
#include <fstream>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "core/base/status_macros.h"
#include "core/base/text.h"
#include "tools/cli/formats/dumps/dump_records.h"
#include "tools/cli/formats/dumps/rdb_file.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/output_file.h"

namespace henge::cli {
namespace {

// Bounds a line that holds a count, a length or an annotation.
constexpr size_t kAofLineBytesMax = 1024;
// The auxiliary fields that describe a snapshot lie within this many bytes of its start.
constexpr size_t kAuxiliaryBytesMax = 512;

// Parses commands in the Redis protocol. Unlike a server's parser, it distinguishes a truncated end from damage.
class LoggedCommands {
 public:
  LoggedCommands(TextInput& input, uint64_t offset) : input_(input), offset_(offset) {}

  // Returns the next command, or no words for an annotation such as a timestamp. Returns nullopt at the end of the
  // input or at damage.
  std::optional<CommandWords> Next() {
    CommandWords words;
    if (input_.Peek().starts_with('#')) return Line().has_value() ? std::optional(words) : std::nullopt;
    const std::optional<size_t> count = Number('*');
    if (!count.has_value()) return std::nullopt;
    while (words.size() < *count) {
      const std::optional<size_t> bytes = Number('$');
      if (!bytes.has_value()) return std::nullopt;
      const std::string_view word = input_.Peek(*bytes + 2).substr(0, *bytes + 2);
      Consume(word.size());
      if (word.size() < *bytes + 2) return std::nullopt;
      is_damaged_ = !word.ends_with("\r\n");
      if (is_damaged_) return std::nullopt;
      words.emplace_back(word.substr(0, *bytes));
    }
    return words;
  }

  uint64_t offset() const { return offset_; }
  bool is_damaged() const { return is_damaged_; }

 private:
  void Consume(size_t bytes) {
    input_.Consume(bytes);
    offset_ += bytes;
  }

  std::optional<std::string_view> Line() {
    const std::string_view ready = input_.Peek(kAofLineBytesMax).substr(0, kAofLineBytesMax);
    const size_t end = ready.find_first_of("\r\n");
    if (end != std::string_view::npos && ready.substr(end, 2) == "\r\n") {
      Consume(end + 2);
      return ready.substr(0, end);
    }
    is_damaged_ = ready.size() == kAofLineBytesMax || (end != std::string_view::npos && ready.substr(end) != "\r");
    Consume(ready.size());
    return std::nullopt;
  }

  std::optional<size_t> Number(char sign) {
    const std::string_view ready = input_.Peek();
    is_damaged_ = !ready.empty() && ready[0] != sign;
    const std::optional<std::string_view> line = is_damaged_ ? std::nullopt : Line();
    if (!line.has_value()) return std::nullopt;
    size_t number = 0;
    is_damaged_ = !absl::SimpleAtoi(AbslText(line->substr(1)), &number) || number > kRedisStringBytesMax;
    return is_damaged_ ? std::nullopt : std::optional(number);
  }

  TextInput& input_;
  uint64_t offset_;
  bool is_damaged_ = false;
};

// Returns whether the snapshot has an auxiliary field with this name and the value 1.
bool HasRdbFlag(std::string_view head, std::string_view name) {
  std::string field(1, static_cast<char>(RdbOpcode::kAuxiliary));
  AppendRdbString(name, &field);
  return BeginsAsRdb(head) && head.substr(0, kAuxiliaryBytesMax).find(field + "\xc0\x01") != std::string_view::npos;
}

absl::Status StopAtOffset(uint64_t offset, absl::string_view why) {
  return absl::FailedPreconditionError(absl::StrCat("offset ", offset, ": ", Escape(std::string(why))));
}

}  // namespace

bool BeginsAsAofBase(std::string_view head) { return HasRdbFlag(head, "aof-base"); }

bool BeginsAsAof(std::string_view head) {
  if (BeginsAsAofBase(head) || HasRdbFlag(head, "aof-preamble")) return true;
  if (head.starts_with("#TS:")) head.remove_prefix(std::min(head.find('\n'), head.size() - 1) + 1);
  const size_t end = head.find_first_not_of("0123456789", 1);
  return head.starts_with('*') && end != std::string_view::npos && head.substr(end).starts_with("\r\n$");
}

AppendOnlyLog::AppendOnlyLog() : replay_(absl::ToUnixMillis(absl::Now())) {}

absl::StatusOr<uint64_t> AppendOnlyLog::LoadSnapshot(TextInput& input) {
  if (!BeginsAsRdb(input.Peek(kHeadBytes))) return 0;
  RdbFile file(input);
  HENGE_RETURN_IF_ERROR(file.Read([this](const DumpedKey& key, RowSource rows) {
    replay_.Load(key, rows);
    return absl::OkStatus();
  }));
  for (const std::string& text : file.libraries()) HENGE_RETURN_IF_ERROR(replay_.LoadLibrary(text));
  return file.offset();
}

absl::Status AppendOnlyLog::Replay(TextInput& input, ReadNotes& notes, bool is_last) {
  HENGE_ASSIGN_OR_RETURN(uint64_t replayed_bytes, LoadSnapshot(input));
  HENGE_RETURN_IF_ERROR(replay_.Run({"select", "0"}));
  LoggedCommands log(input, replayed_bytes);
  std::vector<CommandWords> queued;
  bool in_transaction = false;
  while (std::optional<CommandWords> words = log.Next()) {
    const auto is = [&words](const char* name) {
      return words->size() == 1 && absl::EqualsIgnoreCase((*words)[0], name);
    };
    if (is("multi") || is("exec")) {
      in_transaction = is("multi");
    } else if (!words->empty()) {
      queued.push_back(*std::move(words));
    }
    if (in_transaction) continue;
    for (CommandWords& command : queued) {
      const absl::Status ran = replay_.Run(std::move(command));
      if (!ran.ok()) return StopAtOffset(replayed_bytes, ran.message());
      ++commands_;
    }
    queued.clear();
    replayed_bytes = log.offset();
  }
  HENGE_RETURN_IF_ERROR(input.status());
  if (log.is_damaged()) {
    return StopAtOffset(replayed_bytes,
                        "what follows is no command of an append-only file: copy the file again, or cut it there with "
                        "redis-check-aof --fix");
  }
  if (log.offset() == replayed_bytes) return absl::OkStatus();
  if (!is_last) return StopAtOffset(replayed_bytes, "the file ends too early, and is not the last one: copy it again");
  notes.Add(absl::StrCat("warning: the log is truncated within a ", in_transaction ? "transaction" : "command",
                         ", so its last ", log.offset() - replayed_bytes, " bytes are left out, as Redis would do"));
  return absl::OkStatus();
}

absl::Status AppendOnlyLog::ReplayFiles(const std::vector<std::string>& paths, ReadNotes& notes) {
  // All files are opened first, because a running server may rewrite its log meanwhile and delete them.
  std::vector<std::ifstream> files;
  for (const std::string& path : paths) {
    if (!files.emplace_back(path, std::ios::binary)) return FileError("read", path);
  }
  for (size_t i = 0; i < paths.size(); ++i) {
    TextInput input(files[i]);
    absl::Status status = Replay(input, notes, /*is_last=*/i + 1 == paths.size());
    // A base file of commands may be empty, but an RDB snapshot may not.
    if (input.bytes_read() == 0 && paths[i].ends_with(".rdb"))
      status.Update(StopAtOffset(0, "it is empty: copy it again"));
    if (!status.ok()) return {status.code(), absl::StrCat(paths[i], ": ", status.message())};
  }
  return absl::OkStatus();
}

absl::Status AppendOnlyLog::Read(const ReadOptions& options, const RecordSink& sink, ReadNotes& notes) {
  notes.libraries = replay_.Libraries();
  DumpRecords records(options, sink);
  return replay_.WalkKeys([&records](const DumpedKey& key, RowSource rows) { return records.Add(key, rows); });
}

absl::Status ReadAofRecords(const Reading& reading) {
  AppendOnlyLog log;
  HENGE_RETURN_IF_ERROR(log.Replay(reading.input, reading.notes));
  return log.Read(reading.options, reading.sink, reading.notes);
}

}  // namespace henge::cli
