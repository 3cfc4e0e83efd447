// Describes a command without running it. COMMAND, the routing and the reference page all derive from these specs.
//
// Constant data and pure functions; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/model/messages/blocking_words.h"
#include "core/model/messages/command_message.h"

namespace henge {

// Says which of a command's words are keys: every `step`th from `first` to `last`. A negative `last` counts from the
// end.
struct KeyPlaces {
  int first = 0;  // 0 if no key has a fixed position.
  int last = 0;
  int step = 0;
  int counted_at = 0;  // If not 0, the word at this index gives the number of keys that follow it.
  // If set, appends the keys that follow a keyword such as STORE. Only the number of the words has been checked.
  void (*find)(const CommandWords& words, std::vector<std::string_view>* keys) = nullptr;
};

struct CommandSpec {
  // The bits of `traits`.
  static constexpr uint8_t kBlocks = 1;  // The command may wait. WaitTimeOf (blocking_words.h) tells for how long.
  // If the command's keys lie in several partitions, it is split into one command for each partition.
  static constexpr uint8_t kSplits = 2;
  // The command only reads, and gives equal replies at the same instant. So it may run once for several clients that
  // send it together.
  static constexpr uint8_t kSharesRead = 4;
  // Running the command twice would add its data twice, so it must not be retried blindly (T40).
  static constexpr uint8_t kAddsEachTime = 8;
  // The command drains a queue. It stores only data that it takes from elsewhere, or a consumer group's state, so a
  // nearly full disk still allows it.
  static constexpr uint8_t kConsumes = 16;
  static constexpr uint8_t kAllKeys = 32;       // The command concerns all keys of a database.
  static constexpr uint8_t kMetadataOnly = 64;  // The command reads no value, and doesn't count as a use of its keys.
  // The command needs the libraries of FUNCTION LOAD. The node to which the client is connected reads them for the
  // command.
  static constexpr uint8_t kNeedsLibraries = 128;

  std::string_view name;   // In lower case.
  int arity = 0;           // The number of words, including the name. -N means at least N.
  std::string_view flags;  // The flags that COMMAND shows, separated by spaces.
  KeyPlaces keys;
  Role role = Role::kNone;  // The role that the client needs in the database. From kWrite on, the command may write.
  std::string_view arguments;
  std::string_view summary;
  uint8_t traits = 0;
  // If set, kSharesRead holds only for the words that this function accepts.
  bool (*shares_read_if)(const CommandWords& words) = nullptr;

  bool Has(uint8_t trait) const { return (traits & trait) != 0; }
  bool SharesRead(const CommandWords& words) const {
    return Has(kSharesRead) && (shares_read_if == nullptr || shares_read_if(words));
  }
  // Returns whether the command may wait with these words, when it runs outside a transaction.
  bool Blocks(const CommandWords& words) const { return Has(kBlocks) && WaitTimeOf(words).has_value(); }
};

struct CommandGroup {
  std::string_view name;
  std::vector<const CommandSpec*> commands;
};

// Returns the commands that a sequencer runs. The Redis port adds those about connections and the server.
std::span<const CommandGroup> KeyCommandGroups();
// Returns the command with this name, ignoring case, or null.
const CommandSpec* FindKeyCommand(std::string_view name);

// Returns the text of the error reply if `spec` is null or the number of words is wrong, and nullopt otherwise.
std::optional<std::string> CheckWords(const CommandSpec* spec, const CommandWords& words);
// Appends the keys that the command names. `words` must have passed CheckWords.
void AppendKeys(const CommandSpec& spec, const CommandWords& words, std::vector<std::string_view>* keys);

}  // namespace henge
