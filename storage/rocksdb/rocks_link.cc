#include <rocksdb/db.h>
#include <rocksdb/utilities/checkpoint.h>

#include <memory>

#include "absl/strings/str_cat.h"
#include "storage/hints/store_link.h"
#include "storage/rocksdb/database/rocks_status.h"
#include "storage/rocksdb/rocks_engine.h"
#include "storage/rocksdb/rocks_hint_store.h"

namespace henge {

absl::Status LinkStore(StoreEngine& store, const std::string& folder) {
  auto* rocks = dynamic_cast<RocksEngine*>(&store);
  return rocks == nullptr ? absl::UnimplementedError("this store has no files") : rocks->Link(folder);
}

absl::Status LinkStore(HintStore& store, const std::string& folder) {
  auto* rocks = dynamic_cast<RocksHintStore*>(&store);
  return rocks == nullptr ? absl::UnimplementedError("this store has no files") : rocks->Link(folder);
}

absl::Status LinkRocksBase(RocksBase& base, const std::string& folder) {
  if (!base.sticky->ok()) return base.sticky->Get();
  const std::string doing = absl::StrCat("can't link the store to ", folder);
  rocksdb::Checkpoint* made = nullptr;
  rocksdb::Status status = rocksdb::Checkpoint::Create(base.db.get(), &made);
  const std::unique_ptr<rocksdb::Checkpoint> checkpoint(made);
  // Everything goes into tables first, so that the second store has next to no log.
  if (status.ok()) status = checkpoint->CreateCheckpoint(folder, /*log_size_for_flush=*/0);
  return FromRocks(status, doing);
}

}  // namespace henge
