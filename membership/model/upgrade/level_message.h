// The messages by which members tell each other which releases they know, and get ready for the next one
// (docs/internals/FORMAT.md, "Release levels").
//
// Bodies of ControlKind::kLevels. Nodes of different releases exchange them, so fields are only added: a reader ignores
// bytes behind those that it knows.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "core/base/fields.h"
#include "core/base/ids.h"
#include "core/base/release_level.h"
#include "membership/model/upgrade/hold_order.h"

namespace henge {

inline constexpr uint8_t kLevelMessageVersion = 1;

enum class LevelAsk : uint8_t {
  kTell = 1,
  kMark = 2,    // mark your store, so that no release below `level` opens it again
  kHold = 3,    // an operator wants the cluster to stay at its level
  kResume = 4,  // he doesn't any more
};

struct LevelCall {
  LevelAsk ask = LevelAsk::kTell;
  ClusterId cluster;
  StateVersion version;  // of the sender's cluster state; a member with another one marks nothing
  ReleaseLevel level;    // kMark
  // The last one that the sender knows. It follows the other fields, if there is one. Releases before 0.7 send none.
  HoldOrder order = {};

  bool operator==(const LevelCall&) const = default;
  std::string Encode() const;
  // INVALID_ARGUMENT for malformed bytes; FAILED_PRECONDITION for another version.
  static absl::StatusOr<LevelCall> Decode(std::string_view bytes);
  static auto Fields(auto& m) {
    return field::List(field::Between(m.ask, LevelAsk::kTell, LevelAsk::kResume), field::Fixed(m.cluster), m.version,
                       m.level);
  }
};

// The levels of a member, which are part of each answer.
struct MemberLevels {
  StateVersion version;  // of its cluster state
  LevelRange known;      // by its program
  ReleaseLevel mark;     // of its store
  bool holds = false;    // an operator has told it that the cluster shall stay at its level
  // Until it raises the level, if nobody holds it back; none while this time doesn't run.
  std::optional<uint32_t> left_s = std::nullopt;
  // How long it has known that all members are ready; none likewise.
  std::optional<uint32_t> waited_s = std::nullopt;
  HoldOrder order = {};  // as in LevelCall

  bool operator==(const MemberLevels&) const = default;
  std::string Encode() const;
  static absl::StatusOr<MemberLevels> Decode(std::string_view bytes);
};

}  // namespace henge
