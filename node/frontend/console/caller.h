// The caller of the console's port, and whether it is on the node's machine. Pure.
#pragma once

#include <string>

#include "absl/status/status.h"

namespace henge {

// The two ends of its connection, as IP addresses.
struct ConsoleCaller {
  std::string address;
  std::string node_address = {};

  // A connection between two equal addresses never leaves a machine, whatever these are.
  bool IsOnThisMachine() const;
};

// PERMISSION_DENIED for callers on other machines, with what to do.
absl::Status CheckOnThisMachine(const ConsoleCaller& caller);

}  // namespace henge
