#include "membership/model/agreement/survivor_message.h"

#include "absl/status/status.h"
#include "core/base/byte_codec.h"
#include "core/base/message_version.h"
#include "core/base/status_macros.h"
#include "membership/model/agreement/ballot_codec.h"
#include "membership/model/agreement/state_parts_codec.h"

namespace henge {
namespace {

void WriteVote(const PaxosVote& vote, ByteWriter* out) {
  WriteBallot(vote.ballot, out);
  out->String(vote.value);
}

// Fails for a value without a ballot, and for a ballot without a value.
PaxosVote ReadVote(ByteReader* in) {
  PaxosVote vote;
  vote.ballot = ReadBallot(in);
  vote.value = ReadStateValue(in);
  if (vote.value.empty() != vote.ballot.IsNone()) in->Fail();
  return vote;
}

}  // namespace

std::string SurvivorAnswer::Encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Byte(kSurvivorMessageVersion);
  out.Byte(static_cast<uint8_t>(verdict));
  WriteSender(sender, &out);
  WriteVote(vote, &out);
  WriteBallot(promised, &out);
  WriteVote(recovery, &out);
  return bytes;
}

absl::StatusOr<SurvivorAnswer> SurvivorAnswer::Decode(std::string_view bytes) {
  ByteReader in(bytes);
  HENGE_RETURN_IF_ERROR(ReadMessageVersion(in, kSurvivorMessageVersion, "a message about a recovery"));
  SurvivorAnswer answer;
  const uint8_t verdict = in.Byte();
  if (verdict < static_cast<uint8_t>(SurvivorVerdict::kTold) ||
      verdict > static_cast<uint8_t>(SurvivorVerdict::kRefused)) {
    in.Fail();
  }
  answer.verdict = static_cast<SurvivorVerdict>(verdict);
  answer.sender = ReadSender(&in);
  answer.vote = ReadVote(&in);
  answer.promised = ReadBallot(&in);
  answer.recovery = ReadVote(&in);
  if (!in.AtEnd()) return absl::InvalidArgumentError("a message about a recovery that is truncated or corrupt");
  return answer;
}

}  // namespace henge
