// A node's most recent slow commands, for SLOWLOG. They are never written to disk, because they contain keys and
// values.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <mutex>
#include <string>
#include <tuple>
#include <vector>

#include "core/base/time.h"
#include "node/frontend/resp/client_state.h"

namespace henge {

// As in Redis, an entry shows at most this many words, and this many bytes of each word.
inline constexpr size_t kSlowWordsMax = 32;
inline constexpr size_t kSlowWordBytesMax = 128;
inline constexpr int64_t kSlowEntriesMax = 10'000;

// Keeps truncated copies of a session's commands in flight, in case they turn out slow. The commands themselves move to
// a sequencer and may not come back. All copies share one buffer, so a fast command costs no allocation.
//
// The session owns it.
class RunningWords {
 public:
  void Add(const PortCall& call);
  bool empty() const { return at_ == bytes_.size(); }
  // Removes the oldest command and returns it as the slow log shows it. Must not be called when empty().
  CommandWords Take();
  void Clear();

 private:
  std::string bytes_;
  size_t at_ = 0;
};

struct SlowEntry {
  int64_t id = 0;
  int64_t unix_ms = 0;
  int64_t microseconds = 0;
  CommandWords words;
  std::string address;
  std::string client_name;
  std::string user;

  static auto Fields(auto& m) { return std::tie(m.id, m.unix_ms, m.microseconds, m.words, m.address, m.client_name); }
};

// The slow log of one node. Thread-safe. The PortContext owns it.
class SlowLog {
 public:
  // Returns the microseconds from which a command counts as slow. A negative threshold turns the log off.
  int64_t threshold() const { return threshold_.load(std::memory_order_relaxed); }
  void SetThreshold(int64_t microseconds) { threshold_ = microseconds; }
  int64_t capacity() const;
  void SetCapacity(int64_t entries);

  // Assigns the next id to `entry` and stores it, dropping the oldest entry if the log is full.
  void Add(SlowEntry entry);
  // Returns up to `most` entries, newest first. If `user` is set, returns only that user's entries.
  std::vector<SlowEntry> Newest(size_t most, const std::optional<std::string>& user) const;
  size_t Count(const std::optional<std::string>& user) const;
  void Clear();

 private:
  void Trim();

  std::atomic<int64_t> threshold_ = 10'000;
  mutable std::mutex mutex_;
  // Protected by mutex_:
  int64_t capacity_ = 128;
  int64_t next_id_ = 0;
  std::deque<SlowEntry> entries_;  // the newest first
};

}  // namespace henge
