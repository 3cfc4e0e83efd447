// I57 under drawn faults: correct clusters are clean, and the checker finds a bug that is planted in each rule.
// `henge-sim --profile messages --seed N --verbose` shows the log of a seed.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <string>

#include "absl/strings/match.h"
#include "tests/sim/messages/messages.h"

namespace henge::sim::message_seeds_test {

bool SomeSeedShows(PlantedBug bug, const std::string& what, uint64_t first_seed) {
  const auto shows = [&what](const Violation& found) { return absl::StrContains(found.what, what); };
  for (uint64_t seed = first_seed; seed < first_seed + 100; ++seed) {
    if (std::ranges::any_of(RunMessages(MessagesPlan::FromSeed(seed, bug)).violations, shows)) return true;
  }
  return false;
}

TEST(MessageSeedsTest, CorrectClustersAreClean) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    const RunResult result = RunMessages(MessagesPlan::FromSeed(seed));
    for (const Violation& v : result.violations) ADD_FAILURE() << seed << ": " << v.invariant << ": " << v.what;
    EXPECT_GT(result.acked, result.mutations / 2) << seed;
  }
}

// In these seeds a message is repeated to a node that was skipped before its subscriber came: by a replica, and twice
// by a sequencer that was frozen.
TEST(MessageSeedsTest, ANewSubscriberGetsNoOldMessageOutOfOrder) {
  for (const uint64_t seed : {47, 188, 408}) {
    const RunResult result = RunMessages(MessagesPlan::FromSeed(seed));
    for (const Violation& v : result.violations) ADD_FAILURE() << seed << ": " << v.invariant << ": " << v.what;
  }
}

// A node hands over later messages than one for which it has found no replica, and is then frozen.
TEST(MessageSeedsTest, AReplicaSendsNoPlainMessageAheadOfOneThatNobodyKept) {
  const RunResult result = RunMessages(MessagesPlan::FromSeed(676));
  for (const Violation& v : result.violations) ADD_FAILURE() << v.invariant << ": " << v.what;
}

// The network delivers a cache's job twice. One copy runs, and the other goes on to a sequencer that has missed it.
TEST(MessageSeedsTest, ADuplicateOfACachesJobDoesNotRunAtTheNextSequencer) {
  const RunResult result = RunMessages(MessagesPlan::FromSeed(57));
  for (const Violation& v : result.violations) ADD_FAILURE() << v.invariant << ": " << v.what;
}

TEST(MessageSeedsTest, T65HastyReportsAreFound) { EXPECT_TRUE(SomeSeedShows(PlantedBug::kHastyReports, "lacks", 2)); }

TEST(MessageSeedsTest, T65UnstampedMessagesAreFound) {
  EXPECT_TRUE(SomeSeedShows(PlantedBug::kUnstampedMessages, "twice", 1));
}

TEST(MessageSeedsTest, T66UnsoughtMessagesAreFound) {
  EXPECT_TRUE(SomeSeedShows(PlantedBug::kUnsoughtMessages, "out of order", 5));
}

}  // namespace henge::sim::message_seeds_test
