// The history of a run with faults: what its clients wrote, read and were told, for each key. The simulator's checkers
// judge it.
//
// Thread-safe until Judge() is called. A value names its key and its write.
#pragma once

#include <deque>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "tests/sim/checkers/checkers.h"
#include "tests/sim/checkers/history.h"

namespace henge::chaos {

using Seen = std::set<sim::MutationId>;  // 0 stands for a value that no client wrote to this key

MonotonicTime SteadyNow();

class LoadHistory {
 public:
  explicit LoadHistory(int keys) : keys_(static_cast<size_t>(keys)) {}

  int keys() const { return static_cast<int>(keys_.size()); }
  static std::string KeyOf(int key) { return "k" + std::to_string(key); }
  static std::string ValueOf(int key, sim::MutationId id, size_t padding);

  struct Write {
    int key = 0;
    int client = 0;
    bool is_delete = false;
    bool blind = false;
    Seen observed;  // what its context covers
  };
  sim::MutationId Begin(const Write& write);
  // `attempts` of the client; after more than one the write may have been minted twice.
  void End(int key, sim::MutationId id, sim::OpStatus status, int attempts);

  // Adds a read that was answered. Returns which writes it showed.
  Seen AddRead(int key, int client, MonotonicTime began, const std::vector<std::string>& values);

  // The last reads of all keys through one node, after the clients have ended; none = not answered.
  using FinalReads = std::vector<std::optional<Seen>>;
  static Seen SeenIn(int key, const std::vector<std::string>& values);

  // To be called after the clients have ended. `finals` holds the reads of each node. Reports:
  //  I1: An acked write is neither shown at the end, nor replaced by a shown one, nor deleted by a client that saw it.
  //  I2: A value was read that no client wrote to the key.
  //  I4: A version was read beside one whose writer had seen it.
  //  I7: A version is shown at the end that an acked write or delete had replaced.
  //  I3: Two nodes show different things at the end.
  sim::Violations Judge(const std::vector<FinalReads>& finals);
  uint64_t acked() const;
  uint64_t unknown() const;

 private:
  struct Key {
    mutable std::mutex mutex;
    sim::History history;
  };

  uint64_t CountOf(sim::OpStatus status) const;
  void JudgeKey(int key, const std::vector<FinalReads>& finals, sim::Violations* out);

  std::deque<Key> keys_;
};

}  // namespace henge::chaos
