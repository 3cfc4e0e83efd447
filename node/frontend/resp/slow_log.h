// The latest commands of a node that took long, for SLOWLOG. It lies in memory alone, since it holds keys and values.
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

// As in Redis, an entry shows so many words, and so much of each.
inline constexpr size_t kSlowWordsMax = 32;
inline constexpr size_t kSlowWordBytesMax = 128;
inline constexpr int64_t kSlowEntriesMax = 10'000;

// The first words of the commands that a session has under way. The commands themselves go to a sequencer, and may not
// come back. One buffer holds all, so that a command which is fast costs no allocation.
//
// Owned by the session.
class RunningWords {
 public:
  void Add(const PortCall& call);
  bool empty() const { return at_ == bytes_.size(); }
  // The first command that is left, as the slow log shows it.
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

// Owned by the PortContext; thread-safe.
class SlowLog {
 public:
  // In microseconds. A negative one turns the log off.
  int64_t threshold() const { return threshold_.load(std::memory_order_relaxed); }
  void SetThreshold(int64_t microseconds) { threshold_ = microseconds; }
  int64_t capacity() const;
  void SetCapacity(int64_t entries);

  // Gives the entry its id.
  void Add(SlowEntry entry);
  // The newest first. With a `user`, only the entries of that one.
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
