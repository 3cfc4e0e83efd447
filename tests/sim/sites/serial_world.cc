#include "tests/sim/sites/serial_world.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/model/ring/shared_buckets.h"
#include "core/model/tablets/split_changes.h"
#include "tests/sim/sites/serial/serial_commands.h"
#include "tests/sim/sites/serial/serial_model.h"
#include "tests/sim/sites/site_bugs.h"

namespace henge::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr char kSerialBucket[] = "serial";
constexpr Duration kSerialCommandTime = seconds(3);
// The longest wait for a step that must succeed eventually, such as making another site the bucket's writer.
constexpr Duration kSerialWaitTime = seconds(60);
constexpr milliseconds kClockJump = std::chrono::hours(1);
// If a key expires within this time, the client first waits for the expiry, which could otherwise occur during its
// command.
constexpr int64_t kExpiryGuardMs = 30;
constexpr size_t kSerialHistoryShown = 25;

// Shortens runs of filler dots in `text`, and truncates it.
std::string Abridged(std::string text) {
  const auto is_filler = [](char a, char b) { return a == '.' && b == '.'; };
  text.erase(std::ranges::unique(text, is_filler).begin(), text.end());
  return text.substr(0, 400);
}

class SerialWorld {
 public:
  explicit SerialWorld(const SitePlan& plan) : plan_(plan) { sites_.Tap(bug_.get()); }

  SiteRun Run(bool keeps_log);

 private:
  absl::Status CreateBucket();
  SimNode& AnyNode(int site) {
    return sites_.at(site).node(1 + static_cast<int>(random_.Below(static_cast<uint64_t>(sites_.at(site).size()))));
  }
  SiteRole RoleAt(int site) { return sites_.RingOf(site)->state().FindBucket(kSerialBucket)->role; }
  void Note(const std::string& what);
  void Fail(const std::string& what);
  bool HasExpiryIn(const SerialCommand& command, int64_t from_ms, int64_t to_ms);
  CommandEnd Send(const CommandWords& words);
  // Runs the command at the cluster and in the model, and compares the replies.
  void Check(const SerialCommand& command);
  void CheckKey(const std::string& key);
  void Step();
  void Disturb();
  void RestartNode();
  void Split();
  void JumpClocks();
  // Finds the expiries of `key` before `until_ms` that the cluster has applied early because of a wrong clock, and
  // applies them to the model too.
  void AdoptEarlyExpiries(const std::string& key, int64_t until_ms);
  void ChangeSite(int site);
  void MoveHome();

  const SitePlan plan_;
  SimRandom random_ = SimRandom(plan_.seed).Split("world");
  SiteLedger ledger_;
  std::unique_ptr<PlantedSiteBug> bug_ = PlantSiteBug(plan_.bug, &sites_);
  SiteScenes sites_{plan_.seed, plan_.wan};
  SerialCommands commands_{random_.Split("commands")};
  SerialModel model_;
  int site_ = 0;          // The site at which the client works.
  int64_t ahead_ms_ = 0;  // How far the wrong clocks are ahead, or 0.
  uint64_t sent_ = 0;
  uint64_t checks_ = 0;
  std::vector<std::string> history_;
};

absl::Status SerialWorld::CreateBucket() {
  BucketOrder bucket{.name = kSerialBucket, .kind = "typed"};
  if (plan_.is_spread) bucket.placement = "spread";
  if (plan_.has_one_writer) bucket.mode = "strict";
  bucket.shared = plan_.nodes.size() > 1;
  HENGE_RETURN_IF_ERROR(FoundSites(sites_, plan_, *bug_));
  return bucket.shared ? ShareWithAll(sites_, bucket) : sites_.CreateLocal(0, bucket);
}

void SerialWorld::Note(const std::string& what) {
  history_.push_back(absl::StrCat(sites_.WallMs(), " site ", site_, ": ", Abridged(what)));
}

void SerialWorld::Fail(const std::string& what) {
  const auto first = history_.end() - static_cast<ptrdiff_t>(std::min(history_.size(), kSerialHistoryShown));
  ledger_.Report("I54", absl::StrCat(Abridged(what), ", after\n    ", absl::StrJoin(first, history_.end(), "\n    ")));
}

bool SerialWorld::HasExpiryIn(const SerialCommand& command, int64_t from_ms, int64_t to_ms) {
  const auto is_inside = [=](const SerialModel::Expiry& one) { return one.at_ms >= from_ms && one.at_ms <= to_ms; };
  return std::ranges::any_of(
      command.keys, [&](const std::string& key) { return std::ranges::any_of(model_.ExpiriesOf(key), is_inside); });
}

CommandEnd SerialWorld::Send(const CommandWords& words) {
  return AwaitCommands(sites_.scheduler(), AnyNode(site_),
                       {.bucket = kSerialBucket, .commands = {words}, .budget = kSerialCommandTime});
}

void SerialWorld::Check(const SerialCommand& command) {
  const auto is_retired = [this](const std::string& key) { return commands_.IsRetired(key); };
  if (!ledger_.violations().empty() || std::ranges::any_of(command.keys, is_retired)) return;
  // A wrong clock may or may not expire these keys early, so the command is skipped.
  if (ahead_ms_ > 0 && HasExpiryIn(command, 0, sites_.WallMs() + 2 * ahead_ms_)) return;
  while (HasExpiryIn(command, sites_.WallMs() - 1, sites_.WallMs() + kExpiryGuardMs)) sites_.Run(milliseconds(10));
  const int64_t begun_ms = sites_.WallMs();
  const CommandEnd end = Send(command.words);
  const std::string reply = ShowSerialReply(command.words, end.value);
  Note(absl::StrCat(absl::StrJoin(command.words, " "), " -> ", reply));
  if (reply.starts_with("READONLY") && !IsHome(RoleAt(site_))) return;
  ++sent_;
  if (end.kind == CommandEnd::Kind::kRefused) return;
  const bool has_met_expiry = HasExpiryIn(command, begun_ms, sites_.WallMs());
  const std::string expected = ShowSerialReply(command.words, model_.Run(command.words, begun_ms));
  if (!end.exclusive || has_met_expiry || HasExpiryIn(command, begun_ms, sites_.WallMs())) {
    for (const std::string& key : command.keys) commands_.Retire(key);
    return;
  }
  ++checks_;
  if (reply != expected) Fail(absl::StrCat("one Redis would have answered ", expected));
}

void SerialWorld::CheckKey(const std::string& key) {
  for (CommandWords& words : model_.ReadsOf(key, sites_.WallMs())) Check({std::move(words), {key}});
}

void SerialWorld::Step() {
  for (const SerialCommand& command : commands_.Draw(sites_.WallMs() + 3 * ahead_ms_)) {
    Check(command);
    if (random_.OneIn(4)) CheckKey(command.keys.front());
  }
  sites_.Run(random_.Exponential(plan_.pause));
}

// ---- What happens between two commands ----

void SerialWorld::RestartNode() {
  const int site = static_cast<int>(random_.Below(plan_.nodes.size()));
  SimNode& node = AnyNode(site);
  Note(absl::StrCat(node.name(), " of site ", site, " restarts"));
  random_.OneIn(2) ? node.Kill() : node.PowerLoss();
  sites_.at(site).Start(static_cast<int>(node.member().value()));
  sites_.Run(seconds(1));
}

void SerialWorld::Split() {
  const absl::Status begun = sites_.at(0).Change(1, [this](const ClusterState& state) {
    const Bucket& bucket = *state.FindBucket(kSerialBucket);
    return BeginSplit(state, bucket.id, bucket.tablets.PartitionOfKey(kSerialTag), plan_.shards);
  });
  Note(absl::StrCat("a split begins: ", begun.ToString()));
}

void SerialWorld::AdoptEarlyExpiries(const std::string& key, int64_t until_ms) {
  for (const SerialModel::Expiry& expiry : model_.ExpiriesOf(key)) {
    if (expiry.at_ms > until_ms) continue;
    const bool is_key = expiry.field.empty();
    const CommandEnd end = Send(is_key ? CommandWords{"EXISTS", key} : CommandWords{"HEXISTS", key, expiry.field});
    if (!end.exclusive || end.value.kind != RespValue::Kind::kInteger) return commands_.Retire(key);
    if (end.value.integer != 0) continue;
    model_.Run(is_key ? CommandWords{"DEL", key} : CommandWords{"HDEL", key, expiry.field}, sites_.WallMs());
  }
}

void SerialWorld::JumpClocks() {
  std::vector<SimNode*> wrong;
  const int site = random_.OneIn(3) ? static_cast<int>(random_.Below(plan_.nodes.size())) : site_;
  for (const auto& node : sites_.at(site).nodes()) {
    if (!random_.OneIn(4)) wrong.push_back(node.get());
  }
  Note(absl::StrCat(wrong.size(), " clocks of site ", site, " jump ahead"));
  ahead_ms_ = kClockJump.count();
  for (SimNode* const node : wrong) node->JumpClock(kClockJump);
  for (uint64_t left = random_.Between(1, 12); left > 0; --left) Step();
  for (SimNode* const node : wrong) node->JumpClock(-kClockJump);
  ahead_ms_ = 0;
  Note("the clocks are right again");
  // Early expiries need time to reach the other sites.
  sites_.Run(seconds(2));
  for (const std::string& key : commands_.Keys()) AdoptEarlyExpiries(key, sites_.WallMs() + kClockJump.count());
}

void SerialWorld::ChangeSite(int site) {
  if (site == site_) return;
  if (!AwaitAllSites(sites_, site_, kSerialWaitTime)) return Fail("WAITSITES does not end without a fault");
  site_ = site;
}

void SerialWorld::MoveHome() {
  const int home = static_cast<int>(random_.Below(plan_.nodes.size()));
  const SiteOrder order{.action = SiteOrder::Action::kMoveHome, .site = sites_.NameOf(home), .bucket = kSerialBucket};
  Note(absl::StrCat("the home moves to site ", home));
  const auto has_moved = [&] { return sites_.Order(home, order).ok() && IsHome(RoleAt(home)); };
  if (!sites_.Until(has_moved, kSerialWaitTime)) return Fail("the home does not move without a fault");
  ChangeSite(home);
}

void SerialWorld::Disturb() {
  const bool is_shared = plan_.nodes.size() > 1;
  if (plan_.ends_tenures && random_.OneIn(5)) {
    Note("the sequencer changes");
    EndTenureOf(sites_, site_, kSerialBucket, kSerialTag);
  }
  // An occasional pause gives keys time to expire, and the cluster time to erase tombstones.
  if (random_.OneIn(60)) sites_.Run(random_.Between(Duration(seconds(1)), Duration(seconds(4))));
  if (random_.OneIn(200)) RestartNode();
  if (plan_.is_spread && !is_shared && random_.OneIn(50)) Split();
  if (plan_.clock_ahead_max > Duration{0} && random_.OneIn(70)) JumpClocks();
  if (is_shared && random_.OneIn(80)) MoveHome();
  if (!is_shared || !random_.OneIn(plan_.has_one_writer ? 60 : 20)) return;
  const int former = site_;
  ChangeSite(static_cast<int>(random_.Below(plan_.nodes.size())));
  if (Allows(RoleAt(site_), BucketUse::kWrite)) return;
  for (const std::string& key : commands_.Keys()) CheckKey(key);
  site_ = former;
}

SiteRun SerialWorld::Run(bool keeps_log) {
  if (const absl::Status created = CreateBucket(); !created.ok()) ledger_.Report("chores", created.ToString());
  const SimTime until = sites_.scheduler().now() + plan_.duration;
  while (ledger_.violations().empty() && sites_.scheduler().now() < until && !sites_.scheduler().exhausted()) {
    Step();
    Disturb();
  }
  // Makes each sequencer drop the keys that it holds in memory, so that the last reads come from the disks of each
  // site.
  for (int site = 0; site < sites_.size() && ledger_.violations().empty(); ++site) {
    ChangeSite(site);
    EndTenureOf(sites_, site, kSerialBucket, kSerialTag);
    for (const std::string& key : commands_.Keys()) CheckKey(key);
  }
  if (checks_ < sent_ * 9 / 10) Fail(absl::StrCat("only ", checks_, " of ", sent_, " commands had a sure reply"));
  ReportTroubles(sites_, plan_.clock_ahead_max > Duration{0} ? "Clock" : "", &ledger_);
  SiteRun run = ResultOf(sites_, ledger_, keeps_log);
  run.acks = sent_;
  run.checks = checks_;
  if (keeps_log) run.log.insert(run.log.end(), history_.begin(), history_.end());
  return run;
}

}  // namespace

SitePlan SerialPlanOfSeed(uint64_t seed) {
  SimRandom random = SimRandom(seed).Split("plan");
  SitePlan plan{.seed = seed, .story = SiteStory::kSerial};
  plan.nodes = {3};
  if (seed % 2 == 0) plan.nodes.assign(random.OneIn(4) ? 3 : 2, 1);
  if (seed % 8 == 0) plan.nodes.front() = 3;
  plan.shards = random.OneIn(4) ? 2 : 1;
  plan.wan = {.delay = random.Between(Duration(milliseconds(5)), Duration(milliseconds(80)))};
  plan.is_spread = random.OneIn(3);
  plan.has_one_writer = random.OneIn(3);
  plan.ends_tenures = random.OneIn(2);
  if (random.OneIn(2)) plan.clock_ahead_max = kClockJump;
  plan.duration = seconds(30);
  plan.pause = milliseconds(random.OneIn(2) ? 20 : 80);
  return plan;
}

SiteRun RunSerialStory(const SitePlan& plan, bool keeps_log) { return SerialWorld(plan).Run(keeps_log); }

}  // namespace henge::sim
