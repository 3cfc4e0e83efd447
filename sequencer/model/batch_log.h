// Remembers one shard's recent batches of writes, so that a retried job doesn't run twice. It keeps the results of the
// batches' jobs, and the keys of each term's last batch (T8).
//
// Used on the shard's loop; does no I/O. Its memory is bounded, and it reports since when it has forgotten nothing.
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
  // How long a job is remembered. This exceeds the default time for which the Redis port holds a job in an outage.
  static constexpr Duration kLife = std::chrono::seconds(90);
  // Results above kResultBytesMax count towards a separate bound, so that they evict no job. If such a result was
  // evicted, a retry learns only that its job has run.
  static constexpr size_t kResultBytesMax = size_t{64} << 10;
  static constexpr size_t kLongResultsBytesMax = size_t{64} << 20;

  struct Job {
    std::string result;
    // The tenure (unbroken period as sequencer) in which this shard has run the job, or 0 if it has not run the job.
    uint64_t tenure = 0;
    Term term;           // The term of the batch with which this shard has stored the job.
    uint32_t notes = 0;  // The number of times that the job appears in `order_`.
    JobTrace trace = JobTrace::kNone;
  };

  explicit BatchLog(MonotonicTime start, size_t bytes_max = kBytesMax) : bytes_max_(bytes_max), since_(start) {}

  void NoteRun(OpId id, JobTrace trace, uint64_t tenure, std::string result, MonotonicTime now);
  // Notes that the job's batch will never be sent.
  void NoteUnsent(OpId id);
  // Notes that this holder has stored `batch`. `keys` are the keys of the batch's records.
  void NoteTaken(PartitionId partition, Term term, RecordBatch batch, std::vector<RecordKey> keys, MonotonicTime now);
  // Notes the job results of a batch that a majority has.
  void NoteCommitted(std::vector<std::pair<OpId, std::string>> results, MonotonicTime now);

  // Returns the job, or null if nothing is known of it. The pointer is valid until the next change.
  const Job* Find(OpId id) const;
  // Returns the keys whose last write may not have reached a majority: those of the last batch of each term before
  // `term`. No earlier batch can be affected, because a batch is sent only once a majority has its predecessor.
  std::vector<RecordKey> InDoubt(PartitionId partition, Term term) const;
  // Returns, for each key of InDoubt(), the CacheBatch::ballot of the batch that wrote the key. The ballot is 0 if that
  // batch changed no cache.
  std::vector<uint64_t> CacheBallotsInDoubt(PartitionId partition, Term term) const;
  // Returns the time since which the log has forgotten nothing.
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
  std::deque<std::pair<OpId, MonotonicTime>> order_;  // The jobs, oldest first.
  std::deque<OpId> with_long_results_;                // The jobs with results above kResultBytesMax, oldest first.
  // Each partition's last batches, in ascending order of term.
  PartitionTable<absl::InlinedVector<LastBatch, 1>> last_;
};

// Returns whether a job that no witness has stored can never take effect, so that its retry may run. A witness is a
// holder that has promised the current term, and remembers back to the first attempt. `traces` has one element per
// witness. `maybe_alone` is true if an attempt was allowed to run without a term.
bool ShowsJobLost(std::span<const JobTrace> traces, size_t holders, bool maybe_alone);

}  // namespace henge
