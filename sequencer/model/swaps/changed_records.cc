#include "sequencer/model/swaps/changed_records.h"

#include <algorithm>

#include "core/base/check.h"

namespace henge {
namespace {

constexpr size_t kChangesOfAnswer = 1024;

size_t MemoryOfChange(const RecordKey& key) { return 2 * (sizeof(key) + key.key.size()) + 4 * sizeof(void*); }

}  // namespace

void ChangedRecords::Note(const RecordKey& key) {
  if (has_overflowed_ || !unnamed_.insert(key).second) return;
  bytes_ += MemoryOfChange(changes_.emplace_back(key));
  if (bytes_ <= kChangedRecordBytesMax) return;
  has_overflowed_ = true;
  changes_.clear();
  unnamed_.clear();
}

absl::StatusOr<SwapAnswer> ChangedRecords::Name(uint64_t attempt, uint64_t taken) {
  if (attempt != attempt_) return absl::FailedPreconditionError("another attempt has begun");
  if (has_overflowed_) return absl::FailedPreconditionError("keys are written faster than they can be copied");
  for (; forgotten_ < taken && named_ > 0; ++forgotten_, --named_) {
    HENGE_CHECK(!changes_.empty());
    bytes_ -= MemoryOfChange(changes_.front());
    changes_.pop_front();
  }
  if (forgotten_ != taken) return absl::AbortedError("a later call has come first");
  for (; named_ < std::min(changes_.size(), kChangesOfAnswer); ++named_) unnamed_.erase(changes_[named_]);
  const auto end = changes_.begin() + static_cast<std::ptrdiff_t>(named_);
  return SwapAnswer{.changed = {changes_.begin(), end}, .left = changes_.size() - named_};
}

}  // namespace henge
