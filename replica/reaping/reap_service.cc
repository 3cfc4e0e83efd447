#include "replica/reaping/reap_service.h"

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/limits.h"

namespace henge {
namespace {

// Before members are asked again. The first pause is short, because connections are being made after a start.
constexpr Duration kErasPauseFirst = std::chrono::milliseconds(10);
constexpr Duration kErasPauseMax = std::chrono::seconds(1);
// Before a comparison that a message has caused. More such messages follow.
constexpr Duration kErasGathering = std::chrono::milliseconds(50);
// How long reads wait for the first answer, and from then on for the others. One member's answer shows every round,
// unless its own disk is new or old, too.
constexpr Duration kFirstErasTime = std::chrono::seconds(2);
constexpr Duration kFurtherErasTime = std::chrono::milliseconds(300);
constexpr Duration kErasPatience = std::chrono::seconds(5);

}  // namespace

ReapService::ReapService(MemberId self, ShardEnvironment environment, EraNote& note, Shards shards, RingPtr ring)
    : self_(self), env_(environment), note_(note), shards_(std::move(shards)), ring_(std::move(ring)) {}

void ReapService::Serve(MemberId from, std::string body, MonotonicTime, ReplyFn reply) {
  absl::StatusOr<AnyReapRequest> request = DecodeReapRequest(body);
  if (!request.ok()) return reply(request.status());
  if (ring_->state().FindMember(from) == nullptr) {
    return reply(absl::PermissionDeniedError("only a member of this cluster may reap here"));
  }
  if (std::holds_alternative<ErasRequest>(*request)) return reply(EncodeEras(note_.eras()));
  if (const auto* outlook = std::get_if<OutlookRequest>(&*request)) {
    return shards_.look(outlook->partition, [reply = std::move(reply)](const ReapOutlook& told) mutable {
      reply(EncodeReapOutlook(told));
    });
  }
  shards_.serve(std::get<ReapRequest>(*std::move(request)),
                [reply = std::move(reply)](ReapReply step) mutable { reply(EncodeReapReply(step)); });
}

void ReapService::Compare() {
  if (stopped_) return EndComparisonBy(env_.clock.Now() + kFirstErasTime);
  for (const Member& member : ring_->state().members) {
    if (member.id == self_) continue;
    unheard_.insert(member.id);
    awaited_.insert(member.id);
  }
  const bool first = std::exchange(first_, false);
  if (awaited_.empty()) return EndComparison();
  if (!ending_.has_value()) pause_ = kErasPauseFirst;
  EndComparisonBy(env_.clock.Now() + kFirstErasTime);
  AskAfter(first ? Duration{0} : kErasGathering);
}

void ReapService::RunBy(std::optional<Timer>* timer, MonotonicTime when, void (ReapService::*then)()) {
  if (timer->has_value() && (*timer)->due <= when) return;
  Cancel(timer);
  const TimerId id = env_.executor.RunAt(when, [this, timer, then] {
    timer->reset();
    (this->*then)();
  });
  *timer = Timer{id, when};
}

void ReapService::Cancel(std::optional<Timer>* timer) {
  if (timer->has_value()) env_.executor.Cancel(std::exchange(*timer, std::nullopt)->id);
}

void ReapService::AskAfter(Duration pause) { RunBy(&asking_, env_.clock.Now() + pause, &ReapService::AskAll); }

void ReapService::EndComparisonBy(MonotonicTime when) { RunBy(&ending_, when, &ReapService::EndComparison); }

void ReapService::EndComparison() {
  Cancel(&ending_);
  awaited_.clear();
  shards_.compared();
}

void ReapService::Stop() {
  stopped_ = true;
  Cancel(&asking_);
}

void ReapService::AskAll() {
  const std::string ask = EncodeErasRequest();
  pause_ = std::min(pause_ + pause_ / 2, kErasPauseMax);
  for (MemberId member : std::exchange(unheard_, {})) {
    env_.transport.Call(member, ControlRequest{ControlKind::kReap, ask}, env_.clock.Now() + kErasPatience,
                        [this, member, alive = std::weak_ptr<bool>(alive_)](const absl::StatusOr<PeerReply>& reply) {
                          if (!alive.expired()) OnEras(member, reply);
                        });
  }
}

void ReapService::OnEras(MemberId from, const absl::StatusOr<PeerReply>& reply) {
  if (ring_->state().FindMember(from) == nullptr) return;
  const auto* control = reply.ok() ? std::get_if<ControlReply>(&*reply) : nullptr;
  const absl::StatusOr<std::vector<PartitionEras>> theirs =
      control == nullptr ? absl::UnavailableError("no answer") : DecodeEras(control->body, kPartitionCount);
  // A version that knows no reaping answers so; it comes back with its upgrade, as a new process.
  const bool knows_none = absl::IsInvalidArgument(reply.status()) || absl::IsUnimplemented(reply.status());
  if (!theirs.ok() && !knows_none) {
    unheard_.insert(from);
    if (!stopped_) AskAfter(pause_);
    return;
  }
  if (theirs.ok()) LearnFrom(from, *theirs);
  if (awaited_.erase(from) == 0) return;
  if (awaited_.empty()) return EndComparison();
  EndComparisonBy(env_.clock.Now() + kFurtherErasTime);
}

void ReapService::LearnFrom(MemberId from, const std::vector<PartitionEras>& theirs) {
  ReapMember::Learned learned;
  for (size_t p = 0; p < theirs.size(); ++p) {
    const PartitionId partition(static_cast<uint16_t>(p));
    PartitionEras told = theirs[p];
    // Others raise their floor as they close (P21), and may still have to wait for hints of a third member.
    if (!ring_->Holds(partition, from)) told.floor = Era();
    const CatchUp one = CatchUpWith(note_.eras()[p], told);
    if (one.eras != note_.eras()[p]) learned.emplace_back(partition, one);
  }
  if (!learned.empty()) shards_.learn(std::move(learned));
}

}  // namespace henge
