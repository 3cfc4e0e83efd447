// Read repair: after its reply, a read updates the replicas that were behind. read_round.h declares these functions.
#include <memory>
#include <utility>

#include "coordinator/read_round.h"

namespace henge {

void ReadRound::Repair() {
  repairing_ = true;
  const bool leaned_on_hints = tally_.answers() > tally_.owner_answers();
  if (leaned_on_hints && (stale() > 0 || versions_.size() > 1)) {
    core_->env.tracer.Event(Severity::kDebug, "RepairPassesFallbacksBy", {{"stale", int64_t{stale()}}});
  }
  for (const Attempt& attempt : book_) {
    if (AnsweredAsOwner(attempt) && attempt.answer != merged_) SendRepair(attempt.member);
  }
}

// A replica that answers after the client's reply may be behind, or may know more than all replicas that answered in
// time.
void ReadRound::OnLateAnswer(size_t index, absl::StatusOr<ReadReply> reply) {
  if (!repairing_) return;
  const int merged_before = merged_;
  Record(index, std::move(reply));
  const Attempt& late = book_[index];
  if (late.state != State::kAnswered || late.answer == merged_before) return;
  MergeVersions();
  if (late.IsOwner() && late.answer != merged_) SendRepair(late.member);
  if (merged_ == merged_before) return;
  for (const Attempt& other : book_) {
    if (AnsweredAsOwner(other) && other.member != late.member) SendRepair(other.member);
  }
}

namespace {

// One repair in flight. Its ticket counts against the limit on concurrent repairs.
struct RepairCall {
  CorePtr core;
  MemberId member;
  Admission::Ticket ticket;  // Issued by `core->repairs`.

  void End(const absl::Status& status) const {
    if (status.ok() || core->stopped()) return;
    core->env.tracer.Event(Severity::kDebug, "ReadRepairFailed",
                           {{"peer", uint64_t{member.value()}}, {"error", status.ToString()}});
  }
};

}  // namespace

void ReadRound::SendRepair(MemberId member) {
  std::shared_ptr<RepairCall> repair(new RepairCall{core_, member, core_->repairs.Enter(merged_bytes().size())});
  if (!repair->ticket.admitted()) return;
  ++core_->figures.read_repairs;
  MergeRequest request{
      .key = key_, .epoch = epoch_, .object = merged_bytes(), .cause = MergeCause::kReadRepair, .era = era_};
  if (member == core_->options.self) {
    core_->local.Merge(std::move(request),
                       [repair](const absl::StatusOr<MergeReply>& reply) { repair->End(reply.status()); });
    return;
  }
  const MonotonicTime deadline = core_->env.clock.Now() + core_->options.budget_default;
  core_->env.transport.Call(member, std::move(request), deadline,
                            [repair](const absl::StatusOr<PeerReply>& reply) { repair->End(reply.status()); });
}

}  // namespace henge
