// H32: each side of a cut orders the members of the other side to leave. At most one side can decide that, and nobody
// takes over the partitions of a member that doesn't answer.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "membership/topology/topology_changes.h"
#include "tests/sim/cluster/scene.h"

namespace henge::sim {
namespace hazards_topology_test {

using std::chrono::minutes;
using std::chrono::seconds;
using Values = std::vector<std::string>;

// Cuts the first `few` members off from the others, and lets each side order all members of the other side to leave.
// Returns the results by member.
std::map<int, absl::Status> LetEachOtherLeave(Scene& s, int few) {
  for (int a = 1; a <= few; ++a) {
    for (int b = few + 1; b <= s.size(); ++b) s.CutBoth(a, b);
  }
  const auto results = std::make_shared<std::map<int, absl::Status>>();
  for (int member = 1; member <= s.size(); ++member) {
    const int of_other_side = member <= few ? few + 1 : 1;
    const auto note = [results, member](const absl::StatusOr<StateVersion>& made) {
      (*results)[member] = made.status();
    };
    s.node(of_other_side).ChangeState(LetLeave(absl::StrCat("n", member)), seconds(3), note);
  }
  EXPECT_TRUE(s.Until([&] { return static_cast<int>(results->size()) == s.size(); }, seconds(20)));
  return *results;
}

int OwnedBy(const Ring& ring, int member) {
  const auto& owners = ring.state().owners;
  const MemberId id(static_cast<uint32_t>(member));
  return static_cast<int>(std::count_if(owners.begin(), owners.end(), [id](const auto& o) { return IsListed(o, id); }));
}

TEST(HazardTest, H32OnlyTheLargerSideDecidesAndNoWriteOfEitherIsLost) {
  constexpr int kKeys = 20;
  Scene s({.nodes = 5, .replicas = 2});
  Values contexts;
  for (int i = 0; i < kKeys; ++i) {
    const ClientReply put = s.Put(1 + i % 5, absl::StrCat("k", i), "old", {.quorum = 2});
    ASSERT_TRUE(put.status.ok()) << put.status;
    contexts.push_back(put.context);
  }
  for (const auto& [member, ordered] : LetEachOtherLeave(s, 2)) {
    EXPECT_EQ(ordered.code(), member <= 2 ? absl::StatusCode::kOk : absl::StatusCode::kUnavailable) << "n" << member;
  }
  const RingPtr before = s.node(3).node().ring();
  const absl::Status committed = s.Change(3, CommitPlan(*PlanTopology(before->state()), false));
  ASSERT_TRUE(committed.ok()) << committed;
  // Both sides go on, also with keys of which they have no owner.
  for (int i = 0; i < kKeys; ++i) {
    const Ask ask{.context = contexts[i], .quorum = 2, .patience = seconds(10)};
    const ClientReply few = s.Put(1 + i % 2, absl::StrCat("k", i), "few", ask);
    const ClientReply many = s.Put(3 + i % 3, absl::StrCat("k", i), "many", ask);
    ASSERT_TRUE(few.status.ok()) << few.status;
    ASSERT_TRUE(many.status.ok()) << many.status;
  }
  s.Run(seconds(20));
  for (int member : {1, 2}) {
    EXPECT_EQ(OwnedBy(*s.node(3).node().ring(), member), OwnedBy(*before, member)) << "n" << member;
  }

  s.Heal();
  const auto have_left = [&s] {
    return s.node(3).node().ring()->state().members.size() == 3 && s.node(1).node().left() && s.node(2).node().left();
  };
  ASSERT_TRUE(s.Until(have_left, minutes(5)));
  for (int left : {1, 2}) s.node(left).PowerLoss();
  ASSERT_TRUE(s.Until([&s] { return s.Hints() == 0; }, minutes(2)));
  for (int i = 0; i < kKeys; ++i) {
    Values values = s.Get(3 + i % 3, absl::StrCat("k", i), {.quorum = 2, .strict = true}).values;
    std::sort(values.begin(), values.end());
    EXPECT_EQ(values, (Values{"few", "many"})) << "k" << i;
  }
  EXPECT_EQ(s.Troubles(), Values());
}

TEST(HazardTest, H32OfTwoEqualSidesNoneLetsTheOtherLeave) {
  Scene s({.nodes = 4});
  for (const auto& [member, ordered] : LetEachOtherLeave(s, 2)) {
    EXPECT_TRUE(absl::IsUnavailable(ordered)) << "n" << member << ": " << ordered;
  }
  s.Heal();
  s.Run(seconds(20));
  for (int node = 1; node <= 4; ++node) {
    const RingPtr ring = s.node(node).node().ring();
    for (const Member& member : ring->state().members) {
      EXPECT_EQ(member.status, MemberStatus::kMember) << member.name << " at n" << node;
    }
  }
  EXPECT_EQ(s.Troubles(), Values());
}

}  // namespace hazards_topology_test
}  // namespace henge::sim
