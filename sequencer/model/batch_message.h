// The bodies of the messages that a sequencer of typed keys exchanges with a partition's holders
// (core/model/messages/vote_message.h). All keys of a message lie in one partition. docs/internals/FORMAT.md, "Typed
// keys", describes the encoding.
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
#include "core/model/messages/message_run.h"
#include "core/model/messages/messages.h"
#include "sequencer/model/cache/cache_message.h"

namespace henge {

// The maximum number of keys that one kLoad request may ask a holder for.
inline constexpr size_t kLoadKeysMax = 128;

// The records that a sequencer replicates together. This is the body of a kBatch or kAlone request, or of an Entry.
struct RecordBatch {
  uint64_t number = 0;  // The batch's sequence number within its term.
  bool stores = false;  // True if the batch stores a new value, and so needs free disk space.
  std::vector<ScannedRecord> records = {};
  // The encoded result of each job, for retries (T8). A result is empty if it was too large to keep.
  std::vector<std::pair<OpId, std::string>> results = {};
  CacheBatch caches = {};
  // True if the records come from another site. Each key's main record then precedes the key's pages (S31).
  bool arrived = false;
  // What the batch's jobs have published (T65). It has no messages below kLevelOfKeptMessages.
  MessageRun published = {};

  bool HasContent() const {
    return !records.empty() || !results.empty() || !caches.writes.empty() || !published.messages.empty();
  }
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
  // The oldest era (round of tombstone collection) that the holder accepted for the partition before it read the
  // records.
  Era floor;
  // The records for a prefix of the requested keys, at least one. nullopt means that the record matches the request's
  // digest. An empty string means that there is no record.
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
  kRun = 1,       // The holder ran the job as the elected sequencer. Another holder may have stored the batch.
  kRunAlone = 2,  // The holder ran the job without a majority.
  kTaken = 3,     // The holder has stored the job's batch.
  // The holder has applied the job's batch after a majority stored it, so the job has taken effect (T41).
  kCommitted = 4,
  // The holder ran the job as the sequencer, in a batch that is applied only once a majority has stored it. By the time
  // a later term serves, that batch is applied either on a majority or nowhere. This value is never sent.
  kRunPending = 5,
};

struct RecallReply {
  uint64_t root = 0;
  JobTrace trace = JobTrace::kNone;
  Term term = {};  // The term of the job's batch, if `trace` is kTaken.
  // The last term before the caller's whose sequencer has asked this holder about earlier jobs and batches.
  Term former = {};
  std::string result = {};               // The job's result as in RecordBatch, if `trace` is kTaken or kCommitted.
  std::vector<RecordKey> in_doubt = {};  // The keys written by batches that may lack a majority.
  // For each key in `in_doubt`, the CacheBatch::ballot of the batch that wrote it, or 0. Only holders of caches set
  // this, and only from release level kLevelOfCacheGaps on.
  std::vector<uint64_t> cache_ballots = {};

  std::string Encode() const;
  static absl::StatusOr<RecallReply> Decode(std::string_view bytes, PartitionId partition);
};

}  // namespace henge
