// Finds out whether a store would open, without a change to any file and without its lock. A node may be running on it.
//
// Blocks for as long as it takes to read the store's log. Any thread.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "storage/records/store_engine.h"

namespace henge {

// The metadata of a store, for reading only.
struct StoreNotes {
  StoreId store_id;  // none: the directory has no store yet
  // As MetaStore::ReadMeta. It keeps the store's log in memory for as long as it lives.
  std::function<absl::StatusOr<std::optional<std::string>>(std::string_view name)> read;
};

// The errors are those of OpenStoreEngine, except for the lock, the right to write, and free space.
absl::StatusOr<StoreNotes> InspectStore(const StoreOptions& options);
// The same for a node that runs on the store, and has no memory to spare for a second copy of the log.
absl::Status InspectStoreFiles(const StoreOptions& options);

}  // namespace henge
