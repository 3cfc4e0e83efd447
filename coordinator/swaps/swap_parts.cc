#include "coordinator/swaps/swap_parts.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/model/tablets/split_changes.h"
#include "sequencer/model/swaps/swap_changes.h"

namespace henge {
namespace {

constexpr Duration kSwapProposalBudget = std::chrono::seconds(2);
// Timeout for telling the members that a bucket was replaced. It can be short, because they also learn this from the
// cluster state.
constexpr Duration kSwappedNewsTime = std::chrono::milliseconds(500);

// Prefixes the error with the member's name. A full queue and a full disk both report RESOURCE_EXHAUSTED. Only the full
// queue is transient, so its error becomes UNAVAILABLE.
absl::Status FailureOfMember(const std::string& name, const absl::Status& why) {
  return {IsQueueFull(why) ? absl::StatusCode::kUnavailable : why.code(), absl::StrCat(name, ": ", why.message())};
}

// A member that is joining or was removed owns no partition, and keeps no hinted writes for other members, so it can't
// change a key.
bool MayChangeKeys(const Member& member) {
  return member.status != MemberStatus::kJoining && member.status != MemberStatus::kRemoved;
}

}  // namespace

Completion<absl::Status> SwapParts::Propose(Change change) const {
  Completion<absl::Status> decided;
  propose(std::move(change), kSwapProposalBudget,
          [decided](absl::Status status) mutable { decided.Set(std::move(status)); });
  return decided;
}

Completion<absl::StatusOr<PeerReply>> SwapParts::Call(MemberId member, PeerRequest request,
                                                      MonotonicTime deadline) const {
  Completion<absl::StatusOr<PeerReply>> answered;
  members.Call(member, std::move(request), deadline,
               [answered, name = ring()->state().NameOf(member)](absl::StatusOr<PeerReply> reply) mutable {
                 if (!reply.ok()) reply = FailureOfMember(name, reply.status());
                 answered.Set(std::move(reply));
               });
  return answered;
}

Completion<absl::StatusOr<SwapAnswer>> SwapParts::Ask(MemberId member, const SwapCall& call,
                                                      MonotonicTime deadline) const {
  Completion<absl::StatusOr<SwapAnswer>> answered;
  auto done = [answered, name = ring()->state().NameOf(member)](const absl::StatusOr<PeerReply>& reply) mutable {
    const auto* const control = reply.ok() ? std::get_if<ControlReply>(&*reply) : nullptr;
    if (control != nullptr) {
      answered.Set(SwapAnswer::Decode(control->body));
      return;
    }
    const absl::Status why = reply.ok() ? absl::InternalError("another kind of reply") : reply.status();
    answered.Set(FailureOfMember(name, why));
  };
  members.Call(member, ControlRequest{ControlKind::kSwaps, call.Encode()}, deadline, std::move(done));
  return answered;
}

Task<absl::Status> SwapParts::AskAll(SwapCall call, MonotonicTime deadline) const {
  std::vector<Completion<absl::StatusOr<SwapAnswer>>> answers;
  const RingPtr now = ring();
  for (const Member& member : now->state().members) {
    if (MayChangeKeys(member)) answers.push_back(Ask(member.id, call, deadline));
  }
  absl::Status status;
  for (const Completion<absl::StatusOr<SwapAnswer>>& answer : answers) {
    const absl::StatusOr<SwapAnswer> one = co_await answer;
    status.Update(one.status());
  }
  co_return status;
}

absl::Status SwapParts::CheckAllAlive() const {
  const RingPtr now = ring();
  for (const Member& member : now->state().members) {
    if (member.id == self || !MayChangeKeys(member) || is_alive(member.id)) continue;
    return absl::UnavailableError(absl::StrCat(member.name, " is down: start it, or remove it"));
  }
  return absl::OkStatus();
}

bool SwapParts::IsPaused(BucketId source, uint64_t pause) const {
  const RingPtr now = ring();
  const BucketSwap* const swap = now->state().FindSwap(source);
  return swap != nullptr && swap->pause == pause;
}

Task<absl::StatusOr<bool>> SwapParts::EndPause(BucketId source, uint64_t pause, bool swaps) const {
  const Completion<absl::Status> proposing = Propose([=](const ClusterState& state) {
    return swaps ? SwapBucket(state, source, pause) : ResumeBucket(state, source, pause);
  });
  const absl::Status decided = co_await proposing;
  if (swaps && IsPaused(source, pause)) co_return absl::UnavailableError(decided.message());
  if (!swaps || !ring()->state().IsDropped(source)) co_return false;
  Task<absl::Status> telling =
      AskAll({.step = SwapStep::kSwapped, .source = source}, env.clock.Now() + kSwappedNewsTime);
  [[maybe_unused]] const absl::Status told = co_await telling;
  co_return true;
}

Task<absl::StatusOr<bool>> SwapParts::EndTabletPause(PartitionId split, uint64_t pause, bool completes) const {
  const Completion<absl::Status> proposing = Propose([=](const ClusterState& state) {
    return completes ? CompleteSplit(state, split, pause) : ResumeTablet(state, split, pause);
  });
  const absl::Status decided = co_await proposing;
  if (!decided.ok()) co_return absl::UnavailableError(decided.message());
  co_return completes;
}

}  // namespace henge
