// All that is known of one linearizable key: its value, its lock and its last writes.
//
// A plain value. Each record holds the whole state, so a reader needs only the newest record, the one with the greatest
// ballot (docs/internals/FORMAT.md, "Linearizable keys"). Times are milliseconds on the monotonic ("running") clock of
// the sequencer that wrote the record.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "core/model/messages/vote_message.h"
#include "core/model/ring/record_key.h"
#include "core/model/versions/object.h"

namespace henge {

// A value outlives its wall-clock expiry by at most this long, however often its sequencer changes (T24).
inline constexpr int64_t kExpiryLateMsMax = 60'000;

// One instant, read from a sequencer's monotonic ("running") clock and from its wall clock.
struct SequencerTime {
  int64_t running_ms = 0;
  int64_t wall_ms = 0;
};

struct LockWaiter {
  uint64_t holder = 0;
  int64_t ends_ms = 0;  // The waiter loses its place at this time, unless it asks again.

  bool operator==(const LockWaiter&) const = default;
};

struct KeyState {
  uint64_t ballot = 0;  // The ballot of the record, or 0 if the key has no record.
  int64_t written_ms = 0;
  // The ballot of the write that made the value, or 0 without a value. It is also a lock's fencing token (T23).
  uint64_t version = 0;
  std::string value;
  uint64_t holder = 0;              // The lock's holder, or 0 if the value is not a lock.
  int64_t ends_ms = 0;              // When the value expires, on the sequencer's monotonic clock. 0 means never.
  int64_t expires_at_ms = 0;        // The same expiry as Unix time.
  std::vector<LockWaiter> waiters;  // The first waiter gets the lock next.
  // The latest writes with their replies, for retries. Each stays here until a quorum of replicas remembers it in
  // memory (T8).
  std::vector<RecentWrite> writes;

  bool operator==(const KeyState&) const = default;
  bool has_value() const { return version != 0; }

  // Encodes the state as a record. A state without a value gives a tombstone.
  Object ToRecord(const RecordKey& key, int64_t wall_ms) const;
  // Decodes a record. An empty one gives the state of a never written key. Returns DATA_LOSS for a malformed one.
  static absl::StatusOr<KeyState> FromRecord(const Object& record);
  // Decodes the canonical bytes of a record, like FromRecord(). The bytes may be empty.
  static absl::StatusOr<KeyState> FromBytes(std::string_view bytes);

  void DropValue();
  // Converts the state's times to the monotonic clock of a new sequencer. The record is at least `age_ms` old, and that
  // much is taken off the time left (T24).
  void Adopt(SequencerTime now, uint64_t age_ms);
  // Removes the value and the waiters that have expired. Returns whether it removed anything.
  bool Expire(int64_t running_ms);
  // Updates `writes` after a quorum has stored a record with its first `count` elements. Of these, it removes the ones
  // whose `chosen` flag was already set, and sets the flag of the others (T8).
  void SettleWrites(size_t count);
};

}  // namespace henge
