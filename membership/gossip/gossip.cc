#include "membership/gossip/gossip.h"

#include <algorithm>
#include <cstdlib>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/model/ring/fence.h"

namespace henge {
namespace {

// Limit of the peers' calls that wait for a third member's answer. Further calls are refused.
constexpr size_t kRepliesWaitingMax = 1024;

// Whether the peer itself gave this answer: it is alive, but doesn't accept the call.
bool IsPeersWord(const absl::Status& status) {
  return absl::IsPermissionDenied(status) || absl::IsInvalidArgument(status) || absl::IsFailedPrecondition(status) ||
         absl::IsUnimplemented(status);
}

}  // namespace

Gossip::Gossip(SwimSettings settings, MemberId self, ShardEnvironment environment, RingPtr ring, LivenessFn on_liveness)
    : self_(self),
      settings_(settings),
      env_(environment),
      on_liveness_(std::move(on_liveness)),
      ring_(std::move(ring)),
      swim_(settings, self, /*address=*/"", env_.random.Next64(), env_.clock.Now()),
      machine_now_(env_.clock.Now()) {
  swim_.SetMembers(ring_->state().MemberIds());
}

void Gossip::Start() {
  if (stopped_) return;
  running_ = true;
  Arm();
}

void Gossip::Stop() {
  running_ = false;
  stopped_ = true;
  Arm();
  for (auto& [token, reply] : std::exchange(waiting_, {})) reply(absl::UnavailableError("this node is shutting down"));
}

void Gossip::UpdateRing(RingPtr ring) {
  ring_ = std::move(ring);
  differing_.clear();
  swim_.SetMembers(ring_->state().MemberIds());
  on_liveness_(swim_.Snapshot());
  Arm();
}

// ---- Time

// While this process is stopped (SIGSTOP, a suspended host), the answers of its peers wait unread, and with them
// refutations of suspicions. That time doesn't count. The waiting messages then get the time of one probe to be read.
MonotonicTime Gossip::Now() {
  const MonotonicTime now = env_.clock.Now();
  if (timer_.has_value() && now - wake_at_ > settings_.probe_timeout) {
    ++figures_.stalls;
    stood_still_ += now - wake_at_ + settings_.probe_timeout;
    wake_at_ = now;
  }
  machine_now_ = std::max(machine_now_, now - stood_still_);
  return machine_now_;
}

void Gossip::Arm() {
  // After a stall a new ring may come before the timer runs. Moving the timer would hide that stall.
  if (timer_.has_value() && env_.clock.Now() - wake_at_ > settings_.probe_timeout) Now();
  const bool wanted = running_ && swim_.table().entries().size() > 1;
  // Work that is due already, such as fresh news, must not look like a stall.
  const MonotonicTime wake = wanted ? std::max(swim_.NextWake() + stood_still_, env_.clock.Now()) : wake_at_;
  if (wanted && timer_.has_value() && wake == wake_at_) return;
  if (timer_.has_value()) env_.executor.Cancel(*timer_);
  timer_.reset();
  if (!wanted) return;
  wake_at_ = wake;
  timer_ = env_.executor.RunAt(wake, [this, alive = std::weak_ptr(alive_)] {
    if (alive.expired()) return;
    const MonotonicTime now = Now();
    timer_.reset();
    SwimOutput out;
    swim_.Tick(now, &out);
    Act(MemberId(), std::move(out));
  });
}

// ---- What the machine asks for

void Gossip::Act(MemberId from, SwimOutput out) {
  for (SwimRespond& response : out.responses) {
    auto waiting = waiting_.extract(response.token);
    if (waiting.empty()) continue;
    std::string body = Seal(response.answer.Encode());
    figures_.bytes_sent += body.size();
    waiting.mapped()(std::move(body));
  }
  for (SwimSend& send : out.sends) Send(std::move(send));
  bool changed = false;
  for (const SwimEvent& event : out.events) {
    Report(from, event);
    changed = changed || event.kind <= SwimEventKind::kDead;
  }
  if (changed) on_liveness_(swim_.Snapshot());
  Arm();
}

void Gossip::Send(SwimSend send) {
  std::string body = Seal(send.call.Encode());
  ++figures_.calls_sent;
  figures_.bytes_sent += body.size();
  env_.transport.Call(send.to, ControlRequest{ControlKind::kGossip, std::move(body)}, env_.clock.Now() + send.timeout,
                      [this, alive = std::weak_ptr(alive_), to = send.to, id = send.id,
                       sent = env_.clock.Now()](absl::StatusOr<PeerReply> reply) {
                        if (!alive.expired()) OnReply(to, id, sent, std::move(reply));
                      });
}

void Gossip::OnReply(MemberId from, uint64_t id, MonotonicTime sent, absl::StatusOr<PeerReply> reply) {
  const std::optional<SwimAnswer> answer = AnswerOf(from, sent, reply);
  if (stopped_) return;
  SwimOutput out;
  swim_.OnAnswer(Now(), id, answer, &out);
  Act(from, std::move(out));
}

std::optional<SwimAnswer> Gossip::AnswerOf(MemberId from, MonotonicTime sent, const absl::StatusOr<PeerReply>& reply) {
  if (!reply.ok()) {
    ++figures_.calls_failed;
    if (SaysNotKnownYet(reply.status())) {
      if (on_behind_) on_behind_(from);
      return SwimAnswer();
    }
    if (!IsPeersWord(reply.status())) return std::nullopt;
    // The peer has another version. All that we learn is that it is alive.
    NoteBadMessage(from, reply.status());
    if (ShutsOut(reply.status()) && on_stranger_) on_stranger_(from, ClusterId(), reply.status());
    return SwimAnswer();
  }
  const auto* control = std::get_if<ControlReply>(&*reply);
  absl::StatusOr<GossipEnvelope> envelope =
      control != nullptr ? Open(from, control->body) : absl::InvalidArgumentError("the answer is not a gossip message");
  absl::StatusOr<SwimAnswer> answer =
      envelope.ok() ? SwimAnswer::Decode(envelope->message) : absl::StatusOr<SwimAnswer>(envelope.status());
  if (!answer.ok()) {
    ++figures_.calls_failed;
    NoteBadMessage(from, answer.status());
    return SwimAnswer();
  }
  NoteState(from, *envelope);
  if (envelope->wall_ms > 0) {
    const MonotonicTime now = env_.clock.Now();
    clocks_.Hear(from, WallTime(std::chrono::milliseconds(envelope->wall_ms)), sent + (now - sent) / 2);
    JudgeClock();
  }
  return *std::move(answer);
}

void Gossip::JudgeClock() {
  const LivenessPtr liveness = swim_.Snapshot();
  std::vector<MemberId> live;
  for (const LivenessSnapshot::Entry& entry : liveness->entries()) {
    if (entry.member != self_ && entry.liveness != Liveness::kDead) live.push_back(entry.member);
  }
  const std::optional<int64_t> ahead = clocks_.AheadMs(live, env_.clock.WallNow(), env_.clock.Now());
  if (!ahead.has_value()) return;
  clock_ahead_ms_ = *ahead;
  figures_.clock_off = static_cast<uint64_t>(std::abs(*ahead)) / 1000;
  const bool off = std::abs(*ahead) > kClockOffMaxMs;
  if (!off && clock_said_ms_ != 0) {
    clock_said_ms_ = 0;
    env_.tracer.Event(Severity::kInfo, "ClockRight", {{"ahead_ms", *ahead}});
  } else if (off && std::abs(*ahead - clock_said_ms_) > kClockOffMaxMs) {
    clock_said_ms_ = *ahead;
    env_.tracer.Event(Severity::kWarning, "ClockOff",
                      {{"ahead_ms", *ahead},
                       {"advice", std::string("this node's wall clock differs from those of most peers: set it right "
                                              "before it stamps keys of last-writer-wins buckets or expiries")}});
  }
}

std::optional<uint32_t> Gossip::RecoveringAt(MemberId peer) const {
  const auto found = told_recovering_.find(peer);
  return found == told_recovering_.end() ? std::nullopt : std::optional(found->second);
}

// ---- Calls of the peers

void Gossip::Serve(MemberId from, std::string body, MonotonicTime, ReplyFn reply) {
  if (stopped_) return reply(absl::UnavailableError("this node is shutting down"));
  absl::StatusOr<GossipEnvelope> envelope = Open(from, body);
  absl::StatusOr<SwimCall> call =
      envelope.ok() ? SwimCall::Decode(envelope->message) : absl::StatusOr<SwimCall>(envelope.status());
  if (!call.ok()) {
    NoteBadMessage(from, call.status());
    return reply(std::move(call).status());
  }
  absl::Status known = CheckPeerCluster(ring_->state(), envelope->cluster, from, envelope->version);
  if (SaysNotKnownYet(known)) return reply(std::move(known));
  if (waiting_.size() >= kRepliesWaitingMax) {
    return reply(absl::ResourceExhaustedError(
        absl::StrCat("this node pings for ", waiting_.size(), " others already: ask another one")));
  }
  NoteState(from, *envelope);
  const uint64_t token = next_token_++;
  waiting_.emplace(token, std::move(reply));
  SwimOutput out;
  swim_.OnCall(Now(), from, *call, token, &out);
  Act(from, std::move(out));
}

absl::StatusOr<GossipEnvelope> Gossip::Open(MemberId from, std::string_view body) {
  absl::StatusOr<GossipEnvelope> envelope = GossipEnvelope::Decode(body);
  if (envelope.ok() && envelope->cluster != ring_->cluster()) {
    if (on_stranger_) on_stranger_(from, envelope->cluster, absl::OkStatus());
    if (ring_->state().HasFormer(envelope->cluster)) return CheckPeerCluster(ring_->state(), envelope->cluster, from);
    return absl::FailedPreconditionError(absl::StrCat(
        "a gossip message of cluster ", absl::Hex(envelope->cluster.value(), absl::kZeroPad16), ", this is ",
        absl::Hex(ring_->cluster().value(), absl::kZeroPad16), ": check the addresses of the members"));
  }
  return envelope;
}

std::string Gossip::Seal(std::string message) {
  return GossipEnvelope{.cluster = ring_->cluster(),
                        .version = ring_->version(),
                        .digest = ring_->digest(),
                        .message = std::move(message),
                        .wall_ms = env_.clock.WallNow().time_since_epoch().count(),
                        .recovering = recovering_}
      .Encode();
}

// The receiver of the peers' states judges them. Without one, a contradiction is reported here.
void Gossip::NoteState(MemberId from, const GossipEnvelope& envelope) {
  told_recovering_[from] = envelope.recovering;
  if (on_state_) return on_state_(from, envelope.version, envelope.digest);
  if (envelope.version != ring_->version() || envelope.digest == ring_->digest()) return;
  if (!differing_.insert(from).second) return;
  env_.tracer.Event(Severity::kAlarm, "ClusterStateDiffers",
                    {{"peer", NameOf(from)},
                     {"version", envelope.version.value()},
                     {"digest", envelope.digest},
                     {"own_digest", ring_->digest()}});
}

// ---- Events

void Gossip::Report(MemberId from, const SwimEvent& event) {
  Severity severity = Severity::kInfo;
  std::string_view name;
  switch (event.kind) {
    case SwimEventKind::kAlive:
      name = "MemberAlive";
      break;
    case SwimEventKind::kSuspect:
      name = "MemberSuspected";
      break;
    case SwimEventKind::kDead:
      name = "MemberDead";
      severity = Severity::kWarning;
      break;
    case SwimEventKind::kRefuted:
      name = "LivenessRefuted";
      break;
    case SwimEventKind::kForged:
      return ReportForged(from, event);
    case SwimEventKind::kReachedByOthers:
      name = "ReachedByOthers";
      severity = Severity::kDebug;
      break;
  }
  env_.tracer.Event(severity, name,
                    {{"member", NameOf(event.member)},
                     {"incarnation", event.incarnation},
                     {"from", from == MemberId() ? std::string("here") : NameOf(from)}});
}

void Gossip::ReportForged(MemberId from, const SwimEvent& event) {
  const std::string member = NameOf(event.member);
  const std::string teller = NameOf(from);
  if (!forged_said_.MaySay(absl::StrCat(teller, "/", member), env_.clock.Now())) return;
  env_.tracer.Event(Severity::kWarning, "ForgedIncarnation",
                    {{"member", member},
                     {"incarnation", event.incarnation},
                     {"from", teller},
                     {"why", std::string("no member can reach this incarnation: it is not believed. If this goes on, "
                                         "check the sender: it is faulty, or belongs to another cluster")}});
}

void Gossip::NoteBadMessage(MemberId from, const absl::Status& why) {
  ++figures_.bad_messages;
  // Each reason is logged for each peer.
  if (!bad_said_.MaySay(absl::StrCat(from.value(), "/", why.ToString()), env_.clock.Now())) return;
  env_.tracer.Event(Severity::kWarning, "GossipRefused", {{"peer", NameOf(from)}, {"why", why.ToString()}});
}

std::string Gossip::NameOf(MemberId member) const { return ring_->state().NameOf(member); }

}  // namespace henge
