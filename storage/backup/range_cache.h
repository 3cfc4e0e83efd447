// A read-ahead cache for many objects that are read alternately, each from start to end. It downloads each byte once.
//
// An object has at most one window: a downloaded range that is not yet read to its end. All objects' windows fit into
// the cache together, so none evicts another. Ranges that were read stay for a while, because a seek reads its block
// again.
//
// Internal to storage. Owned by the file system of a backup's reader, on the backup worker. Its calls block.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <optional>
#include <span>
#include <string>

#include "absl/status/statusor.h"
#include "core/runtime/object_store.h"

namespace henge {

class RangeCache {
 public:
  struct Options {
    size_t window_bytes = 0;  // The capacity for the read-ahead ranges of all objects together.
    size_t windows = 1;       // How many objects are read alternately.
    size_t spent_bytes = 0;   // The capacity for ranges that were already read.
    // This many bytes at each object's start and end are never evicted: RocksDB reads them whenever it reopens the
    // file.
    size_t header_bytes = 0;
    size_t footer_bytes = 0;
  };
  RangeCache(ObjectStore& store, const Options& options);

  // Registers an object of `bytes` bytes. Returns the number to pass to Read().
  size_t Add(std::string key, uint64_t bytes);
  // Reads from `offset` into `out`. Returns the number of bytes read, which is short only at the end of the object.
  absl::StatusOr<size_t> Read(size_t number, uint64_t offset, std::span<char> out);

  size_t bytes_held() const { return ends_.bytes + windows_.bytes + spent_.bytes; }

 private:
  struct Source;
  struct Queue;
  struct Range {
    Source* source = nullptr;
    Queue* queue = nullptr;
    uint64_t offset = 0;
    std::string bytes;

    uint64_t end() const { return offset + bytes.size(); }
  };
  using RangeRef = std::list<Range>::iterator;
  struct Queue {
    std::list<Range> ranges;  // The most recently used range comes first.
    size_t bytes = 0;
  };
  struct Source {
    std::string key;
    uint64_t bytes = 0;
    uint64_t tail = 0;      // Everything from this offset on has been downloaded, such as a table's index.
    uint64_t last_end = 0;  // The offset at which the last download ended.
    size_t read_ahead = 0;
    std::map<uint64_t, RangeRef> ranges = {};  // Keyed by their end offsets. They don't overlap.
    std::optional<RangeRef> window = {};
  };

  // Downloads a range that includes the byte at `offset`. If the object ends before `offset`, records its true size in
  // `source` instead.
  absl::Status Fetch(Source& source, uint64_t offset, size_t bytes);
  absl::Status Download(Source& source, uint64_t begin, uint64_t end, Queue& queue);
  void MoveToFront(RangeRef range, Queue& queue);
  void Evict();

  ObjectStore& store_;
  const Options options_;
  const size_t read_ahead_max_;
  std::deque<Source> sources_;
  Queue ends_;
  Queue windows_;
  Queue spent_;
};

}  // namespace henge
