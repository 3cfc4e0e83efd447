// The simulated operators of the profile `everything`. They send the same requests as the `henge` command-line tool.
#include <algorithm>
#include <numeric>

#include "core/model/ring/bucket_changes.h"
#include "core/model/ring/databases.h"
#include "core/model/ring/replica_count.h"
#include "core/model/ring/stored_key.h"
#include "core/model/tablets/split_changes.h"
#include "membership/topology/replica_change.h"
#include "membership/topology/topology_changes.h"
#include "membership/topology/topology_plan.h"
#include "storage/model/backup_set.h"
#include "tests/sim/cluster/drawn_tablets.h"
#include "tests/sim/everything/actors.h"

namespace henge::sim {
namespace {

constexpr Duration kOrderTimeout = std::chrono::seconds(5);
constexpr Duration kOperatorPause = std::chrono::milliseconds(100);
// One node gets the orders of a backup this much later than the other nodes.
constexpr Duration kLateOrder = std::chrono::milliseconds(300);

// Proposes `change` at a random node. Returns whether the change is known to be decided.
Task<bool> ProposeChange(Stage* stage, StateChange change) {
  const auto asking =
      stage->AskNode<absl::Status>(stage->AnyNode(), kOrderTimeout / 2, [&change](SimNode& node, auto answer) {
        node.ChangeState(std::move(change), kOrderTimeout / 2,
                         [answer](const auto& version) { answer(version.status()); });
      });
  const std::optional<absl::Status> decided = co_await asking;
  stage->Log("Proposed", decided.value_or(absl::DeadlineExceededError("")).ToString());
  co_await stage->Sleep(kOperatorPause);
  co_return decided.has_value() && decided->ok();
}

TabletMap WithTheBank() { return TabletMap::Together(HomeOfBucket(kBankBucket)); }

absl::StatusOr<ClusterState> WithTypedBucket(const ClusterState& state, const std::string& name,
                                             const TabletMap& tablets, BucketMode mode = BucketMode::kStrict) {
  const BucketPlacement placement = tablets.is_together() ? BucketPlacement::kTogether : BucketPlacement::kSpread;
  HENGE_ASSIGN_OR_RETURN(ClusterState next, CreateTypedBucket(state, name, placement, {.mode = mode}));
  next.buckets.back().tablets = tablets;
  return next;
}

absl::StatusOr<ClusterState> WithAllBuckets(const ClusterState& state, const EverythingPlan& plan) {
  HENGE_ASSIGN_OR_RETURN(ClusterState next, WithTypedBucket(state, kBankBucket, WithTheBank()));
  HENGE_ASSIGN_OR_RETURN(const TabletMap spread, DrawnTablets(next, plan.tablets));
  HENGE_ASSIGN_OR_RETURN(next, WithTypedBucket(next, kWideBucket, spread));
  HENGE_ASSIGN_OR_RETURN(next, WithTypedBucket(next, kJobsBucket, WithTheBank(), BucketMode::kSloppy));
  HENGE_ASSIGN_OR_RETURN(next, WithTypedBucket(next, kScratchBucket, WithTheBank()));
  const BucketSettings cache{.bytes_max = kCacheBoundMin, .tablets = spread};
  HENGE_ASSIGN_OR_RETURN(next, CreateCache(next, kPagesBucket, BucketPlacement::kSpread, cache));
  if (plan.has_shops) {
    HENGE_ASSIGN_OR_RETURN(next, CreateBucket(next, kLwwBucket, ConflictPolicy::kLastWriterWins, {}));
  }
  return CreateBucket(next, kControlBucket, ConflictPolicy::kNone, {});
}

// Checks that a flush removes a key whose only write was acknowledged before the flush (I40).
Task<void> FlushScratch(Stage* stage, int node) {
  PortClient client{kScratchBucket, node, std::chrono::seconds(3)};
  std::string key;
  for (Stage::Reply written; !written.has_value();) {
    key = absl::StrCat("flushed", ++stage->names);
    written = co_await stage->Call(&client, "set " + key + " value");
    co_await stage->Sleep(stage->random.Exponential(kOperatorPause / 10));
  }
  ++stage->flushes_begun;
  const Stage::Reply flushed = co_await stage->Call(&client, "flushdb");
  if (flushed.has_value()) {
    ++stage->flushes_ended;
  } else {
    co_await stage->Sleep(kOperatorPause);
    co_await stage->Insist(&client, "flushdb");
  }
  client.node = stage->AnyNode();
  const RespValue read = co_await stage->Insist(&client, "get " + key);
  if (read.kind != RespValue::Kind::kNull) stage->Report("I40", key + " has outlasted a flush");
}

// Returns the bucket's next conversion. It depends only on the current placement, so two operators agree on it.
ConversionOrder NextConversion(const EverythingPlan& plan, const Bucket& bucket) {
  const TabletMap& present = bucket.tablets;
  ConversionOrder order{ConversionOrder::Action::kBegin, bucket.name};
  if (present.is_together()) {
    order.tablets = WordForTablets(plan.tablets);
  } else if (present.size() == plan.tablets) {
    order.tablets = WordForTablets(plan.other_tablets);
  } else {
    order.placement = "together";
  }
  return order;
}

// Converts the bucket `name` to its next placement. Skips the bucket "bank" if it has one partition for each slot,
// since the conversion would have to read all those partitions.
Task<void> ConvertOnce(Stage* stage, int node, const char* name) {
  const Bucket bucket = *stage->ring()->state().FindBucket(name);
  if (bucket.tablets.is_per_slot() && !bucket.cache.has_value()) co_return;
  for (int polls = 0; !stage->ring()->state().IsDropped(bucket.id); ++polls) {
    if (polls % 10 == 0 && stage->scene.node(node).running()) {
      // A split may have changed the tablets since the last order.
      const ConversionOrder order = NextConversion(stage->plan, *stage->ring()->state().FindBucket(name));
      stage->scene.node(node).node().OrderConversion(order, [stage](const absl::StatusOr<ConversionReport>& report) {
        stage->Log("Conversion", report.ok() ? report->progress.waits_for : report.status().ToString());
      });
    }
    if (polls % 10 == 0) node = stage->NodeAfter(node);
    co_await stage->Sleep(kOperatorPause);
  }
}

Task<void> ConvertBankOnce(Stage* stage, int node) {
  if (stage->random.OneIn(2)) co_await ConvertOnce(stage, node, kPagesBucket);
  co_await ConvertOnce(stage, node, kBankBucket);
  co_await AuditBanks(stage, kBankBucket);
}

Task<void> ConvertBank(Stage* stage, int node) {
  if (stage->plan.tablets == 0) co_return co_await ConvertBankOnce(stage, node);
  for (uint64_t left = 1 + stage->random.Below(4); left > 0; --left) {
    stage->clients_until = std::max<SimTime>(stage->clients_until, stage->now() + 5 * kOperatorPause);
    co_await ConvertBankOnce(stage, node);
  }
}

Task<void> MovePartitions(Stage* stage, int node) {
  stage->has_moved = true;
  const std::string name = stage->scene.node(node).name();
  const StateChange lighten = SetMember(name, {.weight = 50});
  while (stage->ring()->state().FindMember(MemberId(node))->weight != 50) co_await ProposeChange(stage, lighten);
  for (;;) {
    while (!stage->ring()->state().moves.empty()) co_await stage->Sleep(kOperatorPause);
    absl::StatusOr<TopologyPlan> plan = PlanTopology(stage->ring()->state());
    if (!plan.ok() || plan->copies == 0) break;
    const StateChange commit = CommitPlan(*std::move(plan), /*force=*/true);
    const bool is_committed = co_await ProposeChange(stage, commit);
    stage->result.moves_committed += is_committed ? 1 : 0;
  }
}

// Changes the replica count N, and keeps the clients working until the change has ended. If the change is aborted, some
// partitions have the old N and some the new.
Task<void> ChangeReplicas(Stage* stage, EverythingPlan::ReplicaChange change) {
  const StateChange set_replicas = SetReplicas(change.replicas);
  const StateChange abort = TurnMovesBack();
  std::optional<SimTime> aborts_at;
  for (bool is_aborted = false;;) {
    stage->clients_until = std::max<SimTime>(stage->clients_until, stage->now() + kOrderTimeout / 5);
    const RingPtr ring = stage->ring();
    const ClusterState& state = ring->state();
    if (state.WantedReplicas() != change.replicas) {
      co_await ProposeChange(stage, set_replicas);
    } else if (!state.moves.empty()) {
      if (!aborts_at.has_value()) aborts_at = stage->now() + change.aborts_after;
      if (!is_aborted && change.aborts_after > Duration{0} && stage->now() >= *aborts_at) {
        is_aborted = co_await ProposeChange(stage, abort);
        stage->result.moves_turned_back += is_aborted ? 1 : 0;
      }
      co_await stage->Sleep(kOperatorPause);
    } else if (is_aborted || !ChangesReplicas(state)) {
      co_return;
    } else {
      absl::StatusOr<TopologyPlan> plan = PlanTopology(state);
      if (!plan.ok()) co_return stage->Report("I47", absl::StrCat("no plan changes N: ", plan.status().message()));
      const StateChange commit = CommitPlan(*std::move(plan), /*force=*/false);
      const bool is_committed = co_await ProposeChange(stage, commit);
      stage->result.moves_committed += is_committed ? 1 : 0;
    }
  }
}

Task<void> ChangeReplicasInTurn(Stage* stage) {
  stage->has_moved = true;
  for (const EverythingPlan::ReplicaChange& change : stage->plan.replica_changes)
    co_await ChangeReplicas(stage, change);
}

Completion<std::optional<absl::Status>> SendOrder(Stage* stage, int node, const BackupOrder& order) {
  return stage->AskNode<absl::Status>(node, kOrderTimeout,
                                      [&order](SimNode& at, auto answer) { at.backups().Serve(order, answer); });
}

// Sends `order` to `nodes`, and removes from `nodes` each node that did not carry it out. Returns false if a node
// refused.
Task<bool> OrderAll(Stage* stage, BackupOrder order, int late, std::vector<int>* nodes) {
  std::map<int, Completion<std::optional<absl::Status>>> answers;
  for (const int node : *nodes) {
    if (node != late) answers.emplace(node, SendOrder(stage, node, order));
  }
  if (std::ranges::count(*nodes, late) > 0) {
    co_await stage->Sleep(kLateOrder);
    answers.emplace(late, SendOrder(stage, late, order));
  }
  bool is_refused = false;
  for (const auto& [node, answer] : answers) {
    const std::optional<absl::Status> done = co_await answer;
    if (done.has_value() && done->ok()) continue;
    stage->Log("OrderFailed", done.value_or(absl::DeadlineExceededError("")).ToString());
    is_refused = is_refused || done.has_value();
    std::erase(*nodes, node);
  }
  co_return !is_refused;
}

Task<bool> AwaitWork(Stage* stage, int node, std::string name) {
  for (;;) {
    const auto polling = stage->AskNode<std::optional<BackupWork>>(node, kOrderTimeout, [](SimNode& at, auto answer) {
      at.backups().Look(std::nullopt, [answer](const auto& view) { answer(view.ok() ? view->work : std::nullopt); });
    });
    const std::optional<std::optional<BackupWork>> seen = co_await polling;
    const BackupWork work = seen.value_or(std::nullopt).value_or(BackupWork());
    if (work.name != name) co_return false;
    if (!work.running) co_return work.status.ok() && work.refused == 0;
    co_await stage->Sleep(kOperatorPause / 5);
  }
}

Task<void> TakeBackup(Stage* stage, int late) {
  for (;;) {
    const uint64_t number = ++stage->names;
    BackupOrder order{BackupOrder::Action::kHold, absl::StrCat("backup", number), number, stage->ring()->version()};
    std::vector<int> nodes(stage->plan.nodes);
    std::iota(nodes.begin(), nodes.end(), 1);
    bool is_taken = co_await OrderAll(stage, order, /*late=*/0, &nodes);
    order.action = BackupOrder::Action::kTake;
    if (is_taken) is_taken = co_await OrderAll(stage, order, late, &nodes);
    for (const int node : nodes) co_await AwaitWork(stage, node, order.name);
    const std::vector<BackupManifest> parts = stage->folder.Load(order.name);
    if (is_taken && !parts.empty() && ThinRanges(parts).empty()) {
      const absl::Status cut = CheckCuts(parts);
      stage->Log("Cut", cut.ToString());
      ++stage->result.backups.taken;
      if (cut.ok()) co_return stage->backups.push_back(order.name);
    }
    order.action = BackupOrder::Action::kStop;
    for (int node = 1; node <= stage->plan.nodes; ++node) SendOrder(stage, node, order);
    stage->folder.Delete(order.name, number);
    co_await stage->Sleep(stage->random.Between(kOperatorPause, 10 * kOperatorPause));
  }
}

// Restores the two buckets with bank accounts into new buckets, and checks that no account is missing and the sums are
// right (I25, I36). In a run with tablets, the new buckets get a random placement.
Task<void> RestoreBanks(Stage* stage, std::string backup, int node) {
  stage->restored.insert(backup);
  bool together = stage->folder.Load(backup).front().state.FindBucket(kBankBucket)->tablets.is_together();
  size_t tablets = 0;
  if (stage->plan.tablets > 0) {
    together = stage->random.OneIn(2);
    tablets = stage->random.OneIn(2) ? stage->plan.tablets : stage->random.Below(4);
  }
  const std::string bank = absl::StrCat("bank", ++stage->names);
  const std::string wide = absl::StrCat("wide", stage->names);
  const StateChange create = [=](const ClusterState& state) -> absl::StatusOr<ClusterState> {
    HENGE_ASSIGN_OR_RETURN(const TabletMap spread, DrawnTablets(state, tablets));
    HENGE_ASSIGN_OR_RETURN(const ClusterState next, WithTypedBucket(state, bank, together ? WithTheBank() : spread));
    return WithTypedBucket(next, wide, spread);
  };
  while (stage->ring()->state().FindBucket(bank) == nullptr) co_await ProposeChange(stage, create);
  BackupOrder order{BackupOrder::Action::kRestore, backup};
  order.buckets = {{kBankBucket, bank}, {kWideBucket, wide}};
  for (bool is_done = false; !is_done; node = stage->NodeAfter(node)) {
    std::vector<int> nodes(1, node);
    co_await OrderAll(stage, order, /*late=*/0, &nodes);
    if (!nodes.empty()) is_done = co_await AwaitWork(stage, node, backup);
    if (!is_done) co_await stage->Sleep(kOperatorPause);
  }
  ++stage->result.backups.restored;
  co_await AuditBanks(stage, bank);
  co_await AuditBanks(stage, wide);
  if (stage->shops == nullptr) co_return;
  co_await stage->shops->JudgeCopy(kBankBucket, bank);
  co_await stage->shops->JudgeCopy(kWideBucket, wide);
}

// Returns a state change that splits a random tablet. It favours the tablet of the last hash tag, whose accounts get
// the most transfers, so that those keys go through several splits.
StateChange DrawTabletSplit(Stage* stage) {
  const char* name = stage->random.OneIn(3) ? kPagesBucket : kWideBucket;
  if (stage->ring()->state().FindBucket(kBankBucket)->tablets.is_ranged() && stage->random.OneIn(2)) name = kBankBucket;
  const std::string tag = stage->random.OneIn(2) ? stage->tags.back() : stage->AnyTag();
  return [stage, name, tag](const ClusterState& state) -> absl::StatusOr<ClusterState> {
    const Bucket* const bucket = state.FindBucket(name);
    if (bucket == nullptr) return absl::NotFoundError(name);
    HENGE_ASSIGN_OR_RETURN(ClusterState next,
                           BeginSplit(state, bucket->id, bucket->tablets.PartitionOfKey(tag), stage->plan.shards));
    for (const Tablet& half : next.FindSplit()->Halves())
      stage->split_targets.insert(absl::StrCat("partition=", half.partition.value()));
    return next;
  };
}

// Pauses or cancels a split. A small tablet splits within milliseconds, so this order runs concurrently with the order
// that begins the split.
Task<void> InterruptTabletSplit(Stage* stage) {
  co_await stage->Sleep(stage->random.Exponential(kOperatorPause / 3));
  const bool pauses = stage->random.OneIn(2);
  const StateChange interrupt = [pauses](const ClusterState& state) {
    const TabletSplit* const split = state.FindSplit();
    return pauses ? PauseSplits(state, /*paused=*/true)
                  : CancelSplit(state, split == nullptr ? PartitionId() : split->low);
  };
  co_await ProposeChange(stage, interrupt);
}

}  // namespace

Task<void> SplitTablets(Stage* stage) {
  const StateChange resume = [](const ClusterState& state) { return PauseSplits(state, /*paused=*/false); };
  for (uint64_t left = stage->plan.tablet_splits; left > 0 && stage->clients_work();) {
    co_await stage->Sleep(stage->random.Exponential(2 * kOperatorPause));
    if (stage->ring()->state().splits_paused) co_await ProposeChange(stage, resume);
    if (stage->random.OneIn(6)) stage->Start("the interruption of a split", InterruptTabletSplit(stage));
    const StateChange begin = DrawTabletSplit(stage);
    const bool has_begun = co_await ProposeChange(stage, begin);
    if (has_begun) --left;
    while (stage->ring()->state().FindSplit() != nullptr) co_await stage->Sleep(kOperatorPause / 2);
  }
}

Task<void> AwaitEndOfSplits(Stage* stage) {
  while (stage->ring()->state().FindSplit() != nullptr) co_await stage->Sleep(kOperatorPause);
  for (const std::unique_ptr<SimNode>& node : stage->scene.nodes()) {
    while (node->running() && node->HasFormerTablets(stage->ring()->state())) co_await stage->Sleep(kOperatorPause);
  }
}

Task<void> CreateBuckets(Stage* stage) {
  stage->tags.emplace_back(PartitionTag(HomeOfBucket(kBankBucket)));
  while (stage->tags.size() < 4)
    stage->tags.push_back(absl::StrCat("{", stage->tags.size(), "-", stage->random.Below(1000), "}"));
  const StateChange create = [stage](const ClusterState& state) { return WithAllBuckets(state, stage->plan); };
  while (stage->ring()->state().FindBucket(kBankBucket) == nullptr) co_await ProposeChange(stage, create);
  co_await stage->Sleep(5 * kOperatorPause);
}

Task<void> RunTask(Stage* stage, Happening what, int node) {
  if (what == Happening::kFlush) co_return co_await FlushScratch(stage, node);
  if (what == Happening::kConversion) co_return co_await ConvertBank(stage, node);
  if (what == Happening::kMove) co_return co_await MovePartitions(stage, node);
  if (what == Happening::kReplicaChange) co_return co_await ChangeReplicasInTurn(stage);
  if (what == Happening::kBackup) co_return co_await TakeBackup(stage, node);
  co_await RestoreBanks(stage, stage->backups.back(), node);
}

Task<void> RestoreRemainingBackups(Stage* stage) {
  for (const std::string& backup : stage->backups) {
    if (!stage->restored.contains(backup)) co_await RestoreBanks(stage, backup, stage->AnyNode());
  }
}

}  // namespace henge::sim
