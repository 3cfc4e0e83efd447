// The answers to one question that went to several members. Shared by its calls; control loop only.
#pragma once

#include <cstddef>
#include <map>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "coordinator/channels/channel_call.h"

namespace henge {

struct AnswerRound {
  using Answers = std::map<MemberId, ChannelAnswer>;

  Answers answers;
  absl::AnyInvocable<void(Answers)> done;
  size_t missing = 1;  // the asker releases one once all calls have left

  void Take(MemberId member, const absl::StatusOr<PeerReply>& reply) {
    absl::StatusOr<ChannelAnswer> answer = ChannelAnswer::Decode(reply);
    if (answer.ok()) answers.emplace(member, *std::move(answer));
  }
  void Release() {
    if (--missing == 0) done(std::exchange(answers, {}));
  }
};

}  // namespace henge
