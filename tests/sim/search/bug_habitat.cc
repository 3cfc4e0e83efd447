#include "tests/sim/search/bug_habitat.h"

#include <algorithm>

#include "tests/sim/orders/planted_orders.h"

namespace henge::sim {
namespace {

constexpr PlantedBug kBugsOfPlainWrites[] = {PlantedBug::kOneRoundReplaces,  PlantedBug::kLateReplaces,
                                             PlantedBug::kOwnerlessDeletes,  PlantedBug::kEmptyReceipts,
                                             PlantedBug::kForgottenAttempts, PlantedBug::kUnnumberedRetries,
                                             PlantedBug::kEarlierAcks,       PlantedBug::kFalseRefusals};

}  // namespace

Profile ProfileFor(PlantedBug bug) {
  if (std::ranges::count(kBugsOfPlainWrites, bug) > 0) return Profile::kPlainWrites;
  using enum PlantedBug;
  if (IsBugOfShops(bug)) return bug <= kEmptyListings ? Profile::kTyped : Profile::kRanges;
  switch (bug) {
    case kUnfencedCopies:
    case kFixedTimeouts:
    case kIgnoredDepartures:
    case kUncutBackups:
      return Profile::kEverything;
    case kHastyReports:
    case kUnstampedMessages:
    case kUnsoughtMessages:
      return Profile::kMessages;
    case kHastyMoves:
    case kUngatheredCopies:
    case kDropUnsent:
    case kOverwritingTables:
    case kRevivingTables:
    case kLateDrops:
      return Profile::kChurn;
    case kSharedLeases:
      return Profile::kUpdates;
    case kOverreachingRanges:
    case kLiveOnlyRanges:
      return Profile::kRanges;
    case kUnaskedPromises:
    case kNoTakeover:
    case kNoRewrite:
    case kAmnesiacVotes:
    case kOneListVotes:
    case kLostSignals:
    case kUnnoticedGaps:
    case kRepeatedWrites:
    case kSharedLocks:
    case kEarlyExpiry:
      return Profile::kLinearizable;
    case kIgnoredPromises:
    case kUnconfirmedReads:
    case kListsGrantedWhole:
    case kNoFirstRead:
    case kForgottenJobs:
    case kTornBatches:
    case kAppliedAtOnce:
    case kUnappliedBatches:
    case kAdoptOwn:
    case kNoOpening:
    case kMisnamedBatches:
    case kHastyAlone:
    case kUnjoinedHeads:
      return Profile::kTyped;
    case kStalePages:
    case kHeadlessPages:
    case kForgottenRemovals:
    case kForgottenClears:
      return Profile::kCollections;
    case kForgottenFieldTimes:
    case kUncopiedChanges:
      return Profile::kSwaps;
    case kMinorityHits:
    case kLateBatches:
    case kLocalDeletes:
    case kLocalFlushes:
    case kBlindPatches:
      return Profile::kCaches;
    default:
      return Profile::kDrawn;
  }
}

bool CanShow(PlantedBug bug, Profile profile, const WorldOptions& options) {
  if (profile == Profile::kDrawn && options.Moves()) return false;
  switch (bug) {
    case PlantedBug::kSloppyStrictReads:
    case PlantedBug::kSloppyStrictWrites:  // Both bugs need a fallback: a node besides the three owners.
      return options.strict.clients > 0 && options.nodes > 3 && options.faults.partitions;
    case PlantedBug::kFreshRestores:
    case PlantedBug::kStaleCopies:
      return options.backups > 0 && options.workload.deletes > 0;
    case PlantedBug::kUnmergedRestores:
      return options.backups > 0 && !options.faults.wipe;
    // With five nodes, a backup may lack all three owners of a partition and still have two nodes' data.
    case PlantedBug::kThinBackups:
      return options.backups > 0 && !options.faults.wipe && options.nodes == 5;
    // The nodes' memory keeps the right expiries, so the bug shows only after all nodes lose power.
    case PlantedBug::kForgetExpiries:
      return options.workload.expiring > 0 && options.workload.touches == 0 && options.blackout_at_rest;
    case PlantedBug::kReapUnproved:
      return options.workload.deletes > 0 && options.faults.partitions && options.faults.events > 3;
    case PlantedBug::kRevivingTables:
      return options.workload.deletes > 0;
    case PlantedBug::kForgetFloor:
      return options.faults.old_disk;
    case PlantedBug::kForgetLevels:
      return options.faults.releases;
    case PlantedBug::kForgetStates:
      return options.state.changes > 0;
    case PlantedBug::kAppliedAtOnce:
    case PlantedBug::kAdoptOwn:
      return options.replicas > 2 && options.typed.blackouts > 0 && !options.Moves();
    case PlantedBug::kUngatheredCopies:
      return options.topology.changes_replicas;
    case PlantedBug::kOneListVotes:
      return options.Moves();
    case PlantedBug::kUnaskedPromises:
      return options.replicas > 2 && options.sequenced.splits && !options.Moves();
    default:
      return profile < Profile::kLinearizable || (options.replicas > 2 && !options.Moves());
  }
}

}  // namespace henge::sim
