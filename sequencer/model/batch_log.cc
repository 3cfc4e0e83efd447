#include "sequencer/model/batch_log.h"

#include <algorithm>

#include "core/base/check.h"

namespace henge {
namespace {

// The estimated memory of one job's entries in `jobs_` and `order_`. It allows for the hash table being half empty.
constexpr size_t kLoggedJobBytes = 128;

}  // namespace

void BatchLog::SetResult(Job& job, std::string result) {
  const auto count_of = [this](const std::string& one) {
    return one.size() > kResultBytesMax ? &long_bytes_ : &job_bytes_;
  };
  *count_of(job.result) -= job.result.size();
  *count_of(result) += result.size();
  job.result.swap(result);
}

BatchLog::Job& BatchLog::NoteUnlessKnown(OpId id, std::string result, MonotonicTime now) {
  const auto known = jobs_.find(id);
  if (known != jobs_.end() && known->second.result == result) return known->second;
  return Note(id, std::move(result), now);
}

BatchLog::Job& BatchLog::Note(OpId id, std::string result, MonotonicTime now) {
  Job& job = jobs_[id];
  job_bytes_ += kLoggedJobBytes;
  if (result.size() > kResultBytesMax) with_long_results_.push_back(id);
  SetResult(job, std::move(result));
  ++job.notes;
  order_.emplace_back(id, now);
  return job;
}

void BatchLog::NoteRun(OpId id, JobTrace trace, uint64_t tenure, std::string result, MonotonicTime now) {
  Trim(now);
  Job& job = Note(id, std::move(result), now);
  job.trace = trace;
  job.tenure = tenure;
}

void BatchLog::NoteUnsent(OpId id) {
  const auto found = jobs_.find(id);
  if (found == jobs_.end()) return;
  JobTrace& trace = found->second.trace;
  if (trace != JobTrace::kTaken && trace != JobTrace::kCommitted) trace = JobTrace::kNone;
}

void BatchLog::NoteCommitted(std::vector<std::pair<OpId, std::string>> results, MonotonicTime now) {
  Trim(now);
  for (auto& [id, result] : results) NoteUnlessKnown(id, std::move(result), now).trace = JobTrace::kCommitted;
}

void BatchLog::NoteTaken(PartitionId partition, Term term, RecordBatch batch, std::vector<RecordKey> keys,
                         MonotonicTime now) {
  Trim(now);
  for (auto& [id, result] : batch.results) {
    Job& job = NoteUnlessKnown(id, std::move(result), now);
    job.trace = JobTrace::kTaken;
    job.term = term;
  }
  auto& of_terms = last_[partition];
  auto* const place = std::ranges::lower_bound(of_terms, term, {}, &LastBatch::term);
  LastBatch& last = place != of_terms.end() && place->term == term ? *place : *of_terms.insert(place, LastBatch());
  if (batch.number < last.number) return;
  key_bytes_ -= last.bytes;
  last = {
      .term = term, .number = batch.number, .cache_ballot = batch.caches.ballot, .keys = std::move(keys), .noted = now};
  for (const RecordKey& key : last.keys) last.bytes += sizeof(key) + key.key.size();
  key_bytes_ += last.bytes;
}

// Evicts old jobs and batches. A job is never remembered for longer than the keys of its batch.
void BatchLog::Trim(MonotonicTime now) {
  const MonotonicTime over = key_bytes_ > bytes_max_ ? now : now - kLife;
  while (!order_.empty() && (job_bytes_ > bytes_max_ || order_.front().second <= over)) {
    const auto oldest = jobs_.find(order_.front().first);
    HENGE_CHECK(oldest != jobs_.end() && oldest->second.notes > 0);
    since_ = std::max(since_, order_.front().second);
    order_.pop_front();
    job_bytes_ -= kLoggedJobBytes;
    if (--oldest->second.notes > 0) continue;
    SetResult(oldest->second, "");
    jobs_.erase(oldest);
  }
  for (; !with_long_results_.empty(); with_long_results_.pop_front()) {
    const auto oldest = jobs_.find(with_long_results_.front());
    if (oldest == jobs_.end()) continue;
    if (long_bytes_ <= kLongResultsBytesMax) break;
    SetResult(oldest->second, "");
  }
  if (swept_ > over) return;
  swept_ = now;
  for (uint16_t partition = 0; partition < kPartitionCount; ++partition) {
    auto* const of_terms = last_.Find(PartitionId(partition));
    if (of_terms == nullptr) continue;
    for (auto* last = of_terms->begin(); last != of_terms->end();) {
      const bool goes = last->noted <= over;
      if (goes) key_bytes_ -= last->bytes;
      last = goes ? of_terms->erase(last) : std::next(last);
    }
  }
}

const BatchLog::Job* BatchLog::Find(OpId id) const {
  const auto found = jobs_.find(id);
  return found == jobs_.end() || found->second.trace == JobTrace::kNone ? nullptr : &found->second;
}

std::vector<RecordKey> BatchLog::InDoubt(PartitionId partition, Term term) const {
  std::vector<RecordKey> keys;
  const auto* const of_terms = last_.Find(partition);
  if (of_terms == nullptr) return keys;
  for (const LastBatch& last : *of_terms) {
    if (last.term < term) keys.insert(keys.end(), last.keys.begin(), last.keys.end());
  }
  return keys;
}

std::vector<uint64_t> BatchLog::CacheBallotsInDoubt(PartitionId partition, Term term) const {
  std::vector<uint64_t> ballots;
  const auto* const of_terms = last_.Find(partition);
  if (of_terms == nullptr) return ballots;
  for (const LastBatch& last : *of_terms) {
    if (last.term < term) ballots.insert(ballots.end(), last.keys.size(), last.cache_ballot);
  }
  return ballots;
}

// This is correct only because the sequencer stores a batch after another holder has stored it. So any batch that is on
// a disk is known to at least two holders, and one of them is among all holders but one (T30).
bool ShowsJobLost(std::span<const JobTrace> traces, size_t holders, bool maybe_alone) {
  if (traces.empty()) return false;
  const JobTrace most = std::ranges::max(traces);
  if (traces.size() == holders) return most <= JobTrace::kRun;
  return traces.size() + 1 == holders && most == JobTrace::kNone && !maybe_alone;
}

}  // namespace henge
