// AnswerRound collects the answers to one question that was sent to several members. The calls in flight share it;
// control loop only.
#pragma once

#include <cstddef>
#include <map>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "coordinator/channels/channel_call.h"
#include "core/base/check.h"

namespace henge {

struct AnswerRound {
  using Answers = std::map<MemberId, ChannelAnswer>;

  Answers answers;
  absl::AnyInvocable<void(Answers)> done;
  // The number of Release() calls still to come: one for each awaited call, and one that the sender makes after it has
  // sent all calls. `done` runs when this reaches 0.
  size_t missing = 1;

  void Take(MemberId member, const absl::StatusOr<PeerReply>& reply) {
    absl::StatusOr<ChannelAnswer> answer = ChannelAnswer::Decode(reply);
    if (answer.ok()) answers.emplace(member, *std::move(answer));
  }
  void Release() {
    HENGE_CHECK(missing > 0);
    if (--missing == 0) done(std::exchange(answers, {}));
  }
};

}  // namespace henge
