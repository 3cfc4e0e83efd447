// Bugs planted around the node's code. The checkers must catch each: runs with one must show violations.
#pragma once

#include <cstdint>
#include <string>

namespace henge::sim {

enum class PlantedBug : uint8_t {
  kNone,
  kAckBeforeCommit,
  kDropSibling,
  kForgetWrites,
  kStaleLeaf,      // a merged record does not change its Merkle leaf
  kReuseLifetime,  // a restarted process draws its last lifetimes again (P3 absent)
  kSyncDoesNothing,
  kForgetVotes,          // a vote on the cluster state is not stored (P31 absent)
  kForgetStates,         // a decided cluster state is not stored
  kForgetDead,           // gossip never contacts members again that it believes dead
  kFallbackAsPrimary,    // replies count a fallback's hint as an owner's copy (P10 absent)
  kSloppyStrictWrites,   // fallbacks count for a strict write (H14)
  kSloppyStrictReads,    // hints count for a strict read, and it answers before its repair (P14, H26)
  kAckBeforePeer,        // a merge without a mint, such as a delivered hint, counts as acked once sent (P18 absent)
  kOverwritingRepair,    // a repair replaces the record instead of being merged into it (H25)
  kForgetTombstones,     // a record of nothing but tombstones is stored as empty (H22)
  kOverwritingHints,     // a new hint replaces the stored one (P16 absent)
  kForgetHints,          // one hint in four is acknowledged and not stored
  kHastyRefusals,        // no request waits for a quorum that is out of reach at the moment (I23)
  kReapUnproved,         // owners say that they hold each condemned record, whatever they hold (P20 absent)
  kRevivingTouches,      // a touched record replaces the receiver's, whatever has replaced or deleted the value (P41)
  kHastyMoves,           // members say that they know each step of a move and hold whole copies (P25, P26 absent)
  kDropUnsent,           // former holders delete records that they have not sent to the owners (P28 absent)
  kUngatheredCopies,     // owners that stay while N falls say at once that they have gathered (P58 absent)
  kReapEarly,            // owners erase before the other members have closed the round (P21 absent)
  kForgetFloor,          // members take records of any era, and don't find out that a disk is old (P22, P24 absent)
  kForgetLevels,         // members say that they have marked their stores for the next release, and have not
  kFreshRestores,        // a restore ignores what was erased since the backup (P42 absent, H55)
  kUnmergedRestores,     // a restore writes the versions of a backup beside those that have replaced them
  kStaleCopies,          // a restore into a new bucket has stamps from before all rounds of reaping (P42 absent)
  kThinBackups,          // a backup that lacks parts passes for a whole one
  kPassHintsOver,        // for a minute the delivery finds no hints, as if it had not restarted (H20)
  kForgetExpiries,       // values are stored as if they lasted forever (H23)
  kOverreachingRanges,   // a range goes on beyond the end of a replica's page (P56 absent)
  kLiveOnlyRanges,       // a replica leaves deleted keys out of its page of a range (P56 absent)
  kSharedLeases,         // owners give a lease to all who ask for it (P43 absent)
  kIgnoredRoots,         // a replica stores a record unread, whatever its own Merkle root is (P44 absent)
  kEqualLeaves,          // a replica says "same" whatever its own Merkle leaf is (P47 absent)
  kOverwritingTables,    // a table replaces the records that the store has (P45 absent)
  kRevivingTables,       // a table enters the store again after one of its keys was reaped (P45 absent)
  kLateDrops,            // a range is dropped after its partition has returned (P46 absent)
  kIgnoredPromises,      // a write counts although the owner has promised a later term (T1 absent)
  kUnaskedPromises,      // a candidate takes a term by itself, so two may have the same (T1, T23 absent)
  kNoTakeover,           // owners follow only the first one of the list, also when it is silent (T6 absent)
  kUnconfirmedReads,     // a sequencer answers reads from its own record alone (T4 absent)
  kListsGrantedWhole,    // one granted vote of a list counts for all of them (T45 absent)
  kNoFirstRead,          // a new sequencer trusts its own record (T3, T22 absent)
  kNoRewrite,            // what the first use of a key has read is not written to a quorum (T22 absent)
  kAmnesiacVotes,        // an owner that has lost its disk votes (T9 absent)
  kOneListVotes,         // in a move, the second list is not asked (T10 absent)
  kForgottenJobs,        // other holders deny that they know a job that is retried (T30 absent)
  kTornBatches,          // other holders get a batch without its last record (T21 absent)
  kAppliedAtOnce,        // other holders apply a batch as soon as they get it (T41 absent)
  kUnappliedBatches,     // a holder counts for an entry although it lacks the batch before (T41 absent)
  kAdoptOwn,             // a new term adopts its own last entry (T42 absent)
  kNoOpening,            // other holders get no opening (T42 absent)
  kMisnamedBatches,      // other holders get entries that name their own batch as the one before (I56 shows it)
  kHastyAlone,           // an owner takes the others for silent without asking them (T7 absent)
  kUnjoinedHeads,        // a load takes a peer's version of a key for one that it has joined (T11, T34 absent)
  kStalePages,           // a new sequencer trusts its own pages (T2 absent for them)
  kHeadlessPages,        // other holders get pages without their head (T16 absent)
  kForgottenRemovals,    // a load gets heads and pages that don't say what they have seen (T34 absent)
  kForgottenClears,      // a load gets heads without their clear stamp (T15 absent)
  kForgottenFieldTimes,  // other holders and loads get fields without their expiries
  kUncopiedChanges,      // a conversion sends each record to the other holders only once (T48 absent)
  kMinorityHits,         // an owner that lacks a cache's key counts as one that holds it (T25 absent)
  kLateBatches,          // a late copy of a cache's batch counts as the newest (T26 absent)
  kLocalDeletes,         // other holders of a cache get no deletes (T27 absent)
  kLocalFlushes,         // the same for flushes
  kBlindPatches,         // a holder puts the changed pages of a cache's collection into any copy (T64 absent)
  kHastyReports,         // a sender tells the replicas that all messages of its streams are delivered (T65 absent)
  kUnstampedMessages,    // messages travel without their numbers (T65 absent)
  kUnsoughtMessages,     // a search for kept messages finds none at other replicas (T66 absent)
  kLostSignals,          // other nodes' signals name no keys (T28 absent)
  kUnnoticedGaps,        // a broken subscription is not renewed (T29 absent)
  kRepeatedWrites,       // a retry is taken for a new write (T8 absent)
  kSharedLocks,          // a lock does not tell its holders apart
  kEarlyExpiry,          // values and locks end after half of their TTL (T24 absent)
  kUnfencedCopies,       // a sequencer that has missed a conversion or a restore keeps its term (T49 absent)
  kFixedTimeouts,        // no peer counts as busy, and small messages wait behind large ones (T50 absent)
  kIgnoredDepartures,    // a command that was held up begins although its client has left (T51 absent)
  kUncutBackups,         // a restore merges all parts, whichever batches they have (T52 absent)
  kOneRoundReplaces,     // the acks of a replacing write name no other versions (P50 absent)
  kLateReplaces,         // a node begins a replacing write however late it comes (P51 absent)
  kOwnerlessDeletes,     // a delete that reaches no owner counts as a success (P53 absent)
  kEmptyReceipts,        // the reply to a put beside other values has no context (P52 absent)
  kForgottenAttempts,    // nodes keep the rules of release 0.6, in which a retry overrules nothing (P62, P63 absent)
  kUnnumberedRetries,    // each retry counts as the second attempt (P62 absent for all but the first)
  kEarlierAcks,          // a forwarding node takes the success of any attempt (P64 absent); only a scenario shows it
  kFalseRefusals,        // a refused retry is reported as not applied (P13 absent)
  kUncopiedItems,        // other holders drop what a split sends them (T62 absent); only a scenario shows it
  kTornTransactions,     // a transaction is applied item by item
  kTornReads,            // a batch of gets is read key by key, and still claims to show one instant
  kRecountedRetries,     // the retry of a transaction is taken for a new one (T30 absent)
  kMisnamedItems,        // each refusal of a transaction names its first item
  kEmptyListings,        // other holders list no keys for a page (T69 absent)
  kLateRangeDeletes,     // a node begins a step of a range's delete however late it comes (P8 absent)
  kUnboundedRanges,      // a count or a delete of a range ignores its upper bound
  kForgottenClaims,      // the retry of a put of an absent key is taken for a new one (P67 absent)
};

enum class EngineBug : uint8_t;  // monitor.h
// The bug of the store engine that this one is, if any.
EngineBug EngineBugOf(PlantedBug bug);

// kNone if no bug has this name.
PlantedBug ParsePlantedBug(const std::string& name);
// The names of all bugs, separated by spaces.
std::string PlantedBugNames();

}  // namespace henge::sim
