// What one shard remembers of recent batches: the results of their jobs, and the keys of each term's last one (T8).
//
// A pure value of the shard's loop. It is bounded, and says how far back it is complete.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"
#include "core/base/partition_table.h"
#include "core/base/time.h"
#include "sequencer/model/batch_message.h"

namespace henge {

class BatchLog {
 public:
  static constexpr size_t kBytesMax = size_t{24} << 20;
  // Longer than the Redis port holds a job in an outage, by default.
  static constexpr Duration kLife = std::chrono::seconds(90);
  // Longer results have a bound of their own, so that they push no job out. If one has had to go, a retry learns only
  // that its job has run.
  static constexpr size_t kResultBytesMax = size_t{64} << 10;
  static constexpr size_t kLongResultsBytesMax = size_t{64} << 20;

  struct Job {
    std::string result;
    uint64_t tenure = 0;  // in which this shard has run it; 0: it has not
    Term term;            // of the batch that this shard has taken
    uint32_t notes = 0;   // its places in `order_`
    JobTrace trace = JobTrace::kNone;
  };

  explicit BatchLog(MonotonicTime start, size_t bytes_max = kBytesMax) : bytes_max_(bytes_max), since_(start) {}

  void NoteRun(OpId id, JobTrace trace, uint64_t tenure, std::string result, MonotonicTime now);
  // The batch of the job will never be sent.
  void NoteUnsent(OpId id);
  // `keys` are those of the batch's records.
  void NoteTaken(PartitionId partition, Term term, RecordBatch batch, std::vector<RecordKey> keys, MonotonicTime now);
  // The results of a batch that a majority has.
  void NoteCommitted(std::vector<std::pair<OpId, std::string>> results, MonotonicTime now);

  // Null if nothing is known. Valid until the next change.
  const Job* Find(OpId id) const;
  // The keys of the last batch of each term before `term`. A batch is sent only once a majority has the one before.
  std::vector<RecordKey> InDoubt(PartitionId partition, Term term) const;
  // Returns the ballot of the caches in the batch of each of those keys; 0 if it has changed no cache.
  std::vector<uint64_t> CacheBallotsInDoubt(PartitionId partition, Term term) const;
  // From this time on, nothing was forgotten.
  MonotonicTime complete_since() const { return since_; }

 private:
  struct LastBatch {
    Term term;
    uint64_t number = 0;
    uint64_t cache_ballot = 0;
    std::vector<RecordKey> keys;
    size_t bytes = 0;
    MonotonicTime noted;
  };

  Job& Note(OpId id, std::string result, MonotonicTime now);
  Job& NoteUnlessKnown(OpId id, std::string result, MonotonicTime now);
  void SetResult(Job& job, std::string result);
  void Trim(MonotonicTime now);

  const size_t bytes_max_;
  size_t job_bytes_ = 0;
  size_t key_bytes_ = 0;
  size_t long_bytes_ = 0;
  MonotonicTime since_;
  MonotonicTime swept_;
  absl::flat_hash_map<OpId, Job> jobs_;
  std::deque<std::pair<OpId, MonotonicTime>> order_;        // the oldest first
  std::deque<OpId> with_long_results_;                      // likewise
  PartitionTable<absl::InlinedVector<LastBatch, 1>> last_;  // ascending by term
};

// Whether a job that no witness has taken can never take effect, so that its retry may run. The witnesses are the
// holders that have promised the present term, and remember back to the first attempt; `traces` are theirs.
// `maybe_alone`: an attempt was allowed to run without a term.
bool ShowsJobLost(std::span<const JobTrace> traces, size_t holders, bool maybe_alone);

}  // namespace henge
