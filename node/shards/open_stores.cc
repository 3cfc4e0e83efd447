#include "node/shards/open_stores.h"

#include <string>

#include "core/base/status_macros.h"

namespace henge {
namespace {

// Opens what is not open yet.
absl::Status OpenMissing(const StoreOptions& options, WorkerFactory& workers, Tracer& tracer,
                         const std::function<void(absl::Status)>& on_fatal, NodeStores* stores) {
  if (stores->engine == nullptr) {
    HENGE_ASSIGN_OR_RETURN(stores->engine, OpenStoreEngine(options, workers, tracer, on_fatal));
  }
  HENGE_ASSIGN_OR_RETURN(stores->hints, OpenHintStore(HintStoreOptions(options), workers, tracer, on_fatal));
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<NodeStores> OpenStores(const StoreOptions& options, WorkerFactory& workers, Tracer& tracer,
                                      const std::function<void(absl::Status)>& on_fatal,
                                      absl::FunctionRef<absl::Status()> wait) {
  NodeStores stores;
  for (bool told = false;; told = true) {
    const absl::Status opened = OpenMissing(options, workers, tracer, on_fatal, &stores);
    if (opened.ok()) return stores;
    if (!absl::IsResourceExhausted(opened)) return opened;
    if (!told) tracer.Event(Severity::kAlarm, "StartWaitsForSpace", {{"why", std::string(opened.message())}});
    HENGE_RETURN_IF_ERROR(wait());
    // The first store may fail while the second one waits.
    if (stores.engine != nullptr) HENGE_RETURN_IF_ERROR(stores.engine->health());
  }
}

}  // namespace henge
