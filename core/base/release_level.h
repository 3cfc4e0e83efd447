// Release levels: by the formats and features of which release a store or a whole cluster works.
//
// A level is the number of the release that brought it, 100 * major + minor. A release without new formats or features
// for the whole cluster has no level of its own. Each release knows all levels up to its own, so it opens the stores
// of all earlier ones.
//
// A level gates two kinds of things, which live for different times:
//
// - What is stored, or kept by clients, and the features that lead to it. Such a gate stays for good: a cluster of any
//   release may be stopped and started with this program, and can be rolled back until its level rises.
// - Messages between members. Only adjacent releases run together, so such a gate goes once its level is no higher than
//   kOldestSpokenLevel.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "core/base/ids.h"

namespace henge {

using ReleaseLevel = StrongId<struct ReleaseLevelTag, uint32_t>;

inline constexpr ReleaseLevel kLevelFirst{1};  // 0.1

// The levels that a program can work by.
struct LevelRange {
  ReleaseLevel oldest;
  ReleaseLevel newest;

  constexpr bool Has(ReleaseLevel level) const { return oldest <= level && level <= newest; }
  bool operator==(const LevelRange&) const = default;
};

// Those of this release. docs/guide/upgrade.md says what it brings.
inline constexpr LevelRange kKnownLevels{ReleaseLevel(1), ReleaseLevel(7)};

// The oldest level whose messages the members speak. In a cluster at a lower level they use these messages too, and
// refuse nodes of earlier releases, which would not. It is the lowest level at which the release before this one may
// take part in a rolling upgrade.
inline constexpr ReleaseLevel kOldestSpokenLevel{4};
// The first release whose nodes refuse those of earlier releases below kOldestSpokenLevel.
inline constexpr ReleaseLevel kFirstRefusingRelease{6};

// ---- Gates up to kOldestSpokenLevel. None of them only chooses a message between members.

// From this level on, clients are told that strict conditional writes take leases (P43). Nodes take them at any level,
// but a client must not rely on that while the cluster can go back to 0.1.
inline constexpr ReleaseLevel kLevelOfLeases{2};
// From this level on, the contexts that clients keep have an era. Programs of release 0.1 can't read such a context.
inline constexpr ReleaseLevel kLevelOfEras{2};
// From this level on, there may be linearizable and typed buckets, watches and pub/sub, and stores note where small
// buckets lie.
inline constexpr ReleaseLevel kLevelOfTerms{3};
// From this level on, holders store a batch as a pending entry until a majority has it (T41). The other stored forms of
// typed buckets that 0.3 can't read wait for it, too.
inline constexpr ReleaseLevel kLevelOfWholeBatches{4};
// From this level on, there may be large values, strings in pieces, fields that expire, long jobs and functions.
inline constexpr ReleaseLevel kLevelOfLargeKeys{4};
// From this level on, a bucket may give way to a successor with another id, and the cursors of scans allow for that.
inline constexpr ReleaseLevel kLevelOfSwaps{4};
// From this level on, stores take copies as tables and drop whole partitions.
inline constexpr ReleaseLevel kLevelOfTables{4};
// From this level on, the cluster may be a site that shares buckets with others.
inline constexpr ReleaseLevel kLevelOfSites{4};

// ---- Gates above kOldestSpokenLevel, of both kinds.

// From this level on, large messages travel in pieces, and members announce large work (T50).
inline constexpr ReleaseLevel kLevelOfLargeWork{5};
// From this level on, each part of a backup says which batches it has (T52).
inline constexpr ReleaseLevel kLevelOfCuts{5};
// From this level on, an owner that serves alone marks the stream entries that it adds or delivers (T53).
inline constexpr ReleaseLevel kLevelOfStreamMarks{5};
// Once all sites have this level, typed records cross in cuts, large calls in pieces, and further writes merge (S6).
inline constexpr ReleaseLevel kLevelOfSiteCuts{5};

// From this level on, a bucket may have tablets of several slots, and any placement may be converted into any other.
inline constexpr ReleaseLevel kLevelOfTablets{5};
// The large collections of a cache travel in pages, and a cache has long jobs.
inline constexpr ReleaseLevel kLevelOfCachePages{5};
// From this level on, members tell each other about their Redis clients and subscribers, and a job may ask that its
// keys don't count as used.
inline constexpr ReleaseLevel kLevelOfSharedClients{5};

// From this level on, a put or a delete may replace whatever the key holds, and a conditional write takes a lease in a
// sloppy bucket too.
inline constexpr ReleaseLevel kLevelOfReplacingWrites{6};
// From this level on, a replica lists the keys under a hash tag in order.
inline constexpr ReleaseLevel kLevelOfRanges{6};
// From this level on, a plan may change the number of copies.
inline constexpr ReleaseLevel kLevelOfReplicaChanges{6};
// From this level on, a write records which life of a field or a bitmap it belongs to (T54). A shared bucket waits
// until all sites have the level.
inline constexpr ReleaseLevel kLevelOfLives{6};
// Once all sites have this level, a shared stream notes what it owes to its groups (S38).
inline constexpr ReleaseLevel kLevelOfOwedEntries{6};
// Once all sites have this level, a site tells the others when all its members have started anew (S40).
inline constexpr ReleaseLevel kLevelOfColdStarts{6};
// From this level on, a backup has a sequence number, which orders it among the others without a clock.
inline constexpr ReleaseLevel kLevelOfBackupSequence{6};
// From this level on, the members tell each other the addresses of their sentinel ports.
inline constexpr ReleaseLevel kLevelOfSentinelPorts{6};
// From this level on, a tablet may split at any slot, and members tell each other their numbers of shards.
inline constexpr ReleaseLevel kLevelOfUnevenSplits{6};
// From this level on, a job says what its WATCH commands are for.
inline constexpr ReleaseLevel kLevelOfWatchUses{6};
// From this level on, a cache's batch names the one before it, and holders compare how far they have got.
inline constexpr ReleaseLevel kLevelOfCacheGaps{6};
// From this level on, members tell each other how many keys expire, and the exact counts of their tablets.
inline constexpr ReleaseLevel kLevelOfDetailedCounts{6};
// From this level on, a stream's consumer records both when it last polled and when it last got an entry.
inline constexpr ReleaseLevel kLevelOfConsumerTimes{6};
// From this level on, a replica's report of its entries claims no time that its log of jobs has forgotten (T30).
inline constexpr ReleaseLevel kLevelOfBoundedReports{6};
// From this level on, a retry overrules the earlier attempts of its write (P62). A shared bucket waits until all sites
// have the level.
inline constexpr ReleaseLevel kLevelOfAttempts{7};
// From this level on, no context is empty, and that of a versioned key says what its client was shown (P65).
inline constexpr ReleaseLevel kLevelOfWholeContexts{7};
// From this level on, a batch carries the messages of its jobs, and the replicas keep them until they are delivered
// (T65).
inline constexpr ReleaseLevel kLevelOfKeptMessages{7};

// From this level on, a scan's cursor names its bucket and its prefix, and a range's cursor may hold two keys.
inline constexpr ReleaseLevel kLevelOfBucketScans{7};

// Once all sites have this level, they tell each other what holds their reaping up, and compare their records in both
// directions (S41, S42).
inline constexpr ReleaseLevel kLevelOfSiteReports{7};

// From this level on, a store keeps the sizes of its partitions across restarts.
inline constexpr ReleaseLevel kLevelOfTagSizes{7};
// From this level on, a member passes an operator's calls on to another one, with what the client has shown.
inline constexpr ReleaseLevel kLevelOfRelays{7};
// From this level on, a sequencer runs transactions of the client API and lists ranges (T69), and a versioned bucket
// takes a write on the condition that its key is absent (P67).
inline constexpr ReleaseLevel kLevelOfTransactions{7};

// The levels of all releases up to this one, ascending.
std::span<const ReleaseLevel> AllLevels();
// The first level after `level` that this release has heard of; none if it is the newest.
ReleaseLevel LevelAfter(ReleaseLevel level);

// "0.2".
std::string ReleaseOf(ReleaseLevel level);

// FAILED_PRECONDITION if a program that knows `known` can't work by `level`. The message names the release to install.
// `what` has that level: "the data directory /var/lib/henge".
absl::Status CheckLevel(std::string_view what, ReleaseLevel level, LevelRange known);

// FAILED_PRECONDITION, with the way out, if a cluster at `level` is too old for a `feature` such as "a watch".
absl::Status CheckFeature(std::string_view feature, ReleaseLevel needed, ReleaseLevel level);

}  // namespace henge
