// On whole nodes, an owner stalls while it holds the lease on a key, and both other owners want the lease next (P43).
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "core/model/quorum/key_leases.h"
#include "tests/sim/cluster/scene.h"

namespace henge::sim {
namespace lease_rivals_test {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;

ClientRequest CreateIfAbsent(const Scene& s, const std::string& key) {
  ClientRequest request = s.RequestOf(ClientOp::kPut, key, "v", {.strict = true, .patience = seconds(10)});
  request.if_unchanged = true;
  request.patient = true;
  return request;
}

// Each rival grants the lease to itself while it waits for the stalled owner, and so blocks the other rival.
TEST(LeaseRivalsTest, P43OneOfThemGetsTheLeaseSoonAfterItsEnd) {
  constexpr int kRounds = 30;
  int waits_for_lease = 0;
  for (int round = 0; round < kRounds; ++round) {
    Scene s({.seed = static_cast<uint64_t>(round), .nodes = 3});
    s.Run(seconds(5));
    const std::string key = "k" + std::to_string(round);
    const std::vector<int> owners = s.Owners(key);
    s.Send(owners[0], CreateIfAbsent(s, key));
    s.Run(microseconds(200 + 30 * round));
    s.node(owners[0]).Pause();
    s.Run(milliseconds(5));

    const auto begun = s.scheduler().now();
    s.Send(owners[1], CreateIfAbsent(s, key));
    const ClientReply reply = s.Call(owners[2], CreateIfAbsent(s, key), seconds(10));
    const auto took = std::chrono::duration_cast<milliseconds>(s.scheduler().now() - begun);
    EXPECT_TRUE(reply.status.ok() || absl::IsAborted(reply.status)) << key << ": " << reply.status;
    EXPECT_LT(took, kLeaseTime + milliseconds(600)) << key;
    if (took > kLeaseTime / 2) ++waits_for_lease;
    EXPECT_EQ(s.Troubles(), std::vector<std::string>());
  }
  EXPECT_GT(waits_for_lease, kRounds / 4) << "the owner must stall while it has the lease";
}

}  // namespace lease_rivals_test
}  // namespace henge::sim
