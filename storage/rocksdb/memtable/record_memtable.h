// The memtable of the records: a BucketedSkipList behind RocksDB's interface for memtables. Internal to storage.
//
// RocksDB's own skip list took a seventh of a node's time under puts. Its hashed memtables sort all entries for each
// iterator, which scans and anti-entropy can't afford. The formats on the disk don't depend on the memtable.
#pragma once

#include <cstddef>
#include <memory>

namespace rocksdb {
class MemTableRepFactory;
}  // namespace rocksdb

namespace henge {

// For a column family of storage keys (key_format.h), in the order of their bytes, with one writer at a time. Each
// memtable spends at most a sixteenth of `write_buffer_bytes` on its buckets. With a version of RocksDB that
// cmake/HengeInternals.cmake doesn't list, the memtables are RocksDB's own.
std::shared_ptr<rocksdb::MemTableRepFactory> MakeRecordMemtables(size_t write_buffer_bytes);

}  // namespace henge
