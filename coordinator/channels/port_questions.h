// PortQuestions lets one node answer Redis commands such as CLIENT LIST and INFO for the whole cluster, by asking the
// Redis ports of all members.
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
  // Collects each member's counts for INFO. Callers that arrive while a collection is running wait for the next
  // collection, and share its result.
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
  // For each member whose last call timed out: the time until which Summarize() doesn't wait for that member.
  std::map<MemberId, MonotonicTime> silent_until_;
  bool tells_expiries_ = false;  // True if summaries for other members include the counts of expiring keys.
  bool summarizing_ = false;
  std::vector<absl::AnyInvocable<void(ClusterSummary)>> wanting_summary_;
};

}  // namespace henge
