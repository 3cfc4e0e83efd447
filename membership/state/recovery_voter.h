// This member's part in the recovery of a lost majority (P32, membership/model/agreement/survivors.h): its account, its
// vote on the new cluster's state, and its switch to that state.
//
// Owned by the StateKeeper; control loop only. A vote is durable before it is told.
//
// After this member has accepted a recovery, it votes on no successor of its state at that time, nor of the state that
// the recovery continues. This rule holds after a restart too. So the old cluster decides nothing with this member's
// help that the new cluster lacks. If the others still decide a further state, the majority was not lost and the
// recovery is void. This member then votes again, and leaves the recovery out of its account. It still switches if it
// meets a node that has switched, because that node knew that all survivors had accepted.
//
// The new state replaces the stored one in one write. It takes effect when the process starts again, which
// `on_recovered` has to arrange. So no part of a running node ever sees its cluster change.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "core/runtime/environment.h"
#include "core/runtime/meta_store.h"
#include "membership/model/agreement/paxos_acceptor.h"
#include "membership/model/agreement/survivor_message.h"
#include "membership/state/state_holder.h"
#include "membership/state/state_voter.h"

namespace henge {

struct RecoveryHooks {
  // The new state makes this member an owner of the partitions `gained`, whose records it does not hold. The state is
  // written only after `ready` has run, so that the node can first store durably that it is recovering there (P15).
  // Without this hook the state is written at once.
  std::function<void(std::vector<PartitionId> gained, Closure ready)> on_gained;
  // The new state is stored, and the process has to start again. Runs a moment later, so that the answers still get
  // out.
  std::function<void()> on_recovered;
};

class RecoveryVoter {
 public:
  // `start` is the durable vote on a recovery of the holder's cluster.
  RecoveryVoter(MemberId self, StateHolder& holder, StateVoter& states, MetaStore& engine, const ShardEnvironment& home,
                PaxosAcceptor::Stored start, RecoveryHooks hooks);

  SurvivorAnswer Word() const;

  // Answers a fetch, a prepare, an accept or a learn of the member `from`. `reply` runs once, now or later.
  // INVALID_ARGUMENT for a value that is not a recovery of this cluster with this member and store. A learn is granted
  // only for the recovery that was accepted last, if it is not void and nothing was promised since. A later attempt
  // relies on that: a member that has promised to it switches to no earlier recovery.
  using Reply = absl::AnyInvocable<void(absl::StatusOr<SurvivorAnswer>)>;
  void Vote(MemberId from, StateCall call, Reply reply);

  // The holder has adopted a later state. To be called before this member is asked for its vote on the next one.
  void OnAdopted();

  // A node of `cluster` was met. If this member has accepted that cluster's state, then all survivors have, and it
  // switches too. So a survivor that missed the last message of a recovery needs no operator.
  void OnForeignCluster(ClusterId cluster);

 private:
  using Done = absl::AnyInvocable<void(absl::Status)>;
  // Stores the state that was accepted last, for the next start. After a failed write, the next call tries again. Until
  // then this member votes on nothing, because the state may be in the store.
  void TakeOver(Done done);
  void Write(std::string value, StateVersion version);
  absl::StatusOr<RingPtr> CheckValue(const std::string& value);
  void Commit(SurvivorVerdict verdict, Reply reply);
  // Whether the accepted recovery is not void: the old cluster has decided nothing that the new state lacks.
  bool Stands() const;

  const MemberId self_;
  StateHolder& holder_;
  StateVoter& states_;
  MetaStore& engine_;
  const ShardEnvironment home_;
  RecoveryHooks hooks_;
  PaxosAcceptor acceptor_;
  StateVersion accepted_at_;  // version of this member's state when it accepted
  bool stands_ = false;       // Stands() as of the last change of the state
  // The last ballot that this process has promised, and the ballot of its vote in the old cluster that it told then.
  Ballot prepared_;
  Ballot told_vote_;
  ClusterId accepted_cluster_;
  ClusterId taking_over_;  // the new cluster; none = this member keeps the old state
  bool writing_ = false;   // the new state is being written, or on_gained is running
  bool taken_over_ = false;
  std::vector<Done> waiting_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace henge
