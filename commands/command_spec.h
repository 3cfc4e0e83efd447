// What is known of a command without running it. COMMAND, the routing and the reference page come from these rows.
//
// Constant data and pure functions; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/model/messages/command_message.h"

namespace henge {

// The places of the keys among the words. A negative `last` counts from the end.
struct KeyPlaces {
  int first = 0;  // 0: there is none
  int last = 0;
  int step = 0;
  int counted_at = 0;  // not 0: this word is the number of the keys that follow it
  // Appends the keys that follow a keyword. The words may be wrong in any way but their number.
  void (*find)(const CommandWords& words, std::vector<std::string_view>* keys) = nullptr;
};

struct CommandSpec {
  std::string_view name;   // in lower case
  int arity = 0;           // the number of words; negative: at least so many
  std::string_view flags;  // as COMMAND shows them, with spaces between
  KeyPlaces keys;
  Role role = Role::kNone;  // that the client needs in the database; from kWrite on, the command may write
  std::string_view arguments;
  std::string_view summary;
};

struct CommandGroup {
  std::string_view name;
  std::vector<const CommandSpec*> commands;
};

// The commands that a sequencer runs. The Redis port adds those about its connections and the server.
std::span<const CommandGroup> KeyCommandGroups();
// In any case of letters. Null if there is none.
const CommandSpec* FindKeyCommand(std::string_view name);

// The text of the error reply if `spec` is null, or `words` are too few or too many for it.
std::optional<std::string> CheckWords(const CommandSpec* spec, const CommandWords& words);
// Appends the keys that `words` name. They have passed CheckWords.
void AppendKeys(const CommandSpec& spec, const CommandWords& words, std::vector<std::string_view>* keys);

}  // namespace henge
