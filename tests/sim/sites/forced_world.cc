#include "tests/sim/sites/forced_world.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "tests/sim/sites/forced_clients.h"
#include "tests/sim/sites/site_rest.h"

namespace henge::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr int kFormerHome = 0;
constexpr int kForcedHome = 1;
constexpr Duration kForcedWaitTime = seconds(120);
// The counters expire this long after the network partition begins, unless the site that takes over the bucket renews
// their TTL.
constexpr int64_t kCounterLifeMs = 5000;
constexpr int64_t kRenewedLifeMs = 3'600'000;

class ForcedWorld {
 public:
  explicit ForcedWorld(const SitePlan& plan) : plan_(plan) { sites_.Tap(bug_.get()); }

  SiteRun Run(bool keeps_log);

 private:
  void Pass(Duration most) { sites_.Run(random_.Between(Duration{0}, most)); }
  // Repeats an idempotent command until it succeeds.
  RespValue Insist(int site, CommandWords words);
  // Increments the counter key and the counter field, and makes both expire at `until_ms`.
  void Count(int site, int64_t until_ms);
  void CutOffHome();
  void ForceHome();
  void EndNetworkPartition();
  void AwaitRest();
  void Expect(int site, const CommandWords& read, int64_t least, int64_t most);
  void Judge();

  const SitePlan plan_;
  SimRandom random_ = SimRandom(plan_.seed).Split("world");
  SiteLedger ledger_;
  std::unique_ptr<PlantedSiteBug> bug_ = PlantSiteBug(plan_.bug, &sites_);
  SiteScenes sites_{plan_.seed, plan_.wan};
  ForcedClients clients_{sites_, plan_, *bug_, ledger_};
  std::vector<int> members_;
  int64_t first_expiry_ms_ = 0;  // When the counters expire unless they are renewed.
  int64_t count_ = 0;            // The acknowledged increments of each counter.
  int64_t unsure_count_ = 0;     // The increments that may or may not have happened.
};

RespValue ForcedWorld::Insist(int site, CommandWords words) {
  bug_->OnCommand(&words);
  RespValue reply;
  const auto succeeds = [&] {
    reply = sites_.Command(site, kForcedBucket, words);
    return reply.kind != RespValue::Kind::kError;
  };
  if (!sites_.Until(succeeds, kForcedWaitTime))
    ledger_.Report("I44", absl::StrCat(words.front(), " fails at site ", site, ": ", reply.text));
  return reply;
}

void ForcedWorld::Count(int site, int64_t until_ms) {
  constexpr char kCountScript[] = R"(
    redis.call('INCR', 'visits') redis.call('HINCRBY', 'quota', 'user', 1) return 1)";
  constexpr char kRenewScript[] = R"(
    redis.call('PEXPIREAT', 'visits', ARGV[1]) redis.call('HPEXPIREAT', 'quota', ARGV[1], 'FIELDS', 1, 'user'))";
  const CommandWords renew = {"EVAL", kRenewScript, "0", absl::StrCat(until_ms)};
  if (count_ > 0) Insist(site, renew);
  ++(sites_.Command(site, kForcedBucket, {"EVAL", kCountScript, "0"}).integer == 1 ? count_ : unsure_count_);
  Insist(site, renew);
}

// Cuts the link between the home (the bucket's writing site) and each other site, one link after the other. With three
// sites, one standby thus gets more of the home's last writes than the other standby.
void ForcedWorld::CutOffHome() {
  std::vector<int> others(members_.begin() + 1, members_.end());
  if (!random_.OneIn(4)) std::ranges::reverse(others);
  for (; !others.empty(); others.pop_back()) {
    sites_.links().CutBoth(kFormerHome, others.back());
    Pass(milliseconds(700));
  }
  // The site that takes over will create both keys anew. When the sites merge, the following writes at the old site
  // must not remove anything that the new site has added (T54).
  if (random_.OneIn(2)) Insist(kFormerHome, {"MSET", "visitors", "brief", "seen", "brief"});
  Insist(kFormerHome, {"DEL", "visitors", "seen"});
  Insist(kFormerHome, {"PFADD", "visitors", "a", "b"});
  Insist(kFormerHome, {"SETBIT", "seen", "1", "1"});
  if (random_.OneIn(2)) clients_.AddGroup(kFormerHome, "late-east");
  Pass(milliseconds(700));
  if (plan_.former_home_serves) return;
  for (const auto& node : sites_.at(kFormerHome).nodes()) node->PowerLoss();
  if (plan_.fate != SiteFate::kLost) return;
  std::erase(members_, kFormerHome);
  clients_.NoteLost(kFormerHome, members_);
}

void ForcedWorld::ForceHome() {
  const SiteOrder order{
      .action = SiteOrder::Action::kMoveHome, .site = kSiteNames[kForcedHome], .force = true, .bucket = kForcedBucket};
  if (!sites_.Until([&] { return sites_.Order(kForcedHome, order).ok(); }, kForcedWaitTime))
    return ledger_.Report("chores", "the home can't be forced");
  Count(kForcedHome, first_expiry_ms_ + kRenewedLifeMs);
  if (sites_.WallMs() >= first_expiry_ms_) ledger_.Report("chores", "the forced home takes no write in time");
  Insist(kForcedHome, {"PFADD", "visitors", "c", "d"});
  Insist(kForcedHome, {"SETBIT", "seen", "2", "1"});
  if (random_.OneIn(2)) clients_.AddGroup(kForcedHome, "late-west");
  // Waits until the counters expire at the former home, which doesn't know that the new home has renewed them.
  sites_.Run(milliseconds(std::max<int64_t>(first_expiry_ms_ - sites_.WallMs(), 0) + 100));
  if (plan_.former_home_serves) Insist(kFormerHome, {"HGET", "quota", "user"}), Insist(kFormerHome, {"GET", "visits"});
  Count(kForcedHome, first_expiry_ms_ + kRenewedLifeMs);
  Pass(seconds(1));
}

void ForcedWorld::EndNetworkPartition() {
  if (plan_.fate == SiteFate::kLost) {
    const SiteOrder order{.action = SiteOrder::Action::kRemove, .site = kSiteNames[kFormerHome], .force = true};
    if (!sites_.Order(kForcedHome, order).ok()) ledger_.Report("chores", "the lost site can't be removed");
    return;
  }
  for (int node = 1; !plan_.former_home_serves && node <= plan_.nodes[kFormerHome]; ++node)
    sites_.at(kFormerHome).Start(node);
  // The former home's late writes may reach a standby first.
  for (int site = sites_.size() - 1; site > kFormerHome; --site) {
    Pass(seconds(1));
    sites_.links().Mend(kFormerHome, site);
    sites_.links().Mend(site, kFormerHome);
  }
}

void ForcedWorld::AwaitRest() {
  std::string why;
  const auto is_at_rest = [&] {
    sites_.Run(seconds(1));
    return (why = UnrestOf(sites_, members_, /*erased=*/false)).empty();
  };
  if (!sites_.Until(is_at_rest, kForcedWaitTime)) ledger_.Report("I41", why);
}

void ForcedWorld::Expect(int site, const CommandWords& read, int64_t least, int64_t most) {
  const RespValue reply = Insist(site, read);
  const int64_t value = reply.text.empty() ? reply.integer : std::stoll(reply.text);
  if (value >= least && value <= most) return;
  ledger_.Report("I55", absl::StrCat(absl::StrJoin(read, " "), " is ", value, " at site ", site, ", not ", least));
}

void ForcedWorld::Judge() {
  const bool is_lost = plan_.fate == SiteFate::kLost;
  for (const int site : members_) {
    clients_.Judge(site);
    Expect(site, {"GET", "visits"}, count_, count_ + unsure_count_);
    Expect(site, {"HGET", "quota", "user"}, count_, count_ + unsure_count_);
    Expect(site, {"PFCOUNT", "visitors"}, is_lost ? 2 : 4, 4);
    Expect(site, {"BITCOUNT", "seen"}, is_lost ? 1 : 2, 2);
  }
  clients_.Drain(kForcedHome);
}

SiteRun ForcedWorld::Run(bool keeps_log) {
  absl::Status begun = FoundSites(sites_, plan_, *bug_);
  if (begun.ok()) begun = ShareWithAll(sites_, {.name = kForcedBucket, .mode = "strict", .kind = "typed"});
  if (!begun.ok()) {
    ledger_.Report("chores", begun.ToString());
    return ResultOf(sites_, ledger_, keeps_log);
  }
  for (int site = 0; site < sites_.size(); ++site) {
    members_.push_back(site);
    clients_.AddGroup(site, "first");
  }
  clients_.Start();
  if (plan_.races_listings) clients_.RaceListings(kFormerHome);
  for (uint64_t left = random_.Between(1, 3); left > 0; --left) {
    Pass(milliseconds(500));
    if (plan_.ends_tenures) EndTenureOf(sites_, kFormerHome, kForcedBucket, "quota");
    Count(kFormerHome, sites_.WallMs() + kRenewedLifeMs);
  }
  if (!AwaitAllSites(sites_, kFormerHome, kForcedWaitTime)) ledger_.Report("I43", "WAITSITES does not end");
  first_expiry_ms_ = sites_.WallMs() + kCounterLifeMs + 4 * (plan_.wan.delay / milliseconds(1));
  Count(kFormerHome, first_expiry_ms_);
  if (!AwaitAllSites(sites_, kFormerHome, kForcedWaitTime)) ledger_.Report("I43", "WAITSITES does not end");
  CutOffHome();
  ForceHome();
  EndNetworkPartition();
  Pass(seconds(4));
  clients_.Stop();
  AwaitRest();
  if (ledger_.violations().empty() || plan_.bug != SiteBug::kNone) Judge();
  ReportTroubles(sites_, "", &ledger_);
  SiteRun run = ResultOf(sites_, ledger_, keeps_log);
  run.acks = clients_.acks();
  run.checks = clients_.checks();
  return run;
}

}  // namespace

SitePlan ForcedPlanOfSeed(uint64_t seed) {
  SimRandom random = SimRandom(seed).Split("plan");
  SitePlan plan{.seed = seed, .story = SiteStory::kForcedHome};
  plan.nodes.resize(2 + seed % 2);
  for (int& nodes : plan.nodes) nodes = random.OneIn(5) ? 3 : 1;
  plan.shards = random.OneIn(4) ? 2 : 1;
  plan.wan = {.delay = random.Between(Duration(milliseconds(5)), Duration(milliseconds(100))),
              .late_copy = random.OneIn(2) ? 0.1 : 0};
  if (random.OneIn(2)) plan.cut_part_bytes = random.Between(1024, 8192);
  plan.former_home_serves = random.OneIn(2);
  plan.fate = !plan.former_home_serves && random.OneIn(2) ? SiteFate::kLost : SiteFate::kForcedHome;
  plan.ends_tenures = random.OneIn(2);
  plan.races_listings = random.OneIn(8);
  plan.pause = milliseconds(120);
  return plan;
}

SiteRun RunForcedStory(const SitePlan& plan, bool keeps_log) { return ForcedWorld(plan).Run(keeps_log); }

}  // namespace henge::sim
