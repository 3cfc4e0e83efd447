// The bodies of the votes on typed keys (core/model/messages/vote_message.h), as plain values. All keys of a message
// lie in the vote's partition. docs/internals/FORMAT.md, "Typed keys", describes the encoding.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/fields.h"
#include "core/model/messages/messages.h"
#include "sequencer/model/cache/cache_message.h"

namespace henge {

// The most keys in one kLoad.
inline constexpr size_t kLoadKeysMax = 128;

// The body of a kBatch, a kAlone or an entry.
struct RecordBatch {
  uint64_t number = 0;  // The batch's sequence number within its term.
  bool stores = false;  // True if the batch stores a new value, and so needs free disk space.
  std::vector<ScannedRecord> records = {};
  // The encoded result of each job, for retries (T8). A result is empty if it was too large to keep.
  std::vector<std::pair<OpId, std::string>> results = {};
  CacheBatch caches = {};
  bool arrived = false;  // True if the records come from another site, with heads before their pages (S31).

  std::string Encode() const;
  static absl::StatusOr<RecordBatch> Decode(std::string_view bytes, PartitionId partition);
};

struct LoadRequest {
  std::vector<RecordKey> keys = {};
  std::vector<uint64_t> digests = {};  // The digest of the sequencer's own record of each key.

  std::string Encode() const;
  static absl::StatusOr<LoadRequest> Decode(std::string_view bytes, PartitionId partition);
};

struct LoadReply {
  uint64_t root = 0;  // The holder's Merkle root of the partition.
  Era floor;          // The partition's floor before the records were read.
  // The records of the first keys, at least one. nullopt means that the record matches the request's digest. An empty
  // string means that there is no record.
  std::vector<std::optional<std::string>> objects = {};

  std::string Encode() const;
  static absl::StatusOr<LoadReply> Decode(std::string_view bytes);
  static auto Fields(auto& m) {
    return field::List(field::Fixed(m.root), m.floor, field::UpTo(m.objects, kLoadKeysMax));
  }
  bool IsWellFormed() const { return !objects.empty(); }
};

// What a holder knows of a job. The values are sent on the wire.
enum class JobTrace : uint8_t {
  kNone = 0,
  kRun = 1,        // it has run the job as a term's sequencer; another holder may have stored the batch
  kRunAlone = 2,   // it has run the job without a term
  kTaken = 3,      // it has stored the batch
  kCommitted = 4,  // it has applied the batch of an entry, so the job counts (T41)
  // The holder has run the job for an entry. Once a later term is open, that entry is applied on a majority or nowhere.
  // This value is never sent.
  kRunPending = 5,
};

struct RecallReply {
  uint64_t root = 0;
  JobTrace trace = JobTrace::kNone;
  Term term = {};                        // The term of the job's batch, if `trace` is kTaken.
  Term former = {};                      // The last term before the caller's that has sent a recall to this holder.
  std::string result = {};               // The job's result as in RecordBatch, if `trace` is kTaken or kCommitted.
  std::vector<RecordKey> in_doubt = {};  // The keys written by batches that may lack a majority.
  // For each key in `in_doubt`, the cache ballot of its batch, or 0. Only holders of caches set it, from
  // kLevelOfCacheGaps on.
  std::vector<uint64_t> cache_ballots = {};

  std::string Encode() const;
  static absl::StatusOr<RecallReply> Decode(std::string_view bytes, PartitionId partition);
};

}  // namespace henge
