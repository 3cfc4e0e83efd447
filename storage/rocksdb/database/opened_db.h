// The type of the out parameter of rocksdb::DB::Open and its relatives: a raw pointer before RocksDB 10, and a
// unique_ptr from then on.
#pragma once

#include <rocksdb/db.h>
#include <rocksdb/version.h>

#include <memory>
#include <utility>

namespace henge {

#if ROCKSDB_MAJOR >= 10
using OpenedDb = std::unique_ptr<rocksdb::DB>;
#else
using OpenedDb = rocksdb::DB*;
#endif

inline std::unique_ptr<rocksdb::DB> TakeOpened(OpenedDb* opened) {
  return std::unique_ptr<rocksdb::DB>(std::exchange(*opened, nullptr));
}

}  // namespace henge
