// Calls from this node's StateKeeper to those of the other members.
//
// Owned by the StateKeeper; control loop only.
#pragma once

#include <map>
#include <memory>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "core/runtime/clock.h"
#include "core/runtime/transport.h"
#include "membership/model/agreement/state_message.h"
#include "membership/state/state_holder.h"

namespace henge {

class StatePeers {
 public:
  StatePeers(StateHolder& holder, const Clock& clock, Transport& transport);

  // Sends `call`; if it names no sender, with this node's newest state. A newer state in the answer is learned before
  // `done` runs. FAILED_PRECONDITION for an answer from another cluster, or with a contradicting state. `done` runs
  // once, within `patience` plus the resolution of a timer.
  using Done = absl::AnyInvocable<void(absl::StatusOr<StateAnswer>)>;
  void Ask(MemberId to, StateCall call, Duration patience, Done done);

  // The store that `member` answered from last; none = it has not answered this process.
  StoreId StoreOf(MemberId member) const;

 private:
  void OnAnswer(MemberId from, StateAnswer answer, Done done);

  StateHolder& holder_;
  const Clock& clock_;
  Transport& transport_;
  std::map<MemberId, StoreId> stores_;
  std::shared_ptr<bool> alive_;
};

}  // namespace henge
