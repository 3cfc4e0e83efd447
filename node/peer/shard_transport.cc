#include "node/peer/shard_transport.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/model/messages/frame_size.h"
#include "node/rpc/frame_codec.h"
#include "proto/codec/peer_codec.h"

namespace henge {
namespace {

// Deadlines are looked at together, so a call may end this much late.
constexpr Duration kSweepGrain = std::chrono::milliseconds(5);
// A sweep that comes so late follows a stall of this loop, during which answers may have come.
constexpr Duration kOwnStallMin = std::chrono::milliseconds(50);
constexpr size_t kOutFragmentBytesKept = size_t{1} << 20;

}  // namespace

ShardTransport::ShardTransport(int shard, Executor& loop, const Clock& clock, size_t calls_max)
    : shard_(shard),
      loop_(loop),
      clock_(clock),
      calls_max_(std::min(calls_max, PendingCalls::kCallsMax)),
      pending_(shard) {
  HENGE_CHECK(shard >= 0 && shard < PendingCalls::kShardsMax);
}

void ShardTransport::PostPeer(int peer, std::shared_ptr<PeerLink> link, std::shared_ptr<PeerFigures> figures) {
  loop_.Post([this, peer, link = std::move(link), figures = std::move(figures)]() mutable {
    SetPeer(peer, std::move(link), std::move(figures));
  });
}

void ShardTransport::SetPeer(int index, std::shared_ptr<PeerLink> link, std::shared_ptr<PeerFigures> figures) {
  const auto at = static_cast<size_t>(index);
  if (at >= peers_.size()) peers_.resize(at + 1);
  std::vector<Callback> left = TakeAll([index](const PendingCalls::Call& call) { return call.peer == index; });
  peers_[at] = {.link = std::move(link), .figures = std::move(figures), .out = {}};
  for (Callback& done : left) done(absl::UnavailableError("the peer is no longer at this address"));
}

void ShardTransport::Call(MemberId to, PeerRequest request, MonotonicTime deadline, Callback done) {
  const int peer = IndexOf(to);
  if (peer < 0) return FailLater(std::move(done), absl::UnavailableError(absl::StrCat("no member ", to.value())));
  PeerLink& link = *peers_[peer].link;
  ++peers_[peer].figures->calls;
  const Duration budget = deadline - clock_.Now();
  absl::Status refusal;
  if (!link.connected()) {
    refusal = absl::UnavailableError(absl::StrCat("no connection to ", link.options().name));
  } else if (budget <= Duration::zero()) {
    refusal = absl::DeadlineExceededError("no time was left to ask the peer");
  } else if (peers_[peer].under_way >= calls_max_ || link.waiting_bytes() > link.options().waiting_bytes_max) {
    refusal = QueueFullError(absl::StrCat("too much waits for ", link.options().name));
  }
  if (!refusal.ok()) {
    ++peers_[peer].figures->failures;
    return FailLater(std::move(done), std::move(refusal));
  }
  const uint64_t id = pending_.Add(peer, request.index(), ItemsOfRequest(request), deadline, std::move(done));
  peers_[peer].under_way += ItemsOfRequest(request);
  Encode(peer, id, std::move(request), budget);
  ArmSweep(deadline);
}

bool ShardTransport::IsConnected(MemberId to) const {
  const int peer = IndexOf(to);
  return peer >= 0 && peers_[peer].link->connected();
}

MonotonicTime ShardTransport::BusyUntil(MemberId peer) const {
  const int index = IndexOf(peer);
  return index < 0 ? MonotonicTime::min() : peers_[index].link->busy_until();
}

void ShardTransport::NoteBusy(MemberId peer, MonotonicTime until) {
  if (const int index = IndexOf(peer); index >= 0) peers_[index].link->NoteBusy(until);
}

int ShardTransport::IndexOf(MemberId member) const {
  for (size_t i = 0; i < peers_.size(); ++i) {
    if (peers_[i].link != nullptr && peers_[i].link->options().member == member) return static_cast<int>(i);
  }
  return -1;
}

void ShardTransport::FailLater(Callback done, absl::Status why) {
  if (failing_.empty()) {
    loop_.Post([this] {
      for (auto& [callback, status] : std::exchange(failing_, {})) callback(std::move(status));
    });
  }
  failing_.emplace_back(std::move(done), std::move(why));
}

void ShardTransport::Encode(int peer, uint64_t id, PeerRequest&& request, Duration budget) {
  Outgoing& out = peers_[peer].out;
  if (std::optional<MonotonicTime>* const until = ValidityOfRequest(request); until != nullptr && until->has_value()) {
    *until = peers_[peer].link->PeerTimeAt(**until);
  }
  v1::PeerCall& message = scratch_[request.index()];
  const size_t large_from = BytesOfLargeCall(request);
  PeerRequestToProto(std::move(request), budget, &message);
  message.set_id(id);
  const size_t size = message.ByteSizeLong();
  const bool is_large = size >= large_from;
  if (!out.ids.empty() && (is_large || !FitsBeside(out.fragment.size(), size))) SendTo(peer);
  AppendField(v1::PeerFrame::kCallsFieldNumber, message, size, &out.fragment);
  if (size > kOutFragmentBytesKept) v1::PeerCall().Swap(&message);  // it would keep its memory
  out.ids.push_back(id);
  if (is_large || out.fragment.size() >= kSharedFrameBytesMax) {
    SendTo(peer, is_large);
  } else if (!flush_deferred_) {
    flush_deferred_ = true;
    loop_.AtTurnEnd(TurnPhase::kSend, [this] { Flush(); });
  }
}

void ShardTransport::Flush() {
  flush_deferred_ = false;
  for (size_t peer = 0; peer < peers_.size(); ++peer) {
    if (!peers_[peer].out.ids.empty()) SendTo(static_cast<int>(peer));
  }
}

void ShardTransport::SendTo(int peer, bool is_large) {
  Outgoing& out = peers_[peer].out;
  uint64_t stream = 0;
  const absl::Status sent = peers_[peer].link->Send(shard_, &out.fragment, is_large, &stream);
  for (uint64_t id : out.ids) {
    PendingCalls::Call* call = pending_.Find(id);
    if (call == nullptr) continue;
    if (sent.ok()) {
      call->stream = stream;
    } else {
      FailLater(Take(call, false), sent);
    }
  }
  out.ids.clear();
  out.fragment.clear();
  if (out.fragment.capacity() > kOutFragmentBytesKept) out.fragment.shrink_to_fit();
}

void ShardTransport::TakeAnswers(v1::PeerFrame* frame) {
  for (v1::PeerAnswer& answer : *frame->mutable_answers()) {
    if (PendingCalls::ShardOfId(answer.id()) == shard_) Complete(answer.id(), PeerReplyFromProto(&answer));
  }
}

void ShardTransport::Complete(uint64_t id, absl::StatusOr<PeerReply>&& reply) {
  PendingCalls::Call* call = pending_.Find(id);
  if (call == nullptr) return;  // it has failed already
  if (reply.ok() && reply->index() != call->kind) {
    reply = absl::InternalError("a peer's answer is of another kind than the call");
  }
  if (auto* const part = reply.ok() ? std::get_if<ListReply>(&*reply) : nullptr) {
    call->has_last_part = call->has_last_part || part->last;
    part->last = call->has_last_part && part->answers.size() >= call->items;
  }
  if (EarlyPartOf(reply) != nullptr) return TakePart(id, std::move(reply));
  Transport::Callback done = Take(call, reply.ok());
  done(std::move(reply));
}

// The callback may make further calls, which move this one in the table. It can't end any.
void ShardTransport::TakePart(uint64_t id, absl::StatusOr<PeerReply>&& part) {
  PendingCalls::Call& call = *pending_.Find(id);
  if (call.stream == 0) return;  // the peer can't have got it yet
  const auto answered = static_cast<uint32_t>(std::min<size_t>(EarlyPartOf(part)->answers.size(), call.items - 1));
  call.items -= answered;
  peers_[call.peer].under_way -= answered;
  Callback done = std::move(call.done);
  done(std::move(part));
  pending_.Find(id)->done = std::move(done);
}

void ShardTransport::PostBroken(int peer, uint64_t stream, absl::Status why) {
  loop_.Post([this, peer, stream, why = std::move(why)] {
    std::vector<Callback> broken =
        TakeAll([&](const PendingCalls::Call& call) { return call.peer == peer && call.stream == stream; });
    if (broken.empty()) return;
    const absl::Status status = absl::UnavailableError(
        absl::StrCat("the connection to ", peers_[peer].link->options().name, " broke: ", why.message()));
    for (Callback& done : broken) done(status);
  });
}

Transport::Callback ShardTransport::Take(PendingCalls::Call* call, bool ok) {
  peers_[call->peer].under_way -= call->items;
  if (!ok) ++peers_[call->peer].figures->failures;
  return pending_.Take(call);
}

template <class Matches>
std::vector<Transport::Callback> ShardTransport::TakeAll(Matches matches) {
  std::vector<Callback> taken;
  pending_.ForEach([&](PendingCalls::Call& call) {
    if (matches(call)) taken.push_back(Take(&call, false));
  });
  return taken;
}

void ShardTransport::ArmSweep(MonotonicTime deadline) {
  if (sweep_armed_ && sweep_at_ <= deadline + kSweepGrain) return;
  if (sweep_armed_) loop_.Cancel(sweep_timer_);
  sweep_armed_ = true;
  sweep_at_ = deadline + kSweepGrain;
  sweep_timer_ = loop_.RunAt(sweep_at_, [this] { Sweep(); });
}

void ShardTransport::Sweep() {
  sweep_armed_ = false;
  const MonotonicTime now = clock_.Now();
  sweep_was_put_off_ = !sweep_was_put_off_ && now - sweep_at_ >= kOwnStallMin;
  if (sweep_was_put_off_) return ArmSweep(now + kBusyLookPause);
  std::vector<Callback> late = TakeAll([this, now](const PendingCalls::Call& call) {
    return call.deadline <= now && !WaitsForBusyPeer(call.deadline, peers_[call.peer].link->busy_until(), now);
  });
  for (Callback& done : late) done(absl::DeadlineExceededError("the peer did not answer in time"));
  // The callbacks may have armed it for a newer call, which need not be the earliest.
  const MonotonicTime next = pending_.EarliestDeadline();
  if (next != MonotonicTime::max()) ArmSweep(next > now ? next : now + kBusyLookPause);
}

}  // namespace henge
