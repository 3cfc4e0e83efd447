// henge cluster autoscale: adds and removes nodes by a policy.
#pragma once

#include <string>

#include "tools/bench/command_line.h"
#include "tools/cli/common/context.h"

namespace henge::cli {

// The options as they were given; empty texts weren't.
struct AutoscaleFlags {
  std::string cpu, requests, disk, p99;
  std::string hysteresis, interval, window, cool_down, scale_timeout;
  std::string name_prefix;
  uint32_t nodes_min = 0;
  uint32_t nodes_max = 0;
  std::string scale_command;
  std::string state_file;
  bool dry_run = false;
  bool clear = false;
  bool remove_last = false;
  std::string cores;

  bool operator==(const AutoscaleFlags&) const = default;
};

// `flags` outlives `command`.
void AddAutoscaleOptions(CLI::App& command, AutoscaleFlags* flags);
// Ends only with --dry-run, --clear or an error.
ExitCode RunAutoscale(Context& context, const AutoscaleFlags& flags);

}  // namespace henge::cli
