#include "node/shards/first_start.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "node/shards/identity.h"
#include "tests/unit/replica/fake_store_engine.h"

namespace henge {
namespace first_start_test {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;
using namespace coordinator_test;
using node_test::FakeStoreEngine;

class FirstStartTest : public ::testing::Test {
 protected:
  static FirstStart Cluster() { return {"founders", 3, {{"n1", "h1:1", "h1:2", "east"}, {"n2", "h2:1", "h2:2", ""}}}; }

  std::string RefusalOf(FirstStart configured) {
    const absl::Status status = CheckFirstStart(store_, random_, &configured);
    EXPECT_EQ(status.code(), absl::StatusCode::kFailedPrecondition) << status;
    return std::string(status.message());
  }

  ManualClock clock_;
  ManualLoop loop_{clock_};
  FakeStoreEngine store_{loop_, StoreId(7)};
  CountingRandom random_{5};
};

TEST_F(FirstStartTest, EachDifferenceIsNamedWithBothValues) {
  FirstStart first = Cluster();
  ASSERT_TRUE(CheckFirstStart(store_, random_, &first).ok());
  ASSERT_TRUE(KeepFirstStart(store_, first).ok());
  std::swap(first.members[0], first.members[1]);
  EXPECT_TRUE(CheckFirstStart(store_, random_, &first).ok()) << "the order of the members means nothing";

  FirstStart other = Cluster();
  other.replicas = 2;
  EXPECT_TRUE(CheckFirstStart(store_, random_, &other).ok()) << "the setting counts only at the first start";
  EXPECT_EQ(other.replicas, 3u) << "the cluster id is a hash of the first one";
  other = Cluster();
  other.token = "secret";
  const std::string refusal = RefusalOf(other);
  EXPECT_THAT(refusal, HasSubstr("another one: cluster_token is another one than in the data."));
  EXPECT_THAT(refusal, AllOf(Not(HasSubstr("secret")), Not(HasSubstr("founders")))) << "tokens are secrets";
  other = Cluster();
  other.members.push_back({"n3", "h3:1", "h3:2", ""});
  EXPECT_THAT(RefusalOf(other), HasSubstr("another one: the members are n1, n2, n3, and n1, n2 in the data."));
  other = Cluster();
  other.members[0].zone = "";
  EXPECT_THAT(RefusalOf(other), HasSubstr("the zone of n1 is not set, and east in the data"));
  other.members[0].zone = "west";
  EXPECT_THAT(RefusalOf(other), HasSubstr("use 'henge cluster zone n1 west', then plan and commit"));
}

TEST_F(FirstStartTest, MembersMayMove) {
  FirstStart first = Cluster();
  ASSERT_TRUE(KeepFirstStart(store_, first).ok());
  first.members[1].peer_address = "h9:2";
  ASSERT_TRUE(CheckFirstStart(store_, random_, &first).ok());
  EXPECT_EQ(first.members[1].peer_address, "h2:2") << "the cluster id depends on the first address";
}

TEST_F(FirstStartTest, ASingleNodeKeepsTheTokenThatWasDrawn) {
  FirstStart single{"", 3, {{.name = "n1"}}};
  ASSERT_TRUE(CheckFirstStart(store_, random_, &single).ok());
  EXPECT_FALSE(single.token.empty());
  ASSERT_TRUE(KeepFirstStart(store_, single).ok());
  FirstStart again{"", 3, {{.name = "n1"}}};
  ASSERT_TRUE(CheckFirstStart(store_, random_, &again).ok());
  EXPECT_EQ(again.token, single.token);
}

TEST_F(FirstStartTest, DataWithATokenIsNotGivenAnother) {
  FirstStart first = Cluster();
  ASSERT_TRUE(KeepFirstStart(store_, first).ok());
  first.token = "";
  EXPECT_THAT(RefusalOf(first), HasSubstr("cluster_token is not set, and the data has one"));
  EXPECT_FALSE(store_.ReadMeta(kSingleTokenNote)->has_value()) << "nothing was changed";
}

}  // namespace first_start_test
}  // namespace henge
