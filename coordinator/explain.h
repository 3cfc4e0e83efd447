// Finds out where a key lies, and what each owner holds of it. For operators (`henge explain`); changes nothing.
//
// Lives on the node's control loop.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "coordinator/replica_caller.h"
#include "core/model/messages/key_state.h"
#include "core/model/ring/ring.h"
#include "core/model/versions/object.h"
#include "core/runtime/clock.h"
#include "core/runtime/task_scope.h"
#include "redis/model/types/typed_value.h"
#include "replica/model/reap_wait.h"

namespace henge {

struct ExplainQuery {
  std::string bucket;
  std::string key;
};

// The answer of one owner.
struct ExplainedReplica {
  MemberId member;
  std::string name;
  absl::Status status;  // why nothing is known of it
  bool found = false;
  Object object;
  std::optional<Mark> mark;
  uint64_t written_at_ms = 0;
  uint64_t digest = 0;
  uint64_t object_bytes = 0;
  // In a linearizable bucket. `object` then shows the value and the expiry that clients see.
  KeyState state;
  // In a typed bucket: the join of this copy's siblings. Each sibling of `object` then shows its text, if it is a
  // string.
  TypedValue value = {};
};

struct KeyExplanation {
  PartitionId partition;
  uint8_t segment = 0;
  LayoutEpoch epoch;
  StateVersion state_version;
  std::vector<MemberId> owners;
  std::vector<MemberId> fallbacks;
  std::vector<ExplainedReplica> replicas;  // in the order of `owners`
  bool replicas_equal = false;             // all answered, with the same record or none
  std::vector<ExplainedReplica> hints;     // of the fallbacks that keep one for an owner, merged over the owners
  // If the key is deleted or expired: what the erasure of the record waits for.
  std::optional<ReapOutlook> reaping;
  bool linearizable = false;
  uint64_t promise = 0;  // the newest among the owners, as a ballot (core/model/messages/ballots.h)
  bool typed = false;
  TypedValue value = {};  // of a typed key: the join of all copies and hints
};

class Explainer {
 public:
  Explainer(MemberId self, Clock& clock, ReplicaCaller& replicas, RingPtr ring);

  // `done` runs once, on the loop. It gets INVALID_ARGUMENT for the key or NOT_FOUND for the bucket. Otherwise it gets
  // an explanation, even if members didn't answer.
  using Done = absl::AnyInvocable<void(absl::StatusOr<KeyExplanation>)>;
  void Run(ExplainQuery query, Done done);

  // Later explanations use `ring`.
  void UpdateRing(RingPtr ring) { ring_ = std::move(ring); }

 private:
  Task<void> Serve(RecordKey key, Done done);
  // Asks `members` at once, and awaits all answers.
  Task<std::vector<ExplainedReplica>> AskAll(RingPtr ring, std::vector<MemberId> members, RecordKey key,
                                             bool from_hints);
  // Asks the member that leads the reaping in the partition.
  Task<ReapOutlook> AskLeader(PartitionId partition, MemberId leader);

  const MemberId self_;
  Clock& clock_;
  ReplicaCaller& replicas_;
  RingPtr ring_;
  TaskScope tasks_;
};

}  // namespace henge
