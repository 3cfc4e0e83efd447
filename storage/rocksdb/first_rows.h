// Finds the first keys of a range that lies in several sorted runs of a database. Internal to storage.
//
// The records of a partition have one run for each segment, and its hints one for each target. One iterator visits the
// runs in turn, since 256 iterators cost more to open than a page costs to read. It keeps the best keys so far. The
// first key that has dropped out of them bounds all further seeks, so most seeks load no value.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include <rocksdb/db.h>

#include "core/model/messages/record_range.h"

namespace henge {

struct FirstRows {
  struct Row {
    std::string key;  // in the database, with the prefix of its run
    std::string value;
  };

  rocksdb::Status status;
  std::vector<Row> rows;  // in the order of the range
  std::string last;       // the key of the last row, without that prefix
  bool done = false;      // the range has no further row
};

// `runs` has the prefix that stands before the keys of each run. The rows end at the range's limit, or once they have
// `bytes_max`. They include either all rows of a key or none. Blocks.
FirstRows ReadFirstRows(rocksdb::DB& db, std::span<const std::string> runs, const RecordRange& range, size_t bytes_max);

}  // namespace henge
