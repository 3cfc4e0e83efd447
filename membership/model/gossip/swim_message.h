// The messages of the failure detector, and their bytes (docs/internals/FORMAT.md, "Gossip").
//
// Values with a canonical encoding. Every message begins with a version byte. A node refuses a message of a later
// version as a whole, since half-understood liveness is worse than none.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/fields.h"
#include "core/base/ids.h"
#include "membership/model/gossip/liveness.h"

namespace henge {

inline constexpr uint8_t kSwimMessageVersion = 1;
// One about each member, and one more each about the sender and the receiver.
inline constexpr size_t kSwimUpdatesMax = kMembersMax + 2;

struct SwimUpdate {
  MemberId member;
  Liveness liveness = Liveness::kAlive;
  uint64_t incarnation = 0;
  MemberId accuser;     // kSuspect: the member that got no answer
  std::string address;  // kAlive: where the member's peers reach it; empty = as in the cluster state

  bool operator==(const SwimUpdate&) const = default;
  static auto Fields(auto& m) {
    return field::List(m.member, field::Between(m.liveness, Liveness::kAlive, Liveness::kDead), m.incarnation,
                       field::OnlyIf(m.liveness, Liveness::kAlive, m.address),
                       field::OnlyIf(m.liveness, Liveness::kSuspect, m.accuser));
  }
  bool IsWellFormed() const;
};

enum class SwimKind : uint8_t {
  kPing = 1,      // answer, so that I know that you are alive
  kPingReq = 2,   // ping `target` for me, and say whether it answered
  kGossip = 3,    // news; a missing answer means nothing
  kPushPull = 4,  // all that I know; answer with all that you know
};

// `updates[0]` of a call or an answer is about the sender.
struct SwimCall {
  SwimKind kind = SwimKind::kPing;
  MemberId target;  // kPingReq
  std::vector<SwimUpdate> updates;

  bool operator==(const SwimCall&) const = default;
  std::string Encode() const;
  // INVALID_ARGUMENT for bytes that are no call; FAILED_PRECONDITION for a later version.
  static absl::StatusOr<SwimCall> Decode(std::string_view bytes);
  static auto Fields(auto& m) {
    return field::List(field::Between(m.kind, SwimKind::kPing, SwimKind::kPushPull), m.target,
                       field::UpTo(m.updates, kSwimUpdatesMax));
  }
};

struct SwimAnswer {
  bool reached = true;  // kPingReq: whether `target` answered
  std::vector<SwimUpdate> updates;

  bool operator==(const SwimAnswer&) const = default;
  std::string Encode() const;
  static absl::StatusOr<SwimAnswer> Decode(std::string_view bytes);
  static auto Fields(auto& m) { return field::List(m.reached, field::UpTo(m.updates, kSwimUpdatesMax)); }
};

}  // namespace henge
