// Makes buckets give way to their successors: to an empty one for a flush, or to a copy with another placement
// (docs/internals/design/0076-swaps.md). The same pause lets two buckets exchange their numbers.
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
  // The goal, unchecked. Without one, kBegin spreads the bucket, and kLook takes any conversion under way.
  std::string placement = {};
  std::string tablets = {};
  int shards = 1;  // of this node
};

struct ConversionReport {
  enum class Phase : uint8_t { kTogether, kCopying, kPaused, kSpread };
  Phase phase = Phase::kTogether;
  ConversionProgress progress = {};
  std::vector<CrossSlotUse> crossed = {};  // at all members that have answered, by command
  std::vector<std::string> silent = {};    // the names of the others
  TabletMap tablets = {};                  // that the bucket has now
  TabletMap goal = {};                     // the same if there is nothing to do
};

class SwapDriver {
 public:
  explicit SwapDriver(SwapParts parts) : parts_(std::move(parts)) {}

  // To be called with each new state, and with the first.
  void Look();
  void Stop() { parts_.stopped = true; }

  // True: the bucket has given way to an empty successor. False: it has not, and never will because of this call, so
  // its keys have to be deleted. An error leaves that open.
  void Flush(BucketId bucket, absl::AnyInvocable<void(absl::StatusOr<bool>)> done);
  // For SWAPDB. Only UNKNOWN leaves open whether it has had an effect. ABORTED: another change has come first.
  void Exchange(const NumberExchange& sides, absl::AnyInvocable<void(absl::Status)> done);
  // To begin what is under way or done is no error.
  using ReportDone = absl::AnyInvocable<void(absl::StatusOr<ConversionReport>)>;
  void Take(ConversionOrder order, ReportDone done);
  // Empty unless this node leads it.
  ConversionProgress ProgressOf(BucketId source) const;

 private:
  Task<void> RunFlush(BucketId bucket, absl::AnyInvocable<void(absl::StatusOr<bool>)> done);
  Task<void> RunExchange(NumberExchange sides, absl::AnyInvocable<void(absl::Status)> done);
  Task<void> RunOrder(ConversionOrder order, ReportDone done);
  Task<ConversionReport> Report(Bucket bucket);
  // Null unless this node leads its conversion.
  const Bucket* ToConvert(const Ring& ring, BucketId source) const;
  Task<void> Lead(BucketId source);
  Task<void> EndIfLeft(BucketId source, uint64_t pause);

  SwapParts parts_;
  std::map<BucketId, ConversionProgress> leading_;
  std::set<uint64_t> watched_pauses_;
  TaskScope tasks_;  // last: its frames go before what they refer to
};

}  // namespace henge
