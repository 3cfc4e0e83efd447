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
  kMinterOnly,  // Only the node that made a write notes it in its journal of changes for other sites.
  kAckByKey,  // The other site's ack for a key also removes that key's newer journal entries, which were not sent yet.
  kReceiptByKey,  // Another owner's report that it has sent a key also removes that key's newer journal entries.
  kEarlyAck,      // A site acknowledges records from another site before it has stored them.
  kDropOverflow,  // A full journal drops old entries without noting which key ranges the other site may lack.
  kSilentCopy,    // A new owner of a partition never checks whether other sites lack the records that it has copied.
  kEcho,          // A site sends records back to their sender even if they changed nothing.
  kNeverJournalLink,  // A record with versions from another site gets no journal entry, and so is never sent on.
  kNoWalk,            // The writes of a removed site are not passed on to the sites that lack them.
  kUnannouncedLoss,   // A site that has lost a disk is not sent the lost records again.
  kOwnProof,          // The first site erases tombstones without proof that the other sites have them.
  kNoFloor,           // A site accepts records that were read before the last erasure of tombstones.
  kLateStamp,   // Records get their stamp (the number of the last erasure round) on arrival, not before they are read.
  kRawForward,  // A node forwards another site's records with its own, newer number of the last erasure round.
  // Records for other sites carry the number of the last local erasure round, not of the last round of all sites.
  kLocalStamp,
  kNoBehind,       // A site that runs on old disks takes part in the next round of tombstone erasure.
  kDeafToRemoval,  // A removed site is served like any other.
  kOwnEras,      // A counter is compacted after a local erasure round, without waiting for the other sites' increments.
  kNoFlush,      // An erasure round of all sites doesn't wait until the journals of unsent changes have drained.
  kMintJoins,    // A sequencer makes a new version for each record that arrives from another site.
  kNobodyJoins,  // No sequencer replaces the concurrent versions of a key with one merged version.
  kHeadless,     // A collection's additional records (pages) are sent without its first record (the head).
  kStaleIndex,   // A key in memory ignores records that arrive from other sites.
  kEarlyRelease,  // An arriving page of a collection is lost if the receiver's copy of the collection has fewer pages.
  // A collection's emptied page is sent without the removals of its members, as if it were a new page.
  kUnerasedRelease,
  kCountWriters,  // A counter's resets never trigger its compaction, so the notes of the resets pile up.
  kEagerExpiry,   // A read deletes a key that looks expired.
  kIdleDelete,    // DEL does nothing to a key that looks absent.
  kTwoHomes,      // A bucket's new home (its writing site) starts serving without waiting for the old home to stop.
  kEarlyServing,  // A new site serves before its copy is complete.
  kUnstagedCuts,  // Each part of a snapshot from another site takes effect on arrival, before the snapshot is complete.
  kUnorderedCuts,  // A snapshot from another site takes effect without waiting for the previous snapshot.
  // Fractional increments, scores set with GT, LT or NX, and TTL renewals merge like plain writes: the newest wins.
  kNewestWins,
  kGuessedLives,  // Whether a field was created anew after its expiry is guessed from timestamps, not recorded.
  // A consumer group skips the stream entries that arrive late from the site that used to write the stream.
  kPassedEntries,
  kEqualIds,     // Two sites that both write a stream give their entries the same ids.
  kEagerFields,  // The site that used to write a bucket removes a field that looks expired there.
  kTornRelay,    // A standby site passes on only part of the transactions of the bucket's former writing site.
  // A script's KEYS uses a list made in advance, which lacks the keys that have arrived from another site since.
  kBlindListing,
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

// Returns the reply that reports success for all of `shipment`: the receiving site has stored its records, or needs
// none of them.
std::string AllDone(const Shipment& shipment);

}  // namespace henge::sim
