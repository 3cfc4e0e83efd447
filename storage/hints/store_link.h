// Makes a second store from an open one, for backups.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "storage/hints/hint_store.h"
#include "storage/records/store_engine.h"

namespace henge {

// Makes a store in `folder`, which must not exist, with everything that is durable now. If the folder is on the same
// disk, the tables are hard links, which is fast and needs no space. Blocks while the memtable is written as a table.
// Commits go on meanwhile. For any thread except that of a loop. UNIMPLEMENTED for a store that is not on a disk.
absl::Status LinkStore(StoreEngine& store, const std::string& folder);
absl::Status LinkStore(HintStore& store, const std::string& folder);

}  // namespace henge
