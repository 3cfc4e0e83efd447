// The messages by which members decide the next cluster state, and their bytes (docs/internals/FORMAT.md, "Agreement").
//
// Values with a canonical encoding, bodies of ControlKind::kState. Each names its sender's newest state; a prepare or
// an accept is about the version after that.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "core/base/fields.h"
#include "core/base/ids.h"
#include "membership/model/agreement/paxos_acceptor.h"

namespace henge {

inline constexpr uint8_t kStateMessageVersion = 1;
// More than the largest cluster state takes.
inline constexpr size_t kStateBytesMax = size_t{16} << 20;

// The sender and its newest state: in every message.
struct StateSender {
  ClusterId cluster;
  StoreId store;
  StateVersion version;
  uint64_t digest = 0;

  bool operator==(const StateSender&) const = default;
  static auto Fields(auto& m) {
    return field::List(field::Fixed(m.cluster), field::Fixed(m.store), m.version, field::Fixed(m.digest));
  }
};

enum class StateAsk : uint8_t {
  kFetch = 1,    // give me your newest state if it is newer than mine
  kPrepare = 2,  // promise `ballot`
  kAccept = 3,   // accept `value`, an encoded state, under `ballot`
  kLearn = 4,    // `value` is decided
};

struct StateCall {
  StateAsk ask = StateAsk::kFetch;
  StateSender sender;
  Ballot ballot;
  std::string value;

  bool operator==(const StateCall&) const = default;
  std::string Encode() const;
  // INVALID_ARGUMENT for bytes that are no call; FAILED_PRECONDITION for a later version.
  static absl::StatusOr<StateCall> Decode(std::string_view bytes);
  static auto Fields(auto& m) {
    return field::List(field::Between(m.ask, StateAsk::kFetch, StateAsk::kLearn), m.sender, m.ballot,
                       field::UpTo(m.value, kStateBytesMax));
  }
  bool IsWellFormed() const;
};

enum class StateVerdict : uint8_t {
  kNothing = 1,  // fetch, learn: the answerer has nothing newer than the caller
  kNewer = 2,    // any: `value` is the answerer's newest state, which the caller doesn't know
  kBehind = 3,   // prepare, accept: the answerer doesn't know the caller's newest state
  kGranted = 4,  // of a prepare: `accepted` and `value` are what the answerer had accepted
  kRefused = 5,  // prepare, accept: the answerer has promised `promised`
};

struct StateAnswer {
  StateVerdict verdict = StateVerdict::kNothing;
  StateSender sender;
  Ballot promised;
  Ballot accepted;
  std::string value;

  bool operator==(const StateAnswer&) const = default;
  std::string Encode() const;
  static absl::StatusOr<StateAnswer> Decode(std::string_view bytes);
  static auto Fields(auto& m) {
    return field::List(field::Between(m.verdict, StateVerdict::kNothing, StateVerdict::kRefused), m.sender, m.promised,
                       m.accepted, field::UpTo(m.value, kStateBytesMax));
  }
  bool IsWellFormed() const;
};

}  // namespace henge
