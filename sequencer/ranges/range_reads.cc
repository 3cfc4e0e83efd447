#include "sequencer/ranges/range_reads.h"

#include <utility>
#include <vector>

#include "core/base/status_macros.h"
#include "sequencer/typed/alone_round.h"

namespace henge {
namespace {

using Pages = absl::StatusOr<std::vector<ScanReply>>;

Completion<Pages> ReadOwnPage(Tenure& tenure, const ListQuestion& question, MonotonicTime deadline) {
  SequencerCore& core = tenure.core;
  ScanRequest scan{.partition = tenure.partition(),
                   .epoch = core.ring->Epoch(tenure.partition()),
                   .cursor = {},
                   .bytes_max = question.bytes_max,
                   .era = core.reaping.eras.Now(tenure.partition()),
                   .range = question.keys};
  Completion<Pages> read;
  core.ask_replica(std::move(scan), deadline, [read](absl::StatusOr<PeerReply> reply) mutable {
    Pages pages = reply.ok() ? Pages(std::vector<ScanReply>()) : reply.status();
    if (reply.ok()) pages->push_back(std::get<ScanReply>(*std::move(reply)));
    read.Set(std::move(pages));
  });
  return read;
}

Pages TakeAnswers(KeyLoader& loader, const Votes& votes, BucketId bucket) {
  HENGE_RETURN_IF_ERROR(votes.status);
  std::vector<ScanReply> pages;
  std::vector<uint64_t> roots;
  for (const Votes::Answer& vote : votes.answers) {
    HENGE_ASSIGN_OR_RETURN(ListAnswer answer, ListAnswer::Decode(vote.reply.object));
    roots.push_back(answer.root);
    ScanReply& page = pages.emplace_back(ScanReply{.items = {}, .cursor = std::move(answer.last), .done = answer.done});
    page.items.reserve(answer.records.size());
    for (ListAnswer::Record& record : answer.records) {
      page.items.push_back({{loader.tenure().partition(), bucket, std::move(record.key)}, std::move(record.object)});
    }
  }
  // Equal roots spare later pages this round, even if no key is ever loaded.
  if (!loader.tenure().alone()) loader.CompareRoots(votes, roots);
  return pages;
}

Task<Pages> AskHolders(KeyLoaderPtr loader, const ListQuestion* question) {
  Tenure& tenure = loader->tenure();
  ++tenure.core.metrics.pages_shared;
  tenure.core.env.tracer.Event(Severity::kDebug, "RangeFromMajority", {});
  VoteRequest request = tenure.Vote(VoteKind::kList, question->Encode());
  Votes votes;
  if (tenure.alone()) {
    votes = co_await AskInReach(&tenure.core, std::move(request), tenure.rejoined);
  } else {
    const Completion<Votes> round = VoteRound::Start(tenure.core, std::move(request));
    votes = co_await round;
  }
  if (!votes.status.ok()) tenure.End(votes.promised);
  co_return TakeAnswers(*loader, votes, question->keys.bucket);
}

}  // namespace

Task<absl::StatusOr<MergedRange>> ReadStoredRange(KeyLoaderPtr loader, ListQuestion question, MonotonicTime deadline) {
  Tenure& tenure = loader->tenure();
  if (absl::Status holds = tenure.Check(); !holds.ok()) co_return holds;
  Pages pages;
  if (loader->caught_up()) {
    ++tenure.core.metrics.pages_local;
    const Completion<Pages> own = ReadOwnPage(tenure, question, deadline);
    pages = co_await own;
  } else {
    pages = co_await AskHolders(loader, &question);
  }
  if (!pages.ok()) co_return pages.status();
  co_return MergeRangePages(*std::move(pages), question.keys, ConflictPolicy::kSiblings);
}

}  // namespace henge
