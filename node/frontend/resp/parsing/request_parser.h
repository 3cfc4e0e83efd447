// Parses the input of a Redis client into commands, which are arrays of bulk strings or inline commands.
//
// A session owns the parser, which does no I/O. Input may be split anywhere. Memory grows with the bytes received,
// never with a length that the client claims.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/model/messages/command_message.h"
#include "node/frontend/resp/parsing/command_budget.h"

namespace henge {

// The maximum size of an inline command, and of a header line such as "$5" or "*3".
inline constexpr size_t kRespLineBytesMax = size_t{64} << 10;
// A longer bulk string is a protocol error, as in Redis.
inline constexpr int64_t kRespBulkBytesMax = int64_t{512} << 20;
// These stricter limits apply to a client that has not authenticated.
inline constexpr int64_t kStrangerWordsMax = 10;
inline constexpr int64_t kStrangerBulkBytesMax = 16 << 10;

// Returns the bytes of memory that a command takes.
size_t MemoryOfWords(const CommandWords& words);

class RequestParser {
 public:
  enum class Result : uint8_t {
    kIncomplete,
    kCommand,
    kTooLarge,    // a command above the maximum size was skipped
    kOverBudget,  // a command was skipped, because other large commands fill the budget
    kBroken,      // a permanent protocol error; error() describes it
  };

  // `budget` must outlive the parser. If it is null, a command may have up to kLongJobBytesMax.
  explicit RequestParser(CommandBudget* budget = nullptr)
      : command_bytes_max_(budget == nullptr ? kLongJobBytesMax : budget->command_bytes_max()),
        begun_(budget),
        parsed_(budget) {}

  // Releases the budget of the commands that Next() has returned. Call it once they have all completed.
  void ReleaseBudget() { parsed_.Release(); }
  // Returns the memory that a partly received command has reserved in the CommandBudget, if the command has not grown
  // since the last call. The command reserves it again when more bytes arrive. Meanwhile its bytes still count against
  // the port's limit on buffered input.
  void ReleaseBudgetIfStalled() {
    if (std::exchange(words_bytes_seen_, words_bytes_) == words_bytes_) begun_.Release();
  }
  void Append(std::string_view bytes);
  // Parses the next command into `words`. `stranger` is true while the client has not authenticated.
  Result Next(bool stranger, CommandWords* words);
  // Keeps a few vectors of completed commands, so that later commands can reuse their memory.
  void Reuse(std::vector<CommandWords> spent);
  // Returns the text of the error reply after kBroken, and an empty string before.
  const std::string& error() const { return error_; }

  size_t unparsed_bytes() const { return buffer_.size() - at_; }
  size_t held_bytes() const { return unparsed_bytes() + words_bytes_; }
  // Frees the memory of parsed bytes, if the buffer is larger than `kept_bytes`.
  void Shrink(size_t kept_bytes);

 private:
  // Each Read method returns false if it needs more input or has failed.
  bool ReadInline();
  bool ReadCount(bool stranger);
  bool ReadLength(bool stranger);
  bool ReadBulk();
  bool Fail(std::string_view what);
  void Skip(Result why);
  // Consumes the next line and returns it without its '\n', but with any '\r'. Returns nullopt if it is incomplete.
  std::optional<std::string_view> TakeLine(std::string_view if_too_long);

  const size_t command_bytes_max_;
  CommandBudget::Share begun_;
  CommandBudget::Share parsed_;
  std::string buffer_;
  size_t at_ = 0;
  size_t searched_ = 0;  // The number of bytes from at_ on that are known to contain no line end.
  // The fields from words_ to skips_ describe the command being parsed.
  CommandWords words_;
  size_t words_bytes_ = 0;
  size_t words_bytes_seen_ = 0;  // words_bytes_ at the last ReleaseBudgetIfStalled()
  int64_t words_left_ = 0;
  std::optional<size_t> bulk_left_;
  std::optional<Result> skips_;  // Set to the reason while the command is being skipped.
  std::string error_;
  std::vector<CommandWords> spare_;  // Empty vectors that Reuse() has kept.
};

}  // namespace henge
