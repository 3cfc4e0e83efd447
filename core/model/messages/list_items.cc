#include "core/model/messages/list_items.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/model/messages/ballots.h"
#include "core/model/ring/fence.h"
#include "core/model/ring/slot.h"

namespace henge {
namespace {

using std::chrono::microseconds;

// Bounds a time in an item to about 140 years, so that sums of such times don't overflow.
constexpr uint64_t kItemTimeUsMax = uint64_t{1} << 52;

// The flags of a job.
constexpr uint8_t kJobWrites = 1;
constexpr uint8_t kJobIsRetry = 2;
constexpr uint8_t kJobIsStrict = 4;
constexpr uint8_t kJobIsPatient = 8;
constexpr uint8_t kJobWaits = 16;
constexpr uint8_t kJobAsFallback = 32;
constexpr uint8_t kJobHasValidity = 64;
constexpr uint8_t kJobFlagsMax = 127;

// The flags of a vote's reply.
constexpr uint8_t kVoteGranted = 1;
constexpr uint8_t kVoterIsWhole = 2;
constexpr uint8_t kVoteFlagsMax = 3;

constexpr uint8_t FlagIf(bool is_set, uint8_t flag) { return is_set ? flag : 0; }

void WriteItemTime(microseconds time, ByteWriter* out) {
  out->Varint(std::min(static_cast<uint64_t>(std::max<int64_t>(time.count(), 0)), kItemTimeUsMax));
}
Duration ReadItemTime(ByteReader* in) { return microseconds(in->VarintUpTo(kItemTimeUsMax)); }
uint32_t ReadItemNumber(ByteReader* in) { return static_cast<uint32_t>(in->VarintUpTo(UINT32_MAX)); }

void WriteItemId(OpId id, ByteWriter* out) {
  out->Fixed64(id.high);
  out->Fixed64(id.low);
}
OpId ReadItemId(ByteReader* in) { return {in->Fixed64(), in->Fixed64()}; }

absl::Status BadItem(const char* what) {
  return absl::InvalidArgumentError(absl::StrCat("cannot parse the item of a list as ", what));
}

}  // namespace

absl::Status CheckVote(uint32_t kind, Term term, size_t recalled) {
  if (kind < static_cast<uint32_t>(VoteKind::kAsk) || kind > static_cast<uint32_t>(VoteKind::kList)) {
    return absl::InvalidArgumentError(absl::StrCat("bad peer call: a vote of kind ", kind));
  }
  const auto known = static_cast<VoteKind>(kind);
  const bool has_no_term = known == VoteKind::kAsk || known == VoteKind::kAlone;
  if (term > kTermMax || (known != VoteKind::kLoad && (term == Term()) != has_no_term)) {
    return absl::InvalidArgumentError(absl::StrCat("bad peer call: a vote of kind ", kind, " on term ", term.value()));
  }
  if (recalled <= kTurnCommandsMax) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("bad peer call: a vote that recalls ", recalled, " writes"));
}

void WriteVoteItem(const VoteRequest& vote, ByteWriter* out) {
  out->Byte(static_cast<uint8_t>(vote.kind));
  out->Varint(vote.term.value());
  out->Varint(vote.epoch.value());
  out->Varint(vote.era.value());
  out->Varint(vote.key.bucket.value());
  out->String(vote.key.key);
  out->Varint(vote.recall.size());
  for (const OpId& id : vote.recall) WriteItemId(id, out);
  out->Raw(vote.object);
}

absl::StatusOr<VoteRequest> ReadVoteItem(const ListItem& item) {
  ByteReader in(item.body);
  const uint8_t kind = in.Byte();
  VoteRequest vote;
  vote.term = Term(ReadItemNumber(&in));
  vote.epoch = LayoutEpoch(in.Varint());
  vote.era = Era(ReadItemNumber(&in));
  vote.key.partition = item.partition;
  vote.key.bucket = BucketId(ReadItemNumber(&in));
  vote.key.key = in.String();
  const size_t recalled = in.Count(sizeof(OpId));
  if (!in.ok() || PartitionOf(vote.key.key) != item.partition) return BadItem("a vote");
  HENGE_RETURN_IF_ERROR(CheckKeyIn(vote.key.bucket, vote.key.key));
  HENGE_RETURN_IF_ERROR(CheckVote(kind, vote.term, recalled));
  vote.kind = static_cast<VoteKind>(kind);
  for (size_t i = 0; i < recalled; ++i) vote.recall.push_back(ReadItemId(&in));
  if (in.remaining() > 0) vote.object = in.Raw(in.remaining());
  return vote;
}

void WriteVoteReply(const VoteReply& reply, ByteWriter* out) {
  out->Byte(FlagIf(reply.granted, kVoteGranted) | FlagIf(reply.whole, kVoterIsWhole));
  out->Varint(reply.promised.value());
  out->Varint(reply.process);
  out->Varint(reply.age_ms);
  WriteItemTime(std::chrono::floor<microseconds>(reply.remembers), out);
  out->Varint(reply.recalled.size());
  for (const RecentWrite& write : reply.recalled) {
    WriteItemId(write.id, out);
    out->Fixed64(write.reply.stored().first);
    out->Fixed64(static_cast<uint64_t>(write.reply.stored().second));
  }
  out->Raw(reply.object);
}

absl::StatusOr<VoteReply> ReadVoteReply(std::string_view bytes) {
  ByteReader in(bytes);
  const uint64_t flags = in.VarintUpTo(kVoteFlagsMax);
  VoteReply reply{.granted = (flags & kVoteGranted) != 0, .whole = (flags & kVoterIsWhole) != 0};
  reply.promised = Term(ReadItemNumber(&in));
  reply.process = in.Varint();
  reply.age_ms = in.Varint();
  reply.remembers = ReadItemTime(&in);
  for (size_t left = in.VarintUpTo(kTurnCommandsMax); left > 0; --left) {
    const OpId id = ReadItemId(&in);
    const KeptReply::Stored kept{in.Fixed64(), static_cast<int64_t>(in.Fixed64())};
    reply.recalled.push_back({id, KeptReply(kept), /*chosen=*/true});
  }
  if (!in.ok()) return absl::InternalError("cannot parse the message as the reply to a vote");
  if (in.remaining() > 0) reply.object = in.Raw(in.remaining());
  return reply;
}

void WriteJobItem(const SequencedRequest& job, const ForwardTerms& terms, ByteWriter* out) {
  const ClientRequest& request = job.request;
  const bool writes = IsMutation(request.op);
  out->Byte(FlagIf(writes, kJobWrites) | FlagIf(terms.retry, kJobIsRetry) |
            FlagIf(terms.mode == QuorumMode::kStrict, kJobIsStrict) | FlagIf(request.patient, kJobIsPatient) |
            FlagIf(request.wait, kJobWaits) | FlagIf(terms.as_fallback, kJobAsFallback) |
            FlagIf(terms.valid_until.has_value(), kJobHasValidity));
  out->String(request.bucket);
  out->String(request.key);
  WriteItemTime(std::chrono::ceil<microseconds>(terms.budget), out);
  if (writes) {
    WriteItemId(request.op_id, out);
    WriteItemTime(std::chrono::ceil<microseconds>(terms.retry_age), out);
  } else {
    out->Varint(job.readers);
  }
  job.job.Write(out);
}

absl::StatusOr<bool> ReadJobItem(const ListItem& item, std::optional<MonotonicTime> valid_until,
                                 SequencedRequest* job) {
  ByteReader in(item.body);
  const uint64_t flags = in.VarintUpTo(kJobFlagsMax);
  const auto has = [flags](uint8_t flag) { return (flags & flag) != 0; };
  ClientRequest& request = job->request;
  request.op = has(kJobWrites) ? ClientOp::kCommand : ClientOp::kQuery;
  request.retry = has(kJobIsRetry);
  request.consistency.mode = has(kJobIsStrict) ? QuorumMode::kStrict : QuorumMode::kSloppy;
  request.patient = has(kJobIsPatient);
  request.wait = has(kJobWaits);
  if (has(kJobHasValidity)) request.valid_until = valid_until;
  request.bucket = in.Raw(in.VarintUpTo(kBucketNameBytesMax));
  request.key = in.Raw(in.VarintUpTo(kKeyBytesMax));
  request.budget = ReadItemTime(&in);
  if (has(kJobWrites)) {
    request.op_id = ReadItemId(&in);
    request.retry_age = ReadItemTime(&in);
  } else {
    job->readers = ReadItemNumber(&in);
  }
  job->job.Read(&in);
  if (!in.AtEnd() || PartitionOf(request.key) != item.partition) return BadItem("a job");
  return has(kJobAsFallback);
}

void WriteJobReply(const SequencedReply& reply, ByteWriter* out) {
  WriteStatus(reply.status, out);
  out->Byte(static_cast<uint8_t>(reply.outcome));
  out->Varint(static_cast<uint64_t>(std::clamp<int64_t>(reply.retry_after_ms, 0, UINT32_MAX)));
  const ReplyFacts& facts = reply.facts;
  for (const uint32_t number : {facts.needed, facts.answered, facts.durable, facts.coordinator.value()}) {
    out->Varint(number);
  }
  if (reply.status.ok()) reply.result.Write(out);
}

absl::Status ReadJobReply(std::string_view bytes, SequencedReply* reply) {
  ByteReader in(bytes);
  reply->status = ReadStatus(&in);
  const uint64_t outcome = in.VarintUpTo(static_cast<uint64_t>(MutationOutcome::kUnknown));
  if (outcome < static_cast<uint64_t>(MutationOutcome::kApplied)) in.Fail();
  reply->outcome = static_cast<MutationOutcome>(outcome);
  reply->retry_after_ms = ReadItemNumber(&in);
  ReplyFacts& facts = reply->facts;
  facts.needed = ReadItemNumber(&in);
  facts.answered = ReadItemNumber(&in);
  facts.primaries = facts.durable = ReadItemNumber(&in);
  facts.coordinator = MemberId(ReadItemNumber(&in));
  if (reply->status.ok()) reply->result.Read(&in);
  return in.AtEnd() ? absl::OkStatus() : absl::InternalError("cannot parse the message as the reply to a job");
}

ForwardRequest ForwardOf(const SequencedRequest& request, const ForwardTerms& terms) {
  ForwardRequest forward{.request = request.request, .as_fallback = terms.as_fallback};
  ClientRequest& sent = forward.request;
  sent.retry = terms.retry;
  sent.consistency.mode = terms.mode;
  sent.budget = terms.budget;
  sent.retry_age = terms.retry_age;
  sent.valid_until = terms.valid_until;
  return forward;
}

}  // namespace henge
