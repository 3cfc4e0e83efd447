// The iterators of a database. Internal to storage.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include <rocksdb/db.h>
#include <rocksdb/iterator.h>
#include <rocksdb/options.h>
#include <rocksdb/sst_file_reader.h>

namespace henge {

// Makes every iterator of the project (scripts/checks/bans.py). `family` null is the default one.
//
// While RocksDB 7.8 looks for range deletions, it loses the error of a damaged first block of a table. The iterator
// then leaves out the rest of that level, and ends with OK. No store has range deletions, so none is looked for.
inline std::unique_ptr<rocksdb::Iterator> OpenIterator(rocksdb::DB& db, rocksdb::ReadOptions options = {},
                                                       rocksdb::ColumnFamilyHandle* family = nullptr) {
  options.ignore_range_deletions = true;
  return std::unique_ptr<rocksdb::Iterator>(
      db.NewIterator(options, family != nullptr ? family : db.DefaultColumnFamily()));
}

// The same for a single table.
inline std::unique_ptr<rocksdb::Iterator> OpenIterator(rocksdb::SstFileReader& table) {
  return std::unique_ptr<rocksdb::Iterator>(table.NewIterator(rocksdb::ReadOptions()));
}

// Reads the keys of a database up to a given one, past the cache.
class RangeReader {
 public:
  // Ends before the key `end`.
  RangeReader(rocksdb::DB& db, std::string end, const rocksdb::Snapshot* snapshot = nullptr)
      : db_(db), end_(std::move(end)), end_slice_(end_), snapshot_(snapshot) {
    Renew();
  }
  RangeReader(const RangeReader&) = delete;
  RangeReader& operator=(const RangeReader&) = delete;

  // Call this before a seek if the reader has met a damaged block. RocksDB's iterator may otherwise take an undamaged
  // block that it has read before for the damaged one.
  void Renew() {
    rocksdb::ReadOptions options;
    options.iterate_upper_bound = &end_slice_;
    options.fill_cache = false;
    options.snapshot = snapshot_;
    at_ = OpenIterator(db_, options);
  }

  rocksdb::Iterator* operator->() const { return at_.get(); }

 private:
  rocksdb::DB& db_;
  const std::string end_;
  const rocksdb::Slice end_slice_;
  const rocksdb::Snapshot* const snapshot_;
  std::unique_ptr<rocksdb::Iterator> at_;
};

// RocksDB's iterator stops at a damaged block, and doesn't say where that ends. Returns the next place behind `damaged`
// that is `readable`; the places lie `unit` apart. `readable` must be true for all places behind the last key. The
// steps grow until a place can be read, then shrink again. Otherwise they would lead far past the damage.
template <class Place, class Readable>
Place FindReadable(Place damaged, Place unit, Readable readable) {
  Place step = unit;
  for (; !readable(damaged + step); step *= 2) damaged += step;
  while (step > unit) {
    step /= 2;
    if (!readable(damaged + step)) damaged += step;
  }
  return damaged + step;
}

}  // namespace henge
