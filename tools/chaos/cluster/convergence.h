// Asks the nodes of a cluster whether it has converged.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "henge/admin.h"
#include "henge/tls.h"

namespace henge::chaos {

// Names the first condition that does not hold; empty if all hold. Every node serves, is connected with every other one
// and believes it alive. No hint from before `since` is pending, and no replica is recovering. Since `since`, every
// tree was compared with every peer's, without a difference. `henge wait-converged` asks for the last condition.
std::string Missing(const std::vector<std::string>& client_addresses, std::chrono::steady_clock::time_point since,
                    const TlsOptions& tls = {});

// Asks until all conditions hold. At `limit`, returns DEADLINE_EXCEEDED with the one that does not.
absl::Status AwaitConverged(const std::vector<std::string>& client_addresses,
                            std::chrono::steady_clock::time_point since, std::chrono::steady_clock::time_point limit,
                            const TlsOptions& tls = {});

// Has the nodes compare their records until each holds all that was written before this call. Clients may go on
// writing.
absl::Status AwaitCaughtUp(const std::vector<std::string>& client_addresses, std::chrono::steady_clock::duration time,
                           const TlsOptions& tls);

// Until the first members have bound their stores. Buckets can be made from then on.
absl::Status AwaitFormed(const std::vector<std::string>& client_addresses, const TlsOptions& tls);
// Until no node has a deleted or expired record left. No client writes any more.
absl::Status AwaitErased(const std::vector<std::string>& client_addresses, std::chrono::steady_clock::duration time,
                         const TlsOptions& tls);

// Asks until `missing` returns an empty text. After `time`, returns DEADLINE_EXCEEDED with the last one.
absl::Status AwaitCondition(std::chrono::steady_clock::duration time, const std::function<std::string()>& missing);
// The same for the status of each node.
absl::Status AwaitNodes(const std::vector<std::string>& client_addresses, std::chrono::steady_clock::duration time,
                        const TlsOptions& tls, const std::function<std::string(const NodeStatus&)>& missing);

}  // namespace henge::chaos
