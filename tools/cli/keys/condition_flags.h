// The options by which put and delete become conditional in a linearizable bucket.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "henge/client.h"
#include "tools/bench/command_line.h"

namespace henge::cli {

struct ConditionFlags {
  bool absent = false;
  std::optional<uint64_t> version;
  std::optional<std::string> value;

  // None if no option was given.
  std::optional<WriteCondition> Condition() const;
};

// Call it after the command has its option --context. `with_absent`: also add --if-absent.
void AddConditionFlags(CLI::App& command, ConditionFlags& flags, bool with_absent);

}  // namespace henge::cli
