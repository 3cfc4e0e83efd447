// Seeds of the whole simulator as part of the default suite. Correct code has no violation and repeats exactly, and
// each planted bug is found by its checker.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdio>
#include <set>
#include <string>

#include "tests/sim/search/bug_habitat.h"
#include "tests/sim/world.h"

namespace henge::sim {
namespace seeds_test {

std::string Show(const RunResult& result) {
  std::string text = "seed " + std::to_string(result.seed);
  for (const Violation& v : result.violations) text += "\n  " + v.invariant + ": " + v.what;
  return text;
}

// Seeds that were chosen for what happens in them stay as they were.
void LeaveLaterOptionsOut(WorldOptions* options) {
  options->updates.clients = 0;
  options->clocks_apart = Duration(0);
  options->open_files_max = -1;
}

TEST(SeedsTest, CorrectClustersAreCleanUnderFaults) {
  uint64_t acked = 0, lww_acked = 0, crashes = 0, partitions = 0, images = 0, siblings = 0, by_hints = 0;
  uint64_t restores = 0, restores_aside = 0, expiring = 0;
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    const RunResult result = RunWorld(WorldOptions::FromSeed(seed));
    EXPECT_TRUE(result.violations.empty()) << Show(result);
    acked += result.acked, lww_acked += result.lww_acked, crashes += result.crashes, partitions += result.partitions;
    images += result.images_inspected, siblings += result.siblings_seen, by_hints += result.acked_by_hints;
    restores_aside += result.backups.aside;
    restores += result.backups.restored, expiring += result.expiring_acked;
  }
  // A clean sweep proves nothing unless it reached these situations.
  EXPECT_GT(acked, 2000u);
  EXPECT_GT(lww_acked, 200u);
  EXPECT_GT(crashes, 30u);
  EXPECT_GT(partitions, 30u);
  EXPECT_GT(images, 30u);
  EXPECT_GT(siblings, 300u);
  EXPECT_GT(by_hints, 5u) << "no quorum leaned on a fallback";
  EXPECT_GT(restores, 0u);
  EXPECT_GT(restores_aside, 0u);
  EXPECT_GT(expiring, 50u);
}

// Seeds that once showed a violation, each for its own reason:
//   2438 (I1): a delete without a context, repeated by the network after its ack, covered a later write;
//   2518, 2710, 3850, 3941 (I17): a planted sync failure hit the first sync of a start;
//   3914 (I8): a client wrote on the context of its own blind write;
//   4335, 6447, 8794, 9849 (I2): a request that the network repeated was refused the second time, while the first ran;
//   1960, 5950, 6758, 8942 (I4): a blind write's context covered a delete that its client had never seen, and the
//   checker assumed that the client knew what that delete had covered;
//   2561 (I7): two coordinators minted one put, and one version came after the other was replaced, which P8 allows;
//   4687 (I15): each change of the cluster state doubled the pause before hints for a full disk were tried again;
//   749 (I4): a node with an empty disk made a write, and then forgot what that write had replaced;
//   971 (I1): a delete without a context hung at one owner, was made by another, and then covered later writes;
//   549 (a crash): a retried write that was found, and needed one copy, ended before it was sent to the others;
//   246 (I5): a node that had lost data refused to read a version that it had to make again.
TEST(SeedsTest, SeedsOfFormerViolationsAreClean) {
  for (uint64_t seed : {246,  549,  749,  971,  1960, 2438, 2518, 2561, 2710, 3850,
                        3914, 3941, 4335, 4687, 5950, 6447, 6758, 8794, 8942, 9849}) {
    WorldOptions options = WorldOptions::FromSeed(seed);
    if (seed != 246) options.workload.expiring = 0;  // as it was then
    LeaveLaterOptionsOut(&options);
    const RunResult result = RunWorld(options);
    EXPECT_TRUE(result.violations.empty()) << Show(result);
  }
}

// A put is acknowledged although a delete has replaced it before its batch was committed.
TEST(SeedsTest, I12AVersionThatNoStoreHasShownIsDurableByItsDot) {
  const RunResult result = RunWorld(WorldOptions::FromSeed(636));
  EXPECT_TRUE(result.violations.empty()) << Show(result);
}

// Leaves out the shops, whose clients would give the seed another history.
RunResult RunPlainWrites(uint64_t seed) {
  WorldOptions options = WorldOptions::FromSeed(seed, Profile::kPlainWrites);
  options.shops = false;
  return RunWorld(options);
}

// In a last-writer-wins bucket, a conditional put lost against the retry of the value that it had read (I53).
TEST(SeedsTest, P65AConditionalPutPassesTheStampOfARetry) {
  const RunResult result = RunPlainWrites(247);
  EXPECT_TRUE(result.violations.empty()) << Show(result);
}

// A put was forwarded over a new connection, without a time limit, and replaced a put that came after its ack (I53).
TEST(SeedsTest, P8APutWithoutATimeLimitIsNotForwardedLate) {
  const RunResult result = RunPlainWrites(57);
  EXPECT_TRUE(result.violations.empty()) << Show(result);
}

// A node found its disk to be an old copy while the cluster state was at version 1, and reported a lost partition (I5).
TEST(SeedsTest, AnOldCopyBeforeTheStoresAreBoundIsNoLoss) {
  const RunResult result = RunWorld(WorldOptions::FromSeed(1227));
  EXPECT_TRUE(result.violations.empty()) << Show(result);
}

// An old disk has a hint for a partition of which it has no record, and that its node has got since (I7).
TEST(SeedsTest, P24AHintOnAnOldDiskBringsNoErasedValueBack) {
  const RunResult result = RunWorld(WorldOptions::FromSeed(289));
  EXPECT_TRUE(result.violations.empty()) << Show(result);
}

// A restarted node took each record of a table that it had not opened yet for a broken one (I5).
TEST(SeedsTest, SeedsWithTablesThatAreNotOpenAreClean) {
  for (uint64_t seed : {29, 60}) {
    const WorldOptions options = WorldOptions::FromSeed(seed);
    ASSERT_GT(options.open_files_max, 0);
    const RunResult result = RunWorld(options);
    EXPECT_TRUE(result.violations.empty()) << Show(result);
  }
}

TEST(SeedsTest, TwoRunsOfOneSeedHaveOneFingerprint) {
  std::set<uint64_t> fingerprints;
  for (uint64_t seed = 200; seed < 206; ++seed) {
    const uint64_t first = RunWorld(WorldOptions::FromSeed(seed)).fingerprint;
    EXPECT_EQ(first, RunWorld(WorldOptions::FromSeed(seed)).fingerprint) << "seed " << seed;
    fingerprints.insert(first);
  }
  EXPECT_EQ(fingerprints.size(), 6u) << "different seeds are different runs";
}

// The first seed in which `bug` violates `invariant`; 0 if none does. Runs at most `runs` seeds that can show the bug.
uint64_t FirstSeed(PlantedBug bug, const std::string& invariant, uint64_t runs, uint64_t after = 0,
                   Profile profile = Profile::kDrawn) {
  uint64_t run = 0;
  for (uint64_t seed = after + 1; run < runs; ++seed) {
    WorldOptions options = WorldOptions::FromSeed(seed, profile);
    if (!CanShow(bug, profile, options)) continue;
    LeaveLaterOptionsOut(&options);
    if (bug != PlantedBug::kForgetExpiries) options.workload.expiring = 0;  // only takes time
    ++run;
    options.bug = bug;
    const RunResult result = RunWorld(options);
    for (const Violation& v : result.violations) {
      if (v.invariant != invariant) continue;
      std::printf("%s: found in seed %lu, run %lu: %s\n", invariant.c_str(), seed, run, v.what.c_str());
      return seed;
    }
  }
  return 0;
}

TEST(PlantedBugTest, I12AcksBeforeTheCommitAreFound) {
  EXPECT_NE(FirstSeed(PlantedBug::kAckBeforeCommit, "I12", 15), 0u);
}

TEST(PlantedBugTest, I1ADroppedSiblingIsFound) { EXPECT_NE(FirstSeed(PlantedBug::kDropSibling, "I1", 15), 0u); }

TEST(PlantedBugTest, I12ForgottenWritesAreFound) { EXPECT_NE(FirstSeed(PlantedBug::kForgetWrites, "I12", 10), 0u); }

TEST(PlantedBugTest, P44APutOverAnUnequalRecordIsFound) {
  EXPECT_NE(FirstSeed(PlantedBug::kIgnoredRoots, "P44", 15), 0u);
}

// P3: a process that reuses its last lifetime mints dots again that it had minted and lost.
TEST(PlantedBugTest, I5AReusedLifetimeIsFound) { EXPECT_NE(FirstSeed(PlantedBug::kReuseLifetime, "I5", 60), 0u); }

TEST(PlantedBugTest, I12SyncsThatDoNothingAreFound) {
  EXPECT_NE(FirstSeed(PlantedBug::kSyncDoesNothing, "I12", 15), 0u);
}

// P10.
TEST(PlantedBugTest, I12AFallbackThatIsToldAsAnOwnerIsFound) {
  EXPECT_NE(FirstSeed(PlantedBug::kFallbackAsPrimary, "I12", 40), 0u);
}

// H14.
TEST(PlantedBugTest, I12StrictWritesThatCountFallbacksAreFound) {
  EXPECT_NE(FirstSeed(PlantedBug::kSloppyStrictWrites, "I12", 60), 0u);
}

TEST(PlantedBugTest, I20StrictWritesThatCountFallbacksAreFound) {
  EXPECT_NE(FirstSeed(PlantedBug::kSloppyStrictWrites, "I20", 100), 0u);
}

// H26, P14.
TEST(PlantedBugTest, I20StrictReadsThatCountFallbacksAreFound) {
  EXPECT_NE(FirstSeed(PlantedBug::kSloppyStrictReads, "I20", 100), 0u);
}

TEST(PlantedBugTest, I9StrictSessionsThatAreSloppyAreFound) {
  EXPECT_NE(FirstSeed(PlantedBug::kSloppyStrictReads, "I9", 100), 0u);
}

// P41.
TEST(PlantedBugTest, I6TouchesThatReviveAreFound) { EXPECT_NE(FirstSeed(PlantedBug::kRevivingTouches, "I6", 60), 0u); }

// H23.
TEST(PlantedBugTest, I26ForgottenExpiriesAreFound) { EXPECT_NE(FirstSeed(PlantedBug::kForgetExpiries, "I26", 15), 0u); }

// P18.
TEST(PlantedBugTest, I15HintsThatGoBeforeTheirTargetHasThemAreFound) {
  EXPECT_NE(FirstSeed(PlantedBug::kAckBeforePeer, "I15", 40), 0u);
}

// P16.
TEST(PlantedBugTest, I15HintsThatReplaceEachOtherAreFound) {
  EXPECT_NE(FirstSeed(PlantedBug::kOverwritingHints, "I15", 40), 0u);
}

TEST(PlantedBugTest, I15HintsThatWereNeverStoredAreFound) {
  EXPECT_NE(FirstSeed(PlantedBug::kForgetHints, "I15", 40), 0u);
}

// H20.
TEST(PlantedBugTest, I15HintsWhoseDeliveryDoesNotBeginAgainAreFoundByTheirAge) {
  EXPECT_NE(FirstSeed(PlantedBug::kPassHintsOver, "I15", 40), 0u);
}

// P20, H22.
TEST(PlantedBugTest, I7ReapingWithoutAProofIsFound) { EXPECT_NE(FirstSeed(PlantedBug::kReapUnproved, "I7", 200), 0u); }

// P21, H4: a hint from before the delete outlasts it. The owners refuse that hint, and no read counts it (P24).
TEST(PlantedBugTest, I15ReapingOneStepEarlyIsFound) { EXPECT_NE(FirstSeed(PlantedBug::kReapEarly, "I15", 60), 0u); }

// P22, P24, H6. Only in runs in which a disk goes back to an old copy.
TEST(PlantedBugTest, I7AFloorThatIsForgottenIsFound) {
  uint64_t found = 0;
  for (uint64_t seed = 1; seed <= 200 && found == 0; ++seed) {
    if (WorldOptions::FromSeed(seed).faults.old_disk) found = FirstSeed(PlantedBug::kForgetFloor, "I7", 1, seed - 1);
  }
  EXPECT_NE(found, 0u);
}

// P42, H55: values come back that were deleted, and erased, since the backup.
TEST(PlantedBugTest, I7RestoresThatIgnoreReapingAreFound) {
  EXPECT_NE(FirstSeed(PlantedBug::kFreshRestores, "I7", 40), 0u);
}

// Values come back that were replaced since the backup. The reads before and after the restore tell it.
TEST(PlantedBugTest, I1RestoresThatDoNotMergeAreFound) {
  EXPECT_NE(FirstSeed(PlantedBug::kUnmergedRestores, "I1", 20), 0u);
}

// P42: owners refuse the copies where records have been erased, and the new bucket lacks them.
TEST(PlantedBugTest, I25RestoresIntoANewBucketThatLoseValuesAreFound) {
  EXPECT_NE(FirstSeed(PlantedBug::kStaleCopies, "I25", 20), 0u);
}

// Parts are missing, and nobody asks which partitions had too few copies.
TEST(PlantedBugTest, I25BackupsThatLackWritesAreFound) {
  EXPECT_NE(FirstSeed(PlantedBug::kThinBackups, "I25", 40), 0u);
}

// H25.
TEST(PlantedBugTest, I6RepairsThatOverwriteAreFound) {
  EXPECT_NE(FirstSeed(PlantedBug::kOverwritingRepair, "I6", 40), 0u);
}

// P25, P26, H35.
TEST(PlantedBugTest, I14AMoveThatWaitsForNobodyIsFound) {
  EXPECT_NE(FirstSeed(PlantedBug::kHastyMoves, "I14", 20, 0, Profile::kChurn), 0u);
}

// P28: a former holder deletes what it has not sent.
TEST(PlantedBugTest, P28RecordsThatGoBeforeTheOwnersHaveThemAreFound) {
  EXPECT_NE(FirstSeed(PlantedBug::kDropUnsent, "P28", 100, 0, Profile::kChurn), 0u);
}

// A seed with churn takes up to 20 s in the quick build, so these three searches begin at a seed that shows their bug.
// If a change moves it, the test prints the new one.
TEST(PlantedBugTest, P45ATableThatReplacesRecordsIsFound) {
  EXPECT_NE(FirstSeed(PlantedBug::kOverwritingTables, "I6", 60, 164, Profile::kChurn), 0u);
}

TEST(PlantedBugTest, P45ATableThatBringsAReapedKeyBackIsFound) {
  EXPECT_NE(FirstSeed(PlantedBug::kRevivingTables, "I1", 60, 8, Profile::kChurn), 0u);
}

TEST(PlantedBugTest, P46ADropAfterThePartitionsReturnIsFound) {
  EXPECT_NE(FirstSeed(PlantedBug::kLateDrops, "P46", 60, 3, Profile::kChurn), 0u);
}

TEST(PlantedBugTest, P47ALeafThatVouchesForAnyRecordIsFound) {
  EXPECT_NE(FirstSeed(PlantedBug::kEqualLeaves, "I9", 100), 0u);
}

// If one owner forgets a delete, the others usually restore it. One seed in fifty shows the undone delete, and this
// range has some of them.
TEST(PlantedBugTest, I7DeletesThatAreUndoneAreFound) {
  EXPECT_NE(FirstSeed(PlantedBug::kForgetTombstones, "I7", 90, 240), 0u);
}

}  // namespace seeds_test
}  // namespace henge::sim
