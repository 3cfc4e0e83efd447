// Carries out `cluster recover` (P32): asks all members for their accounts, and judges these
// (membership/model/agreement/survivors.h). With `force` it also has the survivors accept the state of a new cluster,
// and switch to it.
//
// Owned by the StateKeeper; control loop only. One recovery at a time.
//
// A recovery is one ballot of Paxos whose quorum is *all* survivors. So no survivor switches to a state that another
// one may still refuse, and the next attempt continues with a state that one has accepted. After a crash before all
// have accepted, every member still has the old state, and a repeated command finishes the recovery. Once all have
// accepted, a survivor that was not told still has the old state. It switches when it meets a node of the new cluster,
// or when the command is repeated.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "core/runtime/environment.h"
#include "core/runtime/task_scope.h"
#include "membership/model/agreement/survivors.h"
#include "membership/state/recovery_voter.h"
#include "membership/state/state_holder.h"

namespace henge {

struct RecoverOrder {
  std::vector<std::string> survivors;  // by name; none = all that answer
  bool force = false;                  // false = only say what would happen
};

struct RecoverResult {
  RecoveryPlan plan;
  bool done = false;
  std::vector<std::string> unconfirmed;  // survivors that have accepted, but not confirmed that they switched
};

class RecoveryDriver {
 public:
  RecoveryDriver(MemberId self, StateHolder& holder, RecoveryVoter& voter, const ShardEnvironment& home);

  // `done` runs once. Errors: those of ChooseSurvivors and BegunRecovery; UNAVAILABLE if a survivor did not take part
  // in time, or if another recovery is running here. The message says whether a recovery has begun; a repeated command
  // then continues it.
  using Done = absl::AnyInvocable<void(absl::StatusOr<RecoverResult>)>;
  void Recover(RecoverOrder order, Duration budget, Done done);

  // Ends a running recovery at its next step; `idle` runs when nothing is left.
  void Drain(Closure idle) { draining_ = true, tasks_.Close(std::move(idle)); }

 private:
  struct Gathering;
  struct Agreed {
    std::string value;                  // the state that all have accepted
    std::vector<MemberId> unconfirmed;  // survivors that did not confirm it
  };

  Task<void> Run(RecoverOrder order, MonotonicTime deadline, Done done);
  Task<absl::StatusOr<RecoverResult>> Decide(RecoverOrder order, MonotonicTime deadline);
  // Has all `survivors` accept one state, then tells all but this node that it is decided. Repeats both until no
  // survivor refuses: one that has promised another attempt meanwhile would be left behind. FAILED_PRECONDITION once
  // the old cluster decides something, because its majority may be there after all.
  Task<absl::StatusOr<Agreed>> Agree(std::vector<MemberId> survivors, bool named, uint64_t round_seen,
                                     MonotonicTime deadline);
  // Has this node switch to the agreed state, after all others.
  Task<absl::StatusOr<RecoverResult>> Finish(Agreed agreed, RecoverResult result);
  // Sends `call` to each of `to`, this node among them; ends when all have answered, or at `deadline`.
  Task<std::shared_ptr<Gathering>> Ask(std::vector<MemberId> to, StateCall call, MonotonicTime deadline);
  void AskOne(const std::shared_ptr<Gathering>& gathering, MemberId to, const StateCall& call, MonotonicTime deadline);
  static void Note(Gathering& gathering, MemberId from, absl::StatusOr<SurvivorAnswer> answer);
  std::string NameOf(MemberId id) const;
  std::string Names(const std::vector<MemberId>& members) const;
  // Those of `members` that have not granted, with the reasons: "n2 (no answer), n3 (...)".
  std::string Ungranted(const Gathering& gathering, const std::vector<MemberId>& members) const;

  const MemberId self_;
  StateHolder& holder_;
  RecoveryVoter& voter_;
  const ShardEnvironment home_;
  bool busy_ = false;
  bool draining_ = false;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  TaskScope tasks_;
};

}  // namespace henge
