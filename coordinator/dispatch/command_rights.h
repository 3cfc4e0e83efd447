// The rights of a CommandRequest's client. Its buckets are known only as its commands run, so the door can't decide
// beforehand.
//
// Made by the door, and owned by the request; any thread.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "core/model/messages/access_rules.h"

namespace henge {

class CommandRights {
 public:
  virtual ~CommandRights() = default;

  virtual Role RoleIn(std::string_view bucket) const = 0;
  // The audit log hears of each denial, and of each use of Role::kAdmin.
  virtual absl::Status Check(const Need& need) const = 0;
};

}  // namespace henge
