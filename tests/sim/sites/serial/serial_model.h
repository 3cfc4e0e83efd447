// Models a single Redis server in memory, without any replication, to give the expected replies (I54). The model runs
// the node's own command handlers, which the differential tests compare with a real Redis.
//
// SerialWorld owns the model.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/model/messages/resp_value.h"
#include "redis/command_runner.h"
#include "tools/cli/replay/replay_keyspace.h"

namespace henge::sim {

class SerialModel {
 public:
  struct Expiry {
    std::string field;  // Empty for the expiry of the key itself.
    int64_t at_ms = 0;
  };

  // Removes what has expired by `now_ms`, and then runs the command.
  RespValue Run(const CommandWords& words, int64_t now_ms);
  // Returns the expiries of the key and its fields, including those that have passed since the last command.
  std::vector<Expiry> ExpiriesOf(const std::string& key);
  // Returns commands that together read all of the key.
  std::vector<CommandWords> ReadsOf(const std::string& key, int64_t now_ms);

 private:
  void RemoveExpired(int64_t now_ms);

  cli::ReplayKeyspace keys_;
  CommandRunner runner_;
};

// Returns the reply as text. Elements whose order Redis leaves open are sorted.
std::string ShowSerialReply(const CommandWords& command, const RespValue& reply);

}  // namespace henge::sim
