// All that a script can reach outside of Lua.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/model/messages/command_message.h"

namespace henge {

class ScriptHost {
 public:
  virtual ~ScriptHost() = default;

  // Runs a command and appends its reply. False: the script must end at once.
  virtual bool Call(const CommandWords& words, RespVersion protocol, std::string* reply) = 0;
  // Whether the client may run the command. Nothing if there is no such command.
  virtual std::optional<bool> Permits(std::string_view command) = 0;
  virtual uint64_t Random() = 0;
  // The script has turned out to be one that only reads.
  virtual void ForbidWrites() {}
};

}  // namespace henge
