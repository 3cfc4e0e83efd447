#include "sequencer/typed/recall.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/status_macros.h"
#include "core/model/messages/ballots.h"

namespace henge {
namespace {

struct Recalled {
  size_t holders = 0;
  size_t answers = 0;
  // What each replica knows of the job. Only replicas whose logs reach back far enough are included.
  std::vector<JobTrace> traces;
  bool ran_alone = false;
  bool committed = false;  // True if `result` comes from a batch that is known to have reached a majority.
  std::optional<std::string> result;
  Term term;    // The term of the job's batch.
  Term former;  // The last term before the current one that may have served.
  std::vector<MemberId> takers;
  std::vector<MemberId> remembering;
  RingPtr ring;
  std::vector<RecordKey> in_doubt;
  KeyLoader::Witnesses witnesses;
  EntryReports entries;
  // Any job that was committed within this long before now would be known to a replica that has answered.
  Duration witnessed_for{0};
};

// Decodes one replica's reply. `last_index` is the index of the last batch that this sequencer had sent before the
// request.
absl::StatusOr<RecallReply> ReadRecallAnswer(const Tenure& tenure, const Votes::Answer& answer, uint64_t last_index,
                                             Recalled* recalled) {
  if (!tenure.uses_entries()) return RecallReply::Decode(answer.reply.object, tenure.partition());
  HENGE_ASSIGN_OR_RETURN(const EntryReport report, EntryReport::Decode(answer.reply.object));
  if (report.unbroken_until >= last_index) {
    // A replica of an earlier release may claim a time that it has forgotten. `remembers` excludes that time, but also
    // the time before any replica has left, which this replica may well know.
    const bool is_bounded = tenure.core.ring->state().level >= kLevelOfBoundedReports;
    const Duration witnessed = is_bounded ? report.unbroken_for : std::min(report.unbroken_for, answer.reply.remembers);
    recalled->witnessed_for = std::max(recalled->witnessed_for, witnessed);
  }
  EntryReports* const entries = &recalled->entries;
  entries->members.push_back(answer.member);
  entries->windows.push_back(report.window);
  entries->closed = std::max(entries->closed, report.closed);
  return RecallReply::Decode(report.recall, tenure.partition());
}

void NoteWitness(MemberId member, const RecallReply& reply, KeyLoader::Witnesses* witnesses) {
  witnesses->members.push_back(member);
  if (reply.cache_ballots.empty()) witnesses->of_caches.witnesses.push_back(member);
  for (size_t i = 0; i < reply.cache_ballots.size(); ++i) {
    if (reply.cache_ballots[i] == 0) continue;
    uint64_t& greatest = witnesses->of_caches.ballots[reply.in_doubt[i]];
    greatest = std::max(greatest, reply.cache_ballots[i]);
  }
}

Task<absl::StatusOr<Recalled>> Recall(KeyLoaderPtr loader, OpId job, MonotonicTime first_sent) {
  Tenure& tenure = loader->tenure();
  if (absl::Status holds = tenure.Check(); !holds.ok()) co_return holds;
  VoteRequest request = tenure.Vote(tenure.uses_entries() ? VoteKind::kReport : VoteKind::kRecall);
  if (!job.IsNone()) request.recall.push_back(job);
  const uint64_t last_index = tenure.entries.last().index;
  const Completion<Votes> round = VoteRound::Start(tenure.core, std::move(request), {.lingers = true});
  const Votes votes = co_await round;
  if (!votes.status.ok()) {
    tenure.End(votes.promised);
    co_return votes.status;
  }
  const MonotonicTime now = tenure.core.env.clock.Now();
  Recalled recalled{.holders = HoldersOf(*votes.ring, tenure.partition()).size(), .answers = votes.answers.size()};
  recalled.ring = votes.ring;
  recalled.witnesses.since = now;
  std::vector<uint64_t> roots;
  for (const Votes::Answer& answer : votes.answers) {
    const auto& [member, vote] = answer;
    absl::StatusOr<RecallReply> reply = ReadRecallAnswer(tenure, answer, last_index, &recalled);
    if (!reply.ok()) co_return reply.status();
    roots.push_back(reply->root);
    if (now - vote.remembers < first_sent) {
      recalled.traces.push_back(reply->trace);
      recalled.remembering.push_back(member);
    }
    recalled.former = std::max(recalled.former, reply->former);
    recalled.ran_alone = recalled.ran_alone || reply->trace == JobTrace::kRunAlone;
    recalled.committed = recalled.committed || reply->trace == JobTrace::kCommitted;
    // One holder may have evicted a long result that another still has.
    if (reply->trace >= JobTrace::kTaken && (!recalled.result.has_value() || !reply->result.empty())) {
      recalled.result = std::move(reply->result);
    }
    if (reply->trace == JobTrace::kTaken) {
      recalled.term = reply->term;
      recalled.takers.push_back(member);
    }
    if (!reply->in_doubt.empty()) NoteWitness(member, *reply, &recalled.witnesses);
    recalled.in_doubt.insert(recalled.in_doubt.end(), reply->in_doubt.begin(), reply->in_doubt.end());
  }
  loader->CompareRoots(votes, roots);
  std::vector<RecordKey>& keys = recalled.in_doubt;
  std::ranges::sort(keys);
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  co_return recalled;
}

// Returns whether every sequencer since the job ran has seen the job's batch. A sequencer that served without that
// batch may have given the same counter value or lock to another client.
bool HaveAllTermsSeen(const Recalled& recalled, const Tenure& tenure) {
  const auto are_quorum = [&](const std::vector<MemberId>& holders) {
    return IsQuorum(*recalled.ring, tenure.partition(), holders, holders);
  };
  const bool none_between = recalled.term.value() + 1 == tenure.term().value() ||
                            (are_quorum(recalled.remembering) && recalled.former <= recalled.term);
  return are_quorum(recalled.takers) ||
         (none_between && std::ranges::find_first_of(recalled.takers, tenure.settled_with) != recalled.takers.end());
}

}  // namespace

Task<absl::Status> SettleEarlierTerms(KeyLoaderPtr loader) {
  absl::StatusOr<Recalled> recalled = co_await Recall(loader, OpId(), MonotonicTime::min());
  if (!recalled.ok()) co_return recalled.status();
  if (loader->tenure().uses_entries()) {
    Task<absl::Status> opening = loader->tenure().entries.Open(std::move(recalled->entries));
    if (absl::Status opened = co_await opening; !opened.ok()) co_return opened;
  }
  loader->tenure().settled_with = recalled->witnesses.members;
  co_return co_await loader->Share(std::move(recalled->in_doubt), std::move(recalled->witnesses));
}

Task<absl::StatusOr<std::optional<std::string>>> RecallJob(KeyLoaderPtr loader, SequencedCallPtr call) {
  const BatchLog::Job* const known = loader->tenure().core.voter.batches().Find(call->write_id);
  if (known != nullptr && known->trace == JobTrace::kCommitted && !known->result.empty()) co_return known->result;
  if (loader->tenure().alone()) {
    co_return absl::UnknownError("an earlier attempt got no answer, and the owners that know of it are out of reach");
  }
  absl::StatusOr<Recalled> recalled =
      co_await Recall(loader, call->write_id, call->first_sent.value_or(MonotonicTime::min()));
  if (!recalled.ok()) co_return recalled.status();
  if (recalled->committed) co_return std::move(recalled->result);
  if (recalled->result.has_value()) {
    absl::Status shared = co_await loader->Share(std::move(recalled->in_doubt), std::move(recalled->witnesses));
    if (!shared.ok()) co_return shared;
    if (HaveAllTermsSeen(*recalled, loader->tenure())) co_return std::move(recalled->result);
    co_return absl::UnknownError("an earlier attempt has run, but later commands may have missed it: read the key");
  }
  std::vector<JobTrace>& traces = recalled->traces;
  const bool maybe_alone = call->maybe_alone || recalled->ran_alone;
  if (ShowsJobLost(traces, recalled->holders, maybe_alone)) co_return std::nullopt;
  // Only jobs that were replicated in numbered entries can be ruled out by `witnessed_for`. Caches, and owners that
  // serve without a majority, use no entries.
  const bool needed_entry = !maybe_alone && loader->tenure().core.voter.caches().Of(call->key.bucket) == nullptr;
  const MonotonicTime witnessed_since = loader->tenure().core.env.clock.Now() - recalled->witnessed_for;
  if (needed_entry && witnessed_since < call->first_sent.value_or(MonotonicTime::min())) co_return std::nullopt;
  traces.resize(traces.size() + recalled->holders - recalled->answers, JobTrace::kNone);
  // The client is told to retry if the missing answers could still prove that the earlier attempt had no effect. A
  // retry is pointless if that attempt may have run without a majority and an owner is disconnected, because the proof
  // then needs that owner.
  const SequencerCore& core = loader->tenure().core;
  const bool one_is_gone = std::ranges::any_of(HoldersOf(*core.ring, call->key.partition), [&core](MemberId holder) {
    return holder != core.self && !core.env.transport.IsConnected(holder);
  });
  if (!(maybe_alone && one_is_gone) && ShowsJobLost(traces, recalled->holders, maybe_alone)) {
    co_return absl::UnavailableError("an earlier attempt got no answer, and an owner that may know of it is silent");
  }
  co_return absl::UnknownError("an earlier attempt got no answer, and the owners can't tell whether it ran");
}

}  // namespace henge
