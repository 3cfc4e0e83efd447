// P25 to P28: a move loses no write and shows none only for a while, whatever is interleaved. The model also finds what
// happens without each of the rules.
#include "tests/unit/membership/move_model.h"

#include <gtest/gtest.h>

#include <cstdio>

namespace henge::move_test {
namespace move_model_test {

const std::vector<uint32_t> kAbc = {1, 2, 3}, kAbd = {1, 2, 4}, kBcd = {2, 3, 4}, kAb = {1, 2}, kCd = {3, 4};

Exploration Run(const char* name, const Scenario& scenario) {
  const Exploration found = Explore(scenario);
  std::printf("%-44s %8zu states%s%s\n", name, found.states, found.counterexample.empty() ? "" : ": ",
              found.counterexample.c_str());
  return found;
}

void ExpectSafe(const char* name, const Scenario& scenario) {
  const Exploration found = Run(name, scenario);
  EXPECT_EQ(found.counterexample, "") << name;
  EXPECT_TRUE(found.complete) << name;
  EXPECT_TRUE(found.settled) << name << ": no history ends its move";
}

TEST(MoveModelTest, P25TwoMovesKeepEveryWrite) {
  ExpectSafe("W 2, R 2", {.before = kAbc, .plans = {kAbd, kBcd}});
  ExpectSafe("W 1, R 3", {.before = kAbc, .plans = {kAbd}, .write_quorum = 1, .read_quorum = 3});
  ExpectSafe("W 3, R 1", {.before = kAbc, .plans = {kAbd}, .write_quorum = 3, .read_quorum = 1});
  ExpectSafe("all owners change", {.before = kAb, .plans = {kCd, kAb}, .write_quorum = 1, .read_quorum = 2});
}

TEST(MoveModelTest, P25AMoveMayTurnBackAnywhere) {
  ExpectSafe("turns back", {.before = kAbc, .plans = {kAbd}, .aborts = 2});
  ExpectSafe("all owners change, turns back", {.before = kAb, .plans = {kCd}, .read_quorum = 1, .aborts = 1});
}

TEST(MoveModelTest, P27AReadNeverShowsLessThanOneBeforeIt) {
  ExpectSafe("a write that is never acknowledged", {.before = kAbc, .plans = {kAbd}, .acks = false});
  ExpectSafe("the same, all owners change", {.before = kAb, .plans = {kCd}, .read_quorum = 1, .acks = false});
}

TEST(MoveModelTest, P15ANodeLosesItsDiskDuringAMove) {
  ExpectSafe("a disk is lost", {.before = kAbc, .plans = {kAbd}, .wipes = 1});
}

TEST(MoveModelTest, ANodeReturnsToAnOldDiskDuringAMove) {
  ExpectSafe("the new owner returns to its first disk", {.before = kAbc, .plans = {kAbd}, .rolled_back = 4});
  // Reads can't tell that an owner's disk is old, whether its partition moves or not. No write is lost by it.
  ExpectSafe("an owner returns to its first disk",
             {.before = kAbc, .plans = {kAbd}, .read_quorum = 0, .rolled_back = 1});
}

// The partition goes to D, and returns to C or turns back.
const Scenario kReturns{.before = kAbc, .plans = {kAbd, kAbc}, .tables = true};
const Scenario kReturnsToReads{
    .before = kAbc, .plans = {kAbd, kAbc}, .write_quorum = 3, .read_quorum = 1, .tables = true};
const Scenario kMovesAgain{.before = kAbc, .plans = {kAbd, kAbd}, .read_quorum = 0, .aborts = 1, .tables = true};

TEST(MoveModelTest, P45TablesAndDropsMayComeLate) {
  ExpectSafe("tables, the partition returns", kReturns);
  ExpectSafe("the same with W 3, R 1", kReturnsToReads);
  ExpectSafe("tables, it turns back and moves again", kMovesAgain);
}

void ExpectFound(const char* name, Scenario scenario, Plant plant) {
  scenario.plant = plant;
  EXPECT_NE(Run(name, scenario).counterexample, "") << name;
}

TEST(MoveModelTest, EachRuleHasItsCounterexample) {
  const Scenario usual{.before = kAbc, .plans = {kAbd}};
  ExpectFound("P25, no barrier", usual, Plant::kNoBarrier);
  ExpectFound("P25, reads and writes change together", usual, Plant::kOneFlip);
  ExpectFound("P26, copied before the barrier", usual, Plant::kCopiesAtOnce);
  ExpectFound("P26, compared with two of three", {.before = kAbc, .plans = {kAbd}, .write_quorum = 1, .read_quorum = 3},
              Plant::kCopiesOfQuorum);
  ExpectFound("P27, a quorum of the owners only", usual, Plant::kOneQuorum);
  ExpectFound("P27, a read leaves nothing with the others", {.before = kAbc, .plans = {kAbd}, .acks = false},
              Plant::kReadsStayHere);
  ExpectFound("P45, a table replaces a write", kReturns, Plant::kOverwritingTables);
  ExpectFound("P45, a page from before a reaping", kMovesAgain, Plant::kStaleTables);
  ExpectFound("P46, dropped after its return", kReturnsToReads, Plant::kLateDrops);
}

}  // namespace move_model_test
}  // namespace henge::move_test
