// The interface through which a script reaches everything outside of Lua.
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

  // Runs a command and appends its reply. Returns false if the script must end at once.
  virtual bool Call(const CommandWords& words, RespVersion protocol, std::string* reply) = 0;
  // Returns whether the client may run the command, or nullopt if there is no such command.
  virtual std::optional<bool> Permits(std::string_view command) = 0;
  virtual uint64_t Random() = 0;
  // Refuses write commands from here on, because the running function has the flag no-writes.
  virtual void ForbidWrites() {}
};

}  // namespace henge
