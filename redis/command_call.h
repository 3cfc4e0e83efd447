// One command while it runs: what its handler works with.
//
// Lives on the stack of the sequencer's loop. A function that fails has written the error reply, so the handler
// returns.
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

// The steps of handling one key or field.
inline constexpr size_t kStepsOfElement = 20;

// The steps of adding, changing or removing one member of a collection.
inline constexpr size_t kStepsOfMemberWrite = 200;

struct CommandCall {
  const CommandSpec& spec;
  const CommandWords& words;  // they have passed CheckWords
  Keyspace& keys;
  ReplyWriter& reply;
  size_t reply_begin;  // of the whole transaction, if this is part of one
  WorkBudget& budget;
  ScriptEngine& scripts;
  std::optional<BlockedCommand>* blocked = nullptr;  // null within a transaction or script, where nothing waits
  bool has_waited = false;                           // this is not the command's first run
  bool in_script = false;

  const std::string& key() const { return words[1]; }
  // Returns false.
  bool Refuse(std::string_view error);

  std::optional<int64_t> Integer(size_t at);
  std::optional<int64_t> Integer(size_t at, int64_t least, int64_t most);
  std::optional<int> Database(size_t at);

  // Whether the client has the command's role in the selected database.
  bool Permitted();
  // Aborts if the database is out of reach.
  bool Select(int number);

  // The key's type. An absent key is the event "keymiss".
  KeyType Peek(std::string_view key);
  // Whether the key exists; fails if it has another type. Only the first one counts as a miss.
  std::optional<bool> FindToRead(std::string_view key, KeyType type);
  std::optional<bool> FindToWrite(std::string_view key, KeyType type);
  std::string_view TextOrEmpty(std::string_view key) {
    return keys.TypeOf(key) == KeyType::kString ? keys.Text(key) : "";
  }
  // Keyspace::AllKeys, with its work counted. Empty after an abort.
  std::vector<std::string> AllKeys();
  // Whether a value may have this size, and whether a string may grow to it.
  bool Fits(uint64_t bytes);
  bool MayGrowTo(uint64_t bytes);

  // Gives the key a string, in place of its value and its expiry.
  void Replace(std::string_view key, std::string text);
  // Of a key that exists; both with their events. A time that has passed removes the key.
  void Remove(std::string_view key);
  void Expire(std::string_view key, int64_t at_ms);

  // `letter` is the event's class in notify-keyspace-events.
  void Notify(char letter, std::string_view event, std::string_view key);
  // The same for key(), after the event "new" if it did not exist.
  void NotifyWrite(bool existed, char letter, std::string_view event);

  // Word `at` as the seconds for which a command may wait, in milliseconds.
  std::optional<int64_t> Timeout(size_t at);
  // The handler also writes the reply for the case that the time runs out.
  void Block(BlockedCommand command) const {
    if (blocked != nullptr) *blocked = std::move(command);
  }

  // Counts work. Aborts if that or the reply is beyond its bound. False after any abort.
  bool Spend(uint64_t steps);
  // The same for work that can't pause, and so has the bound of a run without pauses.
  bool SpendAtOnce(uint64_t steps);
};

void PublishKeyEvent(char letter, std::string_view event, std::string_view key, Keyspace& keys);
// Aborts if the database is out of reach: later commands must not run in the wrong one.
bool SelectOrAbort(int number, Keyspace& keys);
std::string NoPermission(std::string_view command);

// Selects the present database again at the end of a scope.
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
