#include "tests/sim/world.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/model/ring/slot.h"
#include "core/model/versions/conflict.h"
#include "tests/sim/checkers/history_lines.h"
#include "tests/sim/checkers/lww_checker.h"
#include "tests/sim/checkers/move_watch.h"
#include "tests/sim/cluster/entropy_check.h"
#include "tests/sim/cluster/handoff_check.h"
#include "tests/sim/cluster/image_check.h"
#include "tests/sim/cluster/liveness_checker.h"
#include "tests/sim/cluster/release_check.h"
#include "tests/sim/cluster/sim_node.h"
#include "tests/sim/nemesis.h"
#include "tests/sim/orders/world_shops.h"
#include "tests/sim/provocations.h"
#include "tests/sim/ranges/range_workload.h"
#include "tests/sim/workloads/backup_workload.h"
#include "tests/sim/workloads/sequenced_workload.h"

namespace henge::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration kWorkloadLimit = seconds(120);
constexpr Duration kSettle = seconds(5);
constexpr int kFinalReadAttempts = 20;
// So much later the owners may erase what has expired during the run. They do so within the time of a few rounds.
constexpr Duration kExpiryPasses = seconds(120), kReapingTime = seconds(15);

class World {
 public:
  World(const WorldOptions& options, const std::function<void(const std::string&)>& show);
  RunResult Run();

 private:
  // Its index is one less than its member's id.
  void AddNode(SimNodeOptions node);
  void PassExpiries();
  void StartWorkload(const WorkloadOptions& options, std::unique_ptr<Workload>* out);
  std::vector<Workload*> Workloads() const;
  bool WorkDone() const;
  // Those whose machines are still there.
  std::vector<MemberId> Nodes() const;
  void InspectImages(const Workload& workload, const MutationRecord& mutation);
  std::vector<RecordKey> UsedKeys(std::optional<ConflictPolicy> policy = std::nullopt) const;
  std::set<PartitionId> UsedPartitions() const;
  void ConvergeAlone();
  void Blackout();
  bool FinalReads();
  void JudgeAtRest(SimTime healed_at);
  void FillResult();
  FinalStates CollectFinals(const Workload& workload);
  void CheckFinals();
  void Report(const std::string& invariant, const std::string& what) {
    result_.violations.push_back({invariant, what});
  }

  const WorldOptions& options_;
  const std::function<void(const std::string&)>& show_;
  SimScheduler scheduler_;
  SimRandom random_;
  SimNetwork network_;
  Monitor monitor_;
  History history_;
  std::vector<SeriousEvent> serious_;
  RingPtr ring_;
  StateWatch watch_;
  SimBackupFolder backup_folder_;
  MoveWatch moves_{monitor_, [this] { return UsedKeys(); }};
  std::vector<std::unique_ptr<SimNode>> nodes_;
  HandoffCheck handoff_{scheduler_, nodes_, monitor_};
  std::unique_ptr<Nemesis> nemesis_;
  std::unique_ptr<Provocations> provocations_;
  std::unique_ptr<Workload> workload_;
  std::unique_ptr<Workload> lww_;     // null in runs without one
  std::unique_ptr<Workload> strict_;  // null in runs without one
  std::unique_ptr<UpdateWorkload> updates_;
  std::unique_ptr<ReplaceWorkload> replaces_;
  std::unique_ptr<SequencedWorkload> sequenced_;  // null in runs without one
  std::unique_ptr<TypedWorkload> typed_;          // as well
  std::unique_ptr<RangeWorkload> ranges_;
  std::unique_ptr<WorldShops> shops_;
  std::unique_ptr<StateWorkload> state_;
  std::unique_ptr<TopologyWorkload> topology_;
  std::unique_ptr<BackupWorkload> backups_;
  RunResult result_;
};

World::World(const WorldOptions& options, const std::function<void(const std::string&)>& show)
    : options_(options),
      show_(show),
      scheduler_(options.seed),
      random_(options.seed),
      network_(scheduler_, random_.Split("network"), options.link),
      ring_(std::make_shared<Ring>(options.FirstState())) {
  watch_.OnNewVersion([this](const Ring& before, const Ring& now) {
    if (nemesis_->figures().lost_disks() == 0) CheckMarks(nodes_, before, now, &result_.violations);
    topology_->OnVersion(before, now);
    moves_.OnVersion(before, now);
  });
  nodes_.reserve(options.nodes + 2 * kJoinsMax);  // so that a loop over them may let time pass
  for (uint32_t i = 1; i <= options.nodes; ++i) AddNode({.member = MemberId(i), .state = ring_->state()});
  nemesis_ = std::make_unique<Nemesis>(options_, scheduler_, network_, nodes_, watch_,
                                       [this](size_t i) { topology_->Lose(i); });
  StartWorkload(options_.workload, &workload_);
  StartWorkload(options_.lww, &lww_);
  StartWorkload(options_.strict, &strict_);
  const UpdateWorkload::Place of_sdk{scheduler_, network_, [this] { return watch_.At(watch_.newest()); }, serious_,
                                     show_};
  updates_ = std::make_unique<UpdateWorkload>(options_.updates, options_.seed, of_sdk);
  replaces_ = std::make_unique<ReplaceWorkload>(options_.replaces, options_.seed, of_sdk, monitor_);
  ProvocationPlace place{
      scheduler_, network_, ring_, nodes_, serious_, monitor_, [this](size_t i) { nemesis_->RestartLater(i); }, show_};
  provocations_ = std::make_unique<Provocations>(options_, std::move(place), workload_->Keys()[0]);
  state_ =
      std::make_unique<StateWorkload>(options_.state, options_.seed, options_.duration, scheduler_, nodes_, watch_);
  const TopologyPlace topology{scheduler_,
                               network_,
                               nodes_,
                               watch_,
                               serious_,
                               show_,
                               [this](SimNodeOptions node) { AddNode(std::move(node)); },
                               [this](size_t i) { nemesis_->RestartLater(i); }};
  TopologyWorkloadOptions operators = options_.topology;
  // The searches for other bugs are tuned to runs with one N.
  operators.changes_replicas &= options_.bug == PlantedBug::kNone || options_.bug == PlantedBug::kUngatheredCopies;
  topology_ = std::make_unique<TopologyWorkload>(operators, options_.seed, options_.duration, topology);
  ranges_ = std::make_unique<RangeWorkload>(options_, topology, &result_);
  shops_ = std::make_unique<WorldShops>(options_, topology, monitor_, &result_);
  if (options_.sequenced.clients > 0) {
    sequenced_ = std::make_unique<SequencedWorkload>(options_.sequenced, options_.seed, topology,
                                                     [this] { return workload_->Keys(); });
  }
  if (options_.typed.clients > 0) {
    typed_ =
        std::make_unique<TypedWorkload>(options_.Typed(), options_.seed, topology, &result_.typed, &result_.violations);
  }
  backups_ = std::make_unique<BackupWorkload>(
      BackupPlan{options_.backups, options_.faults.crashes ? options_.backups : 0, options_.bug}, options_.seed,
      options_.duration,
      BackupWorkload::Place{scheduler_, nodes_, backup_folder_, history_, monitor_, serious_,
                            [this] { return UsedKeys(ConflictPolicy::kSiblings); },
                            [this](size_t i) { nemesis_->RestartLater(i); }, show_});
}

void World::AddNode(SimNodeOptions n) {
  n.shards = options_.shards;
  n.bug = EngineBugOf(options_.bug);
  n.reuse_lifetime = options_.bug == PlantedBug::kReuseLifetime;
  n.watch = &watch_;
  n.gossip = options_.gossip;
  n.scrub = ProvocationOptions::Of(options_).Scrub();
  if (options_.backups > 0) n.backups = &backup_folder_;
  // An old copy of a disk, or a backup, shows something only if records were erased since.
  n.reaping.interval = options_.faults.old_disk || options_.backups > 0 ? milliseconds(300) : milliseconds(2000);
  if (options_.typed.clients > 0) n.reaping.interval = milliseconds(200);  // many eras, so that keys are folded
  // Each node has another bound, so that they evict different keys.
  if (options_.typed.cache_bytes > 0) n.cache_bytes_max = options_.typed.cache_bytes * (2 + nodes_.size() % 3) / 2;
  n.moves = options_.topology.moves;
  n.anti_entropy = {.table_bytes = 2000, .table_bytes_min = 0};
  if (options_.faults.releases || options_.typed.upgrades) n.upgrade = QuickUpgrades();
  n.planted = options_.bug;
  n.hint_bytes_max = options_.hint_bytes_max;
  n.open_files_max = options_.open_files_max;
  n.forget_dead = options_.bug == PlantedBug::kForgetDead;
  n.lying_syncs = options_.bug == PlantedBug::kSyncDoesNothing;
  nodes_.push_back(std::make_unique<SimNode>(scheduler_, network_, random_, monitor_, serious_, std::move(n),
                                             [this, i = nodes_.size()] { nemesis_->RestartLater(i); }));
  nodes_.back()->ShowLines([this](const std::string& line) {
    result_.deaths += line.find(" MemberDead ") != std::string::npos ? 1 : 0;
    result_.typed.CountEvent(line);
    result_.shops.CountEvent(line);
    if (updates_ != nullptr) updates_->NoteLine(line);
    if (show_) show_(line);
  });
  if (options_.typed.upgrades) nodes_.back()->Install({kLevelFirst, kLevelOfTerms});
  if (options_.bug == PlantedBug::kForgottenAttempts) nodes_.back()->Install({kLevelFirst, kLevelOfReplacingWrites});
  const Duration apart = options_.clocks_apart / 2;
  if (apart > Duration(0)) nodes_.back()->JumpClock(random_.Split("clock", nodes_.size()).Between(-apart, apart));
}

std::vector<MemberId> World::Nodes() const {
  std::vector<MemberId> nodes;
  for (const auto& node : nodes_) {
    if (!node->taken_away()) nodes.push_back(node->member());
  }
  return nodes;
}

void World::StartWorkload(const WorkloadOptions& options, std::unique_ptr<Workload>* out) {
  if (options.clients == 0) return;
  *out = std::make_unique<Workload>(
      options, options_.seed, scheduler_, network_, ring_, [this] { return Nodes(); }, history_, monitor_);
  (*out)->LookAtClocks([this](MemberId node, SimTime since) {
    return nodes_[node.value() - 1]->wall_log().Between(since, scheduler_.now());
  });
  if (!options_.inspect_images) return;
  (*out)->OnAck([this, workload = out->get()](const MutationRecord& m) { InspectImages(*workload, m); });
}

void World::PassExpiries() {
  if (options_.workload.expiring == 0) return;
  for (const auto& node : nodes_) node->JumpClock(kExpiryPasses);
  scheduler_.RunFor(kReapingTime);
}

std::vector<Workload*> World::Workloads() const {
  std::vector<Workload*> all;
  for (Workload* workload : {workload_.get(), lww_.get(), strict_.get()}) {
    if (workload != nullptr) all.push_back(workload);
  }
  return all;
}

bool World::WorkDone() const {
  const std::vector<Workload*> all = Workloads();
  return updates_->finished() && replaces_->finished() &&
         std::all_of(all.begin(), all.end(), [](const Workload* workload) { return workload->finished(); });
}

void World::InspectImages(const Workload& workload, const MutationRecord& mutation) {
  constexpr uint64_t kInspectEvery = 61;
  if (mutation.id % kInspectEvery != options_.seed % kInspectEvery || nemesis_->figures().lost_disks() > 0) return;
  ++result_.images_inspected;
  result_.hint_images_inspected += mutation.fallbacks > 0 ? 1 : 0;
  CheckImages({nodes_, monitor_, *ring_, options_.Moves()}, workload.bucket(), mutation, &result_.violations);
}

// All nodes lose power at once (H16).
void World::Blackout() {
  for (auto& node : nodes_) {
    if (node->running()) node->PowerLoss();
  }
  scheduler_.RunFor(milliseconds(50));
  for (size_t n = 0; n < nodes_.size(); ++n) nemesis_->RestartLater(n);
  scheduler_.RunFor(seconds(1));
}

std::vector<RecordKey> World::UsedKeys(std::optional<ConflictPolicy> policy) const {
  std::vector<RecordKey> used;
  for (const Workload* workload : Workloads()) {
    if (policy.has_value() && ring_->ConflictOf(workload->bucket()) != *policy) continue;
    for (const std::string& key : workload->Keys()) used.push_back({PartitionOf(key), workload->bucket(), key});
  }
  // The history, by which others judge the keys of a policy, knows no counters.
  if (policy.has_value()) return used;
  for (const std::vector<RecordKey>& keys : {updates_->Keys(), replaces_->Keys()})
    used.insert(used.end(), keys.begin(), keys.end());
  return used;
}

std::set<PartitionId> World::UsedPartitions() const {
  std::set<PartitionId> used;
  for (const RecordKey& key : UsedKeys()) used.insert(key.partition);
  for (const std::string& key : provocations_->Keys()) used.insert(PartitionOf(key));
  for (const PartitionId partition : ranges_->Partitions()) used.insert(partition);
  for (const PartitionId partition : shops_->Partitions()) used.insert(partition);
  return used;
}

void World::ConvergeAlone() {
  EntropyCheck check(scheduler_, nodes_, ring_, UsedPartitions());
  const size_t before = result_.violations.size();
  check.AwaitConvergence(&result_.violations);
  if (result_.violations.size() > before) return;
  result_.converged_alone = 1;
  result_.wiped_whole = nemesis_->figures().lost_disks() > 0 ? 1 : 0;
  result_.convergence = check.took();
}

// Reads every key through every node, from all replicas.
bool World::FinalReads() {
  int waiting = 0;
  int failed = 0;
  for (Workload* workload : Workloads()) {
    for (const std::string& key : workload->Keys()) {
      for (const auto& member : ring_->state().members) {
        ++waiting;
        const auto owners = static_cast<uint32_t>(ring_->Owners(PartitionOf(key)).size());
        workload->FinalRead(key, member.id, owners, kFinalReadAttempts, [&](bool ok) {
          --waiting;
          failed += ok ? 0 : 1;
        });
      }
    }
  }
  const bool ended = scheduler_.RunUntilTrue([&] { return waiting == 0; }, scheduler_.now() + seconds(300));
  if (!ended || failed > 0) Report("I17", absl::StrCat(failed, " final reads failed, ", waiting, " never ended"));
  return ended;
}

FinalStates World::CollectFinals(const Workload& workload) {
  FinalStates finals;
  for (const std::string& name : workload.Keys()) {
    const RecordKey key{PartitionOf(name), workload.bucket(), name};
    for (MemberId owner : ring_->Owners(key.partition)) {
      SimNode& node = *nodes_[owner.value() - 1];
      Object record = node.running() ? node.ReadRecord(key) : Object();
      // A reaped version loses to each later write, whatever its stamp was. An owner that has missed the erasure of the
      // last one still holds that, but nothing of the rounds before.
      const ConflictPolicy policy = ring_->ConflictOf(key.bucket);
      Object reaped = monitor_.ReapedOf(name);
      Resolve(policy, &reaped);
      if (policy != ConflictPolicy::kLastWriterWins || record.siblings().empty() ||
          record.siblings() == reaped.siblings()) {
        MergeRecord(policy, &record, std::move(reaped));
      }
      finals[name].push_back(std::move(record));
    }
  }
  return finals;
}

void World::CheckFinals() {
  for (MutationId id = 1; MutationRecord* m = history_.Find(id); ++id) {
    monitor_.NoteFate(m);
    result_.double_mints += m->times_minted > 1 ? 1 : 0;
  }
  for (const RecordKey& key : UsedKeys()) {
    for (const auto& node : nodes_) {
      if (!node->running() || ring_->Holds(key.partition, node->member()) || node->ReadRoot(key.partition) == 0)
        continue;
      Report("P28", absl::StrCat("node ", node->member().value(), " keeps records of partition ", key.partition.value(),
                                 ", which others hold"));
    }
  }
  FinalStates finals = CollectFinals(*workload_);
  if (strict_ != nullptr) finals.merge(CollectFinals(*strict_));
  for (Violation& v : CheckAll(history_, finals, nemesis_->figures().lost_disks() > 0))
    result_.violations.push_back(std::move(v));
  for (const Violation& v : monitor_.violations()) result_.violations.push_back(v);
  for (const Violation& v : monitor_.hints().violations()) result_.violations.push_back(v);
  for (const Violation& v : moves_.violations()) result_.violations.push_back(v);
  for (const Violation& v : backups_->violations()) result_.violations.push_back(v);
  if (lww_ != nullptr) {
    FinalStates lww = CollectFinals(*lww_);
    const LwwVersions versions{
        [this](MutationId id) { return monitor_.DotsOf(id); },
        [this](const Dot& dot) { return monitor_.VersionOf(dot); },
        [this](const std::string& key, const Dot& dot) { return monitor_.ReapedOf(key).vv().Covers(dot); }};
    CheckLastWriterWins(history_, lww, versions, &result_.violations);
    finals.merge(lww);
  }
  const auto touches_of = [this](int64_t expires_at_ms) { return monitor_.TouchesOf(expires_at_ms); };
  CheckNoAckedTouchLost(history_, finals, touches_of, &result_.violations);
  if (show_ && !result_.violations.empty()) ShowHistory(history_, monitor_, finals, show_);
}

void World::JudgeAtRest(SimTime healed_at) {
  // A lost disk may have taken writes along that no client got an ack for. The backups may have them, so no read comes
  // before the restore. In other runs the reads before and after it must agree.
  if (options_.faults.wipe) backups_->RestoreAll();
  if (FinalReads()) {
    if (options_.blackout_at_rest) {
      Blackout();
      healed_at = scheduler_.now();
    }
    if (nemesis_->GoBackAtRest()) {
      healed_at = scheduler_.now();
      EntropyCheck(scheduler_, nodes_, ring_, UsedPartitions()).AwaitConvergence(&result_.violations);
    }
    backups_->RestoreAll();
    scheduler_.RunFor(kSettle);
    FinalReads();
    scheduler_.RunFor(kSettle);
    CheckFinals();
    updates_->Finish(&result_.violations);
    result_.replaces_acked = replaces_->Finish(nemesis_->figures().lost_disks() > 0, &result_.violations);
    if (sequenced_ != nullptr) sequenced_->Finish(&result_.violations);
    if (typed_ != nullptr) typed_->Finish();
    ranges_->Finish();
    shops_->Finish();
    provocations_->Finish(&result_.violations);
    EntropyCheck(scheduler_, nodes_, ring_, UsedPartitions()).CheckTrees(&result_.violations);
    for (auto& node : nodes_) {
      if (!node->running()) continue;
      const AntiEntropyFigures entropy = node->EntropyFigures();
      result_.repaired += entropy.repaired_here + entropy.repaired_there;
    }
  }
  CheckEveryoneAlive(scheduler_, nodes_, healed_at + LivenessBound(options_.gossip), &result_.violations);
  state_->Finish(&result_.violations);
  if (result_.violations.empty()) backups_->RestoreAside(&result_.violations);
  for (const SeriousEvent& e : serious_) {
    const NemesisFigures& f = nemesis_->figures();
    const bool planned = (e.event == "StoreFailed" && f.sync_failures + f.full_disks > 0) ||
                         (e.event == "DiskClassChanged" && f.full_disks > 0) || provocations_->Explains(e) ||
                         topology_->Explains(e);
    if (e.severity == Severity::kAlarm && !planned) Report("I5", "alarm: " + e.text);
  }
  if (scheduler_.exhausted()) Report("I17", "the run does not come to rest");
}

RunResult World::Run() {
  result_.seed = options_.seed;
  for (auto& node : nodes_) {
    if (absl::Status started = node->Start(); !started.ok()) Report("I17", "first start: " + started.ToString());
  }
  if (!result_.violations.empty()) return result_;
  scheduler_.RunFor(milliseconds(20));
  if (options_.replaces.clients > 0) {
    AwaitNewestRelease(scheduler_, watch_, &result_.violations, nodes_.front()->installed().newest);
  }
  if (sequenced_ != nullptr) sequenced_->Start(options_.duration, &result_.violations);
  if (typed_ != nullptr) typed_->Start(options_.duration);
  for (Workload* workload : Workloads()) workload->Start();
  updates_->Start();
  ranges_->Start();
  shops_->Start();
  replaces_->Start();
  state_->Start();
  topology_->Start();
  nemesis_->Start();
  provocations_->Start();
  backups_->Start();
  const SimTime limit = scheduler_.now() + kWorkloadLimit;
  if (!scheduler_.RunUntilTrue([this] { return WorkDone(); }, limit)) Report("I17", "the workload does not end");
  scheduler_.RunFor(options_.duration);  // for the remaining faults

  for (Violation& v : nemesis_->Heal()) result_.violations.push_back(std::move(v));
  provocations_->Heal();
  backups_->Heal();
  if (options_.Moves()) ring_ = topology_->Settle(&result_.violations);
  if (sequenced_ != nullptr) sequenced_->AwaitClients(&result_.violations);
  const SimTime healed_at = scheduler_.now();
  if (options_.faults.releases) AwaitNewestRelease(scheduler_, watch_, &result_.violations);
  handoff_.AwaitDelivery(healed_at, &result_.violations);
  PassExpiries();
  if (options_.converge_alone) ConvergeAlone();
  handoff_.AwaitEnd(healed_at, &result_.violations);
  scheduler_.RunFor(kSettle);
  JudgeAtRest(healed_at);
  FillResult();
  result_.fingerprint = scheduler_.Unseed();
  return result_;
}

void World::FillResult() {
  const NemesisFigures& f = nemesis_->figures();
  result_.crashes = f.crashes, result_.wipes = f.lost_disks(), result_.partitions = f.partitions;
  result_.sync_failures = f.sync_failures, result_.full_disks = f.full_disks;
  result_.releases_installed = f.releases;
  result_.acked = workload_->acked();
  if (lww_ != nullptr) result_.lww_acked = lww_->acked();
  if (strict_ != nullptr) result_.strict_acked = strict_->acked();
  result_.updates = updates_->figures();
  if (sequenced_ != nullptr) result_.sequenced = sequenced_->counts();
  result_.hints = monitor_.hints().figures(), result_.handoff = handoff_.figures();
  result_.state_versions = watch_.newest().value(), result_.state_changes = state_->changed();
  result_.moves_committed = topology_->committed(), result_.moves_turned_back = topology_->turned_back();
  result_.members_left = topology_->left(), result_.members_joined = topology_->joined();
  result_.copies_checked = moves_.checked();
  result_.replicas_raised = moves_.raised(), result_.replicas_lowered = moves_.lowered();
  result_.backups = backups_->figures();
  result_.mutations = history_.mutations().size();
  for (const MutationRecord& m : history_.mutations()) {
    result_.acked_by_hints += m.status == OpStatus::kOk && m.fallbacks > 0 ? 1 : 0;
    result_.expiring_acked += m.status == OpStatus::kOk && m.expires_at_ms != 0 ? 1 : 0;
  }
  result_.reads = history_.reads().size();
  for (const ReadRecord& r : history_.reads()) {
    result_.siblings_seen += r.values.size() > 1 ? 1 : 0;
    result_.strict_reads += r.strict ? 1 : 0;
  }
  result_.dots = monitor_.dots();
  result_.events = scheduler_.executed();
}

}  // namespace

RunResult RunWorld(const WorldOptions& options, std::function<void(const std::string&)> show) {
  return World(options, show).Run();
}

}  // namespace henge::sim
