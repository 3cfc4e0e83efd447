// Reads ahead in many objects that are read by turns, each from its start to its end, and downloads each byte once.
//
// An object has at most one window: a range whose end has yet to be read. The windows of all objects fit into the cache
// together, so none displaces another. Ranges that were read stay for a while, since a seek reads its block again.
//
// Internal to storage. Owned by the file system of a backup's reader, on the worker of backups. Its calls block.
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
    size_t window_bytes = 0;  // of all windows together
    size_t windows = 1;       // how many objects are read by turns
    size_t spent_bytes = 0;   // of the ranges that were read
    // So many bytes at the ends of each object stay for good: RocksDB reads them whenever it opens the file again.
    size_t header_bytes = 0;
    size_t footer_bytes = 0;
  };
  RangeCache(ObjectStore& store, const Options& options);

  // Returns the number by which Read() knows the object.
  size_t Add(std::string key, uint64_t bytes);
  // Fills `out`, or less of it at the end of the object. Returns the number of bytes.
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
    std::list<Range> ranges;  // the one that was used last comes first
    size_t bytes = 0;
  };
  struct Source {
    std::string key;
    uint64_t bytes = 0;
    uint64_t tail = 0;      // all from here on has been downloaded, such as the index of a table
    uint64_t last_end = 0;  // of the last download
    size_t read_ahead = 0;
    std::map<uint64_t, RangeRef> ranges = {};  // by their ends; they don't overlap
    std::optional<RangeRef> window = {};
  };

  // Downloads a range that has the byte at `offset`, or learns that the object ends before it.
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
