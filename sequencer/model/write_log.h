// The writes to linearizable keys that one shard remembers, so that a retry doesn't run again (T8).
//
// A plain value, used on the shard's loop. Its size is limited, so it forgets old writes, and reports the time since
// which it has forgotten none.
#pragma once

#include <cstddef>
#include <cstdint>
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
  // This many writes take about 5 MiB.
  static constexpr size_t kWritesMax = 57'000;

  explicit WriteLog(MonotonicTime start, size_t writes_max = kWritesMax) : writes_max_(writes_max), since_(start) {}

  void Note(const RecentWrite& write, MonotonicTime now);
  // Notes that the record of `key` was erased. The writes in that record may never have been logged.
  void NoteErasure(const RecordKey& key, MonotonicTime now);

  std::optional<RecentWrite> Find(OpId id) const;
  // Returns the time since which the log has forgotten no write to `key`.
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
  std::deque<OpId> order_;  // The ids of `entries_`, oldest first.
};

}  // namespace henge
