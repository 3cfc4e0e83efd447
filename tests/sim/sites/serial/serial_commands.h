// Draws random commands for one client's history: all types, with expiries of keys and fields (I54).
//
// SerialWorld owns the generator. All expiries are absolute times, so no reply depends on when its command runs.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/model/messages/command_message.h"
#include "tests/sim/seams/sim_random.h"

namespace henge::sim {

// All keys have this hash tag and so share a slot. A command may therefore name two keys even in a bucket that is
// spread over many partitions.
inline constexpr char kSerialTag[] = "{user}";

struct SerialCommand {
  CommandWords words;
  std::vector<std::string> keys;
};

class SerialCommands {
 public:
  // Chooses a random subset of the key kinds and their commands, so that the chosen commands interact often.
  explicit SerialCommands(SimRandom random);

  // Returns a few commands that belong together. No new expiry is before `earliest_ms`.
  std::vector<SerialCommand> Draw(int64_t earliest_ms);
  // Returns the keys that commands may name now.
  std::vector<std::string> Keys() const;
  // Stops using `key`, whose value the test no longer knows. A key with a new name takes its place.
  void Retire(const std::string& key);
  bool IsRetired(const std::string& key) const;

 private:
  // Returns a random key of `kind`, or of any kind for '*'.
  std::string DrawKey(char kind);
  std::string DrawWord(char placeholder, int64_t earliest_ms);

  SimRandom random_;
  std::string kinds_;                               // The kinds of keys in use, one letter each.
  std::map<char, std::vector<std::string>> lines_;  // The command lines in use, by the kind of their key.
  const uint64_t members_;
  const uint64_t any_kind_rarity_;          // One command in this many applies to keys of any kind, as DEL does.
  std::map<std::string, int> generations_;  // The current suffix of each key name. Retire() increments it.
  uint64_t entries_ = 0;                    // Counts the entries of all streams, to generate their ids.
};

}  // namespace henge::sim
