// The questions by which one Redis port answers for the clients and the keys of all members.
//
// None needs a quorum or fails: its result has the members that have answered in time. Below kLevelOfSharedClients
// that is this node alone.
//
// Owned by the ChannelHub; control loop only.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "coordinator/channels/channel_call.h"
#include "coordinator/channels/member_summary.h"
#include "core/runtime/environment.h"

namespace henge {

// Connecting clients and health checks send INFO, so it waits only so long for a member.
inline constexpr Duration kSummaryTimeout = std::chrono::milliseconds(250);

using PortAnswers = std::map<MemberId, ChannelAnswer>;
using PortAnswerFn = absl::AnyInvocable<void(ChannelAnswer)>;

// A node's Redis port, as the other members see it. It is called on the control loop.
class PortService {
 public:
  virtual ~PortService() = default;

  // Any thread may run `done`.
  virtual void Answer(const ChannelCall& question, PortAnswerFn done) = 0;
  virtual void CountClients(MemberSummary* summary) = 0;
};

class PortQuestions {
 public:
  using Done = absl::AnyInvocable<void(PortAnswers)>;
  using CountKeys = std::function<void(absl::AnyInvocable<void(MemberSummary)>)>;

  PortQuestions(MemberId self, ShardEnvironment environment, std::function<bool(MemberId)> is_dead)
      : self_(self), env_(environment), is_dead_(std::move(is_dead)) {}

  void UpdateMembers(const ClusterState& state);
  // Both before the loop runs. `port` outlives it.
  void CountKeysWith(CountKeys count) { count_keys_ = std::move(count); }
  void AnswerWith(PortService* port) { port_ = port; }

  // Asks all members, or `only` one.
  void Ask(const ChannelCall& question, std::optional<MemberId> only, Done done);
  // The callers that come during one round share the next.
  void Summarize(absl::AnyInvocable<void(ClusterSummary)> done);
  // For this node.
  void Answer(const ChannelCall& question, PortAnswerFn done);

 private:
  void AnswerWithSummary(bool with_expiries, PortAnswerFn done);
  void BeginSummary();

  const MemberId self_;
  ShardEnvironment env_;
  const std::function<bool(MemberId)> is_dead_;
  CountKeys count_keys_ = [](auto done) { done(MemberSummary()); };
  PortService* port_ = nullptr;  // null without a Redis port
  std::vector<MemberId> peers_;
  std::map<MemberId, MonotonicTime> silent_until_;  // summaries don't wait for these
  bool tells_expiries_ = false;                     // to other members
  bool summarizing_ = false;
  std::vector<absl::AnyInvocable<void(ClusterSummary)>> wanting_summary_;
};

}  // namespace henge
