#include "storage/records/worker_pool.h"

#include <algorithm>
#include <utility>

namespace henge {

WorkerPool::WorkerPool(WorkerFactory& factory, const char* name, size_t size, const SharedHandler& handler)
    : places_(size) {
  for (Place& place : places_) {
    place.worker = factory.MakeWorker(name, [handler, &place](std::vector<std::unique_ptr<WorkItem>> items) {
      const size_t count = items.size();
      handler(std::move(items));
      place.open.fetch_sub(count, std::memory_order_relaxed);
    });
  }
}

void WorkerPool::Submit(std::unique_ptr<WorkItem> item) {
  Place& place =
      *std::ranges::min_element(places_, {}, [](const Place& one) { return one.open.load(std::memory_order_relaxed); });
  place.open.fetch_add(1, std::memory_order_relaxed);
  place.worker->Submit(std::move(item));
}

void WorkerPool::Stop() {
  for (Place& place : places_) place.worker->Stop();
}

}  // namespace henge
