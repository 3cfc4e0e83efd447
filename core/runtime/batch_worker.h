// The seam to blocking work: a worker (a thread, or a simulated one) that takes all items gathered so far as one batch.
//
// Group commit follows from this: while the worker syncs one batch, the next one gathers.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "absl/functional/any_invocable.h"

namespace henge {

// One piece of work. The owner of the worker's handler derives its own items from it.
class WorkItem {
 public:
  virtual ~WorkItem() = default;

  // The number of requests that wait for this item. After a batch that many requests waited for, the worker may let the
  // next one grow for a moment. It never does if all items say 0.
  uint32_t waiting = 0;
  // True if no batch may wait with this item in it, because nothing further comes until the item is done.
  bool urgent = false;
};

class BatchWorker {
 public:
  using Handler = absl::AnyInvocable<void(std::vector<std::unique_ptr<WorkItem>>)>;

  virtual ~BatchWorker() = default;

  // Hands `item` over; the handler gets all items submitted since its last call, in order of submission. Any thread.
  virtual void Submit(std::unique_ptr<WorkItem> item) = 0;
  // Waits until every item submitted so far has been handled, then stops; later items are destroyed unhandled.
  // Not from the handler itself.
  virtual void Stop() = 0;
};

// Makes workers. `handler` runs on the worker, one call at a time.
class WorkerFactory {
 public:
  virtual ~WorkerFactory() = default;
  virtual std::unique_ptr<BatchWorker> MakeWorker(const char* name, BatchWorker::Handler handler) = 0;
  // Returns a factory for work that no client waits for. Its workers get less of a busy processor than the others.
  virtual WorkerFactory& background() { return *this; }
};

}  // namespace henge
