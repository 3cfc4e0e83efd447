// The messages by which the survivors of a lost majority form a new cluster (P32).
//
// Values with a canonical encoding (docs/internals/FORMAT.md, "Recovery of a lost majority"), bodies of
// ControlKind::kRecover. A call is a StateCall. kFetch asks for a member's account. kPrepare and kAccept ask for its
// vote on the state of the new cluster. kLearn says that all survivors have accepted that state. Each answer holds the
// member's whole account, whatever it voted.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "core/base/fields.h"
#include "core/base/ids.h"
#include "membership/model/agreement/paxos_acceptor.h"
#include "membership/model/agreement/state_message.h"

namespace henge {

inline constexpr uint8_t kSurvivorMessageVersion = 1;

enum class SurvivorVerdict : uint8_t {
  kTold = 1,     // the answer to a fetch
  kGranted = 2,  // promised, accepted or taken over, durably
  kRefused = 3,  // it has promised `promised`, or its state is not the caller's
};

struct SurvivorAnswer {
  SurvivorVerdict verdict = SurvivorVerdict::kTold;
  StateSender sender;  // the answerer, and its newest decided state
  PaxosVote vote;      // what it has accepted as the version after that, in the old cluster
  Ballot promised;     // of the recovery
  // The state of the new cluster that it has accepted. While that stands, it votes on no state of the old cluster. None
  // if the old cluster has decided something since.
  PaxosVote recovery;

  bool operator==(const SurvivorAnswer&) const = default;
  std::string Encode() const;
  // INVALID_ARGUMENT for bytes that are no answer; FAILED_PRECONDITION for a later version.
  static absl::StatusOr<SurvivorAnswer> Decode(std::string_view bytes);
  static auto Fields(auto& m) {
    return field::List(field::Between(m.verdict, SurvivorVerdict::kTold, SurvivorVerdict::kRefused), m.sender, m.vote,
                       m.promised, m.recovery);
  }
  bool IsWellFormed() const;
};

// The accounts of the members that answered.
using SurvivorWords = std::map<MemberId, SurvivorAnswer>;

}  // namespace henge
