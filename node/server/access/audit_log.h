// The audit log: who was denied what, and who changed the cluster. Lines of the node's log, each an event "Audit".
//
// Changes are always logged. Denials are counted, and logged at a bounded rate, so that nobody can fill the disk by
// asking. Thread-safe.
#pragma once

#include <mutex>

#include "absl/status/status.h"
#include "core/base/figures.h"
#include "core/runtime/clock.h"
#include "core/runtime/repeat_guard.h"
#include "core/runtime/tracer.h"
#include "node/shards/door.h"

namespace henge {

struct AuditFigures : FigureSet {
  SharedCounter denied{this, "henge_requests_denied_total", "Requests of clients without the right to make them."};
};

class AuditLog {
 public:
  AuditLog(const Clock& clock, Tracer& tracer) : clock_(clock), tracer_(tracer) {}

  // As DoorAccess::audit.
  void Note(const Caller& caller, const Need& need, const absl::Status& verdict);

  const AuditFigures& figures() const { return figures_; }

 private:
  // Whether a denial is to be logged. `*unsaid` gets the number of those since the last line that were not.
  bool MaySay(const Caller& caller, const Need& need, uint64_t* unsaid);

  const Clock& clock_;
  Tracer& tracer_;
  AuditFigures figures_;
  std::mutex mutex_;
  // Protected by mutex_. Clients without a name have a guard of their own, so that they can't silence the others.
  RepeatGuard known_said_;
  RepeatGuard nameless_said_;
  uint64_t unsaid_ = 0;
};

}  // namespace henge
