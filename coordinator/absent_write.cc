#include "coordinator/absent_write.h"

#include "core/base/status_macros.h"
#include "core/model/messages/key_commands.h"

namespace henge {

absl::Status MakeWriteIfAbsent(const CoordinatorCore& core, const CheckedRequest& checked, ClientRequest* request) {
  HENGE_RETURN_IF_ERROR(CheckFeature("a put only if the key is absent, in a versioned bucket,", kLevelOfTransactions,
                                     core.ring->state().level));
  if (!checked.overrules) {
    return absl::FailedPreconditionError(
        "a put only if the key is absent needs cluster version 0.7 at all sites that share the bucket: upgrade them");
  }
  HENGE_RETURN_IF_ERROR(CheckCommand(*request));
  if (!request->context.empty()) {
    return absl::InvalidArgumentError("the write has two conditions, absent and a context: leave one out");
  }
  request->if_unchanged = true;
  return absl::OkStatus();
}

bool MayWriteIfAbsent(const Object& record, const OpId& op_id, bool retry, int64_t now_ms) {
  if (record.HasLiveValue(now_ms) || record.retried().AttemptOf(op_id) > AttemptNumber()) return false;
  // The list only grows. If it still has room, an earlier attempt would have entered it.
  return !retry || record.retried().size() < kListedAbsentWritesMax;
}

// All numbers are one higher than the client's, because the number of a first attempt gets no entry.
AttemptNumber AttemptOfWriteIfAbsent(const ClientRequest& request, const RetriedWrites& known) {
  constexpr AttemptNumber kListedFirst{.of_client = 2};
  if (!request.retry) return known.size() < kListedAbsentWritesMax ? kListedFirst : AttemptNumber();
  AttemptNumber attempt = NumberOfAttempt(request, known.AttemptOf(request.op_id));
  if (attempt.of_client < UINT32_MAX) ++attempt.of_client;
  return attempt;
}

absl::Status PresentError(bool in_doubt) {
  return absl::AbortedError(in_doubt ? "the key has a value, or has had one since an earlier attempt of this write, "
                                       "which may have been applied: read the key"
                                     : "the key has a value already: nothing was changed");
}

}  // namespace henge
