#include "tools/autoscale/policy.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <string>

namespace henge::autoscale {
namespace policy_test {

using std::chrono::seconds;
using ::testing::HasSubstr;

std::string RefusalOf(const std::function<void(Policy*)>& change) {
  Policy policy{.cpu = 0.6, .nodes_min = 3, .nodes_max = 5};
  change(&policy);
  return std::string(CheckPolicy(policy).message());
}

TEST(PolicyTest, ASensiblePolicyIsAccepted) {
  EXPECT_EQ(RefusalOf([](Policy*) {}), "");
  EXPECT_EQ(RefusalOf([](Policy* policy) { policy->nodes_min = 5; }), "");
  EXPECT_EQ(RefusalOf([](Policy* policy) { policy->nodes_min = 0; }), "");
}

TEST(PolicyTest, APolicyThatContradictsItselfIsRefusedWithTheReason) {
  EXPECT_THAT(RefusalOf([](Policy* policy) { policy->cpu.reset(); }), HasSubstr("there is no target"));
  EXPECT_THAT(RefusalOf([](Policy* policy) { policy->cpu = 1.2; }), HasSubstr("--cpu must be above 0 %"));
  EXPECT_THAT(RefusalOf([](Policy* policy) { policy->cpu = 1; }), HasSubstr("below 100 %"));
  EXPECT_THAT(RefusalOf([](Policy* policy) { policy->disk = 0; }), HasSubstr("--disk must be above 0 %"));
  EXPECT_THAT(RefusalOf([](Policy* policy) { policy->requests = 0; }), HasSubstr("--requests must be above 0"));
  EXPECT_THAT(RefusalOf([](Policy* policy) { policy->nodes_max = 0; }), HasSubstr("--nodes-max is missing"));
  EXPECT_THAT(RefusalOf([](Policy* policy) { policy->nodes_min = 6; }),
              HasSubstr("--nodes-min 6 is above --nodes-max 5"));
  EXPECT_THAT(RefusalOf([](Policy* policy) { policy->hysteresis = 0; }), HasSubstr("come and go at the same load"));
  EXPECT_THAT(RefusalOf([](Policy* policy) { policy->hysteresis = 1; }), HasSubstr("none would ever go"));
  EXPECT_THAT(RefusalOf([](Policy* policy) { policy->window = seconds(5); }),
              HasSubstr("--window is shorter than --interval"));
  EXPECT_THAT(RefusalOf([](Policy* policy) { policy->window = std::chrono::hours(24); }),
              HasSubstr("--window holds more than 1000 looks"));
  EXPECT_THAT(RefusalOf([](Policy* policy) { policy->patience = seconds(5); }),
              HasSubstr("--scale-timeout is shorter than --interval"));
}

TEST(PolicyTest, EveryReplicaNeedsANode) {
  Policy policy{.cpu = 0.6, .nodes_min = 2, .nodes_max = 5};
  EXPECT_THAT(std::string(CheckPolicyFor(policy, 3).message()),
              HasSubstr("--nodes-min 2 is below the 3 replicas of each key"));
  EXPECT_TRUE(CheckPolicyFor(policy, 2).ok());
  policy = {.cpu = 0.6, .nodes_max = 2};
  EXPECT_THAT(std::string(CheckPolicyFor(policy, 3).message()), HasSubstr("--nodes-max 2 is below"));
}

}  // namespace policy_test
}  // namespace henge::autoscale
