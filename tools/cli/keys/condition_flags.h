// The options by which put and delete become conditional.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "henge/client.h"
#include "tools/bench/command_line.h"

namespace henge::cli {

struct ConditionFlags {
  bool absent = false;
  bool unchanged = false;
  std::optional<uint64_t> version;
  std::optional<std::string> value;

  // None if no option was given. `context` is that of --context.
  std::optional<WriteCondition> Condition(const std::string& context) const;
};

// Call it after the command has its option --context. `with_absent`: also add --if-absent.
void AddConditionFlags(CLI::App& command, ConditionFlags& flags, bool with_absent);

}  // namespace henge::cli
