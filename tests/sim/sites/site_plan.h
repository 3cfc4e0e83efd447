// What happens in one run of a world with several sites. Plain values, all drawn from the seed.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tests/sim/sites/site_clients.h"

namespace henge::sim {

// Each ends by itself.
enum class SiteFault : uint8_t {
  kSplit,      // of two sites, perhaps in one direction
  kAbsence,    // one site is cut off for long
  kStall,      // only shipments are lost
  kPause,      // by an operator
  kCheck,      // 'henge site verify'
  kMoveHome,   // as planned
  kFullDisk,   // of one node, or of all nodes of a site
  kCrash,      // of one node: a kill, a power loss or a clean restart
  kBlackout,   // of a site
  kIsolation,  // of one node within its site
  kFreeze,     // of one process
  kWipe,       // of one disk
  kGrowth,     // a node joins, and partitions move
};
inline constexpr int kSiteFaults = 13;

// At most one of these befalls one site.
enum class SiteFate : uint8_t {
  kNone,
  kForcedHome,
  kLeaves,    // it is removed as planned
  kLost,      // it is killed, and removed by force
  kOutcast,   // it is cut off, is removed by force, and returns
  kOldDisks,  // it starts from copies of its disks, and is removed by force
};
inline constexpr int kSiteFates = 6;

enum class SiteStory : uint8_t {
  kMixed,       // many clients, faults and operators
  kSerial,      // serial_world.h
  kForcedHome,  // forced_world.h
};

enum class SiteBug : uint8_t;  // site_bugs.h

struct SitePlan {
  uint64_t seed = 1;
  SiteStory story = SiteStory::kMixed;
  std::vector<int> nodes = {3, 3};  // of each site
  int copies_max = 3;               // with one, a lost disk loses writes
  int shards = 1;
  WanOptions wan = {};
  uint64_t journal_bytes = uint64_t{1} << 20;
  size_t cut_part_bytes = size_t{1} << 20;
  uint64_t lan_bytes_per_second = 0;
  bool begins_old = false;      // site 0 has release 0.4
  bool upgrades = false;        // it gets this one under load
  size_t merges = 0;            // so many cases of the table of merges follow the run
  bool is_spread = false;       // the typed bucket
  bool has_one_writer = false;  // the bucket of the serial story
  Duration clock_ahead_max{0};  // each site draws its own offset

  Duration duration = std::chrono::seconds(16);
  Duration pause = std::chrono::milliseconds(60);  // between two requests at a site
  std::vector<SiteWork> works = {};
  bool has_bank = false;        // site_wholeness.h
  bool has_operators = false;   // they take backups and convert a bucket
  bool ends_tenures = false;    // all the time, so that heads have many writers
  bool races_listings = false;  // scripts at the standbys list keys while the home creates them
  int login_site = 0;           // it renews the login; the home is site 0

  std::vector<SiteFault> faults = {};  // they come in this order
  bool shares_late = false;            // the buckets have data by then
  bool joins_late = false;             // the last site
  SiteFate fate = SiteFate::kNone;
  int fated = 0;
  bool former_home_serves = false;  // in the story of the forced home; otherwise it dies
  bool is_replaced = false;         // a new cluster takes the name of the removed site
  SiteBug bug = {};
};

SitePlan PlanOfSeed(uint64_t seed);
// One line for people.
std::string Describe(const SitePlan& plan);

}  // namespace henge::sim
