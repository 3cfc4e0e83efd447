// All that is known of one linearizable key: its value, its lock and its last writes.
//
// A pure value. A record holds the whole state, so records need no order but that of their ballots
// (docs/internals/FORMAT.md, "Linearizable keys"). Times are milliseconds of the running clock of the sequencer that
// wrote the record.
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

// A value ends at most so long after its expiry by the wall clock, however often its sequencer changes (T24).
inline constexpr int64_t kExpiryLateMsMax = 60'000;

// One instant by both clocks of a sequencer.
struct SequencerTime {
  int64_t running_ms = 0;
  int64_t wall_ms = 0;
};

struct LockWaiter {
  uint64_t holder = 0;
  int64_t ends_ms = 0;  // it loses its place then, unless it asks again

  bool operator==(const LockWaiter&) const = default;
};

struct KeyState {
  uint64_t ballot = 0;  // of the record; 0: there is none
  int64_t written_ms = 0;
  uint64_t version = 0;  // the ballot of the write that made the value, and the token of a lock (T23); 0: no value
  std::string value;
  uint64_t holder = 0;              // not 0 if the value is a lock
  int64_t ends_ms = 0;              // of the value; 0 = never
  int64_t expires_at_ms = 0;        // the same as Unix time
  std::vector<LockWaiter> waiters;  // the first one gets the lock next
  std::vector<RecentWrite> writes;  // until a quorum remembers them (T8)

  bool operator==(const KeyState&) const = default;
  bool has_value() const { return version != 0; }

  // Without a value the record is a tombstone.
  Object ToRecord(const RecordKey& key, int64_t wall_ms) const;
  // An empty record gives the state of a key that was never written. DATA_LOSS for one that ToRecord doesn't make.
  static absl::StatusOr<KeyState> FromRecord(const Object& record);
  // The same from canonical bytes, which may be empty.
  static absl::StatusOr<KeyState> FromBytes(std::string_view bytes);

  void DropValue();
  // Moves the times to the clock of a new sequencer. The record is at least `age_ms` old (T24).
  void Adopt(SequencerTime now, uint64_t age_ms);
  // Removes the value and the waiters whose time is over. Returns whether there were any.
  bool Expire(int64_t running_ms);
  // A quorum holds a record with the first `count` writes. Those that it marks as chosen go, and the others are chosen
  // from now on (T8).
  void SettleWrites(size_t count);
};

}  // namespace henge
