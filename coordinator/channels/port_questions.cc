#include "coordinator/channels/port_questions.h"

#include <memory>

#include "coordinator/channels/answer_round.h"
#include "coordinator/channels/channel_link.h"

namespace henge {

void PortQuestions::UpdateMembers(const ClusterState& state) {
  peers_.clear();
  tells_expiries_ = state.level >= kLevelOfDetailedCounts;
  std::erase_if(silent_until_, [&state](const auto& one) { return state.FindMember(one.first) == nullptr; });
  if (state.level < kLevelOfSharedClients) return;
  for (const Member& member : state.members) {
    if (member.id != self_) peers_.push_back(member.id);
  }
}

void PortQuestions::AnswerWithSummary(bool with_expiries, PortAnswerFn done) {
  count_keys_([this, with_expiries, done = std::move(done)](MemberSummary summary) mutable {
    if (port_ != nullptr) port_->CountClients(&summary);
    ChannelAnswer answer{.names = {EncodeMessage(summary)}};
    if (with_expiries) answer.names.push_back(EncodeMessage(summary.expiries));
    done(std::move(answer));
  });
}

void PortQuestions::Answer(const ChannelCall& question, PortAnswerFn done) {
  if (question.op == ChannelCall::Op::kSummary) return AnswerWithSummary(tells_expiries_, std::move(done));
  if (port_ == nullptr) return done({});
  port_->Answer(question, [&loop = env_.executor, done = std::move(done)](ChannelAnswer answer) mutable {
    loop.Post([done = std::move(done), answer = std::move(answer)]() mutable { done(std::move(answer)); });
  });
}

void PortQuestions::Ask(const ChannelCall& question, std::optional<MemberId> only, Done done) {
  const auto round = std::make_shared<AnswerRound>(AnswerRound{{}, std::move(done)});
  const bool hurries = question.op == ChannelCall::Op::kSummary;
  const MonotonicTime now = env_.clock.Now();
  for (const MemberId member : peers_) {
    if (only.value_or(member) != member || is_dead_(member)) continue;
    const bool awaited = !hurries || now >= silent_until_[member];
    if (awaited) ++round->missing;
    env_.transport.Call(member, question.Encode(), now + (hurries ? kSummaryTimeout : kChannelTimeout),
                        [this, round, member, awaited](const absl::StatusOr<PeerReply>& reply) {
                          const bool silent = absl::IsDeadlineExceeded(reply.status());
                          silent_until_[member] = silent ? env_.clock.Now() + kChannelTimeout : MonotonicTime();
                          round->Take(member, reply);
                          if (awaited) round->Release();
                        });
  }
  if (only.value_or(self_) != self_) return round->Release();
  PortAnswerFn take_own = [round, self = self_](ChannelAnswer answer) {
    round->answers.emplace(self, std::move(answer));
    round->Release();
  };
  if (question.op == ChannelCall::Op::kSummary) return AnswerWithSummary(/*with_expiries=*/true, std::move(take_own));
  Answer(question, std::move(take_own));
}

void PortQuestions::Summarize(absl::AnyInvocable<void(ClusterSummary)> done) {
  wanting_summary_.push_back(std::move(done));
  if (!summarizing_) BeginSummary();
}

void PortQuestions::BeginSummary() {
  summarizing_ = true;
  Ask({.op = ChannelCall::Op::kSummary}, std::nullopt,
      [this, wanting = std::exchange(wanting_summary_, {})](const PortAnswers& answers) mutable {
        ClusterSummary summary;
        for (const auto& [member, answer] : answers) {
          if (answer.names.empty()) continue;
          absl::StatusOr<MemberSummary> one = DecodeMessage<MemberSummary>(answer.names.front(), "a summary");
          if (!one.ok()) continue;
          if (answer.names.size() > 1) {
            using Expiries = MemberSummary::Expiries;
            one->expiries = DecodeMessage<Expiries>(answer.names[1], "counts of expiries").value_or(Expiries());
          }
          summary.emplace(member, *std::move(one));
        }
        for (auto& done : wanting) done(summary);
        summarizing_ = false;
        if (!wanting_summary_.empty()) BeginSummary();
      });
}

}  // namespace henge
