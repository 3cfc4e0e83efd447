#include "tests/sim/sites/site_plan.h"

#include <array>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace henge::sim {
namespace {

constexpr std::array<const char*, kSiteFaults> kSiteFaultNames = {
    "split", "absence",  "stall",     "pause",  "check", "move-home", "full-disk",
    "crash", "blackout", "isolation", "freeze", "wipe",  "growth"};
constexpr std::array<const char*, kSiteFates> kSiteFateNames = {"none", "forced-home", "leaves",
                                                                "lost", "outcast",     "old-disks"};

// A journal of this size overflows in most network partitions. A site also uses its journal to remind other sites of
// tombstones that are still not erased. Only a few such reminders fit, so erasure may be slow (S18).
constexpr uint64_t kTinyJournalBytes = 2048;

// Draws the faults of a run from a random subset of the kinds, so that those kinds overlap often.
std::vector<SiteFault> DrawFaults(SimRandom& random) {
  std::vector<SiteFault> kinds = {SiteFault::kSplit};
  for (int kind = 0; kind < kSiteFaults; ++kind) {
    const auto fault = static_cast<SiteFault>(kind);
    if (random.OneIn(fault >= SiteFault::kWipe ? 6 : 2)) kinds.push_back(fault);
  }
  std::vector<SiteFault> faults(random.Below(14));
  for (SiteFault& fault : faults) fault = kinds[random.Below(kinds.size())];
  return faults;
}

}  // namespace

SitePlan PlanOfSeed(uint64_t seed) {
  using std::chrono::milliseconds;
  // Each node costs time, so a run with three sites has smaller sites than a run with two.
  constexpr std::array<int, 7> kSizes = {1, 1, 1, 2, 3, 3, 4};
  SimRandom random = SimRandom(seed).Split("plan");
  SitePlan plan;
  plan.seed = seed;
  plan.nodes.resize(2 + seed % 2);
  for (int& nodes : plan.nodes) nodes = kSizes[plan.nodes.size() == 2 ? random.Between(2, 6) : random.Between(0, 5)];
  if (random.OneIn(10)) plan.copies_max = 1;
  plan.shards = random.OneIn(4) ? 2 : 1;
  plan.wan = {.delay = random.Between(Duration(milliseconds(5)), Duration(milliseconds(150))),
              .loss = random.OneIn(3) ? 0.02 : 0,
              .reorder = random.OneIn(2) ? 0.05 : 0,
              .late_copy = random.OneIn(2) ? 0.1 : 0};
  if (random.OneIn(3)) plan.journal_bytes = kTinyJournalBytes;
  plan.is_spread = random.OneIn(3);
  for (int work = 0; work < kSiteWorks; ++work) {
    if (!random.OneIn(3)) plan.works.push_back(static_cast<SiteWork>(work));
  }
  if (plan.works.empty()) plan.works.push_back(SiteWork::kCounts);
  plan.ends_tenures = random.OneIn(3);
  plan.faults = DrawFaults(random);
  plan.shares_late = random.OneIn(5);
  plan.joins_late = random.OneIn(4);
  if (random.OneIn(2)) plan.fate = static_cast<SiteFate>(random.Between(1, kSiteFates - 1));
  const size_t first_sites = plan.nodes.size() - (plan.joins_late ? 1 : 0);
  plan.fated = static_cast<int>(random.Below(first_sites));
  plan.is_replaced = plan.fate >= SiteFate::kLeaves && random.OneIn(3);
  if (random.OneIn(4)) plan.clock_ahead_max = std::chrono::seconds(8);
  if (!plan.shares_late) plan.login_site = static_cast<int>(random.Below(first_sites));
  if (random.OneIn(2)) plan.cut_part_bytes = random.Between(512, 8192);
  if (random.OneIn(2)) plan.wan.bytes_per_second = random.Between(60'000, 600'000);
  if (random.OneIn(2)) plan.lan_bytes_per_second = 12'500'000;
  plan.begins_old = random.OneIn(5);
  plan.upgrades = plan.begins_old && random.OneIn(2);
  plan.has_bank = plan.has_orders = !random.OneIn(3);
  plan.merges = random.OneIn(2) ? 12 : 0;
  plan.has_operators = plan.has_bank && random.OneIn(3);
  // No node joins in a run with an upgrade, because the new node would have the old release.
  if (plan.upgrades) std::erase(plan.faults, SiteFault::kGrowth);
  return plan;
}

std::string Describe(const SitePlan& plan) {
  const auto name = [](std::string* out, SiteFault fault) { out->append(kSiteFaultNames[static_cast<size_t>(fault)]); };
  return absl::StrCat("nodes ", absl::StrJoin(plan.nodes, "+"), ", shards ", plan.shards, ", journal ",
                      plan.journal_bytes, ", parts ", plan.cut_part_bytes, ", link ", plan.wan.bytes_per_second,
                      plan.begins_old ? ", begins old" : "", plan.upgrades ? ", upgrades" : "",
                      plan.has_operators ? ", operators" : "", plan.copies_max == 1 ? ", single copies" : "",
                      plan.has_one_writer ? ", one writer" : "", plan.former_home_serves ? ", two homes" : "",
                      plan.is_spread ? ", spread" : "", plan.clock_ahead_max > Duration{0} ? ", wrong clocks" : "",
                      plan.ends_tenures ? ", short tenures" : "", plan.shares_late ? ", shares late" : "",
                      plan.joins_late ? ", joins late" : "", ", fate of site ", plan.fated, ": ",
                      kSiteFateNames[static_cast<size_t>(plan.fate)], plan.is_replaced ? " and replaced" : "",
                      ", faults: ", absl::StrJoin(plan.faults, " ", name));
}

}  // namespace henge::sim
