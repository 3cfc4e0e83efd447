// The part of the Voter for typed keys and caches. It serves the loading of keys, stores batches, and tells a new
// sequencer which batches of earlier terms may have missed a majority.
#include <algorithm>
#include <functional>
#include <memory>
#include <utility>

#include "core/base/status_macros.h"
#include "core/model/messages/ballots.h"
#include "core/model/ring/fence.h"
#include "sequencer/terms/voter.h"

namespace henge {
namespace {

// The size limit of the reply to a load. The record that crosses the limit is the last one included.
constexpr size_t kLoadReplyBytesMax = size_t{4} << 20;

}  // namespace

bool Voter::Follows(const Vote& vote) const {
  return vote.request.term == Term() || Promised(vote.request.key.partition) <= vote.request.term;
}

void Voter::AnswerWith(Vote&& vote, std::string body) {
  VoteReply reply = ReplyTo(vote, Follows(vote));
  reply.object = std::move(body);
  reply.remembers =
      env_.clock.Now() - std::max(batches_.complete_since(), partitions_[vote.request.key.partition].witness_left);
  vote.done(std::move(reply));
}

void Voter::Load(Vote&& vote) {
  const BatchReplica::Place place = vote.place();
  absl::StatusOr<LoadRequest> load = LoadRequest::Decode(vote.request.object, place.partition);
  if (!load.ok()) return vote.done(load.status());
  const Era floor = place_.reaping.eras.Of(place.partition).floor;
  auto answer = [this, floor, digests = std::move(load->digests),
                 vote = std::move(vote)](absl::StatusOr<std::vector<std::string>> objects) mutable {
    if (!objects.ok()) return vote.done(objects.status());
    LoadReply reply{.root = place_.batches.Root(vote.request.key.partition), .floor = floor};
    for (size_t i = 0, bytes = 0; i < objects->size() && bytes < kLoadReplyBytesMax; ++i) {
      std::optional<std::string>& sent = reply.objects.emplace_back();
      if (ObjectDigest((*objects)[i]) != digests[i]) bytes += sent.emplace(std::move((*objects)[i])).size();
    }
    AnswerWith(std::move(vote), reply.Encode());
  };
  place_.batches.ReadAll(place, std::move(load->keys), std::move(answer));
}

void Voter::AnswerWrite(Vote&& vote, const absl::Status& stored) {
  if (!stored.ok() && Follows(vote)) return vote.done(stored);
  VoteReply reply = ReplyTo(vote, Follows(vote));
  reply.object = caches_.TakeAnswer(vote.request.key.partition);
  vote.done(std::move(reply));
}

absl::StatusOr<Voter::Admission> Voter::AdmissionOf(const Vote& vote, RecordBatch batch, std::vector<RecordKey> keys) {
  const PartitionId partition = vote.request.key.partition;
  if (!batch.caches.writes.empty() && TermOf(batch.caches.ballot) != vote.request.term) {
    return absl::InvalidArgumentError("a batch with the ballot of another term");
  }
  HENGE_RETURN_IF_ERROR(caches_.CheckKnows(batch.caches));
  for (const CacheWrites& writes : batch.caches.writes) {
    for (const CacheChange& change : writes.changes) {
      if (change.is_new) keys.push_back({partition, writes.bucket, change.key});
    }
  }
  // The term is checked again at the moment of the write. Meanwhile a later sequencer may have heard that no replica
  // has this batch, and may have rerun its jobs, which would then take effect twice (T1).
  return Admission([this, partition, epoch = vote.request.epoch, whole = vote.whole, term = vote.request.term,
                    rest = std::move(batch), keys = std::move(keys)]() mutable {
    if (term == Term()) return absl::OkStatus();
    if (Promised(partition) > term) return absl::AbortedError("it follows another sequencer");
    caches_.Take(partition, rest.caches, whole && epoch == ring_->Epoch(partition));
    entries_.KeepMessages(std::move(rest.published), /*held_for=*/Duration{0});
    batches_.NoteTaken(partition, term, std::move(rest), std::move(keys), env_.clock.Now());
    return absl::OkStatus();
  });
}

void Voter::Take(Vote&& vote) {
  const BatchReplica::Place place = vote.place();
  absl::StatusOr<RecordBatch> batch = RecordBatch::Decode(std::exchange(vote.request.object, {}), place.partition);
  if (!batch.ok()) return vote.done(batch.status());
  const bool has_caches = !batch->caches.writes.empty();
  BatchReplica::Merges merges{
      .records = std::move(batch->records), .stores = batch->stores, .own = vote.from == place_.self, .urgent = true};
  std::vector<RecordKey> keys;
  keys.reserve(merges.records.size());
  for (const ScannedRecord& record : merges.records) keys.push_back(record.key);
  absl::StatusOr<Admission> admit = AdmissionOf(vote, *std::move(batch), std::move(keys));
  if (!admit.ok()) return vote.done(admit.status());
  merges.admit = *std::move(admit);
  if (merges.own) merges.written = std::bind_front(std::cref(entries_.loaded_keys().written), Term());
  auto answer = [this, vote = std::move(vote)](const absl::Status& stored) mutable {
    AnswerWrite(std::move(vote), stored);
  };
  if (!has_caches || !merges.records.empty())
    return place_.batches.MergeAll(place, std::move(merges), std::move(answer));
  const absl::Status fits = CheckEpoch(*ring_, place.partition, place.epoch);
  answer(fits.ok() ? merges.admit() : fits);
}

void Voter::Fetch(Vote&& vote) {
  absl::StatusOr<CacheKeys> asked = CacheKeys::Decode(vote.request.object, vote.request.key.partition);
  if (!asked.ok()) return vote.done(asked.status());
  CacheCopies reply;
  for (size_t i = 0, bytes = 0; i < asked->keys.size() && bytes < kLoadReplyBytesMax; ++i) {
    if (vote.from == place_.self) asked->keys[i].number = 0;
    bytes += reply.copies.emplace_back(caches_.CopyOf(asked->keys[i], vote.request.term)).item.size();
  }
  AnswerWith(std::move(vote), reply.Encode());
}

void Voter::FetchPages(Vote&& vote) {
  const absl::StatusOr<CachePageQuestion> question = CachePageQuestion::Decode(vote.request.object);
  if (!question.ok()) return vote.done(question.status());
  AnswerWith(std::move(vote), caches_.PagesOf(*question).Encode());
}

void Voter::Touch(Vote&& vote) {
  if (vote.from != place_.self) {
    const absl::StatusOr<CacheKeys> used = CacheKeys::Decode(vote.request.object, vote.request.key.partition);
    if (!used.ok()) return vote.done(used.status());
    caches_.Touch(*used);
  }
  Confirm(std::move(vote));
}

void Voter::Recall(Vote&& vote) {
  const BatchReplica::Place place = vote.place();
  Partition& known = partitions_[place.partition];
  if (vote.request.term > known.recalled) known.recalled_before = std::exchange(known.recalled, vote.request.term);
  RecallReply reply{.former = known.recalled_before, .in_doubt = batches_.InDoubt(place.partition, vote.request.term)};
  if (caches_.process() != 0 && ring_->state().level >= kLevelOfCacheGaps)
    reply.cache_ballots = batches_.CacheBallotsInDoubt(place.partition, vote.request.term);
  const BatchLog::Job* const job = vote.request.recall.empty() ? nullptr : batches_.Find(vote.request.recall[0]);
  if (job != nullptr && job->trace != JobTrace::kRunPending) {
    reply.trace = job->trace;
    reply.term = job->term;
    reply.result = job->result;
  }
  // The reply must wait until the batches in doubt (those that may lack a majority) are durable here. Reading their
  // last stored key achieves that: a read waits for its key's writes, and batches become durable in order.
  std::vector<RecordKey> last;
  for (auto key = reply.in_doubt.rbegin(); key != reply.in_doubt.rend() && last.empty(); ++key) {
    if (caches_.Of(key->bucket) == nullptr && !ring_->state().IsDropped(key->bucket, key->partition))
      last.push_back(*key);
  }
  auto answer = [this, reply = std::move(reply),
                 vote = std::move(vote)](const absl::StatusOr<std::vector<std::string>>& read) mutable {
    if (!read.ok()) return vote.done(read.status());
    const PartitionId partition = vote.request.key.partition;
    reply.root = place_.batches.Root(partition);
    if (vote.request.kind == VoteKind::kRecall) return AnswerWith(std::move(vote), reply.Encode());
    EntryReport report = entries_.Report(partition, reply.Encode());
    const MonotonicTime known_since = std::max(batches_.complete_since(), partitions_[partition].witness_lost);
    report.unbroken_for = std::min(report.unbroken_for, env_.clock.Now() - known_since);
    AnswerWith(std::move(vote), report.Encode());
  };
  place_.batches.ReadAll(place, std::move(last), std::move(answer));
}

}  // namespace henge
