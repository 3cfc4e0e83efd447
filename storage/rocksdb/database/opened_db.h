// The result of rocksdb::DB::Open and its relatives. Older versions of RocksDB give a plain pointer, and newer ones
// only an owning one.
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
