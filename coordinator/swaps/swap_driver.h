// SwapDriver replaces a bucket with a new one: an empty bucket for a flush, or a copy with another layout for a
// conversion (docs/internals/design/0076-swaps.md). It briefly pauses the bucket's clients for the switch. It also
// exchanges the numbers of two databases for SWAPDB, with the same kind of pause.
//
// Owned by the node; runs on the control loop. The first owner of a bucket's first tablet leads its conversion.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/swaps/swap_parts.h"
#include "core/runtime/task_scope.h"
#include "sequencer/model/swaps/exchange_changes.h"
#include "sequencer/model/swaps/swap_changes.h"

namespace henge {

struct ConversionOrder {
  enum class Action : uint8_t { kLook, kBegin, kCancel };
  Action action = Action::kLook;
  std::string bucket;
  // The layout to convert to, not yet validated. If both strings are empty, kBegin spreads the bucket over the nodes,
  // and kLook reports any conversion in progress.
  std::string placement = {};
  std::string tablets = {};
  int shards = 1;  // This node's number of shards.
};

struct ConversionReport {
  enum class Phase : uint8_t { kTogether, kCopying, kPaused, kSpread };
  Phase phase = Phase::kTogether;
  ConversionProgress progress = {};
  // The commands that have used keys of several hash slots, with their counts summed over the owners that answered.
  std::vector<CrossSlotUse> crossed = {};
  std::vector<std::string> silent = {};  // The names of the owners that did not answer.
  TabletMap tablets = {};                // The bucket's current tablets.
  TabletMap goal = {};  // The tablets after the conversion. Equals `tablets` if there is nothing to do.
};

class SwapDriver {
 public:
  explicit SwapDriver(SwapParts parts) : parts_(std::move(parts)) {}

  // Starts the tasks that the cluster state calls for. Call it for the first state and for each new one.
  void Look();
  void Stop() { parts_.stopped = true; }

  // Replaces `bucket` with a new, empty bucket. `done` gets true on success. It gets false if this call has not
  // replaced the bucket and never will, so the caller has to delete the keys. After an error the outcome is unknown.
  void Flush(BucketId bucket, absl::AnyInvocable<void(absl::StatusOr<bool>)> done);
  // Exchanges the numbers of two databases, for SWAPDB. After the error UNKNOWN, the exchange may or may not take
  // effect. After any other error it has had no effect. ABORTED means that another change came first.
  void Exchange(const NumberExchange& sides, absl::AnyInvocable<void(absl::Status)> done);
  // Take() begins, cancels or only inspects a conversion, as `order` says, and passes the conversion's state to `done`.
  // It is no error to begin a conversion that is in progress or finished.
  using ReportDone = absl::AnyInvocable<void(absl::StatusOr<ConversionReport>)>;
  void Take(ConversionOrder order, ReportDone done);
  // Returns the progress of the conversion of `source`. The result is empty unless this node leads the conversion.
  ConversionProgress ProgressOf(BucketId source) const;

 private:
  Task<void> RunFlush(BucketId bucket, absl::AnyInvocable<void(absl::StatusOr<bool>)> done);
  Task<void> RunExchange(NumberExchange sides, absl::AnyInvocable<void(absl::Status)> done);
  Task<void> RunOrder(ConversionOrder order, ReportDone done);
  Task<ConversionReport> Report(Bucket bucket);
  // Returns the bucket `source` if this node leads its conversion, or else null.
  const Bucket* ToConvert(const Ring& ring, BucketId source) const;
  Task<void> Lead(BucketId source);
  Task<void> EndIfLeft(BucketId source, uint64_t pause);

  SwapParts parts_;
  std::map<BucketId, ConversionProgress> leading_;
  std::set<uint64_t> watched_pauses_;
  TaskScope tasks_;  // Declared last, so that its coroutines are destroyed before the members that they use.
};

}  // namespace henge
