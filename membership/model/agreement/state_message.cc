#include "membership/model/agreement/state_message.h"

#include "absl/status/status.h"
#include "core/base/fields.h"

namespace henge {

// Whether the message holds a ballot and a value exactly where an encoder writes them.
bool StateCall::IsWellFormed() const {
  const bool wants_ballot = ask == StateAsk::kPrepare || ask == StateAsk::kAccept;
  const bool wants_value = ask == StateAsk::kAccept || ask == StateAsk::kLearn;
  return ballot.IsNone() != wants_ballot && value.empty() != wants_value;
}

bool StateAnswer::IsWellFormed() const {
  const bool vote = verdict == StateVerdict::kGranted || verdict == StateVerdict::kRefused;
  if (promised.IsNone() == vote) return false;
  if (!accepted.IsNone()) return verdict == StateVerdict::kGranted && !value.empty();
  return value.empty() != (verdict == StateVerdict::kNewer);
}

std::string StateCall::Encode() const { return EncodeMessage(kStateMessageVersion, *this); }

absl::StatusOr<StateCall> StateCall::Decode(std::string_view bytes) {
  return DecodeMessage<StateCall>(bytes, kStateMessageVersion, "a message about the cluster state");
}

std::string StateAnswer::Encode() const { return EncodeMessage(kStateMessageVersion, *this); }

absl::StatusOr<StateAnswer> StateAnswer::Decode(std::string_view bytes) {
  return DecodeMessage<StateAnswer>(bytes, kStateMessageVersion, "a message about the cluster state");
}

}  // namespace henge
