#include "tests/sim/cluster/planted_bug.h"

#include <utility>

#include "tests/sim/checkers/monitor.h"

namespace henge::sim {
namespace {

constexpr std::pair<const char*, PlantedBug> kBugs[] = {
    {"ack-before-commit", PlantedBug::kAckBeforeCommit},
    {"drop-sibling", PlantedBug::kDropSibling},
    {"forget-writes", PlantedBug::kForgetWrites},
    {"stale-leaf", PlantedBug::kStaleLeaf},
    {"reuse-lifetime", PlantedBug::kReuseLifetime},
    {"sync-does-nothing", PlantedBug::kSyncDoesNothing},
    {"forget-votes", PlantedBug::kForgetVotes},
    {"forget-states", PlantedBug::kForgetStates},
    {"forget-dead", PlantedBug::kForgetDead},
    {"fallback-as-primary", PlantedBug::kFallbackAsPrimary},
    {"sloppy-strict-writes", PlantedBug::kSloppyStrictWrites},
    {"sloppy-strict-reads", PlantedBug::kSloppyStrictReads},
    {"ack-before-peer", PlantedBug::kAckBeforePeer},
    {"overwriting-repair", PlantedBug::kOverwritingRepair},
    {"forget-tombstones", PlantedBug::kForgetTombstones},
    {"overwriting-hints", PlantedBug::kOverwritingHints},
    {"forget-hints", PlantedBug::kForgetHints},
    {"hasty-refusals", PlantedBug::kHastyRefusals},
    {"reap-unproved", PlantedBug::kReapUnproved},
    {"reviving-touches", PlantedBug::kRevivingTouches},
    {"reap-early", PlantedBug::kReapEarly},
    {"forget-floor", PlantedBug::kForgetFloor},
    {"fresh-restores", PlantedBug::kFreshRestores},
    {"unmerged-restores", PlantedBug::kUnmergedRestores},
    {"stale-copies", PlantedBug::kStaleCopies},
    {"thin-backups", PlantedBug::kThinBackups},
    {"pass-hints-over", PlantedBug::kPassHintsOver},
    {"forget-levels", PlantedBug::kForgetLevels},
    {"forget-expiries", PlantedBug::kForgetExpiries},
    {"overreaching-ranges", PlantedBug::kOverreachingRanges},
    {"live-only-ranges", PlantedBug::kLiveOnlyRanges},
    {"hasty-moves", PlantedBug::kHastyMoves},
    {"ungathered-copies", PlantedBug::kUngatheredCopies},
    {"drop-unsent", PlantedBug::kDropUnsent},
    {"shared-leases", PlantedBug::kSharedLeases},
    {"one-round-replaces", PlantedBug::kOneRoundReplaces},
    {"late-replaces", PlantedBug::kLateReplaces},
    {"forgotten-attempts", PlantedBug::kForgottenAttempts},
    {"unnumbered-retries", PlantedBug::kUnnumberedRetries},
    {"earlier-acks", PlantedBug::kEarlierAcks},
    {"false-refusals", PlantedBug::kFalseRefusals},
    {"ownerless-deletes", PlantedBug::kOwnerlessDeletes},
    {"empty-receipts", PlantedBug::kEmptyReceipts},
    {"ignored-roots", PlantedBug::kIgnoredRoots},
    {"equal-leaves", PlantedBug::kEqualLeaves},
    {"overwriting-tables", PlantedBug::kOverwritingTables},
    {"reviving-tables", PlantedBug::kRevivingTables},
    {"late-drops", PlantedBug::kLateDrops},
    {"ignored-promises", PlantedBug::kIgnoredPromises},
    {"unasked-promises", PlantedBug::kUnaskedPromises},
    {"no-takeover", PlantedBug::kNoTakeover},
    {"unconfirmed-reads", PlantedBug::kUnconfirmedReads},
    {"lists-granted-whole", PlantedBug::kListsGrantedWhole},
    {"no-first-read", PlantedBug::kNoFirstRead},
    {"no-rewrite", PlantedBug::kNoRewrite},
    {"amnesiac-votes", PlantedBug::kAmnesiacVotes},
    {"one-list-votes", PlantedBug::kOneListVotes},
    {"forgotten-jobs", PlantedBug::kForgottenJobs},
    {"torn-batches", PlantedBug::kTornBatches},
    {"applied-at-once", PlantedBug::kAppliedAtOnce},
    {"unapplied-batches", PlantedBug::kUnappliedBatches},
    {"adopt-own", PlantedBug::kAdoptOwn},
    {"no-opening", PlantedBug::kNoOpening},
    {"misnamed-batches", PlantedBug::kMisnamedBatches},
    {"hasty-alone", PlantedBug::kHastyAlone},
    {"unjoined-heads", PlantedBug::kUnjoinedHeads},
    {"stale-pages", PlantedBug::kStalePages},
    {"headless-pages", PlantedBug::kHeadlessPages},
    {"forgotten-removals", PlantedBug::kForgottenRemovals},
    {"forgotten-clears", PlantedBug::kForgottenClears},
    {"forgotten-field-times", PlantedBug::kForgottenFieldTimes},
    {"uncopied-changes", PlantedBug::kUncopiedChanges},
    {"unfenced-copies", PlantedBug::kUnfencedCopies},
    {"fixed-timeouts", PlantedBug::kFixedTimeouts},
    {"ignored-departures", PlantedBug::kIgnoredDepartures},
    {"uncut-backups", PlantedBug::kUncutBackups},
    {"minority-hits", PlantedBug::kMinorityHits},
    {"late-batches", PlantedBug::kLateBatches},
    {"local-deletes", PlantedBug::kLocalDeletes},
    {"local-flushes", PlantedBug::kLocalFlushes},
    {"blind-patches", PlantedBug::kBlindPatches},
    {"hasty-reports", PlantedBug::kHastyReports},
    {"unstamped-messages", PlantedBug::kUnstampedMessages},
    {"unsought-messages", PlantedBug::kUnsoughtMessages},
    {"lost-signals", PlantedBug::kLostSignals},
    {"unnoticed-gaps", PlantedBug::kUnnoticedGaps},
    {"repeated-writes", PlantedBug::kRepeatedWrites},
    {"shared-locks", PlantedBug::kSharedLocks},
    {"early-expiry", PlantedBug::kEarlyExpiry},
    {"torn-transactions", PlantedBug::kTornTransactions},
    {"torn-reads", PlantedBug::kTornReads},
    {"recounted-retries", PlantedBug::kRecountedRetries},
    {"misnamed-items", PlantedBug::kMisnamedItems},
    {"empty-listings", PlantedBug::kEmptyListings},
    {"late-range-deletes", PlantedBug::kLateRangeDeletes},
    {"unbounded-ranges", PlantedBug::kUnboundedRanges},
    {"forgotten-claims", PlantedBug::kForgottenClaims},
};

}  // namespace

EngineBug EngineBugOf(PlantedBug bug) {
  switch (bug) {
    case PlantedBug::kAckBeforeCommit:
      return EngineBug::kAckBeforeCommit;
    case PlantedBug::kDropSibling:
      return EngineBug::kDropSibling;
    case PlantedBug::kForgetWrites:
      return EngineBug::kForgetWrites;
    case PlantedBug::kForgetVotes:
      return EngineBug::kForgetVotes;
    case PlantedBug::kForgetStates:
      return EngineBug::kForgetStates;
    case PlantedBug::kStaleLeaf:
      return EngineBug::kStaleLeaf;
    case PlantedBug::kForgetTombstones:
      return EngineBug::kForgetTombstones;
    case PlantedBug::kForgetLevels:
      return EngineBug::kForgetLevels;
    case PlantedBug::kForgetExpiries:
      return EngineBug::kForgetExpiries;
    case PlantedBug::kIgnoredRoots:
      return EngineBug::kIgnoredRoots;
    case PlantedBug::kEqualLeaves:
      return EngineBug::kEqualLeaves;
    case PlantedBug::kOverwritingTables:
      return EngineBug::kOverwritingTables;
    case PlantedBug::kRevivingTables:
      return EngineBug::kRevivingTables;
    case PlantedBug::kLateDrops:
      return EngineBug::kLateDrops;
    default:
      return EngineBug::kNone;
  }
}

PlantedBug ParsePlantedBug(const std::string& name) {
  for (const auto& [known, bug] : kBugs) {
    if (name == known) return bug;
  }
  return PlantedBug::kNone;
}

std::string PlantedBugNames() {
  std::string names;
  for (const auto& [name, bug] : kBugs) names.append(names.empty() ? "" : " ").append(name);
  return names;
}

}  // namespace henge::sim
