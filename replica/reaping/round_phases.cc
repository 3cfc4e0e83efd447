#include "replica/reaping/round_phases.h"

#include <algorithm>
#include <utility>

#include "core/runtime/timer_await.h"

namespace henge {
namespace {

// Returns whether the member is working, or is waiting for requests that have a deadline. The leader waits for both
// without a limit, because a slow disk would otherwise abort every round.
bool IsMakingProgress(ReapAnswer answer) { return answer == ReapAnswer::kWorking || answer == ReapAnswer::kDraining; }

// Returns a factor for timeouts. It grows with the records, because the calls of a large round carry megabytes.
int TimeScaleOf(const ReapRequest& request) {
  constexpr size_t kRecordsOfUsualTime = 32'768;
  return 1 + static_cast<int>(request.records.size() / kRecordsOfUsualTime);
}

}  // namespace

Era RoundPhases::NewestRound(PartitionId partition) const {
  const auto heard = heard_.find(partition);
  return std::max(books_.eras.Of(partition).known, heard == heard_.end() ? Era() : heard->second);
}

Task<PhaseEnd> RoundPhases::Run(ReapRequest request) {
  if (request.call.phase == ReapPhase::kProve) return Prove(std::move(request));
  std::vector<MemberId> asked = AskedIn(request);
  return AskAll(std::move(request), std::move(asked));
}

std::vector<MemberId> RoundPhases::AskedIn(const ReapRequest& request) const {
  std::vector<MemberId> asked;
  for (const Member& member : ring_->state().members) {
    const bool wanted = IsAsked(request.call.phase, ring_->IsOwner(request.partition, member.id));
    if (wanted && TakesPart(member)) asked.push_back(member.id);
  }
  return asked;
}

Task<PhaseEnd> RoundPhases::Prove(ReapRequest request) {
  std::vector<MemberId> others = AskedIn(request);
  std::erase(others, self_);
  PhaseEnd end = co_await AskAll(request, std::move(others));
  if (!end.done) co_return end;
  std::vector<MemberId> self(1, self_);
  const PhaseEnd own = co_await AskAll(request, std::move(self));
  end.done = own.done;
  end.wait = own.wait;
  for (size_t i = 0; i < end.votes.size(); ++i) end.votes[i] += own.votes[i];
  co_return end;
}

Task<PhaseEnd> RoundPhases::AskAll(ReapRequest request, std::vector<MemberId> missing) {
  PhaseEnd end{.votes = std::vector<uint32_t>(request.records.size())};
  // Wait longer in the last phases: once some owners have erased the records, the others should too.
  const bool has_erased = request.call.phase == ReapPhase::kErase || request.call.phase == ReapPhase::kForget;
  const int timeout_scale = (has_erased ? 4 : 1) * TimeScaleOf(request);
  MonotonicTime until = env_.clock.Now() + timeout_scale * options_.patience;
  co_await SleepUntil(env_.executor, NextTick(env_.clock.Now()));
  while (!missing.empty()) {
    std::vector<Completion<absl::StatusOr<ReapReply>>> answers;
    answers.reserve(missing.size());
    for (MemberId member : missing) answers.push_back(Ask(member, request));
    std::vector<MemberId> again;
    bool failed = false;
    for (size_t i = 0; i < answers.size(); ++i) {
      const absl::StatusOr<ReapReply> reply = co_await answers[i];
      if (reply.ok()) heard_[request.partition] = std::max(heard_[request.partition], reply->eras.known);
      if (reply.ok() && IsMakingProgress(reply->answer)) until = env_.clock.Now() + timeout_scale * options_.patience;
      if (reply.ok() && reply->answer == ReapAnswer::kDone && MayLead(books_.eras.Of(request.partition), reply->eras)) {
        for (uint32_t index : reply->proved) {
          if (index < end.votes.size()) ++end.votes[index];
        }
      } else if (ShouldAskAgain(missing[i], request, reply, &end.wait)) {
        again.push_back(missing[i]);
      } else {
        failed = true;
      }
    }
    missing = std::move(again);
    const bool late = !missing.empty() && env_.clock.Now() + options_.poll >= until;
    if (failed || late || stopped_ || ring_->version() != request.state) co_return end;
    if (!missing.empty()) co_await SleepUntil(env_.executor, env_.clock.Now() + options_.poll);
  }
  end.done = true;
  co_return end;
}

Completion<absl::StatusOr<ReapReply>> RoundPhases::Ask(MemberId member, ReapRequest request) {
  Completion<absl::StatusOr<ReapReply>> answer;
  if (member == self_) {
    member_.Serve(std::move(request), [answer](ReapReply reply) mutable { answer.Set(std::move(reply)); });
    return answer;
  }
  const MonotonicTime deadline = env_.clock.Now() + TimeScaleOf(request) * options_.call_time_max;
  env_.transport.Call(member, ControlRequest{ControlKind::kReap, EncodeReapRequest(request)}, deadline,
                      [answer](absl::StatusOr<PeerReply> reply) mutable {
                        const auto* control = reply.ok() ? std::get_if<ControlReply>(&*reply) : nullptr;
                        if (control != nullptr) {
                          answer.Set(DecodeReapReply(control->body));
                        } else {
                          answer.Set(reply.ok() ? absl::InternalError("another kind of reply") : reply.status());
                        }
                      });
  return answer;
}

bool RoundPhases::ShouldAskAgain(MemberId member, const ReapRequest& request, const absl::StatusOr<ReapReply>& reply,
                                 ReapWait* wait) {
  if (!reply.ok()) {
    *wait = {.why = ReapHold::kDown, .member = member};
    return absl::IsUnavailable(reply.status()) || absl::IsDeadlineExceeded(reply.status());
  }
  if (!MayLead(books_.eras.Of(request.partition), reply->eras)) {
    behind_(request.partition);
    *wait = {.why = ReapHold::kOldDisk, .member = self_};
    return false;
  }
  *wait = reply->wait;
  return IsMakingProgress(reply->answer) || reply->answer == ReapAnswer::kShipping ||
         (reply->answer == ReapAnswer::kHints && request.call.phase != ReapPhase::kProve);
}

}  // namespace henge
