// The bodies of the votes on typed keys (core/model/messages/vote_message.h), as plain values. All keys of a message
// lie in the vote's partition. docs/internals/FORMAT.md, "Typed keys", has the bytes.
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

// The keys of one kLoad.
inline constexpr size_t kLoadKeysMax = 128;

// kBatch and kAlone, and the body of an entry.
struct RecordBatch {
  uint64_t number = 0;  // within its term
  bool stores = false;  // a new value, so that the disk needs room
  std::vector<ScannedRecord> records = {};
  std::vector<std::pair<OpId, std::string>> results = {};  // of its jobs; empty: too large to keep (T8)
  CacheBatch caches = {};
  bool arrived = false;  // its records have come from another site, with heads before their pages (S31)

  std::string Encode() const;
  static absl::StatusOr<RecordBatch> Decode(std::string_view bytes, PartitionId partition);
};

struct LoadRequest {
  std::vector<RecordKey> keys = {};
  std::vector<uint64_t> digests = {};  // of the sequencer's own records

  std::string Encode() const;
  static absl::StatusOr<LoadRequest> Decode(std::string_view bytes, PartitionId partition);
};

struct LoadReply {
  uint64_t root = 0;  // of the partition's tree
  Era floor;          // before the records were read
  // Of the first keys, at least one. None: it has the digest. Empty: there is no record.
  std::vector<std::optional<std::string>> objects = {};

  std::string Encode() const;
  static absl::StatusOr<LoadReply> Decode(std::string_view bytes);
  static auto Fields(auto& m) {
    return field::List(field::Fixed(m.root), m.floor, field::UpTo(m.objects, kLoadKeysMax));
  }
  bool IsWellFormed() const { return !objects.empty(); }
};

// What a holder knows of a job. The numbers are those on the wire.
enum class JobTrace : uint8_t {
  kNone = 0,
  kRun = 1,        // as sequencer of a term; another holder may have taken the batch
  kRunAlone = 2,   // without a term
  kTaken = 3,      // it has stored the batch
  kCommitted = 4,  // it has applied the batch of an entry, so the job counts (T41)
  // Never sent: it has run the job for an entry. Once a later term is open, that is applied on a majority or nowhere.
  kRunPending = 5,
};

struct RecallReply {
  uint64_t root = 0;
  JobTrace trace = JobTrace::kNone;
  Term term = {};                        // with kTaken: of the batch
  Term former = {};                      // the last one before the caller's that has recalled anything here
  std::string result = {};               // with kTaken or kCommitted, as in RecordBatch
  std::vector<RecordKey> in_doubt = {};  // were written by batches that may lack a majority
  // From kLevelOfCacheGaps on, at a holder of caches: for each of those, the ballot of its batch's caches, or 0.
  std::vector<uint64_t> cache_ballots = {};

  std::string Encode() const;
  static absl::StatusOr<RecallReply> Decode(std::string_view bytes, PartitionId partition);
};

}  // namespace henge
