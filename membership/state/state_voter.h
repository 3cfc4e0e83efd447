// This member's votes on the next version of the cluster state (P31).
//
// Owned by the StateKeeper; control loop only. A vote is durable before it is told.
#pragma once

#include <functional>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "core/runtime/executor.h"
#include "core/runtime/meta_store.h"
#include "membership/model/agreement/paxos_acceptor.h"
#include "membership/model/agreement/state_message.h"
#include "membership/state/state_holder.h"

namespace henge {

class StateVoter {
 public:
  // An error while another process of this member may live. Without the function there is none.
  using OnlyProcess = std::function<absl::Status()>;
  // `start` is the durable vote on the version after the holder's.
  StateVoter(StateHolder& holder, MetaStore& engine, Executor& loop, PaxosAcceptor start, OnlyProcess only_process);

  // Answers a prepare or an accept of `from`: a member, or this node itself. `reply` runs once, now or later.
  // INVALID_ARGUMENT for a value that can't be the next version; FAILED_PRECONDITION if the states contradict.
  using Reply = absl::AnyInvocable<void(absl::StatusOr<StateAnswer>)>;
  void Vote(MemberId from, StateCall call, Reply reply);

  // Why this member neither votes nor proposes now. The two processes of a copied disk would vote twice, so that two
  // states could be decided (P7).
  absl::Status MayVote() const { return only_process_ == nullptr ? absl::OkStatus() : only_process_(); }

  // Stops voting on the version after the present one, because this member has accepted a recovery of the cluster
  // (P32). If the other members decide that version, the majority was not lost. This member then votes again, unless it
  // is retired again.
  void Retire() { retired_at_ = holder_.ring()->version(); }

  // The vote that this member has accepted for the next version, if any.
  PaxosVote accepted() const;
  // Whether this member has accepted a value and does not know yet whether it was decided.
  bool undecided() const;
  // The highest round that this member has promised for the next version.
  uint64_t round() const;

 private:
  absl::Status CheckValue(const std::string& value);

  StateHolder& holder_;
  StateVersion retired_at_;  // none = it votes
  MetaStore& engine_;
  Executor& loop_;
  StateVersion version_;  // the version that acceptor_ votes on
  PaxosAcceptor acceptor_;
  const OnlyProcess only_process_;
};

}  // namespace henge
