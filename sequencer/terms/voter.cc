#include "sequencer/terms/voter.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "core/model/messages/ballots.h"
#include "core/model/messages/key_state.h"
#include "core/model/ring/fence.h"

namespace henge {
namespace {

// For this long after a sequencer's last request, this node won't vote for an owner that comes later in the partition's
// list of owners (T6).
constexpr Duration kSequencerHeardFor = std::chrono::milliseconds(250);
// Replaces kSequencerHeardFor while the sequencer has announced large work (T50). There is still a limit, since a node
// whose disk hangs may seem busy forever.
constexpr Duration kBusySequencerHeardFor = std::chrono::seconds(5);

}  // namespace

Voter::Voter(VoterPlace place, ShardEnvironment environment, RingPtr ring)
    : place_(std::move(place)), env_(environment), ring_(std::move(ring)), writes_(env_.clock.Now()) {}

// Notes since when this node has held each partition, because its logs of recent writes lack all earlier ones. If the
// node has skipped a cluster state, the time restarts: the node may not have held the partition in that state.
void Voter::UpdateRing(RingPtr ring) {
  const RingPtr before = std::exchange(ring_, std::move(ring));
  caches_.UpdateRing(ring_);
  const auto has_sequencers = [](const Bucket& bucket) { return bucket.linearizable() || bucket.typed; };
  if (std::ranges::none_of(ring_->state().buckets, has_sequencers)) return;
  const bool skipped = ring_->version().value() > before->version().value() + 1;
  for (uint16_t p = 0; p < kPartitionCount; ++p) {
    const PartitionId partition(p);
    if (ring_->Epoch(partition) == before->Epoch(partition) || !ring_->Holds(partition, place_.self)) continue;
    if (skipped || !before->Holds(partition, place_.self)) partitions_[partition].held_since = env_.clock.Now();
    // Before a partition's number of replicas falls, the remaining owners gather the records of the others, but not
    // their logs of recent writes. So the smaller quorum is sure to remember only the writes since the gathering began,
    // which needed a quorum of both the old and the new owners (P58).
    if (ring_->Gathers(partition, place_.self)) partitions_[partition].gathers_since = env_.clock.Now();
    if (ring_->state().ReplicasOf(partition) < before->state().ReplicasOf(partition)) {
      Partition& known = partitions_[partition];
      known.held_since = std::max(known.held_since, known.gathers_since);
    }
    const std::vector<MemberId> former = HoldersOf(*before, partition);
    const bool all_stay = std::ranges::all_of(former, [&](MemberId one) { return ring_->Holds(partition, one); });
    if (skipped || !all_stay || former.size() == 1) partitions_[partition].witness_left = env_.clock.Now();
    if (skipped || (!all_stay && !EndsMoveAsPlanned(*before, *ring_, partition))) {
      partitions_[partition].witness_lost = env_.clock.Now();
    }
  }
}

void Voter::OnPromiseChanged(PartitionId partition) {
  if (Partition* const known = partitions_.Find(partition)) known->load = Partition::Load::kNeeded;
}

bool Voter::IsWhole(PartitionId partition) const {
  const Member* const member = ring_->state().FindMember(place_.self);
  return member != nullptr && member->store == place_.store && ring_->Holds(partition, place_.self) &&
         !place_.recovery.IsRecovering(partition) && !place_.recovery.IsUnconfirmed(partition) &&
         !place_.reaping.doubts.Has(partition);
}

Term Voter::Promised(PartitionId partition) const {
  const Partition* const known = partitions_.Find(partition);
  return known == nullptr ? Term() : TermOf(known->promised);
}

absl::Status Voter::CheckPlace(const VoteRequest& request) const {
  HENGE_RETURN_IF_ERROR(CheckEpoch(*ring_, request.key.partition, request.epoch));
  HENGE_RETURN_IF_ERROR(CheckRecordKey(*ring_, request.key));
  HENGE_RETURN_IF_ERROR(CheckLevelOf(request.kind));
  const bool about_term = request.key.bucket == kPromiseBucket;
  const bool names_term =
      request.kind != VoteKind::kRead && request.kind != VoteKind::kWrite && request.kind != VoteKind::kRewrite;
  if (ring_->ConflictOf(request.key.bucket) != ConflictPolicy::kNone || about_term != names_term) {
    return absl::InvalidArgumentError("a vote on a record that is not of a linearizable bucket");
  }
  const PartitionMove* const move = ring_->MoveOf(request.key.partition);
  const bool held = move != nullptr && move->Serves(request.epoch) &&
                    std::ranges::find(move->others, place_.self) != move->others.end();
  if (held || ring_->Holds(request.key.partition, place_.self)) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("this node is no owner of partition ", request.key.partition.value()));
}

void Voter::Handle(MemberId from, VoteRequest request, MonotonicTime deadline, Done done) {
  if (absl::Status fits = CheckPlace(request); !fits.ok()) return done(std::move(fits));
  const bool whole = IsWhole(request.key.partition);
  LoadPromise({from, std::move(request), deadline, std::move(done), whole}, &Voter::Decide);
}

void Voter::LoadPromise(Vote&& vote, Step next) {
  const PartitionId partition = vote.request.key.partition;
  Partition& known = partitions_[partition];
  if (known.load == Partition::Load::kDone) return (this->*next)(std::move(vote));
  known.load = Partition::Load::kUnderWay;
  auto loaded = [this, &known, next, vote = std::move(vote),
                 load = ++known.loads](absl::StatusOr<ReadReply> read) mutable {
    const absl::StatusOr<Object> record = !read.ok()    ? read.status()
                                          : read->found ? Object::Decode(read->object)
                                                        : absl::StatusOr<Object>(Object());
    if (!record.ok()) return vote.done(record.status());
    known.promised = std::max(known.promised, record->MaxHlc());
    // The result is cached only if the record hasn't changed since the read began. It does include every change from
    // before the vote arrived, so this vote can use it.
    if (known.load == Partition::Load::kUnderWay && known.loads == load) {
      known.load = Partition::Load::kDone;
      known.stored = TermOf(record->MaxHlc());
    }
    (this->*next)(std::move(vote));
  };
  place_.local.ReadStored(PromiseKey(partition), std::move(loaded));
}

void Voter::StorePromise(Vote&& vote, Step next) {
  const PartitionId partition = vote.request.key.partition;
  const Partition& known = partitions_[partition];
  HENGE_CHECK(TermOf(known.promised) >= vote.request.term);  // T1: earlier terms are refused from now on
  if (known.load == Partition::Load::kDone && known.stored >= vote.request.term) return (this->*next)(std::move(vote));
  const RecordKey key = PromiseKey(partition);
  MergeRequest merge{.key = key,
                     .epoch = vote.request.epoch,
                     .object = RecordUnder(BallotOf(vote.request.term, vote.from.value()), key, {}).Encode(),
                     .cause = MergeCause::kTerm,
                     .era = place_.reaping.eras.Now(partition)};
  const MonotonicTime deadline = vote.deadline;
  place_.ask_replica(std::move(merge), deadline,
                     [this, next, vote = std::move(vote)](const absl::StatusOr<PeerReply>& stored) mutable {
                       if (!stored.ok()) return vote.done(stored.status());
                       (this->*next)(std::move(vote));
                     });
}

VoteReply Voter::ReplyTo(const Vote& vote, bool granted) const {
  const PartitionId partition = vote.request.key.partition;
  const bool whole = vote.whole && IsWhole(partition);
  return {
      .granted = granted, .whole = whole, .promised = Promised(partition), .process = whole ? caches_.process() : 0};
}

bool Voter::HearsAnother(MemberId candidate, PartitionId partition) {
  const Partition& known = partitions_[partition];
  if (known.sequencer == MemberId()) return false;
  const Duration heard_for = is_busy_(known.sequencer) ? kBusySequencerHeardFor : kSequencerHeardFor;
  if (env_.clock.Now() - known.served_at >= heard_for) return false;
  if (known.sequencer != place_.self && !env_.transport.IsConnected(known.sequencer)) return false;
  const std::span<const MemberId> owners = ring_->Owners(partition);
  return std::ranges::find(owners, known.sequencer) < std::ranges::find(owners, candidate);
}

void Voter::Decide(Vote&& vote) {
  const VoteRequest& request = vote.request;
  if (request.kind == VoteKind::kAsk) return vote.done(ReplyTo(vote, !HearsAnother(vote.from, request.key.partition)));
  if (request.term == Term() && request.kind == VoteKind::kList) return List(std::move(vote));
  if (request.term == Term()) return request.kind == VoteKind::kLoad ? Load(std::move(vote)) : Take(std::move(vote));
  if (request.kind == VoteKind::kSettle) return Settle(std::move(vote));
  Partition& known = partitions_[request.key.partition];
  const uint64_t ballot = BallotOf(request.term, vote.from.value());
  const Term promised = TermOf(known.promised);
  // Two candidates may ask for the same term, and only one of them gets this node's promise. Other kinds of request
  // need no such check, because only the term's winner sends them.
  const bool taken = request.kind == VoteKind::kPromise && request.term == promised && ballot != known.promised;
  if (request.term < promised || taken) return vote.done(ReplyTo(vote, false));
  if (request.term > promised) known.promised = ballot;
  if (request.kind == VoteKind::kPromise) return StorePromise(std::move(vote), &Voter::Confirm);
  known.sequencer = vote.from;
  known.served_at = env_.clock.Now();
  if (request.kind == VoteKind::kRead) return StorePromise(std::move(vote), &Voter::Read);
  if (request.kind == VoteKind::kLoad) return StorePromise(std::move(vote), &Voter::Load);
  if (request.kind == VoteKind::kList) return StorePromise(std::move(vote), &Voter::List);
  if (request.kind == VoteKind::kRecall) return StorePromise(std::move(vote), &Voter::Recall);
  if (request.kind == VoteKind::kReport) return StorePromise(std::move(vote), &Voter::Report);
  if (request.kind == VoteKind::kEntry) return StorePromise(std::move(vote), &Voter::TakeEntry);
  if (request.kind == VoteKind::kFetch) return StorePromise(std::move(vote), &Voter::Fetch);
  if (request.kind == VoteKind::kFetchPages) return FetchPages(std::move(vote));
  if (request.kind == VoteKind::kTouch) return Touch(std::move(vote));
  // The promise to refuse earlier terms must be durable even for a cache. Otherwise, after a restart, a delayed batch
  // of an earlier term could put outdated values into the cache (T26).
  if (request.kind == VoteKind::kBatch && caches_.process() != 0) return StorePromise(std::move(vote), &Voter::Take);
  if (request.kind == VoteKind::kBatch) return Take(std::move(vote));
  if (request.kind == VoteKind::kConfirm) return Confirm(std::move(vote));
  Write(std::move(vote));
}

void Voter::Confirm(Vote&& vote) {
  vote.done(ReplyTo(vote, Promised(vote.request.key.partition) <= vote.request.term));
}

void Voter::Read(Vote&& vote) {
  ReadRequest read{.key = vote.request.key, .epoch = vote.request.epoch, .for_exchange = true, .era = vote.request.era};
  const MonotonicTime deadline = vote.deadline;
  place_.ask_replica(
      std::move(read), deadline, [this, vote = std::move(vote)](absl::StatusOr<PeerReply> answer) mutable {
        if (!answer.ok()) return vote.done(answer.status());
        const RecordKey& key = vote.request.key;
        ReadReply& record = std::get<ReadReply>(*answer);
        VoteReply reply = ReplyTo(vote, Promised(key.partition) <= vote.request.term);
        reply.object = std::move(record.object);
        const int64_t age_ms =
            env_.clock.WallNow().time_since_epoch().count() - static_cast<int64_t>(record.written_at_ms);
        reply.age_ms = record.written_at_ms == 0 ? 0 : static_cast<uint64_t>(std::max<int64_t>(age_ms, 0));
        for (const OpId& id : vote.request.recall) {
          if (const std::optional<RecentWrite> write = writes_.Find(id); write.has_value())
            reply.recalled.push_back(*write);
        }
        reply.remembers =
            env_.clock.Now() - std::max(writes_.CompleteSince(key), partitions_[key.partition].held_since);
        vote.done(std::move(reply));
      });
}

// Stores the record first, and only then checks that no later term has been promised. If the write is refused, the
// record stays, as if a repair had brought it.
void Voter::Write(Vote&& vote) {
  VoteRequest& request = vote.request;
  const absl::StatusOr<KeyState> state = KeyState::FromBytes(request.object);
  if (!state.ok()) return vote.done(state.status());
  if (TermOf(state->ballot) != request.term) return vote.done(absl::InvalidArgumentError("a record of another term"));
  for (const RecentWrite& write : state->writes) {
    if (write.chosen) writes_.Note(write, env_.clock.Now());
  }
  MergeRequest merge{.key = request.key,
                     .epoch = request.epoch,
                     .object = std::move(request.object),
                     .cause = request.kind == VoteKind::kRewrite ? MergeCause::kTerm : MergeCause::kWrite,
                     .era = request.era};
  const MonotonicTime deadline = vote.deadline;
  place_.ask_replica(std::move(merge), deadline,
                     [this, vote = std::move(vote)](const absl::StatusOr<PeerReply>& stored) mutable {
                       if (!stored.ok()) return vote.done(stored.status());
                       Confirm(std::move(vote));
                     });
}

}  // namespace henge
