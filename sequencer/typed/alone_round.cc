#include "sequencer/typed/alone_round.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/model/messages/ballots.h"

namespace henge {
namespace {

using PeerAnswer = Completion<absl::StatusOr<PeerReply>>;

constexpr Duration kAloneCallTimeout = std::chrono::seconds(1);

size_t CopiesNeeded(const Ring& ring, PartitionId partition, const Bucket& bucket) {
  const size_t owners = ring.Owners(partition).size();
  return bucket.write_quorum == 0 ? owners / 2 + 1 : std::min<size_t>(bucket.write_quorum, owners);
}

bool IsInReach(const SequencerCore& core, MemberId member) {
  return member == core.self || !core.reach.IsSilent(member, PeerReach::kSilence, core.env.clock.Now());
}

absl::Status TooFewCopies(size_t needed, size_t copies) {
  return absl::UnavailableError(
      absl::StrCat("the bucket needs w = ", needed, " nodes, and ", copies, copies == 1 ? " is" : " are", " in reach"));
}

PeerAnswer CallPeer(SequencerCore* core, MemberId member, PeerRequest request, Duration timeout = kAloneCallTimeout) {
  PeerAnswer answer;
  const MonotonicTime sent = core->env.clock.Now();
  core->env.transport.Call(member, std::move(request), sent + timeout,
                           [core, member, sent, answer](absl::StatusOr<PeerReply> reply) mutable {
                             const bool late = absl::IsDeadlineExceeded(reply.status());
                             if (late) core->reach.NoteLate(member, sent, core->env.clock.Now());
                             if (reply.ok()) core->reach.NoteAnswer(member);
                             answer.Set(std::move(reply));
                           });
  return answer;
}

// Stores each record as a hint on `fallback`, and returns whether all succeeded. `batch` must outlive the task.
Task<bool> StoreHints(SequencerCore* core, MemberId fallback, HintRequest hint, const RecordBatch* batch) {
  std::vector<PeerAnswer> answers;
  answers.reserve(batch->records.size());
  for (const ScannedRecord& record : batch->records) {
    hint.key = record.key;
    hint.object = record.object;
    answers.push_back(CallPeer(core, fallback, hint));
  }
  for (const PeerAnswer& answer : answers) {
    const absl::StatusOr<PeerReply> stored = co_await answer;
    if (!stored.ok()) co_return false;
  }
  co_return true;
}

}  // namespace

void ProbeFallbacks(SequencerCore* core, PartitionId partition) {
  const ReadRequest probe{.key = PromiseKey(partition), .epoch = core->ring->Epoch(partition), .from_hints = true};
  for (const MemberId fallback : core->ring->Fallbacks(partition)) CallPeer(core, fallback, probe, PeerReach::kSilence);
}

absl::Status CheckCopiesInReach(const SequencerCore& core, PartitionId partition, const Bucket& bucket) {
  const size_t needed = CopiesNeeded(*core.ring, partition, bucket);
  size_t copies = 0;
  for (const Member& member : core.ring->state().members) {
    if (IsInReach(core, member.id) && ++copies >= needed) return absl::OkStatus();
  }
  return TooFewCopies(needed, copies);
}

Task<Votes> AskInReach(SequencerCore* core, VoteRequest request, std::vector<MemberId> also) {
  Votes votes{.ring = core->ring};
  std::vector<std::pair<MemberId, PeerAnswer>> asked = {{core->self, PeerAnswer()}};
  for (const MemberId holder : HoldersOf(*votes.ring, request.key.partition)) {
    if (holder == core->self || !(IsInReach(*core, holder) || std::ranges::count(also, holder) > 0)) continue;
    asked.emplace_back(holder, CallPeer(core, holder, request));
  }
  core->voter.Handle(core->self, std::move(request), MonotonicTime::max(),
                     [own = asked[0].second](absl::StatusOr<VoteReply> reply) mutable {
                       if (reply.ok()) {
                         own.Set(PeerReply(*std::move(reply)));
                       } else {
                         own.Set(reply.status());
                       }
                     });
  for (const auto& [member, answer] : asked) {
    absl::StatusOr<PeerReply> reply = co_await answer;
    if (reply.ok()) votes.answers.push_back({member, std::move(std::get<VoteReply>(*reply))});
    if (!reply.ok() && member == core->self) votes.status = absl::UnavailableError(reply.status().message());
  }
  co_return votes;
}

Task<absl::Status> WriteAlone(SequencerCore* core, VoteRequest request, RecordBatch batch, std::vector<MemberId> also) {
  if (batch.records.empty()) co_return absl::OkStatus();
  const RingPtr ring = core->ring;
  const PartitionId partition = request.key.partition;
  HintRequest hint{.epoch = request.epoch, .era = request.era};
  for (const ScannedRecord& record : batch.records) {
    const Bucket* const bucket = ring->state().FindBucket(ListedBucketOf(record.key.bucket));
    if (bucket != nullptr) hint.needed = std::max<uint32_t>(hint.needed, CopiesNeeded(*ring, partition, *bucket));
  }
  batch.results.clear();
  request.object = batch.Encode();
  const Votes votes = co_await AskInReach(core, std::move(request), std::move(also));
  if (!votes.status.ok()) co_return votes.status;
  size_t copies = votes.answers.size();
  std::vector<MemberId> missing = HoldersOf(*ring, partition);
  for (const Votes::Answer& answer : votes.answers) std::erase(missing, answer.member);
  const std::vector<MemberId> fallbacks = copies < hint.needed ? ring->Fallbacks(partition) : std::vector<MemberId>();
  for (size_t i = 0; i < fallbacks.size() && copies < hint.needed; ++i) {
    if (!IsInReach(*core, fallbacks[i])) continue;
    HENGE_CHECK(copies - votes.answers.size() < missing.size());
    hint.target = missing[copies - votes.answers.size()];
    const bool stored = co_await StoreHints(core, fallbacks[i], hint, &batch);
    if (stored) ++copies;
  }
  co_return copies >= hint.needed ? absl::OkStatus() : TooFewCopies(hint.needed, copies);
}

}  // namespace henge
