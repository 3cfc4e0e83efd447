#include "core/model/messages/access_rules.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace henge {
namespace access_rules_test {

using ::testing::HasSubstr;

TEST(AccessRulesTest, ABucketsOwnRoleCountsBeforeThatOfAllBuckets) {
  const Principal alice{.name = "alice", .buckets = {{"*", Role::kWrite}, {"payroll", Role::kNone}}};
  EXPECT_EQ(alice.RoleIn("carts"), Role::kWrite);
  EXPECT_EQ(alice.RoleIn(kAllBuckets), Role::kWrite);
  EXPECT_EQ(alice.RoleIn("payroll"), Role::kNone);
  EXPECT_EQ(Principal{.name = "bob"}.RoleIn("carts"), Role::kNone);
}

TEST(AccessRulesTest, AClientIsFoundByNameOrToken) {
  const auto rules = AccessRules::Make({{.name = "alice"}, {.name = "backup", .tokens = {"old", "new"}}});
  ASSERT_TRUE(rules.ok()) << rules.status();
  EXPECT_EQ((*rules)->Named("alice")->name, "alice");
  EXPECT_EQ((*rules)->WithToken("old"), (*rules)->Named("backup"));
  EXPECT_EQ((*rules)->WithToken("new"), (*rules)->Named("backup"));
  EXPECT_EQ((*rules)->Named("mallory"), nullptr);
  EXPECT_EQ((*rules)->WithToken(""), nullptr);
}

TEST(AccessRulesTest, TwoClientsCannotBeTakenForEachOther) {
  EXPECT_THAT(
      std::string(
          AccessRules::Make({{.name = "a", .tokens = {"t"}}, {.name = "b", .tokens = {"t"}}}).status().message()),
      HasSubstr("under a and b"));
  EXPECT_FALSE(AccessRules::Make({{.name = "a"}, {.name = "a"}}).ok());
  EXPECT_FALSE(AccessRules::Make({{.name = ""}}).ok()) << "it would be whoever has no name";
}

TEST(AccessRulesTest, RolesHaveNames) {
  for (const Role role : {Role::kNone, Role::kRead, Role::kWrite, Role::kAdmin})
    EXPECT_EQ(ParseRole(NameOf(role)), role);
  EXPECT_FALSE(ParseRole("root").has_value());
}

}  // namespace access_rules_test
}  // namespace henge
