// The part of the Voter that lists the records of a range, for a sequencer whose own replica may lack some (T69).
#include <utility>

#include "sequencer/model/range_page.h"
#include "sequencer/terms/voter.h"

namespace henge {

void Voter::List(Vote&& vote) {
  absl::StatusOr<ListQuestion> question = ListQuestion::Decode(vote.request.object);
  if (!question.ok()) return vote.done(question.status());
  // A recovering replica answers too. Its vote says that it isn't whole, so it fills no quorum (T9).
  ScanRequest scan{.partition = vote.request.key.partition,
                   .epoch = vote.request.epoch,
                   .cursor = {},
                   .bytes_max = question->bytes_max,
                   .for_exchange = true,
                   .era = vote.request.era,
                   .range = std::move(question->keys)};
  const MonotonicTime deadline = vote.deadline;
  place_.ask_replica(std::move(scan), deadline, [this, vote = std::move(vote)](absl::StatusOr<PeerReply> read) mutable {
    if (!read.ok()) return vote.done(read.status());
    auto& page = std::get<ScanReply>(*read);
    ListAnswer answer{
        .root = place_.batches.Root(vote.request.key.partition), .last = std::move(page.cursor), .done = page.done};
    answer.records.reserve(page.items.size());
    for (ScannedRecord& item : page.items) answer.records.push_back({std::move(item.key.key), std::move(item.object)});
    AnswerWith(std::move(vote), answer.Encode());
  });
}

}  // namespace henge
