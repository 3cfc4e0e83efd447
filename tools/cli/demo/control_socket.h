// The socket through which `henge chaos` reaches a `henge demo`. It lies in the demo's directory, which only the demo's
// user may enter. Each connection carries one JSON document in each direction.
#pragma once

#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "platform/os/file_descriptor.h"
#include "tools/chaos/cluster/sandbox.h"
#include "tools/cli/output/json.h"

namespace henge::cli {

inline constexpr char kDemoPrefix[] = "henge-demo-";

// Opens the demo's control socket. `endpoints` distinguish this demo from others.
absl::StatusOr<FileDescriptor> ListenForOrders(const chaos::Sandbox& demo, const std::string& endpoints);
// Accepts one connection, passes the JSON request on it to `obey`, and sends the reply. `listener` must be readable.
void ServeOrder(const FileDescriptor& listener, const std::function<absl::StatusOr<Json>(const Json&)>& obey);

// Sends the request `order` to a running `henge demo` of this user, and returns the reply. It picks the demo that
// serves all of `endpoints`. If `endpoints` is empty, the user must have exactly one demo.
absl::StatusOr<Json> SendOrder(const std::string& endpoints, const Json& order);

}  // namespace henge::cli
