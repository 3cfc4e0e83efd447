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

#include "core/model/messages/blocking_words.h"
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
  // The traits.
  static constexpr uint8_t kBlocks = 1;        // it may wait; WaitTimeOf (blocking_words.h) tells for how long
  static constexpr uint8_t kSplits = 2;        // into a command for each partition, if its keys lie apart
  static constexpr uint8_t kSharesRead = 4;    // two runs at one instant have equal replies, and no other effect
  static constexpr uint8_t kAddsEachTime = 8;  // a second run would add to the first (T40)
  // It stores only what it has taken elsewhere, or the state of a consumer group. So it works on a nearly full disk.
  static constexpr uint8_t kConsumes = 16;
  static constexpr uint8_t kAllKeys = 32;          // it is about all keys of a database
  static constexpr uint8_t kMetadataOnly = 64;     // it needs no value, and counts as no use of its keys
  static constexpr uint8_t kNeedsLibraries = 128;  // of functions, which the client's node reads

  std::string_view name;   // in lower case
  int arity = 0;           // the number of words; negative: at least so many
  std::string_view flags;  // as COMMAND shows them, with spaces between
  KeyPlaces keys;
  Role role = Role::kNone;  // that the client needs in the database; from kWrite on, the command may write
  std::string_view arguments;
  std::string_view summary;
  uint8_t traits = 0;
  // If it is set, kSharesRead holds only for the words that it accepts.
  bool (*shares_read_if)(const CommandWords& words) = nullptr;

  bool Has(uint8_t trait) const { return (traits & trait) != 0; }
  bool SharesRead(const CommandWords& words) const {
    return Has(kSharesRead) && (shares_read_if == nullptr || shares_read_if(words));
  }
  // Whether it waits with these words, outside a transaction.
  bool Blocks(const CommandWords& words) const { return Has(kBlocks) && WaitTimeOf(words).has_value(); }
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
