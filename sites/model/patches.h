// Patches let a record cross a link without the bytes that the other site already has (S36; docs/internals/FORMAT.md,
// "Sites").
//
// The functions are pure. Both sites divide records into chunks at boundaries that depend only on the content, so a
// change shifts no other chunk. An outline lists the hashes of a record's chunks. A patch is a record in which hashes
// replace some chunks.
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
  uint64_t hash = 0;  // Covers the record's name as well as `bytes`. Never 0.
  std::string_view bytes;
};

uint64_t HashOfName(const SharedRecord& record);

// Divides the record's object into chunks of about `chunk_bytes` each. The chunks point into `record`.
std::vector<RecordChunk> ChunksOf(const SharedRecord& record, size_t chunk_bytes);

SharedRecord OutlineOf(const SharedRecord& record, std::span<const RecordChunk> chunks);

// Returns a patch with hashes in place of the `known` chunks, or the record itself if no chunk is known.
SharedRecord PatchOf(const SharedRecord& record, std::span<const RecordChunk> chunks,
                     const std::unordered_set<uint64_t>& known);

inline bool IsPatch(const SharedRecord& record) { return record.digest != 0; }

// An index of the chunks of some records that this site has.
class KnownChunks {
 public:
  // `records` must outlive the index.
  KnownChunks(std::span<const SharedRecord> records, size_t chunk_bytes);

  // Numbers the hashes of all `outlines` consecutively, and returns the numbers of the known hashes.
  std::vector<uint32_t> Find(std::span<const SharedRecord> outlines) const;
  // Returns the object from which `patch` was made. Returns nullopt if a chunk is missing, or if the result has the
  // wrong digest or exceeds `bytes_max`.
  std::optional<std::string> Rebuild(const SharedRecord& patch, size_t bytes_max) const;

 private:
  std::unordered_map<uint64_t, std::string_view> chunks_;
};

}  // namespace henge
