// Draws the commands of one client's history: all types, with expiries of keys and fields (I54).
//
// A plain value, owned by the serial world. All expiries are points in time, so no reply depends on when it is made.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/model/messages/command_message.h"
#include "tests/sim/seams/sim_random.h"

namespace henge::sim {

// All keys have this hash tag, so a command may name two of them in a spread bucket, too.
inline constexpr char kSerialTag[] = "{user}";

struct SerialCommand {
  CommandWords words;
  std::vector<std::string> keys;
};

class SerialCommands {
 public:
  // Each history has only some kinds of keys and some of their commands, so that these meet often.
  explicit SerialCommands(SimRandom random);

  // Returns a few commands that belong together. No new expiry is before `earliest_ms`.
  std::vector<SerialCommand> Draw(int64_t earliest_ms);
  // Returns the keys that commands may name now.
  std::vector<std::string> Keys() const;
  // Gives up a key whose value is no longer known. A new name takes its place.
  void Retire(const std::string& key);
  bool IsRetired(const std::string& key) const;

 private:
  // Returns one of the keys of the kind, or of any kind.
  std::string DrawKey(char kind);
  std::string DrawWord(char placeholder, int64_t earliest_ms);

  SimRandom random_;
  std::string kinds_;                               // the first letters of the keys in use
  std::map<char, std::vector<std::string>> lines_;  // the commands in use, by the kind of their key
  const uint64_t members_;
  const uint64_t any_kind_rarity_;          // one command in so many is one for keys of all kinds, such as DEL
  std::map<std::string, int> generations_;  // of each key's stem
  uint64_t entries_ = 0;                    // of all streams, for their ids
};

}  // namespace henge::sim
