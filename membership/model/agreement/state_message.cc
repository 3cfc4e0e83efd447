#include "membership/model/agreement/state_message.h"

#include "absl/status/status.h"
#include "core/base/byte_codec.h"
#include "core/base/message_version.h"
#include "core/base/status_macros.h"
#include "membership/model/agreement/ballot_codec.h"
#include "membership/model/agreement/state_parts_codec.h"

namespace henge {
namespace {

// Whether the message holds a ballot and a value exactly where an encoder writes them.
bool Fits(const StateCall& call) {
  const bool wants_ballot = call.ask == StateAsk::kPrepare || call.ask == StateAsk::kAccept;
  const bool wants_value = call.ask == StateAsk::kAccept || call.ask == StateAsk::kLearn;
  return call.ballot.IsNone() != wants_ballot && call.value.empty() != wants_value;
}

bool Fits(const StateAnswer& answer) {
  const bool vote = answer.verdict == StateVerdict::kGranted || answer.verdict == StateVerdict::kRefused;
  if (answer.promised.IsNone() == vote) return false;
  if (!answer.accepted.IsNone()) return answer.verdict == StateVerdict::kGranted && !answer.value.empty();
  return answer.value.empty() != (answer.verdict == StateVerdict::kNewer);
}

}  // namespace

std::string StateCall::Encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Byte(kStateMessageVersion);
  out.Byte(static_cast<uint8_t>(ask));
  WriteSender(sender, &out);
  WriteBallot(ballot, &out);
  out.String(value);
  return bytes;
}

absl::StatusOr<StateCall> StateCall::Decode(std::string_view bytes) {
  ByteReader in(bytes);
  HENGE_RETURN_IF_ERROR(ReadMessageVersion(in, kStateMessageVersion, "a message about the cluster state"));
  StateCall call;
  const uint8_t ask = in.Byte();
  if (ask < static_cast<uint8_t>(StateAsk::kFetch) || ask > static_cast<uint8_t>(StateAsk::kLearn)) in.Fail();
  call.ask = static_cast<StateAsk>(ask);
  call.sender = ReadSender(&in);
  call.ballot = ReadBallot(&in);
  call.value = ReadStateValue(&in);
  if (!in.AtEnd() || !Fits(call)) {
    return absl::InvalidArgumentError("a call about the cluster state that is truncated or corrupt");
  }
  return call;
}

std::string StateAnswer::Encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Byte(kStateMessageVersion);
  out.Byte(static_cast<uint8_t>(verdict));
  WriteSender(sender, &out);
  WriteBallot(promised, &out);
  WriteBallot(accepted, &out);
  out.String(value);
  return bytes;
}

absl::StatusOr<StateAnswer> StateAnswer::Decode(std::string_view bytes) {
  ByteReader in(bytes);
  HENGE_RETURN_IF_ERROR(ReadMessageVersion(in, kStateMessageVersion, "a message about the cluster state"));
  StateAnswer answer;
  const uint8_t verdict = in.Byte();
  if (verdict < static_cast<uint8_t>(StateVerdict::kNothing) ||
      verdict > static_cast<uint8_t>(StateVerdict::kRefused)) {
    in.Fail();
  }
  answer.verdict = static_cast<StateVerdict>(verdict);
  answer.sender = ReadSender(&in);
  answer.promised = ReadBallot(&in);
  answer.accepted = ReadBallot(&in);
  answer.value = ReadStateValue(&in);
  if (!in.AtEnd() || !Fits(answer)) {
    return absl::InvalidArgumentError("an answer about the cluster state that is truncated or corrupt");
  }
  return answer;
}

}  // namespace henge
