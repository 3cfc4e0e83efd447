// Several workers behind one Submit, for work that waits for a disk. A disk serves many reads at once much faster than
// one after another. Internal to storage.
//
// Owned by one store. Thread-safe. Unlike a single worker it keeps no order among the items, and calls the handler on
// several workers at the same time.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <vector>

#include "core/runtime/batch_worker.h"

namespace henge {

class WorkerPool final : public BatchWorker {
 public:
  using SharedHandler = std::function<void(std::vector<std::unique_ptr<WorkItem>>)>;

  // `size` is at least 1.
  WorkerPool(WorkerFactory& factory, const char* name, size_t size, const SharedHandler& handler);

  // Gives `item` to the first of the workers with the fewest items. So a light load wakes one worker only.
  void Submit(std::unique_ptr<WorkItem> item) override;
  void Stop() override;

 private:
  struct Place {
    std::atomic<size_t> open{0};          // items that were submitted and not yet handled
    std::unique_ptr<BatchWorker> worker;  // ends before `open` does
  };

  std::vector<Place> places_;
};

}  // namespace henge
