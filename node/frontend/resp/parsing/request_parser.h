// Divides the bytes of a client into commands: arrays of bulk strings, or inline commands.
//
// Pure; owned by a session. It takes any bytes in any pieces, and allocates for the bytes that have come, never for a
// length that is claimed.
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

// An inline command, or the line of a length.
inline constexpr size_t kRespLineBytesMax = size_t{64} << 10;
// A greater length is a protocol error, as in Redis.
inline constexpr int64_t kRespBulkBytesMax = int64_t{512} << 20;
// The same for a client that has yet to authenticate.
inline constexpr int64_t kStrangerWordsMax = 10;
inline constexpr int64_t kStrangerBulkBytesMax = 16 << 10;

// The memory that a command takes.
size_t MemoryOfWords(const CommandWords& words);

class RequestParser {
 public:
  enum class Result : uint8_t {
    kIncomplete,
    kCommand,
    kTooLarge,  // a command above the largest size was skipped
    kNoRoom,    // a command was skipped, because other large ones fill the room
    kBroken,    // for good: error() says why
  };

  // `room` outlives it. Without one, a command may have kLongJobBytesMax.
  explicit RequestParser(CommandBudget* room = nullptr)
      : command_bytes_max_(room == nullptr ? kLongJobBytesMax : room->command_bytes_max()),
        begun_(room),
        parsed_(room) {}

  // All commands that Next() has given have ended.
  void ReleaseBudget() { parsed_.Release(); }
  // A command that has not grown since the last call leaves its room to others, until more of it comes. The port's
  // bound on input still covers its bytes.
  void ReleaseBudgetIfStalled() {
    if (std::exchange(words_bytes_seen_, words_bytes_) == words_bytes_) begun_.Release();
  }
  void Append(std::string_view bytes);
  // `stranger`: the client has yet to authenticate.
  Result Next(bool stranger, CommandWords* words);
  // Later commands get the memory of these, up to a small bound.
  void Reuse(std::vector<CommandWords> spent);
  // The text of the error reply.
  const std::string& error() const { return error_; }

  size_t unparsed_bytes() const { return buffer_.size() - at_; }
  size_t held_bytes() const { return unparsed_bytes() + words_bytes_; }
  // Gives the memory of parsed bytes back, if the buffer is larger than `kept_bytes`.
  void Shrink(size_t kept_bytes);

 private:
  // Each is false if it needs more bytes, or has failed.
  bool ReadInline();
  bool ReadCount(bool stranger);
  bool ReadLength(bool stranger);
  bool ReadBulk();
  bool Fail(std::string_view what);
  void Skip(Result why);
  // With its '\r', if it has one.
  std::optional<std::string_view> TakeLine(std::string_view if_too_long);

  const size_t command_bytes_max_;
  CommandBudget::Share begun_;
  CommandBudget::Share parsed_;
  std::string buffer_;
  size_t at_ = 0;
  size_t searched_ = 0;  // bytes from at_ on that hold no line end
  // Of the command that has begun:
  CommandWords words_;
  size_t words_bytes_ = 0;
  size_t words_bytes_seen_ = 0;  // by ReleaseBudgetIfStalled
  int64_t words_left_ = 0;
  std::optional<size_t> bulk_left_;
  std::optional<Result> skips_;  // why
  std::string error_;
  std::vector<CommandWords> spare_;  // each is empty
};

}  // namespace henge
