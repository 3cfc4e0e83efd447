// The bodies of ControlKind::kSignals: a node with watchers asks a member which of their keys have changed (T28).
//
// Values with one encoding (docs/internals/FORMAT.md, "Signals"). The member holds a poll until it has something to
// tell.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/fields.h"
#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/model/ring/stored_key.h"

namespace henge {

// A member answers after this long, even if nothing has changed.
inline constexpr Duration kPollHold = std::chrono::seconds(5);

// The keys that a watch is about.
struct WatchScope {
  BucketId bucket;
  bool prefix = false;  // all keys that begin with `key`
  std::string key;

  auto operator<=>(const WatchScope&) const = default;
  static auto Fields(auto& m) { return field::List(m.bucket, m.prefix, field::UpTo(m.key, kStoredKeyBytesMax)); }
};

struct SignalPoll {
  uint64_t subscription = 0;  // random, drawn by the caller
  WatchScope scope;
  uint64_t session = 0;   // of the last answer; 0 at first
  uint64_t sequence = 0;  // of the last answer
  bool ends = false;      // the caller wants no more

  bool operator==(const SignalPoll&) const = default;
  std::string Encode() const;
  // INVALID_ARGUMENT for malformed bytes; FAILED_PRECONDITION for another version.
  static absl::StatusOr<SignalPoll> Decode(std::string_view bytes);
  static auto Fields(auto& m) {
    return field::List(field::Fixed(m.subscription), m.scope, field::Fixed(m.session), m.sequence, m.ends);
  }
};

struct SignalAnswer {
  uint64_t session = 0;  // another one than in the poll: changes before now may be missing (T29)
  uint64_t sequence = 0;
  std::vector<std::string> keys;

  bool operator==(const SignalAnswer&) const = default;
  std::string Encode() const;
  static absl::StatusOr<SignalAnswer> Decode(std::string_view bytes);
  static auto Fields(auto& m) { return field::List(field::Fixed(m.session), m.sequence, m.keys); }
  bool IsWellFormed() const;
};

// A stored key with the tag that stands for all tablets in the prefix of a scope.
inline std::string InAnyTablet(std::string stored) { return stored.replace(0, kPartitionTagBytes, "{}{}"); }

}  // namespace henge
