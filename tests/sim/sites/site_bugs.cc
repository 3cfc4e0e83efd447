#include "tests/sim/sites/site_bugs.h"

#include <array>

#include "tests/sim/sites/forced_world.h"
#include "tests/sim/sites/serial_world.h"

namespace henge::sim {
namespace {

constexpr auto kSiteBugRows = std::to_array<SiteBugRow>({
    {SiteBug::kMinterOnly, "minter-only", "I43"},
    {SiteBug::kAckByKey, "ack-by-key", "I43"},
    {SiteBug::kReceiptByKey, "receipt-by-key", "I43"},
    {SiteBug::kEarlyAck, "early-ack", "I43"},
    {SiteBug::kDropOverflow, "drop-overflow", "I41"},
    {SiteBug::kSilentCopy, "silent-copy", "I41"},
    {SiteBug::kEcho, "echo", "I41"},
    {SiteBug::kNeverJournalLink, "never-journal-link", "I43"},
    {SiteBug::kNoWalk, "no-walk", "I41"},
    {SiteBug::kUnannouncedLoss, "unannounced-loss", "I41"},
    {SiteBug::kOwnProof, "own-proof", "I41"},
    {SiteBug::kNoFloor, "no-floor", "I42"},
    {SiteBug::kLateStamp, "late-stamp", "I42"},
    {SiteBug::kRawForward, "raw-forward", "I42"},
    {SiteBug::kLocalStamp, "local-stamp", "I42"},
    {SiteBug::kNoBehind, "no-behind", "I42"},
    {SiteBug::kDeafToRemoval, "deaf-to-removal", "I42"},
    {SiteBug::kOwnEras, "own-eras", "I42"},
    {SiteBug::kNoFlush, "no-flush", "I42"},
    {SiteBug::kMintJoins, "mint-joins", "I41"},
    {SiteBug::kNobodyJoins, "nobody-joins", "I45"},
    {SiteBug::kHeadless, "headless", "I41"},
    {SiteBug::kStaleIndex, "stale-index", "I41"},
    {SiteBug::kEarlyRelease, "early-release", "I41"},
    {SiteBug::kUnerasedRelease, "unerased-release", "I41"},
    {SiteBug::kCountWriters, "count-writers", "I45"},
    {SiteBug::kEagerExpiry, "eager-expiry", "S28"},
    {SiteBug::kIdleDelete, "idle-delete", "I42"},
    {SiteBug::kTwoHomes, "two-homes", "I46"},
    {SiteBug::kEarlyServing, "early-serving", "S21"},
    {SiteBug::kUnstagedCuts, "unstaged-cuts", "I51"},
    {SiteBug::kUnorderedCuts, "unordered-cuts", "I51"},
    {SiteBug::kNewestWins, "newest-wins", "I52"},
    {SiteBug::kGuessedLives, "guessed-lives", "I54"},
    {SiteBug::kPassedEntries, "passed-entries", "I55"},
    {SiteBug::kEqualIds, "equal-ids", "I55"},
    {SiteBug::kEagerFields, "eager-fields", "I55"},
    {SiteBug::kTornRelay, "torn-relay", "I51"},
    {SiteBug::kBlindListing, "blind-listing", "I51"},
});

void ShapeForJournalBug(SitePlan* plan) {
  using enum SiteFault;
  plan->works = {SiteWork::kValues};
  plan->faults = {kSplit, kCrash, kSplit, kCrash};
  const SiteBug bug = plan->bug;
  if (bug == SiteBug::kReceiptByKey) plan->faults.assign(12, kCrash);
  if (bug == SiteBug::kEcho) plan->faults.clear();
  if (bug == SiteBug::kDropOverflow) plan->faults = {kAbsence};
  if (bug == SiteBug::kSilentCopy) {
    plan->nodes = {1, 1};
    plan->faults = {kAbsence, kGrowth, kAbsence, kGrowth};
  }
  if (bug == SiteBug::kNoWalk) {
    plan->nodes = {1, 1, 1};
    plan->faults.assign(8, kSplit);
    plan->fate = SiteFate::kLost;
  }
  if (bug == SiteBug::kUnannouncedLoss) {
    plan->copies_max = 1;
    plan->faults = {kCheck, kWipe};
  }
}

void ShapeForReapingBug(SitePlan* plan) {
  plan->works = {SiteWork::kValues, SiteWork::kStrings};
  plan->wan.late_copy = 0.2;
  if (plan->bug == SiteBug::kLocalStamp || plan->bug == SiteBug::kNoBehind) {
    plan->works.push_back(SiteWork::kOwn);
    plan->wan.late_copy = 0;
    plan->duration *= 2;
    plan->fate = SiteFate::kOldDisks;
    plan->fated = 1;
  }
  if (plan->bug == SiteBug::kDeafToRemoval) {
    plan->nodes = {1, 1, 1};
    plan->fate = SiteFate::kOutcast;
  }
}

void ShapeForTypedBug(SitePlan* plan) {
  using enum SiteBug;
  const SiteBug bug = plan->bug;
  plan->nodes = {1, 1};
  plan->works = {SiteWork::kCounts, SiteWork::kMembers, SiteWork::kStrings};
  plan->faults.assign(bug == kNoFlush ? 8 : 4, bug == kNoFlush ? SiteFault::kStall : SiteFault::kSplit);
  plan->ends_tenures = bug == kOwnEras || bug == kNoFlush;
  if (plan->ends_tenures) plan->works = {SiteWork::kCounts, SiteWork::kOwn};
  // These bugs show only with the behaviour of an old release: records travel between sites one by one, and a counter's
  // notes of its resets stay until the counter is compacted.
  plan->begins_old = bug == kHeadless || bug == kEarlyRelease || bug == kUnerasedRelease || bug == kCountWriters;
  plan->has_bank = bug == kUnstagedCuts || bug == kUnorderedCuts;
  if (plan->has_bank) plan->wan.reorder = 0.1;
  if (bug == kUnstagedCuts) plan->cut_part_bytes = 512;
  if (bug == kNewestWins) plan->merges = 40;
  if (bug == kEarlyRelease) plan->pause *= 20;
  if (bug == kEagerExpiry) plan->faults = {SiteFault::kAbsence};
  if (bug == kCountWriters) {
    plan->works = {SiteWork::kLimit};
    plan->faults.clear();
    plan->duration = std::chrono::minutes(3);
  }
  if (bug == kTwoHomes) {
    plan->works = {SiteWork::kJobs};
    plan->faults.assign(8, SiteFault::kMoveHome);
  }
  if (bug == kEarlyServing) {
    plan->works = {SiteWork::kValues};
    plan->faults.assign(8, SiteFault::kStall);
    plan->joins_late = true;
  }
}

}  // namespace

std::span<const SiteBugRow> SiteBugs() { return kSiteBugRows; }

SitePlan HabitatOf(SiteBug bug, uint64_t seed) {
  SitePlan plan;
  if (bug >= SiteBug::kGuessedLives) {
    plan = bug == SiteBug::kGuessedLives ? SerialPlanOfSeed(seed) : ForcedPlanOfSeed(seed);
    plan.bug = bug;
    if (bug == SiteBug::kBlindListing) {
      plan.nodes = {1, 3};
      plan.races_listings = true;
    }
    return plan;
  }
  plan.seed = seed;
  plan.bug = bug;
  plan.pause = std::chrono::milliseconds(40);
  if (bug < SiteBug::kOwnProof) {
    ShapeForJournalBug(&plan);
  } else if (bug < SiteBug::kOwnEras) {
    ShapeForReapingBug(&plan);
  } else {
    ShapeForTypedBug(&plan);
  }
  return plan;
}

std::unique_ptr<PlantedSiteBug> PlantSiteBug(SiteBug bug, SiteScenes* sites) {
  if (bug == SiteBug::kNone) return std::make_unique<PlantedSiteBug>();
  if (bug < SiteBug::kOwnProof) return PlantJournalBug(bug, sites);
  return bug < SiteBug::kOwnEras ? PlantReapingBug(bug, sites) : PlantTypedBug(bug, sites);
}

std::string AllDone(const Shipment& shipment) {
  return EncodeFields(Shipment::Reply{std::vector<ParcelEnd>(shipment.parcels.size(), {.done = true})});
}

}  // namespace henge::sim
