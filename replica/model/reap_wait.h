// The reason why the deleted and expired records of a partition can't be erased yet. For operators; no code decides by
// it.
//
// Pure values. A member tells the leader of a round what holds it up, and the leader tells whoever asks.
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "core/base/byte_codec.h"
#include "core/base/ids.h"
#include "core/model/ring/cluster_state.h"

namespace henge {

enum class ReapHold : uint8_t {
  kNothing = 1,      // the next round takes the records
  kDown = 2,         // the member is down, or does not answer
  kMove = 3,         // the partition moves
  kFormer = 4,       // the member gave the partition up, and still has records of it
  kRecovering = 5,   // the member's copy is compared with the others first (P15)
  kOldDisk = 6,      // the member's disk is new or an old copy, and catches up first (P24)
  kOtherState = 7,   // the member knows another version of the cluster state
  kHint = 8,         // the member keeps a hint for `target`
  kMark = 9,         // the member keeps a dirty mark
  kRequest = 10,     // the member has not ended a request that began before the round
  kDifference = 11,  // the owners hold different records
  kClocks = 12,      // the value expired just now, and some clocks may be behind
  kSite = 13,        // the bucket is shared, and another site has not done its part
};
inline constexpr ReapHold kReapHoldLast = ReapHold::kSite;

struct ReapWait {
  ReapHold why = ReapHold::kNothing;
  MemberId member;  // 0 = no member in particular
  MemberId target;  // of the hint

  auto operator<=>(const ReapWait&) const = default;
};

// One word for programs: "member-down".
std::string_view WordOf(ReapHold why);
// A sentence without its end, with the members' names: "n2 keeps a hint for n3".
std::string TextOf(const ReapWait& wait, const ClusterState& state);

void WriteReapWait(const ReapWait& wait, ByteWriter* out);
// Fails the reader if there is none.
ReapWait ReadReapWait(ByteReader* in);

// The question to the leader of a partition, and its answer: bodies of ControlKind::kReap.
std::string EncodeReapQuestion(PartitionId partition);
struct ReapOutlook {
  ReapWait wait;
  uint64_t next_round_ms = 0;  // until the leader looks at its partitions again
};
std::string EncodeReapOutlook(const ReapOutlook& outlook);
absl::StatusOr<ReapOutlook> DecodeReapOutlook(std::string_view bytes);

// The first two bytes of all bodies of ControlKind::kReap that ask for something: version and kind.
inline constexpr uint8_t kReapVersion = 1;
enum class ReapMessageKind : uint8_t { kStep = 1, kEras = 2, kOutlook = 3 };

}  // namespace henge
