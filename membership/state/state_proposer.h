// Proposes changes of the cluster state, one after the other, until each is decided or fails (P31).
//
// Owned by the StateKeeper; control loop only. If another proposal wins, the change is applied again, to the state that
// won. So each change sees the state that it really changes.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "core/runtime/clock.h"
#include "core/runtime/executor.h"
#include "core/runtime/random.h"
#include "core/runtime/task_scope.h"
#include "membership/model/agreement/paxos_proposer.h"
#include "membership/state/state_change.h"
#include "membership/state/state_holder.h"
#include "membership/state/state_peers.h"
#include "membership/state/state_voter.h"

namespace henge {

class StateProposer {
 public:
  StateProposer(MemberId self, StateHolder& holder, StatePeers& peers, StateVoter& voter, Clock& clock, Executor& loop,
                Random& random);

  // `done` runs once, on the loop, with the version that `change` made, or with an error. The error is that of `change`
  // itself; UNAVAILABLE if too few members took part in time; FAILED_PRECONDITION if the members' states contradict;
  // RESOURCE_EXHAUSTED if too many proposals wait. The message of UNAVAILABLE names the missing members, and says
  // whether the change may still take effect.
  using Done = absl::AnyInvocable<void(absl::StatusOr<StateVersion>)>;
  void Propose(StateChange change, Duration budget, Done done);
  // Proposes version 2, which alone may follow version 1. All members except those in `without` must take part, and
  // they must be a majority: any two such groups share a member.
  void ProposeBinding(StateChange change, std::set<MemberId> without, Duration budget, Done done);

  // Accepts no new proposal, and ends the present ones at their next step; `idle` runs when none is left.
  void Drain(Closure idle) { draining_ = true, tasks_.Close(std::move(idle)); }

 private:
  struct Proposal;
  struct Round;
  // The contest with other proposers for the successor of one version. It outlasts the proposals of this node.
  struct Rivalry {
    StateVersion version = {};
    int64_t pause_factor = 1;        // doubles with each ballot that a rival overtakes
    MonotonicTime pause_until = {};  // no ballot for that successor begins before this time
  };

  void Start(Proposal proposal);
  Task<void> Run(Proposal proposal);
  // Runs ballots until the proposal is decided, fails or has no time left.
  Task<absl::StatusOr<StateVersion>> Decide(Proposal* proposal);
  // Runs one ballot for `value`, the successor of `base`.
  Task<void> Attempt(Proposal* proposal, RingPtr base, ClusterState value);
  void GiveWayToRival(StateVersion version, Duration ballot_time);
  Task<void> AskAll(std::shared_ptr<Round> round, StateAsk ask, MonotonicTime deadline);
  void AskOne(const std::shared_ptr<Round>& round, MemberId voter, const StateCall& call, Duration patience,
              bool teach);
  void OnAnswer(Round& round, MemberId voter, StateAsk ask, const absl::StatusOr<StateAnswer>& answer);
  void Broadcast(const std::string& state);
  std::string Names(const std::vector<MemberId>& members) const;

  const MemberId self_;
  StateHolder& holder_;
  StatePeers& peers_;
  StateVoter& voter_;
  Clock& clock_;
  Executor& loop_;
  Random& random_;
  bool draining_ = false;
  bool busy_ = false;
  std::deque<Completion<bool>> turns_;  // the waiting proposals, in order
  uint64_t round_ = 0;                  // the highest round of a ballot seen so far
  Rivalry rivalry_;
  TaskScope tasks_;
};

}  // namespace henge
