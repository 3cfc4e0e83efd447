// Lets a record cross a link without the bytes that the other site has already (S36; docs/internals/FORMAT.md,
// "Sites").
//
// Pure. Both sites divide records into chunks at places that depend on the bytes alone, so a change shifts no other
// chunk. An outline lists the hashes of a record's chunks. A patch has hashes in place of some chunks.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "sites/model/link_message.h"

namespace henge {

struct RecordChunk {
  uint64_t hash = 0;  // of the record's name, too; never 0
  std::string_view bytes;
};

uint64_t HashOfName(const SharedRecord& record);

// The chunks have about `chunk_bytes` each, and point into the record.
std::vector<RecordChunk> ChunksOf(const SharedRecord& record, size_t chunk_bytes);

SharedRecord OutlineOf(const SharedRecord& record, std::span<const RecordChunk> chunks);

// Returns the record itself if none of its chunks is `known`.
SharedRecord PatchOf(const SharedRecord& record, std::span<const RecordChunk> chunks,
                     const std::unordered_set<uint64_t>& known);

inline bool IsPatch(const SharedRecord& record) { return record.digest != 0; }

// The chunks of some records that a site has.
class KnownChunks {
 public:
  // The `records` outlive it.
  KnownChunks(std::span<const SharedRecord> records, size_t chunk_bytes);

  // Numbers the hashes of all `outlines` in a row, and returns the numbers of the known ones.
  std::vector<uint32_t> Find(std::span<const SharedRecord> outlines) const;
  // The object that `patch` was made of. None if a chunk is missing, or if the result is wrong or too large.
  std::optional<std::string> Rebuild(const SharedRecord& patch, size_t bytes_max) const;

 private:
  std::unordered_map<uint64_t, std::string_view> chunks_;
};

}  // namespace henge
