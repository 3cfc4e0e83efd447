// The site map lists the clusters (sites) that share buckets, and the buckets that they share (S2,
// docs/internals/design/0090-sites.md).
//
// It is a plain value, and each site keeps a copy in its cluster state. Join() merges two copies. It is commutative,
// associative and idempotent, so no change needs the consent of another site. Entries are marked as removed, but never
// erased.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/byte_codec.h"
#include "core/base/ids.h"
#include "core/base/release_level.h"
#include "core/model/ring/tablet_map.h"
#include "core/model/versions/conflict.h"

namespace henge {

inline constexpr size_t kSitesMax = 5;
// Maximum numbers of sites and of shared buckets in a SiteMap, counting removed sites and dropped buckets.
inline constexpr size_t kSiteEntriesMax = 64;
inline constexpr size_t kShareEntriesMax = 16'384;
inline constexpr size_t kSiteAddressesMax = 16;
inline constexpr size_t kSiteNameBytesMax = 63;

// A value that any site may change. When two maps are merged, the setting with more `changes` wins. Ties are broken by
// `by`, and then by `value`.
template <class Value>
struct SiteSetting {
  uint64_t changes = 0;
  SiteId by;
  Value value = {};

  auto operator<=>(const SiteSetting&) const = default;

  void Set(SiteId site, Value next) {
    if (next != value) *this = {changes + 1, site, std::move(next)};
  }
};

// A site only ever moves to a later phase. The values are stored on disk.
enum class SitePhase : uint8_t {
  kJoining = 0,  // has yet to receive the site map, and gets no records
  kMember = 1,
  kLeaving = 2,  // accepts no writes, and sends its remaining writes to the other sites
  kDrained = 3,  // all other sites have its writes
  kRemoved = 4,
};

struct Site {
  SiteId id;
  std::string name;
  // Orders the sites by age: it is greater than the generation of every site that the inviting site knew.
  uint32_t generation = 0;
  SitePhase phase = SitePhase::kJoining;
  // True if the site was started from disks that predate a garbage collection of tombstones at all sites. It exchanges
  // no records then, because it could bring deleted keys back (S19).
  bool behind = false;
  // Counts the disks and members that the site has lost. Each rise makes the other sites compare all records (S13).
  uint64_t losses = 0;
  SiteSetting<std::vector<std::string>> addresses = {};
  // The approximate Unix time at which all members of the site last had to restart, perhaps from old disks. 0 means
  // never (S40).
  uint64_t cold_start_ms = 0;

  bool operator==(const Site&) const = default;

  bool is_removed() const { return phase == SitePhase::kRemoved; }
  // Returns whether the site sends and receives records.
  bool is_linked() const { return phase != SitePhase::kJoining && !is_removed() && !behind; }
};

struct ShareDefaults {
  uint64_t ttl_ms = 0;
  std::optional<int> redis_db = {};

  auto operator<=>(const ShareDefaults&) const = default;
};

// The home of a shared bucket: the one site that serves the bucket's queues and streams. Only the home site changes
// this value, unless an operator forces a move (S4).
struct ShareHome {
  SiteId site;
  // If not 0, the home is moving: the old home has stopped serving as home, and is sending its writes to the site
  // `next`.
  SiteId next;
  bool only_writer = false;  // If true, the other sites refuse all writes.

  auto operator<=>(const ShareHome&) const = default;
};

// When an operator forces a bucket's home to another site, SiteSetting::changes rises by this much. The forced move
// thus wins over any changes that the unreachable old home has made meanwhile.
inline constexpr uint64_t kChangesOfForcedMove = 1024;

struct Share {
  ShareId id;
  std::string name;
  ConflictPolicy conflict = ConflictPolicy::kSiblings;
  bool typed = false;
  TabletMap tablets = {};  // Equal at all sites, because they compare records by partition.
  bool strict = false;     // True if the bucket starts with strict quorums at each site.
  SiteId origin;           // The site that shared the bucket.
  // SiteMap::generation() when the bucket was shared. A site with a greater generation was added later.
  uint32_t generation = 0;
  bool had_data = false;  // True if the bucket was a local one before.
  bool dropped = false;
  SiteSetting<ShareDefaults> defaults = {};
  SiteSetting<ShareHome> home = {};

  bool operator==(const Share&) const = default;

  // Returns a number that rises each time an operator forces the bucket's home to another site, and seldom otherwise.
  uint64_t forced_moves() const { return home.changes / kChangesOfForcedMove; }
};

struct SiteMap {
  std::vector<Site> sites;    // Sorted by id.
  std::vector<Share> shares;  // Sorted by id.

  bool operator==(const SiteMap&) const = default;

  // Find() returns null for an unknown id. It also finds removed sites and dropped buckets.
  const Site* Find(SiteId id) const;
  Site* Find(SiteId id);
  const Share* Find(ShareId id) const;
  Share* Find(ShareId id);
  // Returns the site with this name, or null. Removed sites are skipped.
  const Site* FindByName(std::string_view name) const;
  // Returns the oldest site that isn't removed, or null. That site leads the garbage collection of tombstones in shared
  // buckets (S18).
  const Site* First() const;
  // Returns the site's name for messages, or its id if the site is unknown.
  std::string NameOf(SiteId id) const;

  // Returns the greatest generation of any site. It rises whenever a site is added.
  uint32_t generation() const;
  // Returns the effective home site of the shared bucket. If the recorded home was removed, its `next` site takes over,
  // or else First().
  ShareHome HomeOf(const Share& share) const;

  void Join(const SiteMap& other);

  // The format is in docs/internals/FORMAT.md, "Sites". Read() fails `in` on bytes that Write() can't produce.
  void Write(ByteWriter* out) const;
  static SiteMap Read(ByteReader* in);
  uint64_t Digest() const;
};

// What a cluster state holds about sites.
struct SiteState {
  SiteId self;  // This cluster's id as a site. If it is 0, the cluster is not a site, and the map is empty.
  SiteMap map = {};
  std::vector<SiteId> paused = {};  // The sites with which this site exchanges no records.
  // Local buckets that were renamed because a shared bucket took their name or number. They are dropped if they are
  // empty.
  std::vector<BucketId> displaced = {};
  // The next two fields are set if the cluster was a site before.
  std::string former_name = {};
  uint32_t former_generation = 0;
  // The release level whose record formats and calls all sites understand. It never falls, so a site of an older
  // release can't be added afterwards (S6).
  ReleaseLevel level = kLevelOfSites;
  // The sites that have announced that they support the release level after `level`.
  std::vector<SiteId> upgraded = {};

  bool operator==(const SiteState&) const = default;

  bool is_site() const { return self != SiteId(); }
  bool uses_cuts() const { return level >= kLevelOfSiteCuts; }
  // Returns this site's entry. The cluster must be a site.
  const Site& own() const { return *map.Find(self); }
  bool is_first() const { return is_site() && map.First()->id == self; }
  bool IsPaused(SiteId site) const;
  // Returns the other sites that are not removed.
  std::vector<const Site*> Others() const;
  // Records that this site has lost a disk or a member. The lost node may have sent a write to only some of the other
  // sites, so the sites then compare their records (S13).
  void NoteLoss();
  // Records that all members have restarted at about `now_ms` (S40).
  void NoteColdStart(uint64_t now_ms);
  // Merges another site's map into `map`. The cluster must be a site.
  void JoinMap(const SiteMap& other);
  // Returns how many sites were added before this one, removed ones included. It is below kSiteEntriesMax.
  uint32_t OwnNumber() const;

  void Write(ByteWriter* out) const;
  static SiteState Read(ByteReader* in);
};

// Returns whether `name` is a lower-case label of a host name, as a certificate needs it to be.
bool IsSiteName(std::string_view name);

}  // namespace henge
