#include "membership/model/agreement/survivor_message.h"

#include "absl/status/status.h"
#include "core/base/fields.h"

namespace henge {

bool SurvivorAnswer::IsWellFormed() const {
  const auto fits = [](const PaxosVote& one) {
    return one.value.empty() == one.ballot.IsNone() && one.value.size() <= kStateBytesMax;
  };
  return fits(vote) && fits(recovery);
}

std::string SurvivorAnswer::Encode() const { return EncodeMessage(kSurvivorMessageVersion, *this); }

absl::StatusOr<SurvivorAnswer> SurvivorAnswer::Decode(std::string_view bytes) {
  return DecodeMessage<SurvivorAnswer>(bytes, kSurvivorMessageVersion, "a message about a recovery");
}

}  // namespace henge
