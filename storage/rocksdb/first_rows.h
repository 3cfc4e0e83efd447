// Finds the first keys of a range that lies in several sorted runs of a database. Internal to storage.
//
// A run is the rows with one key prefix. A partition's records form one run for each of its 256 segments, and its hints
// one run for each target node. A single iterator visits the runs in turn, because opening 256 iterators costs more
// than reading one page of results. The search keeps the earliest keys so far. Once the page is full, later seeks stop
// at the first key that didn't fit, so most seeks load no value.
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
    std::string key;  // The key in the database, including the prefix of its run.
    std::string value;
  };

  rocksdb::Status status;
  std::vector<Row> rows;  // Sorted in the direction of the range.
  std::string last;       // The key of the last row, without the prefix of its run.
  bool done = false;      // the range has no further row
};

// Reads the first rows of `range`, merged from all sorted runs. `runs` holds the key prefix of each run. The result
// ends at the range's limit, or once it has `bytes_max` bytes. If several runs have the same key, the result includes
// all of those rows or none. The call blocks.
FirstRows ReadFirstRows(rocksdb::DB& db, std::span<const std::string> runs, const RecordRange& range, size_t bytes_max);

}  // namespace henge
