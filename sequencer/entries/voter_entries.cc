// The part of the Voter that handles the log entries in which batches of writes are replicated. It reports its entries
// to a new sequencer, stores new entries, and applies their batches (T41 to T43).
#include <utility>

#include "core/model/messages/ballots.h"
#include "sequencer/terms/voter.h"

namespace henge {

// Refuses a request whose kind doesn't fit the cluster version. A sequencer that still acts on a version without log
// entries would overlook pending batches. Every majority includes a replica that knows the newer version, so this check
// stops such a sequencer.
absl::Status Voter::CheckLevelOf(VoteKind kind) const {
  const bool keeps_entries = ring_->state().level >= kLevelOfWholeBatches;
  if (kind == VoteKind::kRecall && keeps_entries) {
    return absl::AbortedError("the cluster version has risen: the sequencer must catch up first");
  }
  const bool needs_entries = kind == VoteKind::kReport || kind == VoteKind::kEntry || kind == VoteKind::kSettle;
  if (needs_entries && !keeps_entries) {
    return absl::AbortedError("the cluster version has risen: this node must catch up first");
  }
  return absl::OkStatus();
}

void Voter::Report(Vote&& vote) {
  const PartitionId partition = vote.request.key.partition;
  entries_.Load(partition, [this, vote = std::move(vote)](absl::Status loaded) mutable {
    if (!loaded.ok()) return vote.done(std::move(loaded));
    Recall(std::move(vote));
  });
}

void Voter::TakeEntry(Vote&& vote) {
  const BatchReplica::Place place = vote.place();
  absl::StatusOr<EntryMessage> message = EntryMessage::Decode(std::exchange(vote.request.object, {}));
  if (!message.ok()) return vote.done(message.status());
  if (TermOf(message->entry.header.ballot) != vote.request.term) {
    return vote.done(absl::InvalidArgumentError("an entry with the ballot of another term"));
  }
  absl::StatusOr<RecordBatch> for_caches = RecordBatch();
  if (!message->caches.empty()) for_caches = RecordBatch::Decode(message->caches, place.partition);
  if (!for_caches.ok()) return vote.done(for_caches.status());
  absl::StatusOr<Admission> admit = AdmissionOf(vote, *std::move(for_caches), {});
  if (!admit.ok()) return vote.done(admit.status());
  EntryHolder::Offer offer{*std::move(message), vote.from == place_.self, *std::move(admit)};
  entries_.Take(place, std::move(offer), [this, vote = std::move(vote)](absl::StatusOr<bool> complete) mutable {
    if (complete.ok() && !*complete) return AnswerWith(std::move(vote), std::string(kLacksPrevious));
    AnswerWrite(std::move(vote), complete.status());
  });
}

// Applies the batch even if the sender's term has ended, because a majority has stored the batch. A promise to a later
// term changes only the reply.
void Voter::Settle(Vote&& vote) {
  absl::StatusOr<EntryMessage> message = EntryMessage::Decode(std::exchange(vote.request.object, {}));
  if (!message.ok()) return vote.done(message.status());
  const BatchReplica::Place place = vote.place();
  entries_.Settle(place, *std::move(message), [this, vote = std::move(vote)](const absl::Status& stored) mutable {
    AnswerWrite(std::move(vote), stored);
  });
}

}  // namespace henge
