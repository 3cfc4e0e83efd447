// The writes to linearizable keys that one shard remembers, so that a retry doesn't run again (T8).
//
// A pure value of the shard's loop. It is bounded, and says how far back it is complete.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>

#include "absl/container/flat_hash_map.h"
#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/model/messages/vote_message.h"
#include "core/model/ring/record_key.h"

namespace henge {

class WriteLog {
 public:
  // About 5 MiB.
  static constexpr size_t kWritesMax = 57'000;

  explicit WriteLog(MonotonicTime start, size_t writes_max = kWritesMax) : writes_max_(writes_max), since_(start) {}

  void Note(const RecentWrite& write, MonotonicTime now);
  // The record of `key` was erased, and the writes in it may never have been noted.
  void NoteErasure(const RecordKey& key, MonotonicTime now);

  std::optional<RecentWrite> Find(OpId id) const;
  // From this time on, no write to `key` was forgotten.
  MonotonicTime CompleteSince(const RecordKey& key) const;

 private:
  struct Entry {
    KeptReply reply = {};
    MonotonicTime noted;
  };

  void Add(OpId id, const Entry& entry);

  const size_t writes_max_;
  MonotonicTime since_;
  absl::flat_hash_map<OpId, Entry> entries_;
  std::deque<OpId> order_;  // of entries_, the oldest first
};

}  // namespace henge
