#include "tests/sim/sites/site_world.h"

#include <algorithm>
#include <deque>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "tests/sim/sites/forced_world.h"
#include "tests/sim/sites/serial_world.h"
#include "tests/sim/sites/site_bugs.h"
#include "tests/sim/sites/site_merges.h"
#include "tests/sim/sites/site_operators.h"
#include "tests/sim/sites/site_rest.h"
#include "tests/sim/sites/site_watch.h"
#include "tests/sim/sites/site_wholeness.h"

namespace henge::sim {
namespace {

using Action = SiteOrder::Action;

// The time that the remaining operator steps may take after the faults end.
constexpr Duration kChoresTime = std::chrono::seconds(120);
constexpr int kBackupsOfRun = 4;
// The size limit that the run checks for the record of a rate limiter's key. The record gains a few bytes in each
// period, until a round of tombstone collection at all sites allows it to be compacted.
constexpr size_t kLimitBytesMax = size_t{12} << 10;

absl::Status OkIf(bool holds, const char* awaited) {
  return holds ? absl::OkStatus() : absl::UnavailableError(absl::StrCat("it awaits ", awaited));
}

class SiteWorld {
 public:
  explicit SiteWorld(const SitePlan& plan) : plan_(plan) {
    sites_.Tap(bug_.get());
    clients_.OnAck(std::bind_front(&SiteWatch::NoteAck, &watch_));
  }

  SiteRun Run(bool keeps_log);

 private:
  // One step of an operator. The world retries each chore until it succeeds, and then begins the next.
  using Chore = std::function<absl::Status()>;

  void Later(Chore chore) { chores_.push_back(std::move(chore)); }
  // Queues a chore that waits for `holds`. Reports `invariant` unless `holds` comes true soon after the faults end.
  void Expect(const char* invariant, const char* what, std::function<bool()> holds);
  void Idle(Duration time);
  bool DoChores();
  void FinishChores();
  int Found(const std::string& name, int nodes);
  BucketOrder OrderOf(const std::string& bucket) const;
  void PlanBeginning();
  void PlanSharing();
  void PlanJoin(std::string name, int nodes);
  void PlanUpgrade();
  void PlanFate();
  void PlanRemoval();
  void PlanReturn();
  void PlanOldDisks();
  void Play();
  void Resume();
  void TryMerges();
  bool AllServe();
  // Returns whether every node of the remaining sites runs, and knows that the site `plan_.fated` was removed.
  bool AllKnowOfRemoval();
  bool IsBehindForSure();
  int Survivor() const {
    return *std::ranges::find_if(members_, [this](int site) { return site != plan_.fated; });
  }
  void GiveUpFated();
  void StopClientsOfLeaver();

  const SitePlan plan_;
  SimRandom random_ = SimRandom(plan_.seed).Split("world");
  SiteLedger ledger_;
  std::vector<int> members_;
  std::unique_ptr<PlantedSiteBug> bug_ = PlantSiteBug(plan_.bug, &sites_);
  std::deque<SimBackupFolder> folders_;
  SiteScenes sites_{plan_.seed, plan_.wan};
  SiteClients clients_{sites_, ledger_, random_.Split("clients"), plan_.works,
                       [this](CommandWords* words) { bug_->OnCommand(words); }};
  SiteNemesis nemesis_{sites_, plan_, ledger_};
  SiteWatch watch_{sites_, ledger_, nemesis_, members_, random_.Split("watch")};
  WholenessClients wholeness_{sites_, plan_, ledger_, members_};
  SiteOperators operators_{sites_, folders_, wholeness_, ledger_};
  int operated_site_ = -1;
  std::deque<Chore> chores_;
  absl::Status last_refusal_;
  SiteId fated_id_;
  bool is_playing_ = false;
};

// ---- Operators ----

bool SiteWorld::DoChores() {
  for (; !chores_.empty(); chores_.pop_front()) {
    if (last_refusal_ = chores_.front()(); !last_refusal_.ok()) return false;
  }
  return true;
}

void SiteWorld::Expect(const char* invariant, const char* what, std::function<bool()> holds) {
  Later([this, invariant, what, holds = std::move(holds), until = SimTime::max()]() mutable {
    if (holds()) return absl::OkStatus();
    if (!is_playing_) until = std::min(until, sites_.scheduler().now() + kChoresTime / 4);
    if (sites_.scheduler().now() < until) return absl::UnavailableError(what);
    ledger_.Report(invariant, absl::StrCat("it is not true that ", what));
    return absl::OkStatus();
  });
}

void SiteWorld::Idle(Duration time) {
  Later([this, time, until = SimTime::max()]() mutable {
    until = std::min(until, sites_.scheduler().now() + time);
    return OkIf(sites_.scheduler().now() >= until, "its time");
  });
}

void SiteWorld::FinishChores() {
  if (sites_.Until([this] { return DoChores(); }, kChoresTime)) return;
  ledger_.Report("chores", absl::StrCat("an operator never succeeds: ", last_refusal_.message()));
}

int SiteWorld::Found(const std::string& name, int nodes) {
  SceneOptions options = OptionsOfSite(plan_, nodes);
  if (plan_.begins_old && sites_.size() == 0) {
    options.upgrade = {.levels = {kLevelFirst, kLevelOfSites}, .delay = Duration{0}, .pause = std::chrono::seconds(1)};
  }
  if (plan_.has_operators) options.backups = &folders_.emplace_back();
  bug_->OnFounding(&options);
  const int site = sites_.Found(name, std::move(options));
  if (plan_.clock_ahead_max > Duration{0}) {
    const Duration ahead = random_.Between(Duration{0}, plan_.clock_ahead_max);
    sites_.AdvanceClocks(site, std::chrono::floor<std::chrono::milliseconds>(ahead));
  }
  return site;
}

BucketOrder SiteWorld::OrderOf(const std::string& bucket) const {
  BucketOrder order{.name = bucket};
  if (bucket == kLastBucket) order.conflict = "lww";
  if (bucket == kWebBucket || bucket == kJobsBucket) order.kind = "typed";
  if (bucket == kWebBucket && plan_.is_spread) order.tablets = "per-slot";
  if (bucket == kJobsBucket) order.mode = "strict";
  return order;
}

bool SiteWorld::AllServe() {
  return std::ranges::all_of(members_, [this](int site) {
    const auto serves = [&](const char* bucket) { return sites_.Serves(site, bucket); };
    return sites_.AnyRunning(site) != nullptr && std::ranges::all_of(kSharedBuckets, serves);
  });
}

void SiteWorld::PlanBeginning() {
  members_ = {Found(kSiteNames[0], plan_.nodes[0])};
  Later([this] { return sites_.Init(0); });
  for (size_t site = 1; site + (plan_.joins_late ? 1 : 0) < plan_.nodes.size(); ++site) {
    PlanJoin(kSiteNames[site], plan_.nodes[site]);
  }
  for (const char* const bucket : kSharedBuckets) {
    Later([this, bucket] {
      return plan_.shares_late ? sites_.CreateLocal(0, OrderOf(bucket)) : sites_.CreateShared(0, OrderOf(bucket));
    });
  }
  Later([this] { return OkIf(plan_.shares_late || AllServe(), "the shared buckets"); });
}

void SiteWorld::PlanSharing() {
  for (const char* const bucket : kSharedBuckets) {
    Later([this, bucket] { return sites_.Order(0, {.action = Action::kShare, .bucket = bucket}).status(); });
  }
}

void SiteWorld::PlanJoin(std::string name, int nodes) {
  Later([this, name = std::move(name), nodes, site = -1]() mutable {
    if (site < 0) site = Found(name, nodes);
    const int64_t since_ms = sites_.WallMs();
    const int sponsor = members_[random_.Below(members_.size())];
    const bool has_joined = sites_.RingOf(site)->state().sites.is_site();
    HENGE_RETURN_IF_ERROR(sites_.Add(site, sponsor));
    members_.push_back(site);
    if (is_playing_) clients_.Start(site, plan_.pause, has_joined ? 0 : since_ms);
    return absl::OkStatus();
  });
}

void SiteWorld::PlanUpgrade() {
  Later([this] {
    for (int number = 1; number <= sites_.at(0).size(); ++number) {
      SimNode& node = sites_.at(0).node(number);
      node.Install(kKnownLevels);
      if (!node.running() || node.paused() || nemesis_.HasFilledDisks(0)) continue;
      node.Kill();
      sites_.at(0).Start(number);
    }
    return absl::OkStatus();
  });
}

// ---- The removal or loss of a site ----

void SiteWorld::PlanFate() {
  if (plan_.fate == SiteFate::kNone) return;
  Later([this] {
    HENGE_RETURN_IF_ERROR(OkIf(AllServe(), "the copies"));
    fated_id_ = sites_.RingOf(plan_.fated)->state().sites.self;
    return absl::OkStatus();
  });
  if (plan_.fate == SiteFate::kOldDisks) PlanOldDisks();
  Later([this] {
    if (plan_.fate == SiteFate::kLeaves) StopClientsOfLeaver();
    if (plan_.fate == SiteFate::kOutcast) {
      for (const int site : members_) sites_.links().CutBoth(site, plan_.fated);
      GiveUpFated();
    }
    if (plan_.fate != SiteFate::kLost) return absl::OkStatus();
    nemesis_.Abandon(plan_.fated);
    for (const auto& node : sites_.at(plan_.fated).nodes()) node->TakeAway();
    GiveUpFated();
    return absl::OkStatus();
  });
  if (plan_.fate == SiteFate::kForcedHome || plan_.fate == SiteFate::kLost) {
    Later([this] {
      ledger_.NoteForcedHome();
      const std::string& heir = sites_.NameOf(Survivor());
      return sites_.Order(Survivor(), {.action = Action::kMoveHome, .site = heir, .force = true, .bucket = kJobsBucket})
          .status();
    });
  }
  if (plan_.fate != SiteFate::kForcedHome) PlanRemoval();
}

// Records that the site `plan_.fated` is lost. Its writes may be lost too, except those up to the latest time for which
// a surviving site reports that it has all of them.
void SiteWorld::GiveUpFated() {
  ledger_.NoteLost(plan_.fated, sites_.WallMs());
  std::erase(members_, plan_.fated);
  int64_t point_ms = 0;
  for (const int site : members_) {
    if (plan_.copies_max > 1) point_ms = std::max(point_ms, sites_.StatusOf(plan_.fated, site).recovery_point_ms);
  }
  ledger_.NoteLost(plan_.fated, point_ms - sites_.AheadMs(plan_.fated));
}

// Stops the clients of the site `plan_.fated` once that site begins to leave. After it has left, its buckets are no
// longer shared and would accept writes again.
void SiteWorld::StopClientsOfLeaver() {
  const RingPtr ring = sites_.RingOf(plan_.fated);
  const bool is_leaving =
      ring != nullptr && (!ring->state().sites.is_site() || ring->state().sites.own().phase >= SitePhase::kLeaving);
  if (is_leaving) return clients_.Stop(plan_.fated);
  sites_.scheduler().After(std::chrono::milliseconds(100), [this] { StopClientsOfLeaver(); });
}

bool SiteWorld::AllKnowOfRemoval() {
  const auto knows = [this](const std::unique_ptr<SimNode>& node) {
    const Site* const site = node->running() ? node->node().ring()->state().sites.map.Find(fated_id_) : nullptr;
    return site != nullptr && site->is_removed();
  };
  return std::ranges::all_of(
      members_, [&](int site) { return site == plan_.fated || std::ranges::all_of(sites_.at(site).nodes(), knows); });
}

void SiteWorld::PlanRemoval() {
  Later([this] {
    const SiteOrder order{
        .action = Action::kRemove, .site = sites_.NameOf(plan_.fated), .force = plan_.fate != SiteFate::kLeaves};
    const absl::Status removed = sites_.Order(Survivor(), order).status();
    return absl::IsNotFound(removed) ? absl::OkStatus() : removed;
  });
  Later([this] {
    HENGE_RETURN_IF_ERROR(OkIf(AllKnowOfRemoval(), "the removal"));
    std::erase(members_, plan_.fated);
    return absl::OkStatus();
  });
  if (plan_.fate != SiteFate::kLost) PlanReturn();
  if (plan_.is_replaced) PlanJoin(sites_.NameOf(plan_.fated), 1 + 2 * static_cast<int>(random_.Below(2)));
}

// Makes the removed site write a key, which must reach no other site. The site must also learn of its removal (S20).
void SiteWorld::PlanReturn() {
  Later([this] {
    SiteItem& stray = ledger_.NewItem(SiteItem::Kind::kValue, "", plan_.fated);
    stray.added.end = SiteEffect::End::kRefused;
    sites_.at(plan_.fated).Put(1, stray.key, stray.name, {.bucket = kCartsBucket});
    for (const int site : plan_.fate == SiteFate::kOutcast ? members_ : std::vector<int>()) {
      sites_.links().Mend(site, plan_.fated);
      sites_.links().Mend(plan_.fated, site);
    }
    return absl::OkStatus();
  });
  Expect("S20", "the removed site finds that out", [this] {
    const RingPtr ring = sites_.RingOf(plan_.fated);
    return ring != nullptr && !ring->state().sites.is_site();
  });
}

// Returns whether a round of tombstone collection at all sites has ended since the disks of the site `plan_.fated` were
// copied.
bool SiteWorld::IsBehindForSure() {
  SimNode* const witness = sites_.AnyRunning(Survivor());
  for (size_t p = 0; witness != nullptr && p < kPartitionCount; ++p) {
    const auto is_older = [&](const std::unique_ptr<SimNode>& node) {
      const SiteState& own = node->node().ring()->state().sites;
      return own.is_site() &&
             ShipmentStamp(node->node().eras()[p], own.own().generation) < witness->node().eras()[p].joint_floor;
    };
    if (std::ranges::all_of(sites_.at(plan_.fated).nodes(), is_older)) return true;
  }
  return false;
}

void SiteWorld::PlanOldDisks() {
  const auto is_behind = std::make_shared<bool>(false);
  Later([this] {
    for (const auto& node : sites_.at(plan_.fated).nodes()) node->CopyDisk();
    return absl::OkStatus();
  });
  Idle(plan_.duration / 3);
  Later([this, is_behind] {
    Scene& scene = sites_.at(plan_.fated);
    nemesis_.Abandon(plan_.fated);
    for (const auto& node : scene.nodes()) {
      if (node->running()) node->PowerLoss();
      node->GoBackToCopy();
      node->LeaveFree(kSimDiskBytes);
      node->NoteRemoved();
    }
    GiveUpFated();
    for (int node = 1; node <= scene.size(); ++node) scene.Start(node);
    *is_behind = IsBehindForSure();
    return absl::OkStatus();
  });
  // Order a verification, which makes the site with the restored disks compare all its old values with the other sites,
  // and try to send them.
  Later([this] {
    const absl::Status begun = sites_.Order(plan_.fated, {.action = Action::kVerify}).status();
    return absl::IsFailedPrecondition(begun) ? absl::OkStatus() : begun;
  });
  Idle(plan_.duration / 3);
  Expect("S19", "old disks are noticed",
         [this, is_behind] { return !*is_behind || sites_.StatusOf(plan_.fated, Survivor()).state == "behind"; });
}

// ---- The run ----

void SiteWorld::Play() {
  is_playing_ = true;
  for (const int site : members_) clients_.Start(site, plan_.pause, /*since_ms=*/0);
  if (plan_.fate != SiteFate::kLeaves || plan_.fated != plan_.login_site) clients_.KeepLogin(plan_.login_site);
  watch_.Start();
  if (plan_.has_bank) wholeness_.Start();
  if (plan_.ends_tenures) nemesis_.EndTenures();
  std::vector<Duration> times(plan_.faults.size());
  for (Duration& time : times) time = random_.Between(Duration(0), plan_.duration);
  std::ranges::sort(times);

  const SimTime begun = sites_.scheduler().now();
  const Duration chores_from = random_.Between(plan_.duration / 8, plan_.duration / 2);
  for (size_t next = 0; sites_.scheduler().now() < begun + plan_.duration && !sites_.scheduler().exhausted();) {
    for (; next < times.size() && begun + times[next] <= sites_.scheduler().now(); ++next) {
      nemesis_.Act(plan_.faults[next], members_);
    }
    if (plan_.has_operators && operated_site_ < 0 && sites_.scheduler().now() >= begun + chores_from) {
      operated_site_ = members_.back();
      if (random_.OneIn(2)) operators_.BeginConversion(operated_site_);
      operators_.TakeBackups(operated_site_, kBackupsOfRun);
    }
    if (sites_.scheduler().now() >= begun + chores_from) DoChores();
    sites_.Run(std::chrono::milliseconds(100));
  }
}

void SiteWorld::Resume() {
  chores_.emplace_front([this] {
    for (int site = 0; site < sites_.size(); ++site) {
      const RingPtr ring = sites_.RingOf(site);
      for (const SiteId paused : ring == nullptr ? std::vector<SiteId>() : ring->state().sites.paused) {
        const SiteOrder order{.action = Action::kResume, .site = ring->state().sites.map.NameOf(paused)};
        HENGE_RETURN_IF_ERROR(sites_.Order(site, order).status());
      }
    }
    return absl::OkStatus();
  });
}

// Runs random cases of the merge table. The expected results depend on the times of the writes, so a run with skewed
// clocks skips them.
void SiteWorld::TryMerges() {
  const auto is_old = [this](int site) { return !sites_.RingOf(site)->state().sites.uses_cuts(); };
  if (plan_.merges == 0 || members_.size() < 2 || plan_.clock_ahead_max > Duration{0}) return;
  if (std::ranges::any_of(members_, is_old) && plan_.bug != SiteBug::kNewestWins) return;
  const std::vector<MergeCase> all = AllMergeCases();
  std::vector<MergeCase> cases(plan_.merges);
  for (MergeCase& one : cases) one = all[random_.Below(all.size())];
  const int home = *std::ranges::find_if(members_, [this](int site) {
    return sites_.RingOf(site)->state().FindBucket(kWebBucket)->role == SiteRole::kHome;
  });
  CheckMerges(sites_, kWebBucket, home, members_[members_[0] == home ? 1 : 0], cases, &ledger_);
}

SiteRun SiteWorld::Run(bool keeps_log) {
  PlanBeginning();
  FinishChores();
  if (plan_.shares_late) PlanSharing();
  if (plan_.joins_late) PlanJoin(kSiteNames[plan_.nodes.size() - 1], plan_.nodes.back());
  if (plan_.upgrades) PlanUpgrade();
  PlanFate();
  if (ledger_.violations().empty()) Play();
  nemesis_.Heal();
  // Wait, because an operator's command that has timed out may still take effect.
  sites_.Run(std::chrono::seconds(1));
  Resume();
  is_playing_ = false;
  clients_.StopAll();
  wholeness_.Stop();
  // Wait until the keys with a short TTL have expired even by the slowest clock.
  sites_.Run(std::chrono::seconds(2) + plan_.clock_ahead_max);
  Resume();
  FinishChores();
  wholeness_.CheckAll();
  if (chores_.empty()) JudgeAtRest(sites_, members_, clients_.login_lives(), &ledger_);
  watch_.Stop();
  if (ledger_.violations().empty()) TryMerges();
  if (std::ranges::count(members_, operated_site_) > 0 && !ledger_.IsLost(operated_site_))
    operators_.Judge(operated_site_);
  for (const auto& [name, bytes] : sites_.written()) {
    if (name.key.ends_with("limit") && bytes > kLimitBytesMax)
      ledger_.Report("I45", absl::StrCat("a head had ", bytes, " bytes"));
  }

  for (int site = 0; site < sites_.size(); ++site) {
    const bool went_back = plan_.fate == SiteFate::kOldDisks && site == plan_.fated;
    const char* const planned = went_back ? "SiteBehind" : plan_.copies_max == 1 ? "PartitionsLost" : "";
    for (const std::string& trouble : sites_.at(site).Troubles(planned)) {
      if (nemesis_.HasFilledDisks(site) && absl::StrContains(trouble, "DiskClassChanged")) continue;
      ledger_.Report("node", absl::StrCat("site ", site, ": ", absl::CHexEscape(trouble)));
    }
  }
  SiteRun run = ResultOf(sites_, ledger_, keeps_log);
  run.acks = clients_.acks();
  run.checks = watch_.checks() + wholeness_.checks();
  return run;
}

}  // namespace

SiteRun RunSites(const SitePlan& plan, bool keeps_log) {
  if (plan.story == SiteStory::kSerial) return RunSerialStory(plan, keeps_log);
  if (plan.story == SiteStory::kForcedHome) return RunForcedStory(plan, keeps_log);
  return SiteWorld(plan).Run(keeps_log);
}

}  // namespace henge::sim
