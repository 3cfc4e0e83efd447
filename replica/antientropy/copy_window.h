// Limits the bytes in flight while one round of anti-entropy copies whole partitions from a peer, and chooses the size
// of the pages in which the records are fetched.
//
// Each page costs the peer a seek in every level of its store, so large partitions are fetched in a few large pages at
// a time. Small partitions mostly wait for a sync, so many are fetched at once. The window starts small and grows while
// pages arrive quickly, so that no page times out behind the others on a slow link. Clients' requests wait in the same
// queues as the pages, so the window shrinks when clients are slow. It shrinks only to a quarter, because load must not
// stop a copy.
//
// Owned by a Round, on its loop.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>

#include "core/base/check.h"
#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/runtime/task.h"

namespace henge {

class CopyWindow {
 public:
  // The window grows to at most `pages` times `page_bytes_min`. `timeout` is the timeout of one page's call.
  CopyWindow(size_t page_bytes_min, size_t pages, Duration timeout)
      : timeout_(timeout),
        page_bytes_min_(page_bytes_min),
        window_bytes_min_(page_bytes_min * std::min(pages, kFirstPages)),
        window_bytes_max_(page_bytes_min * pages),
        page_bytes_(page_bytes_min),
        window_bytes_(window_bytes_min_) {}

  // Waits for capacity in the window, and yields the size of the partition's next page. The lowest partition goes
  // first, so that the store gets its records nearly in order.
  Completion<size_t> Take(PartitionId partition) {
    Completion<size_t> granted = waiting_.emplace(partition, Completion<size_t>())->second;
    Grant();
    return granted;
  }

  // Gives back the bytes that Take() granted.
  void Return(size_t bytes) {
    HENGE_CHECK(bytes <= taken_bytes_);
    taken_bytes_ -= bytes;
    Grant();
  }

  // Resizes the window after a page. `bytes` is what Take() granted, and `took` is the time until the page arrived or
  // its call failed.
  void NoteTime(size_t bytes, Duration took, bool clients_are_slow) {
    fastest_ = std::min(fastest_, took);
    size_t goal = window_bytes_max_;
    if (clients_are_slow && took > fastest_ + kQueueTimeMax) goal /= kShareBesideClients;
    if (took * kQuickPagesPerTimeout > timeout_) goal = 0;
    const size_t step = std::clamp(goal, window_bytes_ - std::min(bytes, window_bytes_), window_bytes_ + bytes);
    window_bytes_ = std::max(step, window_bytes_min_);
    page_bytes_ = std::min(page_bytes_, PageBytesMax());
  }
  void NoteFullPage(size_t bytes) { page_bytes_ = std::clamp(2 * bytes, page_bytes_, PageBytesMax()); }
  void NoteOnlyPage(size_t bytes) {
    if (bytes < page_bytes_ / 4) page_bytes_ = std::max(page_bytes_min_, page_bytes_ / 2);
  }

 private:
  static constexpr size_t kLargePages = 8;
  static constexpr size_t kFirstPages = 4;
  static constexpr int kQuickPagesPerTimeout = 8;
  static constexpr Duration kQueueTimeMax = std::chrono::milliseconds(10);
  static constexpr size_t kShareBesideClients = 4;

  size_t PageBytesMax() const { return std::max(page_bytes_min_, window_bytes_ / kLargePages); }

  void Grant() {
    while (!waiting_.empty() && taken_bytes_ + page_bytes_ <= window_bytes_) {
      taken_bytes_ += page_bytes_;
      waiting_.extract(waiting_.begin()).mapped().Set(page_bytes_);
    }
  }

  const Duration timeout_;
  const size_t page_bytes_min_;
  const size_t window_bytes_min_;
  const size_t window_bytes_max_;
  size_t page_bytes_;
  size_t window_bytes_;
  size_t taken_bytes_ = 0;
  Duration fastest_ = Duration::max();
  std::multimap<PartitionId, Completion<size_t>> waiting_;
};

}  // namespace henge
