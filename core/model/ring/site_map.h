// The site map: the clusters that share buckets, and these buckets (S2, docs/internals/design/0090-sites.md).
//
// A pure value. Each site keeps one in its cluster state. Join is commutative, associative and idempotent, so no change
// needs the consent of another site. Entries are never taken out.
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
// Of a map, with the removed sites and the dropped buckets.
inline constexpr size_t kSiteEntriesMax = 64;
inline constexpr size_t kShareEntriesMax = 16'384;
inline constexpr size_t kSiteAddressesMax = 16;
inline constexpr size_t kSiteNameBytesMax = 63;

// A value that any site may change. The greater one wins.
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

// It only rises. The numbers are those on disk.
enum class SitePhase : uint8_t {
  kJoining = 0,  // it has yet to take the map, and gets no records
  kMember = 1,
  kLeaving = 2,  // it takes no writes, and ships what it has
  kDrained = 3,  // all others have its writes
  kRemoved = 4,
};

struct Site {
  SiteId id;
  std::string name;
  uint32_t generation = 0;  // above that of each site which its sponsor knew
  SitePhase phase = SitePhase::kJoining;
  bool behind = false;  // it has started from disks that are older than a joint round (S19)
  uint64_t losses = 0;  // of disks and members (S13)
  SiteSetting<std::vector<std::string>> addresses = {};
  // About the Unix time at which all its members last had to start anew, perhaps from old disks; 0 = never (S40).
  uint64_t cold_start_ms = 0;

  bool operator==(const Site&) const = default;

  bool is_removed() const { return phase == SitePhase::kRemoved; }
  // Whether records go to it and come from it.
  bool is_linked() const { return phase != SitePhase::kJoining && !is_removed() && !behind; }
};

struct ShareDefaults {
  uint64_t ttl_ms = 0;
  std::optional<int> redis_db = {};

  auto operator<=>(const ShareDefaults&) const = default;
};

// Only the home changes it, unless an operator forces that (S4).
struct ShareHome {
  SiteId site;
  SiteId next;               // not 0: the home has stopped, and ships what it has to this site
  bool only_writer = false;  // other sites refuse all writes

  auto operator<=>(const ShareHome&) const = default;
};

// A forced move of the home counts as so many changes, because the old home may have made some that nobody has heard
// of.
inline constexpr uint64_t kChangesOfForcedMove = 1024;

struct Share {
  ShareId id;
  std::string name;
  ConflictPolicy conflict = ConflictPolicy::kSiblings;
  bool typed = false;
  TabletMap tablets = {};   // the same at all sites, which compare records by partition
  bool strict = false;      // as each site's bucket begins
  SiteId origin;            // the site that has shared it
  uint32_t generation = 0;  // of the map at that time
  bool had_data = false;    // it was a local bucket before
  bool dropped = false;
  SiteSetting<ShareDefaults> defaults = {};
  SiteSetting<ShareHome> home = {};

  bool operator==(const Share&) const = default;

  // Rises with each forced move of the home, and seldom otherwise.
  uint64_t forced_moves() const { return home.changes / kChangesOfForcedMove; }
};

struct SiteMap {
  std::vector<Site> sites;    // by id
  std::vector<Share> shares;  // by id

  bool operator==(const SiteMap&) const = default;

  // These find removed sites and dropped buckets, too.
  const Site* Find(SiteId id) const;
  Site* Find(SiteId id);
  const Share* Find(ShareId id) const;
  Share* Find(ShareId id);
  // Only of the sites that are not removed.
  const Site* FindByName(std::string_view name) const;
  // The oldest one, which leads the joint rounds (S18). Null if all are removed.
  const Site* First() const;
  // For people.
  std::string NameOf(SiteId id) const;

  // Rises with each site that is added.
  uint32_t generation() const;
  // The setting, with the first site in the place of a removed home.
  ShareHome HomeOf(const Share& share) const;

  void Join(const SiteMap& other);

  // docs/internals/FORMAT.md, "Sites". Read fails `in` for bytes that Write doesn't give.
  void Write(ByteWriter* out) const;
  static SiteMap Read(ByteReader* in);
  uint64_t Digest() const;
};

// What a cluster state holds about sites.
struct SiteState {
  SiteId self;  // 0: the cluster is no site, and the map is empty
  SiteMap map = {};
  std::vector<SiteId> paused = {};       // this site exchanges no records with them
  std::vector<BucketId> displaced = {};  // have given way to shared buckets, and go if they are empty
  // If the cluster was a site before:
  std::string former_name = {};
  uint32_t former_generation = 0;
  // All sites know the records and calls of this level. It never falls, so no older site is added afterwards (S6).
  ReleaseLevel level = kLevelOfSites;
  std::vector<SiteId> upgraded = {};  // have named the next level

  bool operator==(const SiteState&) const = default;

  bool is_site() const { return self != SiteId(); }
  bool uses_cuts() const { return level >= kLevelOfSiteCuts; }
  // Only of a site.
  const Site& own() const { return *map.Find(self); }
  bool is_first() const { return is_site() && map.First()->id == self; }
  bool IsPaused(SiteId site) const;
  // The other sites that are not removed.
  std::vector<const Site*> Others() const;
  // A write may have reached one other site, and its only sender is gone (S13).
  void NoteLoss();
  // All members have started anew at about that time (S40).
  void NoteColdStart(uint64_t now_ms);
  // Joins the map of another site into this one's.
  void JoinMap(const SiteMap& other);
  // Returns how many sites were added before this one, removed ones included. It is below kSiteEntriesMax.
  uint32_t OwnNumber() const;

  void Write(ByteWriter* out) const;
  static SiteState Read(ByteReader* in);
};

// Whether it is a label of a host name, in lower case. So a certificate can have it.
bool IsSiteName(std::string_view name);

}  // namespace henge
