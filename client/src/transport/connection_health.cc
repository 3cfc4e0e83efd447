// How a Connection judges its node: whether calls should go there, how long they wait, and when to dial anew.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "client/src/calls/retry_policy.h"
#include "client/src/transport/connection.h"
#include "client/src/transport/single_call.h"
#include "core/base/backoff.h"

namespace henge::sdk {
namespace {

constexpr SteadyDuration kAvoidance = std::chrono::milliseconds(100);
// A struck node gets one trial call per interval, which waits this long for an answer, besides the round trip.
constexpr SteadyDuration kTrialInterval = std::chrono::milliseconds(1000);
constexpr SteadyDuration kTrialPatience = std::chrono::milliseconds(100);
// This many failures in a row, without a success, strike a node. A single call may fail because of its own key.
constexpr int kFailuresToStrike = 3;
// Answers that take longer are late because of the node's work, not its distance.
constexpr SteadyDuration kRoundTripMax = std::chrono::milliseconds(500);
// A node is also silent while large requests are still on their way to it. They get the time of a link of 2 Mbit/s.
constexpr size_t kSlowLinkBytesPerMs = 256;
constexpr SteadyDuration kUploadTimeMax = std::chrono::seconds(4);
constexpr SteadyDuration kLifeCheckInterval = std::chrono::milliseconds(1500);
// A call that is too large for its link falls silent again right after a replacement. A later silence has a new cause.
constexpr SteadyDuration kReplacementMemory = std::chrono::seconds(1);

}  // namespace

void Connection::Avoid(SteadyTime now) {
  avoid_until_.store((now + kAvoidance).time_since_epoch().count(), std::memory_order_relaxed);
}

bool Connection::Admits(SteadyTime now) {
  SteadyTime::rep until = avoid_until_.load(std::memory_order_relaxed);
  if (now.time_since_epoch().count() < until) return false;
  if (!struck_.load(std::memory_order_relaxed)) return true;
  // One caller wins the trial call; the others choose another node.
  return avoid_until_.compare_exchange_strong(until, (now + kTrialInterval).time_since_epoch().count());
}

bool Connection::Serves(SteadyTime now) const {
  return ready() && !struck_.load(std::memory_order_relaxed) &&
         now.time_since_epoch().count() >= avoid_until_.load(std::memory_order_relaxed);
}

SteadyDuration Connection::Patience(const Call& call) const {
  // A node that waits for other sites is not slow, and another one would have to wait for them, too.
  if (patience_ == SteadyDuration::max() || call.sites > 0) return SteadyDuration::max();
  const SteadyDuration first =
      struck_.load(std::memory_order_relaxed) ? std::min(patience_, kTrialPatience + round_trip()) : patience_;
  const SteadyDuration work = IsRangeOp(call.op) ? kRangeStepTime : SteadyDuration::zero();
  return BackoffAfter(call.moves, first, kPatienceDoublingsMax) + work;
}

bool Connection::Useless(SteadyTime now, SteadyDuration patience) const {
  return patience != SteadyDuration::max() && succeeded_at_ <= now - patience;
}

void Connection::Strike(SteadyTime now) {
  NoteLost(absl::UnavailableError(absl::StrCat(address_, ": it serves no call")));
  struck_.store(true, std::memory_order_relaxed);
  avoid_until_.store((now + kTrialInterval).time_since_epoch().count(), std::memory_order_relaxed);
}

void Connection::NoteSuccess() {
  succeeded_at_ = heard_at_;
  failed_calls_ = 0;
  if (!struck_.load(std::memory_order_relaxed)) return;
  NoteBack();
  struck_.store(false, std::memory_order_relaxed);
  avoid_until_.store(SteadyTime::min().time_since_epoch().count(), std::memory_order_relaxed);
}

void Connection::NoteFailure(SteadyTime now) {
  if (++failed_calls_ >= kFailuresToStrike && Useless(now, patience_)) Strike(now);
}

void Connection::NoteAnswer(SteadyTime now) {
  heard_at_ = now;
  NoteSuccess();
}

void Connection::NoteSilence(SteadyTime now) {
  if (!Useless(now, patience_)) return;
  Strike(now);
  if (heard_at_ <= now - patience_) SeekBetterChannel(now);
}

void Connection::NoteUnanswered(SteadyTime since) {
  if (!loop_.InLoop()) return loop_.Post([self = shared_from_this(), since] { self->NoteUnanswered(since); });
  if (patience_ != SteadyDuration::max() && heard_at_ < since) SeekBetterChannel(since + patience_);
}

void Connection::NoteLifeOn(const NodeStubs& stubs) {
  if (channel_.Get().value_or(nullptr).get() != &stubs) return;
  const auto note = [](Connection& connection) {
    connection.heard_at_ = SteadyClock::now();
    connection.redial_.NoteLife();
  };
  if (loop_.InLoop()) return note(*this);
  loop_.Post([self = shared_from_this(), note] { note(*self); });
}

void Connection::CheckLife() {
  if (!loop_.InLoop()) return loop_.Post([self = shared_from_this()] { self->CheckLife(); });
  const SteadyTime now = SteadyClock::now();
  if (std::max(heard_at_, checked_at_) > now - kLifeCheckInterval || !MayReplaceChannel()) return;
  checked_at_ = now;
  // The call reports the answer or the silence by itself.
  AskForState(loop_, shared_from_this(), now + connect_timeout_, [](const SingleEnd&, v1::ClusterStateReply&) {});
}

bool Connection::MayReplaceChannel() {
  return patience_ != SteadyDuration::max() && (endpoints_only_ || !sink_.HasOther(*this));
}

SteadyDuration Connection::SilenceAllowed() const {
  return BackoffAfter(recent_replacements_, patience_, kPatienceDoublingsMax);
}

void Connection::SeekBetterChannel(SteadyTime at) {
  if (!MayReplaceChannel()) return;
  size_t bytes = 0;
  {
    const std::lock_guard lock(mutex_);
    bytes = unanswered_bytes_;
  }
  const SteadyDuration upload = std::chrono::milliseconds(bytes / kSlowLinkBytesPerMs);
  // A large reply on a slow link looks like silence, too. It must not be given up again and again.
  if (at > replaced_at_ + kReplacementMemory + 2 * SilenceAllowed()) recent_replacements_ = 0;
  redial_.Begin(shared_from_this(), at + std::min(upload, kUploadTimeMax) + SilenceAllowed() - patience_);
}

void Connection::OnBetterChannel(NodeStubsPtr spare) {
  channel_.Replace(std::move(spare));
  replacements_.fetch_add(1, std::memory_order_relaxed);
  ++recent_replacements_;
  replaced_at_ = SteadyClock::now();
  NoteLost(absl::UnavailableError(absl::StrCat(address_, ": it has kept silent, and a new connection answers")));
  restart_ = Restart::kForSilence;
  EndSession();
  heard_at_ = SteadyClock::now();
  NoteSuccess();
}

bool Connection::Renew(const absl::Status& error, const Proof& shown) {
  if (!IsDenial(error)) return false;
  const ChannelCredentialsPtr tls = credentials_.tls_source->Get();
  if (tls == shown.tls) return credentials_.token != nullptr && credentials_.token->Get() != shown.token;
  channel_.Adopt(tls);
  return true;
}

bool Connection::RenewSession(const absl::Status& error) {
  if (!Renew(error, session_proof_)) return false;
  restart_ = Restart::kForCredentials;
  EndSession();
  return true;
}

void Connection::NoteLost(const absl::Status& why) {
  if (standing_ != Standing::kServes) return;
  standing_ = Standing::kLost;
  if (log_ != nullptr) log_(LogLevel::kWarning, absl::StrCat("lost the node at ", why.message()));
}

void Connection::NoteBack() {
  if (!ready()) return;
  const bool was_lost = std::exchange(standing_, Standing::kServes) == Standing::kLost;
  if (was_lost && log_ != nullptr) log_(LogLevel::kInfo, absl::StrCat("the node at ", address_, " is back"));
}

RecentLatency* Connection::LatencyOf(const Call& call) {
  // Conditional writes at two owners would compete for the key's lease. Locks and other sites make a quick node wait.
  // So does a step of a range, which takes as long as it may.
  if (call.takes_lease() || call.sites > 0 || IsLockOp(call.op) || IsRangeOp(call.op)) return nullptr;
  return call.is_mutation() ? &write_latency_ : &read_latency_;
}

SteadyDuration Connection::round_trip() const {
  const auto [less, more] = std::minmax({read_latency_.latency(), write_latency_.latency()});
  const SteadyDuration known = less > SteadyDuration::zero() ? less : more;
  return std::min(known > SteadyDuration::zero() ? known : greeting_took_.load(std::memory_order_relaxed),
                  kRoundTripMax);
}

}  // namespace henge::sdk
