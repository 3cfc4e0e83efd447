// Holds the newest decided cluster state of this node. A later state is stored durably before this node adopts it.
//
// Owned by the StateKeeper; control loop only. No older state ever replaces an adopted one, not even after a restart.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/model/ring/ring.h"
#include "core/runtime/executor.h"
#include "core/runtime/meta_store.h"
#include "core/runtime/tracer.h"
#include "membership/model/agreement/state_message.h"

namespace henge {

class StateHolder {
 public:
  // `adopted` runs for each new state, with the one before it, once it is durable.
  using Adopted = absl::AnyInvocable<void(const RingPtr& before, const RingPtr& now)>;
  StateHolder(MemberId self, MetaStore& engine, Executor& loop, Tracer& tracer, RingPtr start, LevelRange levels,
              Adopted adopted);

  const RingPtr& ring() const { return ring_; }
  // The newest state's canonical bytes.
  const std::string& encoded() const { return encoded_; }
  // The sender that this node's messages name.
  StateSender Sender() const;
  StoreId store() const { return engine_.store_id(); }

  // The state that `bytes` encode; DATA_LOSS or INVALID_ARGUMENT if they encode none, FAILED_PRECONDITION if this
  // program doesn't know its release level. Keeps the last result, because a
  // state is usually learned right after the vote on it.
  absl::StatusOr<RingPtr> Parse(const std::string& bytes);

  // Takes a decided state; `done` runs once this node has adopted it or a later one. An error if the bytes are no state
  // of this cluster, contradict a known state, don't list this member, or can't be stored.
  using Done = absl::AnyInvocable<void(absl::Status)>;
  void Learn(std::string bytes, Done done);

  // Writes the state of a recovered cluster (P32), for the next start. This process keeps the old state and learns no
  // other, so that nothing overwrites the new one.
  void TakeOver(std::string bytes, Done done);

  // Whether `peer`, whose state has `version` and `digest`, contradicts this node: same version, other content. Raises
  // an alarm then, and contradicted() is true from then on (P30).
  bool Contradicts(MemberId peer, StateVersion version, uint64_t digest);
  bool contradicted() const { return contradicted_; }

 private:
  struct Waiting {
    StateVersion version;
    Done done;
  };

  void OnWritten(RingPtr ring, std::string bytes, const absl::Status& status);
  void Alarm(MemberId peer, StateVersion version);

  const MemberId self_;
  const LevelRange levels_;
  MetaStore& engine_;
  Executor& loop_;
  Tracer& tracer_;
  RingPtr ring_;
  std::string encoded_;
  std::string parsed_bytes_;  // the last argument of Parse
  RingPtr parsed_;
  RingPtr writing_;  // the newest state that was handed to the store; never older than ring_
  bool contradicted_ = false;
  bool taken_over_ = false;
  Adopted adopted_;
  std::vector<Waiting> waiting_;
  std::shared_ptr<bool> alive_;
};

}  // namespace henge
