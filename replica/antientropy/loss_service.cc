#include "replica/antientropy/loss_service.h"

#include <variant>

#include "core/runtime/timer_await.h"

namespace henge {

absl::StatusOr<LossReport> LossReportOf(const absl::StatusOr<PeerReply>& reply) {
  if (!reply.ok()) return reply.status();
  const auto* control = std::get_if<ControlReply>(&*reply);
  if (control == nullptr) return absl::InternalError("the peer answered about its losses with another kind of reply");
  return LossReport::Decode(control->body);
}

LossReport LossService::Report(const Ring& ring) const {
  LossReport report;
  // At version 1 an empty store can't tell yet whether it stands in the place of a lost one (P31).
  for (int p = 0; p < kPartitionCount && ring.version() > StateVersion(1); ++p) {
    report.whole[p] = ring.Holds(PartitionId(static_cast<uint16_t>(p)), self_);
  }
  for (PartitionId partition : note_.record().unsourced) report.whole.reset(partition.value());
  for (PartitionId partition : note_.record().lost) report.lost.set(partition.value());
  return report;
}

void LossService::Serve(MemberId from, std::string body, MonotonicTime, ReplyFn reply) {
  const absl::StatusOr<LossCall> call = DecodeLossCall(body);
  if (!call.ok()) return reply(call.status());
  const RingPtr ring = ring_();
  if (ring->state().FindMember(from) == nullptr) {
    return reply(absl::PermissionDeniedError("only a member of this cluster may ask about lost partitions"));
  }
  std::string report = Report(*ring).Encode();
  if (*call == LossCall::kTell) return reply(std::move(report));
  if (const size_t lost = note_.record().lost.size(); lost > 0) {
    env_.tracer.Event(Severity::kWarning, "LossAcknowledged",
                      {{"partitions", uint64_t{lost}}, {"by", uint64_t{from.value()}}});
    note_.AcknowledgeLoss();
  }
  note_.WhenWritten([report = std::move(report), reply = std::move(reply)]() mutable { reply(std::move(report)); });
}

void LossService::AcknowledgeEverywhere(Duration budget, Done done) {
  scope_.Spawn(Acknowledge(env_.clock.Now() + budget, std::move(done)));
}

Completion<absl::StatusOr<PeerReply>> LossService::AskToAcknowledge(MemberId member, MonotonicTime deadline) {
  Completion<absl::StatusOr<PeerReply>> answer;
  Transport::Callback done = [answer](absl::StatusOr<PeerReply> reply) mutable { answer.Set(std::move(reply)); };
  std::string body = EncodeLossCall(LossCall::kAcknowledge);
  if (member != self_) {
    env_.transport.Call(member, ControlRequest{ControlKind::kLosses, std::move(body)}, deadline, std::move(done));
    return answer;
  }
  Serve(self_, std::move(body), deadline, [done = std::move(done)](absl::StatusOr<std::string> report) mutable {
    if (!report.ok()) return done(std::move(report).status());
    done(PeerReply(ControlReply{*std::move(report)}));
  });
  return answer;
}

Task<void> LossService::Acknowledge(MonotonicTime deadline, Done done) {
  const RingPtr ring = ring_();
  std::vector<Member> members = ring->state().members;
  // A member that has left owns nothing, and may have stopped for good.
  std::erase_if(members, [](const Member& member) { return member.status == MemberStatus::kRemoved; });
  std::vector<Completion<absl::StatusOr<PeerReply>>> answers;
  answers.reserve(members.size());
  for (const Member& member : members) answers.push_back(AskToAcknowledge(member.id, deadline));
  LossAcknowledgement result;
  std::bitset<kPartitionCount> lost;
  for (size_t i = 0; i < members.size(); ++i) {
    const CompleteAt late(env_.executor, answers[i], deadline, absl::DeadlineExceededError("no answer in time"));
    const absl::StatusOr<PeerReply> answer = co_await answers[i];
    const absl::StatusOr<LossReport> report = LossReportOf(answer);
    result.members.push_back({.name = members[i].name, .status = report.status()});
    if (!report.ok()) continue;
    result.members.back().partitions = static_cast<uint32_t>(report->lost.count());
    lost |= report->lost;
  }
  for (size_t p = 0; p < lost.size(); ++p) {
    if (lost[p]) result.partitions.emplace_back(static_cast<uint16_t>(p));
  }
  done(std::move(result));
}

}  // namespace henge
