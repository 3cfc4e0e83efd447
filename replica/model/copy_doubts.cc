#include "replica/model/copy_doubts.h"

#include <utility>

namespace henge {

void CopyDoubts::Compared() {
  all_ = false;
  doubted_.clear();
  std::vector<PartitionId> awaited;
  awaited.reserve(waiters_.size());
  for (const auto& [partition, waiters] : waiters_) awaited.push_back(partition);
  for (PartitionId partition : awaited) Resume(partition);
}

void CopyDoubts::CaughtUp(PartitionId partition) {
  if (old_.erase(partition) == 0) return;
  doubted_.erase(partition);
  Resume(partition);
}

absl::Status CopyDoubts::CheckRoom(size_t bytes) const {
  if (waiting_ < kWaitingMax && waiting_bytes_ + bytes <= kWaitingBytesMax) return absl::OkStatus();
  return absl::UnavailableError(
      "this node checks whether its disk holds an old copy, and too many requests wait for that: retry");
}

void CopyDoubts::Await(PartitionId partition, size_t bytes, absl::AnyInvocable<void()> resume) {
  ++waiting_;
  waiting_bytes_ += bytes;
  waiters_[partition].push_back({bytes, std::move(resume)});
}

void CopyDoubts::Resume(PartitionId partition) {
  if (Has(partition)) return;
  auto entry = waiters_.extract(partition);
  if (entry.empty()) return;
  for (Waiter& waiter : entry.mapped()) {
    --waiting_;
    waiting_bytes_ -= waiter.bytes;
    waiter.resume();
  }
}

}  // namespace henge
