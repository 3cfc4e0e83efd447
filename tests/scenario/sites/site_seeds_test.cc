// Random runs with two and three sites, and the bugs that their checkers must find.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "absl/strings/str_replace.h"
#include "tests/sim/sites/forced_world.h"
#include "tests/sim/sites/serial_world.h"
#include "tests/sim/sites/site_bugs.h"
#include "tests/sim/sites/site_world.h"

namespace henge::sim::site_seeds_test {

constexpr uint64_t kSeedsToFindMax = 30;
// The seeds from this one on were chosen for their histories, which further clients would change.
constexpr uint64_t kFirstChosenSeed = 1000;

class SiteSeedsTest : public ::testing::TestWithParam<uint64_t> {};

TEST_P(SiteSeedsTest, AllSitesKeepTheirPromises) {
  SitePlan plan = PlanOfSeed(GetParam());
  if (GetParam() >= kFirstChosenSeed) plan.has_orders = false;
  const SiteRun run = RunSites(plan);
  for (const Violation& found : run.violations)
    ADD_FAILURE() << found.invariant << ": " << found.what << "\n" << Describe(plan);
  EXPECT_GT(run.acks, 0U);
}

INSTANTIATE_TEST_SUITE_P(Few, SiteSeedsTest, ::testing::Range<uint64_t>(1, 5));
INSTANTIATE_TEST_SUITE_P(Many, SiteSeedsTest, ::testing::Range<uint64_t>(5, 25));
// In this seed a standby site compares a partition with a third site, while it applies a snapshot that arrived in
// several parts (S32).
INSTANTIATE_TEST_SUITE_P(Relay, SiteSeedsTest, ::testing::Values<uint64_t>(1031));
// In this seed an upgrade switches the sites to sending consistent snapshots, after one site has offered records and
// before it sends them (S6).
INSTANTIATE_TEST_SUITE_P(Upgrade, SiteSeedsTest, ::testing::Values<uint64_t>(1727));
// In this seed a partition moves, and brings a deleted key with concurrent versions to the node that must erase the
// key's tombstones (S26).
INSTANTIATE_TEST_SUITE_P(Move, SiteSeedsTest, ::testing::Values<uint64_t>(1134));

class StorySeedsTest : public ::testing::TestWithParam<uint64_t> {
 protected:
  static void ExpectClean(const SitePlan& plan) {
    const SiteRun run = RunSites(plan);
    for (const Violation& found : run.violations)
      ADD_FAILURE() << found.invariant << ": " << found.what << "\n" << Describe(plan);
    EXPECT_GT(run.checks, 50U);
  }
};

TEST_P(StorySeedsTest, I54CommandsThatDoNotOverlapHaveTheRepliesOfOneRedis) {
  ExpectClean(SerialPlanOfSeed(GetParam()));
}

TEST_P(StorySeedsTest, I55AForcedHomeLosesNoCountJobOrEntry) { ExpectClean(ForcedPlanOfSeed(GetParam())); }

INSTANTIATE_TEST_SUITE_P(Few, StorySeedsTest, ::testing::Range<uint64_t>(1, 5));
INSTANTIATE_TEST_SUITE_P(Many, StorySeedsTest, ::testing::Range<uint64_t>(5, 25));

TEST(SiteReplayTest, TwoRunsOfOneSeedAreEqual) {
  EXPECT_EQ(RunSites(PlanOfSeed(2)).fingerprint, RunSites(PlanOfSeed(2)).fingerprint);
}

TEST(SiteOrdersTest, I58APageThatShowsHalfATransactionOfAnotherSiteIsFound) {
  for (uint64_t seed = 1; seed <= kSeedsToFindMax; ++seed) {
    SitePlan plan = HabitatOf(SiteBug::kUnstagedCuts, seed);
    plan.has_orders = true;
    if (std::ranges::count(RunSites(plan).violations, "I58", &Violation::invariant) == 0) continue;
    plan.bug = SiteBug::kNone;
    for (const Violation& found : RunSites(plan).violations) ADD_FAILURE() << found.invariant << ": " << found.what;
    return;
  }
  FAIL() << "no seed shows it";
}

class SitePlantedTest : public ::testing::TestWithParam<size_t> {};

TEST_P(SitePlantedTest, ItsCheckerFindsItAndNothingWithoutIt) {
  const SiteBugRow& row = SiteBugs()[GetParam()];
  for (uint64_t seed = 1; seed <= kSeedsToFindMax; ++seed) {
    SitePlan plan = HabitatOf(row.bug, seed);
    if (std::ranges::count(RunSites(plan).violations, row.invariant, &Violation::invariant) == 0) continue;
    plan.bug = SiteBug::kNone;
    for (const Violation& found : RunSites(plan).violations) ADD_FAILURE() << found.invariant << ": " << found.what;
    return;
  }
  FAIL() << "no seed shows a violation of " << row.invariant;
}

INSTANTIATE_TEST_SUITE_P(Rules, SitePlantedTest, ::testing::Range<size_t>(0, SiteBugs().size()), [](const auto& one) {
  return absl::StrReplaceAll(std::string(SiteBugs()[one.param].name), {{"-", "_"}});
});

}  // namespace henge::sim::site_seeds_test
