// The requests and replies of ControlKind::kSignals, by which a node with watchers asks a member which watched keys
// have changed (T28).
//
// All are values with a canonical encoding (docs/internals/FORMAT.md, "Signals"). The member holds a poll until it has
// something to report.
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

// A member answers a poll after this time, even if nothing has changed.
inline constexpr Duration kPollHold = std::chrono::seconds(5);

// The keys that a watch covers.
struct WatchScope {
  BucketId bucket;
  bool prefix = false;  // If true, the scope has all keys that begin with `key`.
  std::string key;

  auto operator<=>(const WatchScope&) const = default;
  static auto Fields(auto& m) { return field::List(m.bucket, m.prefix, field::UpTo(m.key, kStoredKeyBytesMax)); }
};

struct SignalPoll {
  uint64_t subscription = 0;  // A random id that the caller draws.
  WatchScope scope;
  uint64_t session = 0;   // The `session` of the member's last answer, or 0 in the first poll.
  uint64_t sequence = 0;  // The sequence number of the last answer.
  bool ends = false;      // True if the caller ends the subscription.

  bool operator==(const SignalPoll&) const = default;
  std::string Encode() const;
  // Returns INVALID_ARGUMENT for malformed bytes, and FAILED_PRECONDITION for another version of the format.
  static absl::StatusOr<SignalPoll> Decode(std::string_view bytes);
  static auto Fields(auto& m) {
    return field::List(field::Fixed(m.subscription), m.scope, field::Fixed(m.session), m.sequence, m.ends);
  }
};

struct SignalAnswer {
  // Identifies an unbroken series of answers. If it differs from the poll's session, the member may have failed to
  // report some changes (T29).
  uint64_t session = 0;
  uint64_t sequence = 0;
  std::vector<std::string> keys;

  bool operator==(const SignalAnswer&) const = default;
  std::string Encode() const;
  static absl::StatusOr<SignalAnswer> Decode(std::string_view bytes);
  static auto Fields(auto& m) { return field::List(field::Fixed(m.session), m.sequence, m.keys); }
  bool IsWellFormed() const;
};

// Replaces the partition tag at the start of a stored key with the wildcard "{}{}". A watched prefix that begins with
// the wildcard matches keys in all tablets.
inline std::string InAnyTablet(std::string stored) { return stored.replace(0, kPartitionTagBytes, "{}{}"); }

}  // namespace henge
