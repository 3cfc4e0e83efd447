// The cluster state as commands use it: fetched and decoded.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "core/model/ring/ring.h"
#include "henge/admin.h"
#include "tools/cli/common/context.h"
#include "tools/cli/output/json.h"

namespace henge::cli {

std::vector<std::string> EndpointsOf(const Context& context);

// Of the cluster that --endpoint names. FAILED_PRECONDITION if it names nodes of two.
absl::StatusOr<Ring> FetchRing(Context& context);
absl::StatusOr<Ring> FetchRingFrom(const std::string& endpoints, const AdminOptions& options);
// The first part of --endpoint that is in another cluster than `state`; empty if there is none. The addresses of
// members are known, so only others are asked.
std::string ForeignEndpoint(const Context& context, const ClusterState& state);
// For a question that a single node answers. FAILED_PRECONDITION if --endpoint names nodes of two clusters: the user
// would see one of them, by chance.
absl::Status CheckOneCluster(Context& context);

// How many partitions each member owns, and of how many it is the first owner; in the order of the members.
struct Ownership {
  int owned = 0;
  int first = 0;
};
std::vector<Ownership> CountOwnership(const ClusterState& state);

// Returns `options` for a call at the address of a member. If that address is of no use here, as behind a load
// balancer, a node of --endpoint passes the call on. Each call that is meant for a certain member needs this.
AdminOptions ForMember(AdminOptions options, ClusterId origin, MemberId member);

// One member's report about itself.
struct MemberAnswer {
  const Member* member;  // of the state that was given
  Ownership ownership;
  absl::StatusOr<NodeStatus> status;
  // Of a member without a status, if the node that answers is too old to pass the question on: that node's name, if it
  // reaches the member. Nothing then says that the member is down.
  std::string seen_by = {};
  // Another node that has answered at the member's address. `status` is its own only if no node reaches the member.
  struct Stranger {
    std::string name;
    uint64_t cluster = 0;
  };
  std::optional<Stranger> stranger = {};

  bool is_alive() const { return status.ok() || !seen_by.empty(); }
};
// Returns whether a node's status says that it reaches `member`.
bool ReachesMember(const NodeStatus& status, MemberId member);
// Asks all members at once: a member that hangs costs the others no time. In the order of the members.
std::vector<MemberAnswer> AskMembers(const ClusterState& state, const AdminOptions& options);

// How many hints the node keeps, for all other members.
uint64_t HintsOf(const NodeStatus& status);

// The node's figures whose names begin with `prefix`: by name and labels, as Prometheus writes them.
Json FiguresJson(const NodeStatus& status, std::string_view prefix);

Json ReapingWaitJson(const ReapingWaitView& wait);

// "33.3 %"
std::string Percent(double part, double whole);

}  // namespace henge::cli
