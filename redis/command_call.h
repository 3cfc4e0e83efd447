// The context of one running command: everything that its handler works with.
//
// Lives on the stack of the sequencer's loop. A method that fails has already written the error reply or aborted the
// run, so the handler just returns.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "redis/arguments.h"
#include "redis/command_spec.h"
#include "redis/keyspace.h"
#include "redis/lua/work_budget.h"
#include "redis/reply_writer.h"

namespace henge {

class ScriptEngine;

// The cost in work steps (see WorkBudget) of handling one key or field.
inline constexpr size_t kStepsOfElement = 20;

// The cost in work steps of adding, changing or removing one member of a collection.
inline constexpr size_t kStepsOfMemberWrite = 200;

struct CommandCall {
  const CommandSpec& spec;
  const CommandWords& words;  // The command's name and arguments. They have passed CheckWords.
  Keyspace& keys;
  ReplyWriter& reply;
  size_t reply_begin;  // The offset in `reply` at which this command's reply begins, or that of its whole transaction.
  WorkBudget& budget;
  ScriptEngine& scripts;
  // Where Block() stores the description of the wait. It is null within a transaction or script, where no command
  // waits.
  std::optional<BlockedCommand>* blocked = nullptr;
  bool has_waited = false;  // The command has blocked before, and is running again.
  bool in_script = false;

  const std::string& key() const { return words[1]; }
  // Writes the error reply, and returns false.
  bool Refuse(std::string_view error);

  // These parse word `at` as an integer, an integer within bounds, or a database number.
  std::optional<int64_t> Integer(size_t at);
  std::optional<int64_t> Integer(size_t at, int64_t least, int64_t most);
  std::optional<int> Database(size_t at);

  // Returns whether the client has the role that the command needs in the selected database.
  bool Permitted();
  // Selects a database. Aborts the run if that database lies in another partition.
  bool Select(int number);

  // Returns the key's type, and counts that as a read. An absent key publishes the event "keymiss".
  KeyType Peek(std::string_view key);
  // These methods return whether the key exists. If it has another type, they write the WRONGTYPE error and return
  // nullopt. Only FindToRead counts an absent key as a miss.
  std::optional<bool> FindToRead(std::string_view key, KeyType type);
  std::optional<bool> FindToWrite(std::string_view key, KeyType type);
  std::string_view TextOrEmpty(std::string_view key) {
    return keys.TypeOf(key) == KeyType::kString ? keys.Text(key) : "";
  }
  // Calls Keyspace::AllKeys, and counts the work against the command's limit. Returns no keys after an abort.
  std::vector<std::string> AllKeys();
  // Fits() checks that a value may have this size. MayGrowTo() checks that partial writes, such as APPEND, may grow a
  // string to this size.
  bool Fits(uint64_t bytes);
  bool MayGrowTo(uint64_t bytes);

  // Replaces the key's value and expiry by a new string.
  void Replace(std::string_view key, std::string text);
  // These methods remove an existing key or set its expiry, and publish the keyspace event. An expiry in the past
  // removes the key.
  void Remove(std::string_view key);
  void Expire(std::string_view key, int64_t at_ms);

  // Publishes a keyspace event. `letter` is the event's class in notify-keyspace-events.
  void Notify(char letter, std::string_view event, std::string_view key);
  // Publishes `event` for key(), preceded by the event "new" unless the key `existed`.
  void NotifyWrite(bool existed, char letter, std::string_view event);

  // Parses word `at` as a blocking command's timeout in seconds. Returns it in milliseconds.
  std::optional<int64_t> Timeout(size_t at);
  // Makes the command wait, where that is allowed. The handler must also write the reply for the case of a timeout.
  void Block(BlockedCommand command) const {
    if (blocked != nullptr) *blocked = std::move(command);
  }

  // Counts `steps` of work against the command's limit. Aborts the command if its work or its reply exceeds the limit.
  // Returns false after any abort.
  bool Spend(uint64_t steps);
  // Like Spend(), for one piece of work during which the command can't yield to the loop. `steps` must therefore not
  // exceed kStepsMax, the limit for a command that never yields.
  bool SpendAtOnce(uint64_t steps);
};

void PublishKeyEvent(char letter, std::string_view event, std::string_view key, Keyspace& keys);
// Selects a database. Aborts the run if that fails, because later commands must not run in the wrong database.
bool SelectOrAbort(int number, Keyspace& keys);
std::string NoPermission(std::string_view command);

// Restores the selected database at the end of a scope.
class DatabaseRestorer {
 public:
  explicit DatabaseRestorer(Keyspace& keys) : keys_(keys), number_(keys.database().number) {}
  ~DatabaseRestorer() {
    if (keys_.database().number != number_) keys_.Select(number_);
  }
  DatabaseRestorer(const DatabaseRestorer&) = delete;
  DatabaseRestorer& operator=(const DatabaseRestorer&) = delete;

 private:
  Keyspace& keys_;
  int number_;
};

}  // namespace henge
