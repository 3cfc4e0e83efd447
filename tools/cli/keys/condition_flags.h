// The options that make `put` and `delete` conditional.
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

  // Returns the condition that the options ask for, or nullopt if none was given. `context` is the value of --context.
  std::optional<WriteCondition> Condition(const std::string& context) const;
};

// Adds the conditional options to `command`, which must already have --context. Adds --if-absent only if `with_absent`
// is true.
void AddConditionFlags(CLI::App& command, ConditionFlags& flags, bool with_absent);

}  // namespace henge::cli
