// What happens in one run of a world with several sites. Plain values, all drawn from the seed.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tests/sim/sites/site_clients.h"

namespace henge::sim {

// The faults of a run. Each fault ends by itself.
enum class SiteFault : uint8_t {
  kSplit,      // Two sites lose their link, perhaps in only one direction.
  kAbsence,    // One site is cut off for a long time.
  kStall,      // A link loses the calls that carry records, but no others.
  kPause,      // An operator pauses a link.
  kCheck,      // An operator runs 'henge site verify'.
  kMoveHome,   // An operator makes another site the home (the writing site) of a bucket, without force.
  kFullDisk,   // The disk of one node, or of all nodes of a site, is full.
  kCrash,      // One node is killed, loses power or restarts cleanly.
  kBlackout,   // All nodes of a site lose power.
  kIsolation,  // One node is isolated within its site.
  kFreeze,     // One process freezes.
  kWipe,       // One disk is wiped.
  kGrowth,     // A node joins, and partitions move.
};
inline constexpr int kSiteFaults = 13;

// What happens to the site SitePlan::fated. A run has at most one fate.
enum class SiteFate : uint8_t {
  kNone,
  kForcedHome,
  kLeaves,    // The site is removed without force.
  kLost,      // The site is killed, and removed by force.
  kOutcast,   // The site is cut off, is removed by force, and returns.
  kOldDisks,  // The site restarts from old copies of its disks, and is removed by force.
};
inline constexpr int kSiteFates = 6;

enum class SiteStory : uint8_t {
  kMixed,       // Many clients, faults and operators.
  kSerial,      // See serial_world.h.
  kForcedHome,  // See forced_world.h.
};

enum class SiteBug : uint8_t;  // Defined in site_bugs.h.

struct SitePlan {
  uint64_t seed = 1;
  SiteStory story = SiteStory::kMixed;
  std::vector<int> nodes = {3, 3};  // The number of nodes of each site.
  int copies_max = 3;  // The upper limit of the replica count N at each site. With 1, a lost disk loses writes.
  int shards = 1;
  WanOptions wan = {};
  uint64_t journal_bytes = uint64_t{1} << 20;
  size_t cut_part_bytes = size_t{1} << 20;
  uint64_t lan_bytes_per_second = 0;
  bool begins_old = false;      // If true, site 0 starts with release 0.4.
  bool upgrades = false;        // If true, site 0 is upgraded to this release under load.
  size_t merges = 0;            // The number of merge cases to check after the run.
  bool is_spread = false;       // Whether the typed bucket is spread over many partitions.
  bool has_one_writer = false;  // In the runs of serial_world.h, whether only one site at a time may write the bucket.
  Duration clock_ahead_max{0};  // Each site's clocks run ahead by a random offset up to this.

  Duration duration = std::chrono::seconds(16);
  Duration pause = std::chrono::milliseconds(60);  // The mean time between two requests at a site.
  std::vector<SiteWork> works = {};
  bool has_bank = false;       // If true, the clients of site_wholeness.h run.
  bool has_orders = false;     // If true, they also use transactions and ranges of the client API.
  bool has_operators = false;  // If true, operators take backups and convert a bucket.
  // If true, sequencers restart their service often. Each restart adds a writer to the counters' metadata.
  bool ends_tenures = false;
  // If true, scripts at the read-only sites list keys while the writing site creates those keys.
  bool races_listings = false;
  // The site that renews the TTL of the key "login". Site 0 is the bucket's home, which decides on expiries.
  int login_site = 0;

  std::vector<SiteFault> faults = {};  // The faults, in the order in which they occur.
  bool shares_late = false;            // If true, the buckets are shared only after they have data.
  bool joins_late = false;             // If true, the last site joins while the clients work.
  SiteFate fate = SiteFate::kNone;
  int fated = 0;
  // In the runs of forced_world.h, whether the site that loses the bucket stays up instead of dying.
  bool former_home_serves = false;
  bool is_replaced = false;  // If true, a new cluster takes the name of the removed site.
  SiteBug bug = {};
};

SitePlan PlanOfSeed(uint64_t seed);
// Describes `plan` in one line for people.
std::string Describe(const SitePlan& plan);

}  // namespace henge::sim
