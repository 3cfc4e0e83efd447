#include "node/shards/shard.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "coordinator/dispatch/command_dispatcher.h"
#include "coordinator/own_commands/own_commands.h"
#include "core/model/messages/range_message.h"
#include "sequencer/cache/cache_holder.h"
#include "sites/shard/site_shard.h"

namespace henge {
namespace {

struct CopyDelayFigure : FigureSet {
  Gauge delay{this, "henge_copy_write_delay_microseconds",
              "How long a write waits for each of its keys, so that a conversion or a split catches up.",
              FigureKind::kGaugeMax};
};

std::unique_ptr<HintKeeper> MakeKeeper(MemberId self, ShardEnvironment environment, StoreEngine& engine, int shard,
                                       const ShardHints& hints, Replica& replica, const RingPtr& ring) {
  if (hints.store == nullptr) return nullptr;
  const HintKeeperOptions options{
      .self = self, .store = engine.store_id(), .shard = shard, .shards = hints.shards, .bytes_max = hints.bytes_max};
  return std::make_unique<HintKeeper>(options, environment, *hints.store, replica.stamps(), ring);
}

bool IsForHints(const PeerRequest& request) {
  if (std::holds_alternative<HintRequest>(request)) return true;
  if (const auto* scan = std::get_if<ScanRequest>(&request)) return scan->from_hints;
  const auto* read = std::get_if<ReadRequest>(&request);
  return read != nullptr && read->from_hints;
}

}  // namespace

Shard::Shard(CoordinatorOptions options, ShardEnvironment environment, StoreEngine& engine, RingPtr ring,
             StampStart stamps, size_t cache_bytes, ShardHints hints, EntropyStart entropy, ReapingStart reaping)
    : clock_(environment.clock),
      executor_(environment.executor),
      tracer_(environment.tracer),
      ring_(ring),
      background_(hints.budget),
      reaping_budget_(PatientBudget(hints.budget)),
      moving_budget_(MoveBudget(hints.budget)),
      rebuilding_budget_(MoveBudget(hints.budget)),
      dropping_budget_(DropBudget(hints.budget)),
      self_(options.self),
      shards_(entropy.shards),
      shard_(entropy.shard),
      lost_(std::move(entropy.lost)),
      replica_(std::make_unique<Replica>(options.self, environment, engine, ring, stamps, cache_bytes)),
      keeper_(MakeKeeper(options.self, environment, engine, stamps.shard, hints, *replica_, ring)),
      anti_entropy_(std::make_unique<AntiEntropy>(
          entropy.options, AntiEntropyPlace{options.self, shards_, shard_}, environment, engine, *replica_, recovery_,
          EntropyBudgets{background_, moving_budget_, rebuilding_budget_}, ring, std::move(entropy.settled))),
      scrub_(std::make_unique<Scrub>(
          entropy.scrub, AntiEntropyPlace{options.self, shards_, shard_}, environment, engine,
          [this](LeafId leaf, absl::AnyInvocable<void(bool)> done) { anti_entropy_->Mend(leaf, std::move(done)); })),
      former_(std::make_unique<FormerRecords>(FormerRecordsOptions(), AntiEntropyPlace{options.self, shards_, shard_},
                                              environment, engine, *replica_, moving_budget_, ring)),
      dropped_(std::make_unique<DroppedRecords>(DroppedRecordsOptions(),
                                                AntiEntropyPlace{options.self, shards_, shard_}, environment, engine,
                                                *replica_, dropping_budget_, ring)),
      coordinator_(std::make_unique<Coordinator>(options, environment, *replica_, ring, keeper_.get())),
      early_(environment.clock, environment.executor, *this),
      budget_default_(options.budget_default) {
  ResumeRecovery(entropy.recovery);
  replica_->HeedRecovery(&recovery_);
  MakeReaping(options.self, environment, engine, ring, reaping);
  MakeSequencer(options.self, environment, engine.store_id(), cache_bytes);
  if (keeper_ == nullptr) return;
  HintDeliveryOptions delivery;
  delivery.self = options.self;
  delivery_ = std::make_unique<HintDelivery>(delivery, environment, *keeper_, *replica_, background_, ring);
  HintMarksOptions marks;
  marks.self = options.self;
  marks.bytes_max = hints.bytes_max;
  marks_ = std::make_unique<HintMarks>(marks, environment, keeper_->shelf(), *replica_, engine, background_,
                                       std::move(ring));
  keeper_->OnKept([this](MemberId target) {
    delivery_->Consider(target);
    marks_->Consider();
  });
  keeper_->OnFull([this] { marks_->Relieve(); });
}

Shard::~Shard() = default;

void Shard::SetRates(const BackgroundBudgetOptions& rates) {
  background_.SetRates(rates);
  reaping_budget_.SetRates(PatientBudget(rates));
  moving_budget_.SetRates(MoveBudget(rates));
  rebuilding_budget_.SetRates(MoveBudget(rates));
  dropping_budget_.SetRates(DropBudget(rates));
}

void Shard::ResumeRecovery(const RecoveryRecord& record) {
  for (const auto& [partition, heard] : record.unconfirmed) {
    if (partition.value() % shards_ == shard_) recovery_.Resume(partition, heard, record.unsourced.contains(partition));
  }
  for (PartitionId partition : record.recovering) {
    if (partition.value() % shards_ != shard_) continue;
    recovery_.Lost(partition,
                   record.unsourced.contains(partition) ? RecoveryCause::kMissingData : RecoveryCause::kFirstStart);
  }
}

void Shard::MakeReaping(MemberId self, ShardEnvironment environment, StoreEngine& engine, const RingPtr& ring,
                        const ReapingStart& start) {
  const ReapMember::Parts parts{.self = self,
                                .engine = engine,
                                .replica = *replica_,
                                .hints = keeper_.get(),
                                .recovery = recovery_,
                                .books = books_,
                                .figures = reaping_figures_,
                                .rounds = reaping_budget_};
  reap_member_ = std::make_unique<ReapMember>(parts, environment, start, ring,
                                              [this](const std::vector<PartitionId>& lost) { MarkRecovering(lost); });
  reaper_ = std::make_unique<Reaper>(start.options, AntiEntropyPlace{self, shards_, shard_}, environment, engine,
                                     *reap_member_, books_, reaping_figures_, ReapBudgets{background_, reaping_budget_},
                                     ring, start.behind);
  reaper_->TouchWith([this](std::string bucket, std::vector<std::string> keys) {
    return TouchKeys(dispatcher_, std::move(bucket), std::move(keys));
  });
  if (start.in_doubt) books_.doubts.DoubtAll();
  const auto behind = [this, compares = start.in_doubt, tell = start.behind](PartitionId partition) {
    if (compares) books_.doubts.Doubt(partition);
    tell(partition);
  };
  replica_->HeedReaping(&books_, behind,
                        [this](PartitionId partition, Era era) { reap_member_->Hear(partition, era); });
  if (keeper_ != nullptr) keeper_->HeedReaping(&books_, behind);
  coordinator_->HeedReaping(&books_, behind);
}

void Shard::MakeSequencer(MemberId self, ShardEnvironment environment, StoreId store, size_t loaded_bytes_max) {
  const auto ask_replica = [this, self](PeerRequest request, MonotonicTime deadline, ReplyFn reply) {
    if (IsForHints(request)) return Handle(self, std::move(request), deadline, std::move(reply));
    replica_->HandlePeer(self, std::move(request), deadline, std::move(reply));
  };
  sequencer_ = std::make_unique<Sequencer>(
      VoterPlace{self, store, *replica_, replica_->batches(), ask_replica, recovery_, books_}, environment, ring_,
      loaded_bytes_max);
  coordinator_->UseSequencer(sequencer_.get());
  sequencer_->HeedCopies(&copies_);
  // Watchers read typed keys through the sequencer, so they needn't wait until a batch is applied. The replicas still
  // signal that too, because a sequencer may die right after a commit.
  sequencer_->OnCommitted([this](const RecordKey& key) { Signal(key.partition, key.bucket, key.key); });
  replica_->CheckRepairsWith(std::bind_front(&Sequencer::AdmitRepair, sequencer_.get()));
  reap_member_->DrainEntriesWith(std::bind_front(&Sequencer::DrainEntries, sequencer_.get()));
  replica_->OnChanged([this](const RecordKey& key, bool erased) { OnChanged(key, erased); });
  replica_->OnWrite([this](const RecordKey& key, const Object& record) { sequencer_->OnWrite(key, record); });
}

void Shard::SignalChanges(const WatchedBuckets* watched, std::function<void(std::vector<RecordKey>)> changed) {
  watched_ = watched;
  signal_ = std::move(changed);
}

// An erasure changes nothing that a reader sees, and a page is no key.
void Shard::OnChanged(const RecordKey& key, bool erased) {
  if (!erased) copies_.Note(ring_->state(), key);
  sequencer_->OnChanged(key, erased);
  if (!erased && !IsPageBucket(key.bucket)) Signal(key.partition, key.bucket, key.key);
}

void Shard::Signal(PartitionId partition, BucketId bucket, std::string_view key) {
  if (watched_ == nullptr || !watched_->Has(bucket)) return;
  // A copy is no change (T58). In the pause, others may know already that the split is complete.
  const Bucket* const known = ring_->state().FindBucket(bucket);
  const TabletSplit* const split = known == nullptr ? nullptr : known->tablets.split();
  if (split != nullptr && split->pause == 0 && split->HasTarget(partition)) return;
  if (changed_.empty()) executor_.AtTurnEnd(TurnPhase::kSend, [this] { signal_(std::exchange(changed_, {})); });
  changed_.push_back({partition, bucket, std::string(key)});
}

void Shard::HoldCaches(std::shared_ptr<CacheMemory> memory) {
  caches().Start(std::move(memory), [this](PartitionId partition, BucketId bucket, std::string_view key) {
    if (!copies_.empty()) copies_.Note(ring_->state(), {partition, bucket, std::string(key)});
    Signal(partition, bucket, key);
  });
}

void Shard::ReadForWatch(ClientRequest get, Coordinator::ReplyFn reply) {
  if (dispatcher_->Takes(get)) return dispatcher_->HandleOperation(std::move(get), Duration{0}, std::move(reply));
  coordinator_->Handle(std::move(get), Via::kClient, std::move(reply));
}

void Shard::StartAntiEntropy() {
  anti_entropy_->Start();
  scrub_->Start();
  former_->Start();
  replica_->OnStrayRecords([this] { former_->Start(); });
  dropped_->Start();
  sequencer_->StartSettling(shard_, shards_);
}

void Shard::MarkRecovering(const std::vector<PartitionId>& partitions, RecoveryCause cause) {
  std::vector<PartitionId> mine;
  for (PartitionId partition : partitions) {
    if (partition.value() % shards_ == shard_) mine.push_back(partition);
  }
  for (PartitionId partition : mine) recovery_.Lost(partition, cause);
  if (mine.empty()) return;
  if (sites_ != nullptr) sites_->NoteRecovering(mine);
  lost_(std::move(mine), cause);
  anti_entropy_->Wake();
}

void Shard::HandleClient(Pass<ClientRequest>&& pass, Coordinator::ReplyFn reply, ReplyOutlet* outlet) {
  if (pass.request_.sites > 0) reply = AfterSites(&pass.request_, pass.entered_at_, std::move(reply));
  if (dispatcher_ != nullptr) dispatcher_->hot_keys().Note(pass.request_.bucket, pass.request_.key, pass.entered_at_);
  if (dispatcher_ != nullptr && dispatcher_->Takes(pass.request_)) {
    return dispatcher_->HandleOperation(std::move(pass.request_), clock_.Now() - pass.entered_at_, std::move(reply));
  }
  Coordinate(std::move(pass.request_), pass.entered_at_, std::move(reply), outlet);
}

void Shard::HandleRange(Pass<RangeQuery>&& pass, Coordinator::RangeDone done) {
  Duration& budget = pass.request_.budget;
  // A budget of 0 would stand for the default.
  if (budget > Duration{0}) budget = std::max(budget - (clock_.Now() - pass.entered_at_), Duration{1});
  if (dispatcher_ != nullptr && dispatcher_->IsTyped(pass.request_.bucket)) {
    return dispatcher_->HandleRange(std::move(pass.request_), std::move(done));
  }
  CoordinateRange(std::move(pass.request_), std::move(done));
}

void Shard::CoordinateRange(RangeQuery&& query, Coordinator::RangeDone done) {
  coordinator_->HandleRange(std::move(query), *this, std::move(done));
}

void Shard::HandleCommands(Pass<CommandRequest>&& pass, absl::AnyInvocable<void(CommandReply)> reply) {
  dispatcher_->Handle(std::move(pass.request_), std::move(pass.rights_), clock_.Now() - pass.entered_at_,
                      std::move(reply));
}

void Shard::Coordinate(ClientRequest&& request, MonotonicTime entered_at, Coordinator::ReplyFn reply,
                       ReplyOutlet* outlet) {
  const MonotonicTime now = clock_.Now();
  if (WantsSample(request, now)) {
    reply = [this, op = request.op, now, reply = std::move(reply)](ClientReply answer) mutable {
      NoteSample(op, now);
      reply(std::move(answer));
    };
  }
  coordinator_->Handle(std::move(request), Via::kClient, std::move(reply), now - entered_at, outlet);
}

void Shard::CoordinateJob(SequencedCallPtr call, MonotonicTime entered_at, JobDone done) {
  const MonotonicTime now = clock_.Now();
  if (WantsSample(call->request, now)) {
    done = [this, now, done = std::move(done)](SequencedCall& ended) mutable {
      NoteSample(ended.request.op, now);
      done(ended);
    };
  }
  coordinator_->HandleJob(std::move(call), Via::kClient, std::move(done), now, now - entered_at);
}

bool Shard::WantsSample(const ClientRequest& request, MonotonicTime now) {
  bool sampled = false;
  for (BackgroundBudget* budget :
       {&background_, &reaping_budget_, &moving_budget_, &rebuilding_budget_, &dropping_budget_}) {
    sampled |= budget->WantsSample(now);
  }
  // The wait for a lock or a key says nothing about the load.
  return sampled && request.op != ClientOp::kLock && !request.wait;
}

void Shard::NoteSample(ClientOp op, MonotonicTime begun) {
  const MonotonicTime now = clock_.Now();
  for (BackgroundBudget* budget :
       {&background_, &reaping_budget_, &moving_budget_, &rebuilding_budget_, &dropping_budget_}) {
    budget->ObserveForeground(now - begun, now, IsMutation(op) ? ForegroundKind::kWrite : ForegroundKind::kRead);
  }
  const bool yielded = std::exchange(background_yields_, background_.yielding());
  if (!yielded && background_yields_) {
    tracer_.Event(Severity::kDebug, "BackgroundYields",
                  {{"bytes_per_second", static_cast<uint64_t>(background_.rate())}});
  }
}

ListServer::Parts Shard::PartsForLists() {
  return {.shard = shard_,
          .shards = shards_,
          .vote = std::bind_front(&Shard::ServeVote, this),
          .job = [this](SequencedCallPtr call, Via via, JobDone done) {
            coordinator_->HandleJob(std::move(call), via, std::move(done), clock_.Now());
          }};
}

// A vote for a layout that this shard has yet to learn waits as a call of its own (P27).
void Shard::ServeVote(MemberId from, VoteRequest&& vote, MonotonicTime deadline, ListServer::VoteDone done) {
  if (vote.epoch <= ring_->Epoch(vote.key.partition)) {
    return sequencer_->Vote(from, std::move(vote), deadline, std::move(done));
  }
  Handle(from, std::move(vote), deadline, [done = std::move(done)](absl::StatusOr<PeerReply> reply) mutable {
    if (!reply.ok()) return done(std::move(reply).status());
    done(std::get<VoteReply>(*std::move(reply)));
  });
}

// Copies that a peer takes from here are background work of this node, too. An owner needs them soon. A member that
// becomes one can wait, but not beyond its deadline, or no page would ever arrive.
PeerHandler::ReplyFn Shard::Paced(BackgroundBudget& budget, MonotonicTime deadline, ReplyFn reply) {
  return [this, &budget, deadline, reply = std::move(reply)](absl::StatusOr<PeerReply> answer) mutable {
    const auto* page = answer.ok() ? std::get_if<ScanReply>(&*answer) : nullptr;
    uint64_t bytes = 0;
    for (size_t i = 0; page != nullptr && i < page->items.size(); ++i) bytes += page->items[i].object.size();
    const MonotonicTime now = clock_.Now();
    const Duration wait = bytes == 0 ? Duration{0} : budget.Take(bytes, now, (deadline - now) / 2);
    if (wait <= Duration{0}) return reply(std::move(answer));
    executor_.RunAt(now + wait,
                    [reply = std::move(reply), answer = std::move(answer)]() mutable { reply(std::move(answer)); });
  };
}

// A store that may lack an acknowledged batch answers as an unconfirmed copy does, which no strict scan counts (T43).
void Shard::ScanWhenApplied(MemberId from, ScanRequest scan, MonotonicTime deadline, ReplyFn reply) {
  const PartitionId partition = scan.partition;
  auto serve = [this, from, deadline, scan = std::move(scan), reply = std::move(reply)](bool applied) mutable {
    MemberId awaited;
    for (const MemberId owner : ring_->Owners(scan.partition)) {
      if (!applied && owner != self_) awaited = owner;
    }
    replica_->HandlePeer(from, std::move(scan), deadline,
                         [awaited, reply = std::move(reply)](absl::StatusOr<PeerReply> page) mutable {
                           if (page.ok() && awaited != MemberId()) std::get<ScanReply>(*page).awaits = awaited;
                           reply(std::move(page));
                         });
  };
  sequencer_->AwaitApplied(partition, deadline, std::move(serve));
}

absl::Status Shard::CheckMember(MemberId from) {
  if (ring_->state().FindMember(from) != nullptr) return absl::OkStatus();
  if (!std::exchange(stranger_said_, true)) {
    tracer_.Event(Severity::kWarning, "StrangerRefused", {{"member", uint64_t{from.value()}}});
  }
  return absl::PermissionDeniedError(
      absl::StrCat("member ", from.value(), " is not in this cluster: nothing of it is taken or told"));
}

void Shard::HandlePeer(MemberId from, PeerRequest request, MonotonicTime deadline, ReplyFn reply, ReplyOutlet* outlet) {
  if (control_ != nullptr && std::holds_alternative<ControlRequest>(request)) {
    control_->Handle(from, std::move(request), deadline, std::move(reply));
    return;
  }
  if (absl::Status known = CheckMember(from); !known.ok()) return reply(std::move(known));
  if (early_.ShouldWait(*ring_, request)) {
    early_.Add(from, std::move(request), deadline, std::move(reply));
    return;
  }
  if (auto* tree = std::get_if<TreeRequest>(&request)) {
    anti_entropy_->Serve(from, std::move(*tree), std::move(reply));
    return;
  }
  if (auto* vote = std::get_if<VoteRequest>(&request)) {
    return sequencer_->Vote(from, std::move(*vote), deadline,
                            [reply = std::move(reply)](absl::StatusOr<VoteReply> answer) mutable {
                              if (!answer.ok()) return reply(std::move(answer).status());
                              reply(PeerReply(*std::move(answer)));
                            });
  }
  if (const auto* list = std::get_if<ListRequest>(&request))
    return lists_.Serve(from, *list, deadline, std::move(reply));
  if (IsForHints(request)) {
    if (keeper_ == nullptr) {
      reply(absl::UnimplementedError("this node keeps no hints"));
    } else {
      keeper_->HandlePeer(from, std::move(request), deadline, std::move(reply));
    }
    return;
  }
  const auto* scan = std::get_if<ScanRequest>(&request);
  // A peer asks for a range only in a versioned bucket, which has no batches.
  if (scan != nullptr && !scan->for_exchange && !scan->range.has_value() && scan->partition.value() < kPartitionCount) {
    return ScanWhenApplied(from, *scan, deadline, std::move(reply));
  }
  if (scan != nullptr && scan->for_exchange) {
    // Writes may wait for a split's copy (T61), so it counts as a move. An owner asks for pages if it lacks much.
    const TabletSplit* const split = ring_->state().FindSplit();
    const bool moves =
        !ring_->IsOwner(scan->partition, from) || (split != nullptr && split->source.partition == scan->partition);
    reply = Paced(moves ? moving_budget_ : rebuilding_budget_, deadline, std::move(reply));
  }
  auto* forward = std::get_if<ForwardRequest>(&request);
  if (forward == nullptr) {
    replica_->HandlePeer(from, std::move(request), deadline, std::move(reply));
    return;
  }
  const Duration left = deadline - clock_.Now();
  if (left <= Duration{0}) {
    reply(absl::DeadlineExceededError("the request's deadline had passed when it came"));
    return;
  }
  ClientRequest& client = forward->request;
  client.budget = client.budget == Duration{0} ? left : std::min(client.budget, left);
  const Via via = forward->as_fallback ? Via::kAsFallback : Via::kForwarded;
  auto send_back = [reply = std::move(reply)](ClientReply answer) mutable {
    reply(PeerReply(ForwardReply{.reply = std::move(answer)}));
  };
  coordinator_->Handle(std::move(client), via, std::move(send_back), Duration{0}, outlet);
}

void Shard::UpdateRing(RingPtr ring, Closure settled) {
  ring_ = ring;
  stranger_said_ = false;
  copies_.UpdateState(ring_->state());
  replica_->UpdateRing(ring);
  if (keeper_ != nullptr) {
    keeper_->UpdateRing(ring);
    delivery_->UpdateRing(ring);
    marks_->UpdateRing(ring);
  }
  anti_entropy_->UpdateRing(ring);
  former_->UpdateRing(ring);
  dropped_->UpdateRing(ring);
  reap_member_->UpdateRing(ring);
  reaper_->UpdateRing(ring);
  sequencer_->UpdateRing(ring);
  if (sites_ != nullptr) sites_->UpdateRing(ring);
  if (dispatcher_ != nullptr) dispatcher_->UpdateRing(ring);
  if (settled)
    settled = [this, settled = std::move(settled)]() mutable { sequencer_->AfterRounds(std::move(settled)); };
  coordinator_->UpdateRing(std::move(ring), std::move(settled));
  early_.Release();
}

void Shard::UpdateLiveness(LivenessPtr liveness) {
  if (delivery_ != nullptr) {
    delivery_->UpdateLiveness(liveness);
    marks_->UpdateLiveness(liveness);
  }
  anti_entropy_->UpdateLiveness(liveness);
  reaper_->UpdateLiveness(liveness);
  sequencer_->UpdateLiveness(liveness);
  if (sites_ != nullptr) sites_->UpdateLiveness(liveness);
  coordinator_->UpdateLiveness(std::move(liveness));
}

void Shard::Drain(Closure idle) {
  anti_entropy_->Stop();
  scrub_->Stop();
  former_->Stop();
  dropped_->Stop();
  reaper_->Stop();
  if (sites_ != nullptr) sites_->Stop();
  if (delivery_ != nullptr) {
    delivery_->Stop();
    marks_->Stop();
  }
  sequencer_->Drain();
  coordinator_->Drain(std::move(idle));
}

NodeFigures Shard::Figures() {
  NodeFigures figures;
  HintFigures hints = hint_figures();
  figures.figures.Add(coordinator_->figures());
  figures.figures.Add(sequencer_->metrics());
  sequencer_->AddBucketMetrics(&figures.figures);
  caches().AddMetrics(&figures.figures);
  if (dispatcher_ != nullptr) figures.hot_keys = dispatcher_->hot_keys().Read(clock_.Now());
  figures.figures.Add(replica_->figures());
  figures.figures.Add(hints);
  figures.figures.Add(anti_entropy_->figures());
  figures.figures.Add(scrub_->figures());
  figures.figures.Add(former_->figures());
  figures.figures.Add(dropped_->figures());
  figures.figures.Add(reaping_figures_);
  AddWriteLimits(books_, ring_->state(), &figures.figures);
  CopyDelayFigure copy;
  copy.delay = static_cast<uint64_t>(copies_.LongestDelay(clock_.Now()) / std::chrono::microseconds(1));
  figures.figures.Add(copy);
  if (sites_ != nullptr) sites_->AddMetrics(&figures.figures);
  figures.hints = std::move(hints.pending);
  figures.peers = anti_entropy_->PeerFigures();
  figures.health = coordinator_->HealthOfPeers();
  for (const auto& [partition, wait] : reaper_->waits()) ++figures.reaping_waits[wait];
  return figures;
}

}  // namespace henge
