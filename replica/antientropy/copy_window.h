// Bounds the bytes that the copies of one round have in flight, and sizes their pages.
//
// Each page costs the peer a seek in every level of its store. So large partitions come in a few large pages at a
// time. Small ones mostly wait for a sync, so many of them come at once.
//
// Owned by a Round, on its loop.
#pragma once

#include <algorithm>
#include <cstddef>
#include <map>

#include "core/base/ids.h"
#include "core/runtime/task.h"

namespace henge {

class CopyWindow {
 public:
  // It has room for `pages` of the least size.
  CopyWindow(size_t page_bytes_min, size_t pages)
      : page_bytes_min_(page_bytes_min),
        page_bytes_max_(page_bytes_min * std::max<size_t>(1, pages / kLargePages)),
        page_bytes_(page_bytes_min),
        free_bytes_(page_bytes_min * pages) {}

  // The size of the partition's next page, once there is room. The lowest partition goes first, so that the store
  // gets its records nearly in order.
  Completion<size_t> Take(PartitionId partition) {
    Completion<size_t> granted = waiting_.emplace(partition, Completion<size_t>())->second;
    Grant();
    return granted;
  }

  void Return(size_t bytes) {
    free_bytes_ += bytes;
    Grant();
  }

  void NoteFullPage(size_t bytes) { page_bytes_ = std::clamp(2 * bytes, page_bytes_, page_bytes_max_); }
  void NoteOnlyPage(size_t bytes) {
    if (bytes < page_bytes_ / 4) page_bytes_ = std::max(page_bytes_min_, page_bytes_ / 2);
  }

 private:
  static constexpr size_t kLargePages = 8;

  void Grant() {
    while (!waiting_.empty() && free_bytes_ >= page_bytes_) {
      free_bytes_ -= page_bytes_;
      waiting_.extract(waiting_.begin()).mapped().Set(page_bytes_);
    }
  }

  const size_t page_bytes_min_;
  const size_t page_bytes_max_;
  size_t page_bytes_;
  size_t free_bytes_;
  std::multimap<PartitionId, Completion<size_t>> waiting_;
};

}  // namespace henge
