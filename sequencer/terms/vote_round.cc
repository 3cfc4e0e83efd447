#include "sequencer/terms/vote_round.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/model/messages/ballots.h"
#include "core/model/messages/list_items.h"

namespace henge {
namespace {

// A request to confirm the term first goes only to as many replicas as a quorum needs. After this delay it goes to the
// others too.
constexpr Duration kConfirmHedgeDelay = std::chrono::milliseconds(10);
// A replica that has not answered is asked again after this delay, which doubles each time.
constexpr Duration kAskAgainDelay = std::chrono::milliseconds(100);
// A read that looks for the first attempt of a retried write waits this long for the replicas beyond its quorum,
// because they may remember older writes.
constexpr Duration kRecallLinger = std::chrono::milliseconds(100);
// Another replica's ack counts only if this node's own write follows within this time (T9). If that replica loses its
// disk, it is rebuilt from the others, so the write must be on this node's disk by then. No disk is replaced and
// rebuilt this fast.
constexpr Duration kEarlyAckLife = std::chrono::milliseconds(250);
// A batch above this size isn't resent to a replica that hasn't answered. The first copy may still be in the send
// queue, and a second copy could overflow that queue.
constexpr size_t kRepeatedBytesMax = 2 * kValueBytesMax;

}  // namespace

Completion<Votes> VoteRound::Start(SequencerCore& core, VoteRequest request, RoundOptions options) {
  Completion<Votes> ended;
  Start(core, std::move(request), std::move(options),
        [done = ended](Votes&& votes) mutable { done.Set(std::move(votes)); });
  return ended;
}

void VoteRound::Start(SequencerCore& core, VoteRequest&& request, RoundOptions&& options, Done done) {
  std::make_shared<VoteRound>(core, std::move(request), std::move(options), std::move(done))->Begin();
}

VoteRound::VoteRound(SequencerCore& core, VoteRequest&& request, RoundOptions&& options, Done done)
    : core_(core),
      request_(std::move(request)),
      options_(std::move(options)),
      begun_(core.env.clock.Now()),
      age_(core.rounds.Begin()),
      done_(std::move(done)) {
  const Ring& ring = *(votes_.ring = core.ring);
  const PartitionId partition = request_.key.partition;
  HENGE_CHECK(ring.IsOwner(partition, core.self));
  request_.epoch = ring.Epoch(partition);
  holders_.push_back({core.self});
  for (const std::span<const MemberId> list : {ring.Owners(partition), ring.Others(partition)}) {
    for (const MemberId member : list) {
      if (std::ranges::find(holders_, member, &Holder::member) == holders_.end()) holders_.push_back({member});
    }
  }
  if (request_.kind != VoteKind::kConfirm) return;
  // Each node prefers the members whose ids follow its own, whatever the partition. Its confirmations for different
  // partitions then go to the same peers, and share frames.
  std::ranges::sort(holders_, {}, [&core](const Holder& one) { return std::pair(one.member < core.self, one.member); });
}

void VoteRound::Begin() {
  if (!CarriesBatch() || holders_.size() == 1) Ask(0);
  if (finished_) return;
  // A candidate stores its own promise before it asks the others. A replica that promises and then loses its disk thus
  // gets the promise back when it is rebuilt (T9).
  const bool own_first = request_.kind == VoteKind::kPromise;
  const bool few = request_.kind == VoteKind::kConfirm && votes_.ring->Others(request_.key.partition).empty();
  if (few) {
    size_t missing = QuorumOf(*votes_.ring, request_.key.partition) - 1;
    for (size_t i = 1; i < holders_.size() && missing > 0 && !finished_; ++i) {
      if (core_.reach.IsSilent(holders_[i].member, Duration{0}, begun_)) continue;
      Ask(i);
      --missing;
    }
    if (missing > 0) AskTheRest();
  } else if (!own_first) {
    AskTheRest();
  }
  if (!finished_ && !timer_.has_value()) WakeAfter(few ? kConfirmHedgeDelay : kAskAgainDelay);
}

void VoteRound::AskTheRest() {
  for (size_t i = 1; i < holders_.size() && !finished_; ++i) {
    if (holders_[i].state == State::kNotAsked) Ask(i);
  }
}

void VoteRound::Ask(size_t index) {
  // This node stores a batch only after another replica has, so that no batch exists only on the sequencer (T30).
  HENGE_CHECK(index != 0 || !CarriesBatch() || holders_.size() == 1 ||
              std::ranges::count(holders_, State::kAgreed, &Holder::state) > 0);
  holders_[index].state = State::kAsked;
  Send(index, request_);
}

// Sends the previous entry's batch to a replica that has reported that it lacks that batch. This also runs after the
// round has ended, so that a replica that has missed one entry gets all records.
void VoteRound::SendPrevious(size_t index) {
  if (holders_[index].gets_large_batch) return;
  VoteRequest settle{request_.key, request_.epoch, request_.era, VoteKind::kSettle, request_.term, options_.previous()};
  holders_[index].gets_large_batch = settle.object.size() > kRepeatedBytesMax;
  Send(index, settle);
}

void VoteRound::Send(size_t index, const VoteRequest& request) {
  const MemberId member = holders_[index].member;
  const MonotonicTime deadline = deadline_;
  if (index == 0) {
    return core_.voter.Handle(
        member, request, deadline,
        [self = shared_from_this()](absl::StatusOr<VoteReply>&& reply) { self->OnAnswer(0, std::move(reply)); });
  }
  core_.lists.Add(
      {member, ListKind::kVotes, request.key.partition, deadline, std::nullopt, request.object.size(), CarriesBatch()},
      [&request](ByteWriter* out) { WriteVoteItem(request, out); },
      [self = shared_from_this()](MemberId from, const absl::StatusOr<std::string_view>& reply) {
        self->OnPeerAnswer(from, reply.ok() ? ReadVoteReply(*reply) : reply.status());
      });
}

void VoteRound::OnPeerAnswer(MemberId member, absl::StatusOr<VoteReply>&& reply) {
  if (reply.ok()) core_.reach.NoteAnswer(member);
  OnAnswer(static_cast<size_t>(std::ranges::find(holders_, member, &Holder::member) - holders_.begin()),
           std::move(reply));
}

void VoteRound::OnAnswer(size_t index, absl::StatusOr<VoteReply>&& reply) {
  Holder& holder = holders_[index];
  if (index != 0 && reply.ok()) core_.processes.Note(holder.member, reply->process);
  if (options_.previous && reply.ok() && reply->granted && reply->object == kLacksPrevious) return SendPrevious(index);
  if (options_.lacks_pages && reply.ok() && reply->object.starts_with(kLacksPages))
    options_.lacks_pages(std::string_view(reply->object).substr(kLacksPages.size()));
  if (index == 0 && options_.own_answer) std::exchange(options_.own_answer, nullptr)(reply.ok() && reply->granted);
  if (index != 0 && !reply.ok() && holder.state != State::kAgreed && options_.missed) options_.missed(holder.member);
  if (finished_ || holder.state == State::kAgreed) return;
  // The send queue is full because of a large transfer that is making progress. It will drain, so the replica is asked
  // again later.
  if (IsQueueFull(reply.status()) && core_.large.IsBusy(holder.member)) {
    holder.state = State::kNotAsked;
    return;
  }
  // A replica that has restarted since the round began may have lost the entry, so it gets the entry again.
  if (std::exchange(holder.reports, false) && reply.ok() && reply->remembers < core_.env.clock.Now() - begun_) {
    return Ask(index);
  }
  // Ignore a timeout this close to the round's deadline. The round's own timer is about to fire, and handles all late
  // replicas together.
  const MonotonicTime due = deadline_ - PeerLists::kDeadlineSpread;
  if (absl::IsDeadlineExceeded(reply.status()) && core_.env.clock.Now() >= due) return;
  if (reply.ok() && request_.kind == VoteKind::kAsk) votes_.heard.push_back(holder.member);
  if (reply.ok()) votes_.promised = std::max(votes_.promised, reply->promised);
  if (reply.ok() && reply->granted) {
    holder.state = State::kAgreed;
    holder.whole = reply->whole;
    const VoteKind kind = request_.kind;
    if (kind == VoteKind::kRead || kind == VoteKind::kLoad || kind == VoteKind::kRecall || kind == VoteKind::kReport ||
        kind == VoteKind::kFetch || kind == VoteKind::kFetchPages || kind == VoteKind::kList) {
      votes_.answers.push_back({holder.member, *std::move(reply)});
    }
    if (index == 0) OnOwnAgreement();
    if (CarriesBatch()) OnBatchTaken(index);
  } else {
    votes_.refused = votes_.refused || reply.ok();
    holder.state = State::kFailed;
    holder.why = reply.ok() ? absl::AbortedError("it follows another sequencer") : reply.status();
  }
  if (index != 0 && !holder.whole) AskTheRest();
  Decide();
}

void VoteRound::OnOwnAgreement() {
  const bool writes = request_.kind == VoteKind::kWrite || request_.kind == VoteKind::kRewrite;
  const bool acks_are_old = writes && core_.env.clock.Now() - begun_ > kEarlyAckLife;
  for (size_t i = 1; acks_are_old && i < holders_.size(); ++i) {
    if (holders_[i].state == State::kAgreed) holders_[i].state = State::kNotAsked;
  }
  if (acks_are_old || request_.kind == VoteKind::kPromise) AskTheRest();
}

void VoteRound::OnBatchTaken(size_t index) {
  const MonotonicTime now = holders_[index].agreed_at = core_.env.clock.Now();
  for (size_t i = 1; i < holders_.size(); ++i) {
    Holder& holder = holders_[i];
    const bool is_old = holder.state == State::kAgreed && now - holder.agreed_at > kEarlyAckLife;
    if (!is_old || std::exchange(holder.asked_twice, true)) continue;
    holder.reports = request_.kind == VoteKind::kEntry && request_.object.size() >= kBulkItemBytes;
    if (holder.reports) {
      holder.state = State::kAsked;
      Send(i, WithoutBody(VoteKind::kReport));
    } else {
      Ask(i);
    }
  }
  if (holders_[0].state == State::kNotAsked) Ask(0);
}

bool VoteRound::AwaitsMore() const {
  if (request_.recall.empty() && !options_.lingers) return false;
  return std::ranges::any_of(holders_, [this](const Holder& holder) {
    return holder.state == State::kAsked &&
           !(options_.lingers && core_.reach.IsSilent(holder.member, PeerReach::kSilence, begun_));
  });
}

bool VoteRound::HasQuorum(bool hopeful) const {
  absl::InlinedVector<MemberId, 2 * kReplicasMax> whole;
  absl::InlinedVector<MemberId, 2 * kReplicasMax> all;
  for (const Holder& holder : holders_) {
    const bool open = hopeful && (holder.state == State::kNotAsked || holder.state == State::kAsked);
    if (open || holder.state == State::kAgreed) all.push_back(holder.member);
    if (open || (holder.state == State::kAgreed && holder.whole)) whole.push_back(holder.member);
  }
  const auto has_agreed = [&all](MemberId member) { return std::ranges::count(all, member) > 0; };
  const bool has_self = CarriesBatch() || (!whole.empty() && whole.front() == core_.self);
  return has_self && std::ranges::all_of(options_.required, has_agreed) &&
         IsQuorum(*votes_.ring, request_.key.partition, whole, all);
}

void VoteRound::Decide() {
  if (finished_) return;
  if (!HasQuorum(/*hopeful=*/false)) {
    if (!HasQuorum(/*hopeful=*/true)) Finish(false);
    return;
  }
  if (!AwaitsMore()) return Finish(true);
  if (!std::exchange(lingers_, true)) WakeAfter(kRecallLinger);
}

void VoteRound::WakeAfter(Duration pause) {
  if (timer_.has_value()) core_.env.executor.Cancel(*timer_);
  pause_ = pause;
  const MonotonicTime when = std::min(core_.env.clock.Now() + pause, deadline_);
  timer_ = core_.env.executor.RunAt(when, [self = shared_from_this()] {
    self->timer_.reset();
    self->OnDue();
  });
}

void VoteRound::OnDue() {
  const MonotonicTime now = core_.env.clock.Now();
  for (size_t i = 1; i < holders_.size(); ++i) {
    if (holders_[i].state == State::kAsked) core_.reach.NoteLate(holders_[i].member, begun_, now);
  }
  const bool is_slow = AwaitsBusyHolder() && now < begun_ + options_.timeout + kBusyExtensionMax;
  if (is_slow) deadline_ = std::max(deadline_, now + kBusyAfterProgress);
  if (lingers_ || now >= deadline_) return Finish(lingers_);
  const bool waits_for_own = request_.kind == VoteKind::kPromise && holders_[0].state != State::kAgreed;
  for (size_t i = 1; i < holders_.size() && !waits_for_own; ++i) {
    if (ShouldAskAgain(holders_[i])) Ask(i);
  }
  if (request_.object.size() >= kBulkItemBytes && AwaitsBusyHolder(/*first=*/1)) {
    core_.large.NoteSlowTransfer(request_.key.partition);
  }
  // While a large transfer delays this round, a separate round confirms the term, so that the replicas don't elect
  // another sequencer. A candidate has no term to confirm yet.
  if (is_slow && request_.term != Term() && request_.kind != VoteKind::kPromise) ConfirmTerm();
  WakeAfter(is_slow ? kAskAgainDelay : std::max(2 * pause_, kAskAgainDelay));
}

// Returns whether a replica from index `first` on has yet to answer and is busy with a large message. This node counts
// only once it was asked. Otherwise its own large work would extend a round in which no other replica answers.
bool VoteRound::AwaitsBusyHolder(size_t first) const {
  return std::any_of(holders_.begin() + first, holders_.end(), [this](const Holder& holder) {
    const bool is_open =
        holder.state == State::kAsked || (holder.state == State::kNotAsked && holder.member != core_.self);
    return is_open && core_.large.IsBusy(holder.member);
  });
}

bool VoteRound::ShouldAskAgain(const Holder& holder) const {
  if (holder.state == State::kNotAsked) return true;
  if (holder.state == State::kAgreed || pause_ < kAskAgainDelay) return false;
  const bool is_large = request_.object.size() > kRepeatedBytesMax;
  // A large batch isn't resent to a replica that refused it while another replica is still receiving it, because the
  // two transfers would compete for bandwidth.
  if (holder.state == State::kFailed) return request_.object.size() < kLargeMessageBytes || !AwaitsBusyHolder();
  return !is_large && !core_.large.IsBusy(holder.member);
}

void VoteRound::ConfirmTerm() {
  const MonotonicTime deadline = core_.env.clock.Now() + kBusyAfterProgress;
  core_.voter.Handle(core_.self, WithoutBody(VoteKind::kConfirm), deadline, [](const absl::StatusOr<VoteReply>&) {});
  for (size_t i = 1; i < holders_.size(); ++i) {
    core_.env.transport.Call(holders_[i].member, WithoutBody(VoteKind::kConfirm), deadline,
                             [](const absl::StatusOr<PeerReply>&) {});
  }
}

void VoteRound::Finish(bool met) {
  HENGE_CHECK(!finished_);
  finished_ = true;
  if (timer_.has_value()) core_.env.executor.Cancel(*std::exchange(timer_, std::nullopt));
  votes_.agreed = static_cast<uint32_t>(std::ranges::count(holders_, State::kAgreed, &Holder::state));
  if (!met) votes_.status = absl::UnavailableError(Describe());
  // Frees the body early, because calls to unresponsive replicas keep this object alive for a while.
  std::string().swap(request_.object);
  age_.reset();
  if (!met) options_.own_answer = nullptr;
  std::exchange(done_, nullptr)(std::move(votes_));
  core_.TellSettled();
}

std::string VoteRound::Describe() const {
  const Ring& ring = *votes_.ring;
  std::string text = absl::StrCat(QuorumOf(ring, request_.key.partition), " owners of partition ",
                                  request_.key.partition.value(), " must agree (");
  for (const Holder& holder : holders_) {
    const absl::string_view agreed = holder.whole ? "agrees" : "it is still rebuilding its copy";
    const absl::string_view said = holder.state == State::kAgreed   ? agreed
                                   : holder.state == State::kFailed ? holder.why.message()
                                                                    : "no answer";
    absl::StrAppend(&text, ring.state().NameOf(holder.member), ": ", said, &holder == &holders_.back() ? ")" : "; ");
  }
  return text;
}

}  // namespace henge
