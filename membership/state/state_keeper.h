// The keeper of the cluster state: votes on it, proposes it, learns it, and binds the members to their stores.
//
// Owned by the node; lives on the control loop. Serves the control messages of kind kState. Data requests never wait
// for anything here.
//
// The state that this node uses is durable and never older than one that it used before. The members of each version
// decide the next (P31): all of them decide version 2, which binds each member to its store. A majority of the bound
// stores decides every later version.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/model/ring/ring.h"
#include "core/runtime/control_plane.h"
#include "core/runtime/environment.h"
#include "core/runtime/meta_store.h"
#include "core/runtime/repeat_guard.h"
#include "core/runtime/task_scope.h"
#include "membership/state/joining.h"
#include "membership/state/own_entry.h"
#include "membership/state/recovery_driver.h"
#include "membership/state/recovery_voter.h"
#include "membership/state/state_change.h"
#include "membership/state/state_holder.h"
#include "membership/state/state_peers.h"
#include "membership/state/state_proposer.h"
#include "membership/state/state_store.h"
#include "membership/state/state_voter.h"

namespace henge {

struct StateKeeperHooks {
  // A new state was adopted; `before` is the previous one.
  StateHolder::Adopted adopted;
  OwnEntryHooks own_entry;
  StateVoter::OnlyProcess only_process;
  RecoveryHooks recovery;
  // The cluster of member `by` shuts this node out (ShutsOut). Runs repeatedly.
  std::function<void(MemberId by, const absl::Status& refusal)> on_shut_out;
  // The release level at which a new cluster begins; none while the members are still asked. Without: the first one.
  std::function<std::optional<ReleaseLevel>()> founding_level;
};

// The data that a newcomer needs for its start.
struct Newcomer {
  MemberId member;
  std::string state;  // canonical bytes; it lists the member
  std::string token;  // of the cluster
};

class StateKeeper : public ControlService {
 public:
  StateKeeper(MemberId self, const ShardEnvironment& home, MetaStore& engine, StoredState start,
              StateKeeperHooks hooks);

  // Starts to contact the peers. To be called once.
  void Begin();

  void Serve(MemberId from, std::string body, MonotonicTime deadline, ReplyFn reply) override;

  // See StateProposer::Propose.
  void Propose(StateChange change, Duration budget, StateProposer::Done done) {
    proposer_.Propose(std::move(change), budget, std::move(done));
  }

  // Has version 2 decided although the members `names` never start (P31). They stay unbound, and are bound if they
  // start after all. INVALID_ARGUMENT for a name that no other member has. FAILED_PRECONDITION if one of them has
  // answered this node, if the members are bound already, or if the rest is no majority. UNAVAILABLE if one of the rest
  // is missing.
  void BindWithout(const std::vector<std::string>& names, Duration budget, StateProposer::Done done);

  // Binds the members if nothing is missing any more. To be called when hooks.founding_level gets its value.
  void BindIfDue();

  // Lists a new member, or finds the one that is bound to the order's store. Errors: those of AdmitMember and
  // StateProposer::Propose.
  using AdmitDone = absl::AnyInvocable<void(absl::StatusOr<Newcomer>)>;
  void Admit(JoinOrder order, Duration budget, AdmitDone done);

  // See RecoveryDriver::Recover (P32).
  void Recover(RecoverOrder order, Duration budget, RecoveryDriver::Done done) {
    recovery_.Recover(std::move(order), budget, std::move(done));
  }
  // Serves the control messages of kind kRecover.
  ControlService& recovery_service() { return recovery_service_; }
  // A node of another cluster was met.
  void OnForeignCluster(ClusterId cluster) { recovery_voter_.OnForeignCluster(cluster); }

  // `peer` says that its state has `version` and `digest`. Fetches a newer state from it; a contradicting one raises an
  // alarm. A peer whose state may list an earlier address of this member gets this node's state.
  void OnPeerState(MemberId peer, StateVersion version, uint64_t digest);

  // Sends the state to `peer`, which doesn't know this member yet (SaysNotKnownYet), or not its address. The peer can't
  // fetch it if all others that have it are gone.
  void Introduce(MemberId peer);

  const RingPtr& ring() const { return holder_.ring(); }
  // Whether the members' states contradict, so that nothing may be changed (P30).
  bool contradicted() const { return holder_.contradicted(); }

  // Accepts no new proposal and fetches no state; `idle` runs when no proposal is left. Peers are still served.
  void Drain(Closure idle) {
    draining_ = true;
    proposer_.Drain([this, idle = std::move(idle)]() mutable { recovery_.Drain(std::move(idle)); });
  }

 private:
  class RecoveryService : public ControlService {
   public:
    explicit RecoveryService(StateKeeper& keeper) : keeper_(keeper) {}
    void Serve(MemberId from, std::string body, MonotonicTime deadline, ReplyFn reply) override;

   private:
    StateKeeper& keeper_;
  };

  // Decodes the call in `body`, and checks that it comes from a member of this cluster. A member that is not known
  // yet may only bring a newer state.
  absl::StatusOr<StateCall> Open(MemberId from, std::string_view body);
  void OnAdopted(const RingPtr& before, const RingPtr& now);
  Task<void> KeepUp();
  void Fetch(MemberId from);
  void FetchIfNewer(MemberId peer, StateVersion version, uint64_t digest);
  bool HasMetAll() const;
  bool Settled() const;
  absl::StatusOr<std::set<MemberId>> CheckWithout(const std::vector<std::string>& names) const;
  void Bind(std::set<MemberId> without, Duration budget, StateProposer::Done done);

  const MemberId self_;
  const ShardEnvironment home_;
  StateKeeperHooks hooks_;
  StateHolder holder_;
  StatePeers peers_;
  StateVoter voter_;
  StateProposer proposer_;
  OwnEntry own_entry_;
  RecoveryVoter recovery_voter_;
  RecoveryDriver recovery_;
  RecoveryService recovery_service_{*this};
  RepeatGuard foreign_said_;
  std::set<MemberId> fetching_;
  std::set<MemberId> introducing_;
  // From this version on, the state lists this member's present address. This process knows no state before its first.
  StateVersion address_since_;
  MonotonicTime met_all_at_{};
  bool draining_ = false;
  bool binding_ = false;  // a binding that this node has proposed is not decided yet
  bool begun_ = false;
  bool keeping_up_ = false;
  Completion<bool> wake_;  // ends the present pause of KeepUp()
  TaskScope tasks_;
};

}  // namespace henge
