// CommandRights holds the access rights of a CommandRequest's client. The request's buckets become known only as its
// commands run, so the node's request gate (the class Door) can't check the rights in advance.
//
// The Door creates this object, and the request owns it. Any thread may use it.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "core/model/messages/access_rules.h"

namespace henge {

class CommandRights {
 public:
  virtual ~CommandRights() = default;

  virtual Role RoleIn(std::string_view bucket) const = 0;
  // Returns OK if the client has the role that `need` names. The audit log records each denial, and each use of
  // Role::kAdmin.
  virtual absl::Status Check(const Need& need) const = 0;
};

}  // namespace henge
