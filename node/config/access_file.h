// The access file: TOML that says who may do what on a node.
//
//   [alice]                                # the common name of a client's certificate
//   buckets = { carts = "write", orders = "read" }
//
//   [backup]
//   tokens = ["sha256:..."]                # from `henge access token backup`
//   buckets = { "*" = "read" }
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "core/model/messages/access_rules.h"

namespace henge {

// INVALID_ARGUMENT with the line for whatever is not as above. `path` is for the message.
absl::StatusOr<AccessRulesPtr> ParseAccessFile(const std::string& text, const std::string& path);

}  // namespace henge
