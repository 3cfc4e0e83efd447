// Tells peers which of this node's copies are whole, and takes an operator's acknowledgement of lost partitions to all
// members (docs/internals/design/0013-anti-entropy.md).
//
// Owned by the node; control loop only.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "core/model/ring/ring.h"
#include "core/model/trees/recovery_record.h"
#include "core/runtime/control_plane.h"
#include "core/runtime/environment.h"
#include "core/runtime/task.h"
#include "core/runtime/task_scope.h"
#include "replica/antientropy/recovery_note.h"

namespace henge {

// A peer's answer to a LossCall.
absl::StatusOr<LossReport> LossReportOf(const absl::StatusOr<PeerReply>& reply);

struct LossAcknowledgement {
  struct OfMember {
    std::string name;
    absl::Status status;      // why the member has not confirmed it
    uint32_t partitions = 0;  // that it reported as lost until now
  };
  std::vector<OfMember> members;
  std::vector<PartitionId> partitions;  // of all members together, ascending
};

class LossService : public ControlService {
 public:
  // `note` outlives this object. `ring` returns the node's newest one.
  LossService(MemberId self, ShardEnvironment environment, RecoveryNote& note, std::function<RingPtr()> ring)
      : self_(self), env_(environment), note_(note), ring_(std::move(ring)) {}

  // The body is a LossCall, the answer a LossReport.
  void Serve(MemberId from, std::string body, MonotonicTime deadline, ReplyFn reply) override;

  // Has each member forget its lost partitions durably. `done` runs once, within `budget`.
  using Done = absl::AnyInvocable<void(LossAcknowledgement)>;
  void AcknowledgeEverywhere(Duration budget, Done done);

 private:
  LossReport Report(const Ring& ring) const;
  Completion<absl::StatusOr<PeerReply>> AskToAcknowledge(MemberId member, MonotonicTime deadline);
  Task<void> Acknowledge(MonotonicTime deadline, Done done);

  const MemberId self_;
  ShardEnvironment env_;
  RecoveryNote& note_;
  const std::function<RingPtr()> ring_;
  TaskScope scope_;
};

}  // namespace henge
