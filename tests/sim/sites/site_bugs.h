// Bugs that are planted around the nodes of a world with several sites. Each does away with one rule, and the checkers
// must catch it (docs/internals/design/0090-sites.md).
#pragma once

#include <memory>
#include <span>
#include <string_view>

#include "tests/sim/sites/site_plan.h"

namespace henge::sim {

enum class SiteBug : uint8_t {
  kNone,
  kMinterOnly,        // only the minter of a write keeps an entry
  kAckByKey,          // an answer ends the newest entries of its keys
  kReceiptByKey,      // so does a receipt
  kEarlyAck,          // a shipment is answered before it is stored
  kDropOverflow,      // old entries leave without marks
  kSilentCopy,        // a new owner offers nothing of what it has copied
  kEcho,              // a shipment that changes nothing is sent back
  kNeverJournalLink,  // a record with versions of another site gets no entry
  kNoWalk,            // the writes of a removed site are not passed on
  kUnannouncedLoss,   // nothing is offered to a site that has lost a disk
  kOwnProof,          // the first site erases without the others
  kNoFloor,           // a shipment is taken whatever its stamp
  kLateStamp,         // a shipment is stamped as it arrives, not before its read
  kRawForward,        // the node that gets a shipment passes it on under its own stamp
  kLocalStamp,        // shipments carry the local era
  kNoBehind,          // a site from old disks takes part in the next round
  kDeafToRemoval,     // a removed site is served like any other
  kOwnEras,           // heads are folded by eras that need no other site
  kNoFlush,           // a joint round doesn't wait for the journals
  kMintJoins,         // a sequencer mints each record that arrives
  kNobodyJoins,       // nobody mints the join of siblings
  kHeadless,          // pages go without their head
  kStaleIndex,        // a key in memory ignores what arrives
  kEarlyRelease,      // a page that the receiver's head doesn't count is lost, as if it had been released
  kUnerasedRelease,   // an emptied page doesn't bring its removals, as if it had been begun again
  kCountWriters,      // resets never cause a round, so they are never folded
  kEagerExpiry,       // a read deletes a key that looks expired
  kIdleDelete,        // DEL leaves a key alone that looks absent
  kTwoHomes,          // a new home begins without the old one
  kEarlyServing,      // a new site serves before its copy is complete
  kUnstagedCuts,      // each part of a cut takes effect as it comes
  kUnorderedCuts,     // a cut doesn't wait for the one that it follows
  kNewestWins,        // fractions, bounds of scores and renewals are plain values
  kGuessedLives,      // a field's new life is guessed from its stamps
  kPassedEntries,     // a shared stream owes nothing, so a cursor passes the late entries of a former home
  kEqualIds,          // two homes give their entries the same ids
  kEagerFields,       // a former home removes a field that looks expired
  kTornRelay,         // a standby passes on a part of a former home's transactions
  kBlindListing,      // a script's listing lacks the keys that have arrived since it was made
};

struct SiteBugRow {
  SiteBug bug;
  std::string_view name;
  std::string_view invariant;  // that it breaks
};
std::span<const SiteBugRow> SiteBugs();

// A plan with the bug, and with the faults under which it shows.
SitePlan HabitatOf(SiteBug bug, uint64_t seed);

class PlantedSiteBug : public SiteTap {
 public:
  virtual void OnFounding(SceneOptions* /*options*/) {}
  virtual void OnCommand(CommandWords* /*words*/) {}
};

// `sites` is used only once nodes run. For kNone the result changes nothing.
std::unique_ptr<PlantedSiteBug> PlantSiteBug(SiteBug bug, SiteScenes* sites);

// One for each kind of rule.
std::unique_ptr<PlantedSiteBug> PlantJournalBug(SiteBug bug, SiteScenes* sites);
std::unique_ptr<PlantedSiteBug> PlantReapingBug(SiteBug bug, SiteScenes* sites);
std::unique_ptr<PlantedSiteBug> PlantTypedBug(SiteBug bug, SiteScenes* sites);

// The reply of a site that has stored all parcels, or wants none of their records.
std::string AllDone(const Shipment& shipment);

}  // namespace henge::sim
