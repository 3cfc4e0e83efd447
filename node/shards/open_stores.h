// Opens the stores of a node when its process starts.
//
// A full disk is no reason to end: the node waits until there is space.
#pragma once

#include <functional>
#include <memory>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/time.h"
#include "core/runtime/batch_worker.h"
#include "core/runtime/tracer.h"
#include "storage/hints/hint_store.h"
#include "storage/records/store_engine.h"

namespace henge {

// How long to wait between two attempts. Each one reads the log.
inline constexpr Duration kSpaceCheckPause = std::chrono::seconds(2);
// The state of the node meanwhile, for people.
inline constexpr char kWaitsForSpace[] = "waiting for free space on its disk";

struct NodeStores {
  std::unique_ptr<StoreEngine> engine;
  std::unique_ptr<HintStore> hints;
};

// `options` are those of the records' store. While the disk has no space, `wait` runs before each further attempt; an
// error of it is returned. The other errors are those of OpenStoreEngine and OpenHintStore, and so is `on_fatal`.
absl::StatusOr<NodeStores> OpenStores(const StoreOptions& options, WorkerFactory& workers, Tracer& tracer,
                                      const std::function<void(absl::Status)>& on_fatal,
                                      absl::FunctionRef<absl::Status()> wait);

}  // namespace henge
