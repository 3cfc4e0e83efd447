// How `henge chaos` reaches a `henge demo`: a socket in the demo's directory, which only its user may enter. Each
// connection carries one JSON document in each direction.
#pragma once

#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "platform/os/file_descriptor.h"
#include "tools/chaos/cluster/sandbox.h"
#include "tools/cli/output/json.h"

namespace henge::cli {

inline constexpr char kDemoPrefix[] = "henge-demo-";

// `endpoints` tell this demo from others.
absl::StatusOr<FileDescriptor> ListenForOrders(const chaos::Sandbox& demo, const std::string& endpoints);
// For a listener that is readable.
void ServeOrder(const FileDescriptor& listener, const std::function<absl::StatusOr<Json>(const Json&)>& obey);

// To this user's demo that has all of `endpoints`; if they are empty, to the only one.
absl::StatusOr<Json> SendOrder(const std::string& endpoints, const Json& order);

}  // namespace henge::cli
