// PortQuestions lets one Redis port answer for the clients and the keys of all members, by asking their ports.
//
// A question needs no quorum and never fails: its result covers the members that have answered in time. Below
// kLevelOfSharedClients it covers only this node.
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

// How long INFO waits for a member. The timeout is short because connecting clients and health checks send INFO.
inline constexpr Duration kSummaryTimeout = std::chrono::milliseconds(250);

using PortAnswers = std::map<MemberId, ChannelAnswer>;
using PortAnswerFn = absl::AnyInvocable<void(ChannelAnswer)>;

// The interface through which a node's Redis port answers the questions. Its methods are called on the control loop.
class PortService {
 public:
  virtual ~PortService() = default;

  // Answers `question` for this node. `done` may run on any thread.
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
  // Both setters must be called before the loop runs. `port` must outlive the loop.
  void CountKeysWith(CountKeys count) { count_keys_ = std::move(count); }
  void AnswerWith(PortService* port) { port_ = port; }

  // Sends `question` to all members, or only to the member `only` if that is set.
  void Ask(const ChannelCall& question, std::optional<MemberId> only, Done done);
  // Collects the summaries of all members. Callers that arrive during a round share the next round.
  void Summarize(absl::AnyInvocable<void(ClusterSummary)> done);
  // Answers `question` for this node alone.
  void Answer(const ChannelCall& question, PortAnswerFn done);

 private:
  void AnswerWithSummary(bool with_expiries, PortAnswerFn done);
  void BeginSummary();

  const MemberId self_;
  ShardEnvironment env_;
  const std::function<bool(MemberId)> is_dead_;
  CountKeys count_keys_ = [](auto done) { done(MemberSummary()); };
  PortService* port_ = nullptr;  // Null without a Redis port.
  std::vector<MemberId> peers_;
  // Summaries don't wait for a member until this time, since its last call timed out.
  std::map<MemberId, MonotonicTime> silent_until_;
  bool tells_expiries_ = false;  // True if summaries for other members include the counts of expiring keys.
  bool summarizing_ = false;
  std::vector<absl::AnyInvocable<void(ClusterSummary)>> wanting_summary_;
};

}  // namespace henge
