// A shard: one loop, its partitions' replica, coordinator, sequencer, hints and anti-entropy.
//
// Shard of a partition = partition mod the number of shards. Shards of one node share the engine and the ring snapshot,
// nothing else.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "coordinator/coordinator.h"
#include "coordinator/watch/watched_buckets.h"
#include "core/model/ring/ring.h"
#include "core/model/trees/recovery_record.h"
#include "core/runtime/environment.h"
#include "core/runtime/transport.h"
#include "node/shards/door.h"
#include "node/shards/early_requests.h"
#include "node/shards/list_server.h"
#include "node/shards/node_figures.h"
#include "replica/antientropy/anti_entropy.h"
#include "replica/antientropy/scrub.h"
#include "replica/background_budget.h"
#include "replica/hints/hint_delivery.h"
#include "replica/hints/hint_keeper.h"
#include "replica/hints/hint_marks.h"
#include "replica/model/reap_books.h"
#include "replica/moving/former_records.h"
#include "replica/reaping/dropped_records.h"
#include "replica/reaping/reap_member.h"
#include "replica/reaping/reaper.h"
#include "replica/replica.h"
#include "sequencer/model/swaps/copy_tracker.h"
#include "sequencer/sequencer.h"
#include "sites/site_options.h"
#include "storage/records/store_engine.h"

namespace henge {

class CacheMemory;
class CommandDispatcher;
class SiteShard;
struct SiteShardStart;

// Without a store, a shard keeps no hints.
struct ShardHints {
  HintStore* store = nullptr;
  uint64_t bytes_max = 0;  // of this shard
  int shards = 1;
  BackgroundBudgetOptions budget;  // of all background work of this shard
};

// The options and the state with which a shard begins its anti-entropy.
struct EntropyStart {
  AntiEntropyOptions options;
  ScrubOptions scrub;
  uint32_t shards = 1;
  uint32_t shard = 0;
  RecoveryRecord recovery;  // of the whole node (P15)
  // Called on the shard's loop when a recovery has made progress, or partitions have lost data. The node makes a
  // durable note of it.
  AntiEntropy::SettledFn settled = [](const auto&) {};
  std::function<void(std::vector<PartitionId>, RecoveryCause)> lost = [](const auto&, RecoveryCause) {};
};

class Shard : public PeerHandler {
 public:
  Shard(CoordinatorOptions options, ShardEnvironment environment, StoreEngine& engine, RingPtr ring,
        StampStart stamps = {}, size_t cache_bytes = 0, ShardHints hints = {}, EntropyStart entropy = {},
        ReapingStart reaping = {});
  ~Shard() override;

  // Loop only, as all of this class.
  // `outlet`: as for Coordinator::Handle.
  void HandleClient(Pass<ClientRequest>&& pass, Coordinator::ReplyFn reply, ReplyOutlet* outlet = nullptr);
  void HandleRange(Pass<RangeQuery>&& pass, Coordinator::RangeDone done);
  // Any shard serves any commands. `reply` runs once, on this loop, perhaps within the call.
  void HandleCommands(Pass<CommandRequest>&& pass, absl::AnyInvocable<void(CommandReply)> reply);
  void HandlePeer(MemberId from, PeerRequest request, MonotonicTime deadline, ReplyFn reply, ReplyOutlet* outlet);
  void Handle(MemberId from, PeerRequest request, MonotonicTime deadline, ReplyFn reply) override {
    HandlePeer(from, std::move(request), deadline, std::move(reply), nullptr);
  }
  // `settled`: as for Coordinator::UpdateRing.
  void UpdateRing(RingPtr ring, Closure settled = {});
  StateVersion state_version() const { return ring_->version(); }
  MonotonicTime now() const { return clock_.Now(); }
  void UpdateLiveness(LivenessPtr liveness);
  // The handler of ControlRequests that reach this shard. It outlives the shard. Without: UNIMPLEMENTED.
  void ServeControl(PeerHandler* control) { control_ = control; }
  void UseOtherShards(ListServer::OtherShards others) { lists_.UseOtherShards(std::move(others)); }
  // It serves commands and typed buckets, and lasts as long as the loop runs.
  void UseDispatcher(CommandDispatcher* dispatcher) { dispatcher_ = dispatcher; }
  // `changed` gets the records of `watched` buckets that have changed durably in one turn. `watched` outlives the
  // shard.
  void SignalChanges(const WatchedBuckets* watched, std::function<void(std::vector<RecordKey>)> changed);
  // As Sequencer::UseMemory.
  void UseMemory(std::shared_ptr<CollectionMemory> memory) { sequencer_->UseMemory(std::move(memory)); }
  // As CacheHolder::Start.
  void HoldCaches(std::shared_ptr<CacheMemory> memory);
  CacheHolder& caches() { return sequencer_->caches(); }
  // As Sequencer::SendMessagesTo.
  void SendMessagesTo(MessageOutlet outlet) { sequencer_->SendMessagesTo(std::move(outlet)); }
  // Its part in a conversion or a split (shard_copies.cc). `done` runs once, perhaps inside.
  using SwapDone = absl::AnyInvocable<void(absl::StatusOr<SwapAnswer>)>;
  void ServeSwap(const SwapCall& call, SwapDone done);
  void StoreCopies(SwapCall call, DiskClass disk, SwapDone done);
  // Makes its part in the links between sites (node_sites.cc), before the loop runs. `wait` is Node::WaitForSites.
  using SiteWaitFn = std::function<void(SiteWait, absl::AnyInvocable<void(uint32_t)>)>;
  void MakeSites(SiteShardStart start, ShardEnvironment environment, StoreEngine& engine, SiteWaitFn wait);
  SiteShard& sites() { return *sites_; }

  // Starts to compare replicas, and to give up records that this node no longer holds.
  void StartAntiEntropy();
  void StartReaping() { reaper_->Start(); }
  ReapBooks& reap_books() { return books_; }
  // This node may have lost data of `partitions`: until they were compared with the other owners, what it reads there
  // counts for nothing (P15). Those of other shards are left out.
  void MarkRecovering(const std::vector<PartitionId>& partitions, RecoveryCause cause = RecoveryCause::kMissingData);
  // The node has compared its eras with those of its peers, and this shard has been told what that found (P24).
  void NoteErasCompared() { books_.doubts.Compared(); }
  void Drain(Closure idle);

  const Coordinator& coordinator() const { return *coordinator_; }
  void OnVerdict(Coordinator::VerdictFn tell) { coordinator_->OnVerdict(std::move(tell)); }
  void HearVerdict(MemberId member, bool disqualified) { coordinator_->HearVerdict(member, disqualified); }
  Sequencer& sequencer() { return *sequencer_; }
  Replica& replica() { return *replica_; }
  // Null if this shard keeps no hints.
  LocalHints* hints() { return keeper_.get(); }
  // Whether it has a hint or a dirty mark, or is about to store a hint. Hints that were given up don't count (P19).
  bool KeepsHints() const { return keeper_ != nullptr && !keeper_->shelf().empty(); }
  HintFigures hint_figures() const { return keeper_ == nullptr ? HintFigures() : keeper_->figures(); }
  // This shard's part of `henge status`. Each component's figures are added here.
  NodeFigures Figures();
  // The budget of all background work except moves, rebuilds, dropped buckets and rounds of reaping.
  BackgroundBudget& background() { return background_; }
  BackgroundBudget& rebuilding_budget() { return rebuilding_budget_; }
  void SetRates(const BackgroundBudgetOptions& rates);
  AntiEntropy& anti_entropy() { return *anti_entropy_; }
  const Recovery& recovery() const { return recovery_; }
  Scrub& scrub() { return *scrub_; }
  ReapMember& reaping() { return *reap_member_; }
  const Reaper& reaper() const { return *reaper_; }

 private:
  // Only a node reads without a client's pass: for its watchers, who have passed the door.
  friend class Node;
  void ReadForWatch(ClientRequest get, Coordinator::ReplyFn reply);
  // A dispatcher has checked the roles for the jobs that come this way.
  friend class CommandLink;
  void CoordinateJob(SequencedCallPtr call, MonotonicTime entered_at, JobDone done);
  void CoordinateRange(RangeQuery&& query, Coordinator::RangeDone done);
  void Coordinate(ClientRequest&& request, MonotonicTime entered_at, Coordinator::ReplyFn reply, ReplyOutlet* outlet);

  // Makes the reply to a mutation wait for the other sites that it names (S14).
  Coordinator::ReplyFn AfterSites(ClientRequest* request, MonotonicTime entered_at, Coordinator::ReplyFn reply);
  ListServer::Parts PartsForLists();
  void ServeVote(MemberId from, VoteRequest&& vote, MonotonicTime deadline, ListServer::VoteDone done);
  void MakeSequencer(MemberId self, ShardEnvironment environment, StoreId store, size_t loaded_bytes_max);
  void OnChanged(const RecordKey& key, bool erased);
  void Signal(PartitionId partition, BucketId bucket, std::string_view key);
  void ResumeRecovery(const RecoveryRecord& record);
  void MakeReaping(MemberId self, ShardEnvironment environment, StoreEngine& engine, const RingPtr& ring,
                   const ReapingStart& start);
  // Whether `from` is a member: a member that a recovery has removed is refused, whatever its messages say (P32).
  absl::Status CheckMember(MemberId from);
  // Whether the budgets of the background work want to know how long this request takes.
  bool WantsSample(const ClientRequest& request, MonotonicTime now);
  void NoteSample(ClientOp op, MonotonicTime begun);
  void ScanWhenApplied(MemberId from, ScanRequest scan, MonotonicTime deadline, ReplyFn reply);
  ReplyFn Paced(BackgroundBudget& budget, MonotonicTime deadline, ReplyFn reply);

  Clock& clock_;
  Executor& executor_;
  Tracer& tracer_;
  RingPtr ring_;
  bool stranger_said_ = false;
  PeerHandler* control_ = nullptr;
  CommandDispatcher* dispatcher_ = nullptr;
  BackgroundBudget background_;
  BackgroundBudget reaping_budget_;  // of the rounds alone
  BackgroundBudget moving_budget_;
  BackgroundBudget rebuilding_budget_;  // has the floor of a move, but no move holds it up (P15)
  BackgroundBudget dropping_budget_;
  bool background_yields_ = false;  // as of the last sample
  const MemberId self_;
  const uint32_t shards_;
  const uint32_t shard_;
  std::function<void(std::vector<PartitionId>, RecoveryCause)> lost_;
  Recovery recovery_;
  ReapBooks books_;
  ReapingFigures reaping_figures_;
  const WatchedBuckets* watched_ = nullptr;
  std::function<void(std::vector<RecordKey>)> signal_;
  std::vector<RecordKey> changed_;  // in this turn
  CopyTracker copies_;
  std::unique_ptr<Replica> replica_;
  std::unique_ptr<HintKeeper> keeper_;
  std::unique_ptr<AntiEntropy> anti_entropy_;
  std::unique_ptr<Scrub> scrub_;
  std::unique_ptr<FormerRecords> former_;
  std::unique_ptr<DroppedRecords> dropped_;
  std::unique_ptr<Sequencer> sequencer_;
  std::unique_ptr<Coordinator> coordinator_;
  std::unique_ptr<HintDelivery> delivery_;
  std::unique_ptr<HintMarks> marks_;
  EarlyRequests early_;
  ListServer lists_{clock_, executor_, PartsForLists()};
  std::unique_ptr<ReapMember> reap_member_;
  std::unique_ptr<Reaper> reaper_;
  const Duration budget_default_;
  SiteWaitFn wait_for_sites_;
  std::unique_ptr<SiteShard> sites_;  // null in a shard without a node
};

// The shard that serves `partition`, of `shards` shards.
inline int ShardOf(PartitionId partition, int shards) { return partition.value() % shards; }

}  // namespace henge
