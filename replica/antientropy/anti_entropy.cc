#include "replica/antientropy/anti_entropy.h"

#include <algorithm>
#include <utility>

#include "core/model/messages/ballots.h"
#include "core/runtime/timer_await.h"

namespace henge {

AntiEntropy::AntiEntropy(AntiEntropyOptions options, AntiEntropyPlace place, ShardEnvironment environment,
                         StoreEngine& engine, Replica& replica, Recovery& recovery, EntropyBudgets budgets,
                         RingPtr ring, SettledFn settled)
    : core_(options, place, environment, engine, replica, recovery, budgets, std::move(ring)),
      server_(environment, engine, recovery, core_.shared, core_.taken, core_.figures.refused),
      settled_(std::move(settled)) {}

void AntiEntropy::Start() {
  NoteGathering();
  core_.scope.Spawn(Run());
}

void AntiEntropy::Stop() {
  stopped_ = true;
  Wake();
}

void AntiEntropy::Wake() {
  hasty_rounds_ = static_cast<int>(core_.ring->state().members.size());
  // The round starts in a later turn, because the caller may be changing something that a round reads.
  if (wake_.has_value()) core_.env.executor.Post([wake = *wake_]() mutable { wake.Set(true); });
}

void AntiEntropy::CompareNow() {
  for (const Member& member : core_.ring->state().members) {
    if (IsPeer(member.id) && core_.liveness->Of(member.id) != Liveness::kDead) asked_for_.insert(member.id);
  }
  if (wake_.has_value()) core_.env.executor.Post([wake = *wake_]() mutable { wake.Set(true); });
}

void AntiEntropy::UpdateRing(RingPtr ring) {
  core_.ring = std::move(ring);
  for (const auto& [peer, rounds] : peers_) ForgetUnshared(peer);
  std::erase_if(peers_, [this](const auto& one) { return !IsPeer(one.first) && one.first != under_way_; });
  // The owner that a partition waits for may have been removed.
  if (core_.recovery.unconfirmed() > 0) Wake();
  NoteGathering();
}

void AntiEntropy::NoteGathering() {
  std::map<PartitionId, LayoutEpoch> partitions;
  for (const auto& [partition, move] : core_.ring->state().moves) {
    if (move.replicas == 0 || partition.value() % core_.place.shards != core_.place.shard) continue;
    if (core_.ring->Gathers(partition, core_.place.self)) partitions.emplace(partition, core_.ring->Epoch(partition));
  }
  if (core_.recovery.Gather(partitions)) Wake();
}

// Like a new owner, one that gathers waits for the holders that are down (P58).
void AntiEntropy::SettleGathering() {
  for (const PartitionId partition : core_.recovery.GatheringPartitions()) {
    std::vector<MemberId> holders = HoldersOf(*core_.ring, partition);
    std::erase(holders, core_.place.self);
    core_.recovery.SettleGathering(partition, holders);
    for (const MemberId holder : holders) {
      const bool is_live = core_.liveness->Of(holder) != Liveness::kDead;
      awaits_live_peer_ = awaits_live_peer_ || (is_live && core_.recovery.GathersFrom(partition, holder));
    }
  }
}

void AntiEntropy::ForgetUnshared(MemberId peer) {
  if (core_.watch.size() == 0) return;
  core_.watch.KeepOnly(peer, core_.shared.With(peer, core_.ring, core_.place.shards, core_.place.shard)->partitions);
}

void AntiEntropy::UpdateLiveness(LivenessPtr liveness) {
  for (const Member& member : core_.ring->state().members) {
    const bool back = core_.liveness->Of(member.id) == Liveness::kDead && liveness->Of(member.id) != Liveness::kDead;
    if (!back || !IsPeer(member.id)) continue;
    next_ = member.id;
    Wake();
  }
  core_.liveness = std::move(liveness);
}

void AntiEntropy::Serve(MemberId from, TreeRequest request, PeerHandler::ReplyFn reply) {
  server_.Serve(from, std::move(request), core_.ring, std::move(reply));
}

Duration AntiEntropy::Jittered(Duration duration) {
  const auto span = static_cast<uint64_t>(std::max<int64_t>(duration.count(), 1));
  return duration / 2 + Duration(static_cast<int64_t>(core_.env.random.Next64() % span));
}

Task<void> AntiEntropy::Sleep(Duration duration) {
  wake_.emplace();
  CompleteAt late(core_.env.executor, *wake_, core_.env.clock.Now() + duration, false);
  co_await *wake_;
  wake_.reset();
}

Task<void> AntiEntropy::Run() {
  SettleRecovery();
  hasty_rounds_ = static_cast<int>(core_.ring->state().members.size());
  co_await Sleep(Jittered(core_.recovery.empty() ? core_.options.interval : core_.options.interval_recovering));
  while (!stopped_) {
    bool look_again = false;
    std::optional<RoundEnd> end;
    if (const std::optional<MemberId> peer = NextPeer(); peer.has_value()) {
      end = co_await RunRound(*peer);
      // Not twice in a row: under steady load some write is always in flight.
      look_again = end->status.ok() && end->look_again && *peer != last_;
      if (look_again && !next_.has_value()) next_ = peer;
      last_ = *peer;
    }
    SettleRecovery();
    if (stopped_) break;
    co_await Sleep(PauseAfter(end, look_again));
  }
}

Duration AntiEntropy::PauseAfter(const std::optional<RoundEnd>& end, bool look_again) {
  if (!asked_for_.empty()) return Duration(0);
  if (core_.recovery.size() > 0 || awaits_live_peer_) {
    // Reads wait for the recovery, so each peer has one round without a pause.
    const bool hasty = end.has_value() && end->status.ok() && hasty_rounds_ > 0;
    if (hasty) --hasty_rounds_;
    return hasty ? Duration(0) : Jittered(core_.options.interval_recovering);
  }
  if (look_again) return core_.options.confirm + core_.options.confirm / 4;
  return Jittered(core_.options.interval);
}

Task<RoundEnd> AntiEntropy::RunRound(MemberId peer) {
  const MonotonicTime began = core_.env.clock.Now();
  const LayoutEpoch layout = core_.shared.With(peer, core_.ring, core_.place.shards, core_.place.shard)->digest;
  const PeerRounds& before = peers_[peer];
  auto round = std::make_shared<Round>(&core_, peer, before.layout == layout ? before.compared : std::nullopt);
  under_way_ = peer;
  asked_for_.erase(peer);
  RoundEnd end = co_await round->Run();
  under_way_.reset();
  ForgetUnshared(peer);  // the round began with the ring of that time
  Note(peer, end, began, layout);
  co_return end;
}

void AntiEntropy::Note(MemberId peer, const RoundEnd& end, MonotonicTime began, LayoutEpoch layout) {
  ++core_.figures.rounds;
  PeerRounds& rounds = peers_[peer];
  rounds.failed = !end.status.ok();
  if (end.status.ok()) {
    rounds.finished = core_.env.clock.Now();
    rounds.told = absl::StatusCode::kOk;
    if (end.all_noted) {
      rounds.settled = SettledWith(peer, layout);
      rounds.compared_until = rounds.finished;
      rounds.compared = began;
      rounds.layout = layout;
    }
    if (end.equal) ++core_.figures.rounds_equal;
    return;
  }
  ++core_.figures.rounds_failed;
  const bool refused = absl::IsFailedPrecondition(end.status);
  if (refused) ++core_.figures.rounds_refused;
  // The peer refuses or misanswers every round alike, so only the first one is a warning.
  const bool wrong = refused || absl::IsInternal(end.status) || absl::IsInvalidArgument(end.status);
  const bool news = wrong && std::exchange(rounds.told, end.status.code()) != end.status.code();
  core_.env.tracer.Event(news ? Severity::kWarning : Severity::kDebug,
                         refused && news ? "ExchangeRefused" : "ExchangeFailed",
                         {{"peer", uint64_t{peer.value()}}, {"why", end.status.ToString()}});
}

void AntiEntropy::Mend(LeafId leaf, absl::AnyInvocable<void(bool)> done) {
  core_.scope.Spawn(RunMend(leaf, std::move(done)));
}

Task<void> AntiEntropy::RunMend(LeafId leaf, absl::AnyInvocable<void(bool)> done) {
  const std::span<const MemberId> now = core_.ring->Owners(leaf.partition);
  const std::vector<MemberId> owners(now.begin(), now.end());
  bool whole = owners.size() > 1;
  for (MemberId owner : owners) {
    if (owner == core_.place.self || stopped_) continue;
    auto round = std::make_shared<Round>(&core_, owner);
    const bool mended = co_await round->Mend(leaf);
    whole = whole && mended;
  }
  core_.env.tracer.Event(Severity::kWarning, whole ? "LeafMended" : "LeafNotMended",
                         {{"partition", uint64_t{leaf.partition.value()}}, {"segment", uint64_t{leaf.segment}}});
  done(whole && !stopped_);
}

// A difference that a later round saw first is of a later write, or was seen too late to say more.
std::optional<MonotonicTime> AntiEntropy::SettledWith(MemberId peer, LayoutEpoch layout) const {
  const auto found = peers_.find(peer);
  if (found == peers_.end() || !found->second.compared_until.has_value()) return std::nullopt;
  const PeerRounds& rounds = found->second;
  if (rounds.layout != layout) return std::nullopt;
  const std::optional<MonotonicTime> oldest = core_.watch.Of(peer).seen;
  return oldest.has_value() && *oldest <= *rounds.compared_until ? rounds.settled : rounds.compared;
}

bool AntiEntropy::IsPeer(MemberId member) {
  if (member == core_.place.self) return false;
  return !core_.shared.With(member, core_.ring, core_.place.shards, core_.place.shard)->partitions.empty();
}

// A peer that was asked for comes first. The others take turns by member id, without the dead ones.
std::optional<MemberId> AntiEntropy::NextPeer() {
  if (std::optional<MemberId> wanted = std::exchange(next_, std::nullopt); wanted.has_value() && IsPeer(*wanted)) {
    return wanted;
  }
  std::erase_if(asked_for_,
                [this](MemberId member) { return !IsPeer(member) || core_.liveness->Of(member) == Liveness::kDead; });
  if (!asked_for_.empty()) return *asked_for_.begin();
  std::optional<MemberId> first;
  for (const Member& member : core_.ring->state().members) {  // ascending
    if (core_.liveness->Of(member.id) == Liveness::kDead || !IsPeer(member.id)) continue;
    if (member.id > last_) return member.id;
    if (!first.has_value()) first = member.id;
  }
  return first;
}

// With whom this node has to compare a partition that it holds. Sloppy reads wait for the live holders, and strict ones
// for the absent ones, too (P15). No read counts from a new holder before it has compared with all (P26).
Recovery::Others AntiEntropy::OthersOf(PartitionId partition) const {
  const Ring& ring = *core_.ring;
  const bool copies = !ring.IsOwner(partition, core_.place.self);
  Recovery::Others others;
  const auto add = [&](MemberId holder) {
    if (holder == core_.place.self) return;
    if (copies || core_.liveness->Of(holder) != Liveness::kDead) return others.live.push_back(holder);
    // An operator has said that a member without a store never started (P31).
    const Member* member = ring.state().FindMember(holder);
    const bool never_started = ring.version() > StateVersion(1) && member != nullptr && member->store == StoreId();
    if (!never_started) others.absent.push_back(holder);
  };
  for (MemberId owner : ring.Owners(partition)) add(owner);
  for (MemberId other : ring.Others(partition)) {
    if (!ring.IsOwner(partition, other)) add(other);
  }
  return others;
}

void AntiEntropy::SettleRecovery() {
  Recovery& recovery = core_.recovery;
  const size_t recovering = recovery.size();
  awaits_live_peer_ = false;
  for (PartitionId partition : recovery.Partitions()) {
    if (!core_.ring->Holds(partition, core_.place.self)) {
      recovery.Drop(partition);
      continue;
    }
    const Recovery::Others others = OthersOf(partition);
    recovery.Settle(partition, others);
    for (MemberId live : others.live) awaits_live_peer_ = awaits_live_peer_ || recovery.Awaits(partition, live);
  }
  SettleGathering();
  RecoveryNews news = recovery.TakeNews();
  if (recovery.size() < recovering) {
    core_.env.tracer.Event(
        Severity::kInfo, "PartitionsRecovered",
        {{"partitions", uint64_t{recovering - recovery.size()}}, {"left", uint64_t{recovery.size()}}});
  }
  if (!news.unconfirmed.empty()) {
    core_.env.tracer.Event(Severity::kWarning, "PartitionsUnconfirmed",
                           {{"partitions", uint64_t{news.unconfirmed.size()}}});
  }
  if (!news.empty()) settled_(std::move(news));
}

AntiEntropyFigures AntiEntropy::figures() const {
  AntiEntropyFigures figures = core_.figures;
  figures.recovering = core_.recovery.size();
  return figures;
}

// Assumes one pause for each live peer before the turn of this one.
std::optional<Duration> AntiEntropy::TimeToConverge(MemberId peer, uint64_t leaves) {
  if (leaves == 0 && core_.recovery.size() == 0) return Duration(0);
  if (peers_[peer].failed || core_.liveness->Of(peer) == Liveness::kDead) return std::nullopt;
  std::optional<Duration> time = core_.pace.TimeFor(leaves);
  if (!time.has_value() || under_way_ == peer) return time;
  for (const Member& member : core_.ring->state().members) {
    if (core_.liveness->Of(member.id) != Liveness::kDead && IsPeer(member.id)) *time += core_.options.interval;
  }
  return time;
}

std::vector<PeerEntropy> AntiEntropy::PeerFigures() {
  const MonotonicTime now = core_.env.clock.Now();
  std::vector<PeerEntropy> peers;
  for (const Member& member : core_.ring->state().members) {
    if (!IsPeer(member.id)) continue;
    DifferencesOf differences = core_.watch.Of(member.id);
    PeerEntropy peer{.peer = member.id, .leaves_differing = differences.leaves};
    peer.partitions = std::move(differences.partitions);
    if (differences.seen.has_value()) peer.oldest_min = now - *differences.seen;
    if (differences.missing_since.has_value()) peer.oldest_max = now - *differences.missing_since;
    const PeerRounds& rounds = peers_[member.id];
    if (rounds.finished.has_value()) peer.finished = now - *rounds.finished;
    const auto shared = core_.shared.With(member.id, core_.ring, core_.place.shards, core_.place.shard);
    if (const auto settled = SettledWith(member.id, shared->digest); settled.has_value()) peer.settled = now - *settled;
    peer.unreachable = rounds.failed || core_.liveness->Of(member.id) == Liveness::kDead;
    for (PartitionId partition : shared->partitions) peer.hash ^= core_.engine.ReadRoot(partition);
    peer.convergence = TimeToConverge(member.id, peer.leaves_differing);
    peers.push_back(std::move(peer));
  }
  return peers;
}

}  // namespace henge
