// Bugs that are planted around the nodes of a world with several sites. Each bug breaks one rule, and the checkers must
// catch it (docs/internals/design/0090-sites.md).
#pragma once

#include <memory>
#include <span>
#include <string_view>

#include "tests/sim/sites/site_plan.h"

namespace henge::sim {

enum class SiteBug : uint8_t {
  kNone,
  kMinterOnly,        // Only the minter of a write keeps a journal entry.
  kAckByKey,          // A shipment's reply removes the newest journal entries of its keys.
  kReceiptByKey,      // A receipt removes the newest journal entries of its keys.
  kEarlyAck,          // A shipment is acknowledged before it is stored.
  kDropOverflow,      // Old journal entries are dropped without leaving marks.
  kSilentCopy,        // A new owner offers other sites nothing of what it has copied.
  kEcho,              // A shipment that changes nothing is sent back.
  kNeverJournalLink,  // A record with versions from another site gets no journal entry.
  kNoWalk,            // The writes of a removed site are not passed on.
  kUnannouncedLoss,   // Nothing is offered to a site that has lost a disk.
  kOwnProof,          // The first site erases records without the other sites' proof.
  kNoFloor,           // A shipment is accepted whatever its stamp.
  kLateStamp,         // A shipment is stamped on arrival, not before its records are read.
  kRawForward,        // The node that receives a shipment forwards it under its own stamp.
  kLocalStamp,        // Shipments carry the local era instead of the joint one.
  kNoBehind,          // A site that runs on old disks takes part in the next round.
  kDeafToRemoval,     // A removed site is served like any other.
  kOwnEras,           // Heads are folded by eras that need no other site.
  kNoFlush,           // A joint round skips its barrier, and so doesn't wait for the journals.
  kMintJoins,         // A sequencer mints a version for each record that arrives.
  kNobodyJoins,       // No sequencer mints the join of siblings.
  kHeadless,          // Pages are shipped without their head.
  kStaleIndex,        // A key in memory ignores records that arrive from other sites.
  kEarlyRelease,      // A page that the receiver's head doesn't count is lost, as if it had been released.
  kUnerasedRelease,   // An emptied page doesn't ship its removals, as if it had been started anew.
  kCountWriters,      // Resets never trigger a round, so they are never folded.
  kEagerExpiry,       // A read deletes a key that looks expired.
  kIdleDelete,        // DEL does nothing to a key that looks absent.
  kTwoHomes,          // A new home starts serving without waiting for the old one.
  kEarlyServing,      // A new site serves before its copy is complete.
  kUnstagedCuts,      // Each part of a cut takes effect as soon as it arrives.
  kUnorderedCuts,     // A cut doesn't wait for its predecessor.
  kNewestWins,        // Fractions, bounds of scores and renewals merge as plain values.
  kGuessedLives,      // A field's new life is guessed from its stamps.
  kPassedEntries,     // A stream doesn't record owed entries, so a cursor skips a former home's late entries.
  kEqualIds,          // Two homes give their stream entries the same ids.
  kEagerFields,       // A former home removes a field that looks expired.
  kTornRelay,         // A standby relays only part of a former home's transactions.
  kBlindListing,      // A script's listing lacks the keys that arrived after it was made.
};

struct SiteBugRow {
  SiteBug bug;
  std::string_view name;
  std::string_view invariant;  // The invariant that the bug breaks.
};
std::span<const SiteBugRow> SiteBugs();

// Returns a plan with `bug`, and with the faults under which that bug shows.
SitePlan HabitatOf(SiteBug bug, uint64_t seed);

class PlantedSiteBug : public SiteTap {
 public:
  virtual void OnFounding(SceneOptions* /*options*/) {}
  virtual void OnCommand(CommandWords* /*words*/) {}
};

// Returns the hooks that plant `bug`. For kNone they change nothing. `sites` is not used until nodes run.
std::unique_ptr<PlantedSiteBug> PlantSiteBug(SiteBug bug, SiteScenes* sites);

// PlantSiteBug() calls one of these three, depending on the kind of rule that the bug breaks.
std::unique_ptr<PlantedSiteBug> PlantJournalBug(SiteBug bug, SiteScenes* sites);
std::unique_ptr<PlantedSiteBug> PlantReapingBug(SiteBug bug, SiteScenes* sites);
std::unique_ptr<PlantedSiteBug> PlantTypedBug(SiteBug bug, SiteScenes* sites);

// Returns the reply of a site that has stored all parcels of `shipment`, or wants none of their records.
std::string AllDone(const Shipment& shipment);

}  // namespace henge::sim
