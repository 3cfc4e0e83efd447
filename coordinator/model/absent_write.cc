#include "coordinator/model/absent_write.h"

namespace henge {

bool MayWriteIfAbsent(const Object& record, const OpId& op_id, bool retry, int64_t now_ms) {
  if (record.HasLiveValue(now_ms) || record.retried().AttemptOf(op_id) > AttemptNumber()) return false;
  // The list only grows. If it still has room, an earlier attempt would have entered it.
  return !retry || record.retried().size() < kListedAbsentWritesMax;
}

// All numbers are one higher than the client's, because the number of a first attempt gets no entry.
AttemptNumber AttemptOfWriteIfAbsent(AttemptNumber usual, const RetriedWrites& known) {
  const bool stays_unlisted = usual == AttemptNumber() && known.size() >= kListedAbsentWritesMax;
  if (!stays_unlisted && usual.of_client < UINT32_MAX) ++usual.of_client;
  return usual;
}

absl::Status PresentError(bool in_doubt) {
  return absl::AbortedError(in_doubt ? "the key has a value, or has had one since an earlier attempt of this write, "
                                       "which may have been applied: read the key"
                                     : "the key has a value already: nothing was changed");
}

}  // namespace henge
