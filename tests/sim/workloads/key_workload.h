// Clients that read, set, compare, delete, increment and touch a few linearizable keys (I27).
//
// The SequencedWorkload owns this workload, which runs in events of the scheduler.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/checkers/linearizable_checker.h"
#include "tests/sim/workloads/sequenced_place.h"

namespace henge::sim {

class KeyWorkload {
 public:
  static constexpr Duration kTtlMax = std::chrono::milliseconds(800);

  KeyWorkload(const SequencedOptions& options, const SimRandom& random, SequencedPlace place);

  // Starts the clients, which begin operations until `until`.
  void Start(SimTime until);
  bool finished() const { return running_ == 0; }
  std::vector<std::string> Keys() const;
  // Adds a read that another client has made.
  void NoteRead(const std::string& key, SimTime begun, const ClientReply& reply);
  void Check(Violations* violations) const;

 private:
  struct User {
    int number = 0;
    SimRandom random;
    RetryingClient client;
    std::map<std::string, KeyOperation> seen = {};  // The user's last answered operation on each key.
    bool only_reads = false;
  };

  void SplitLater();
  void Act(User& user);
  KeyOperation Draw(User& user, const std::string& key, ClientRequest* request);
  void OnEnd(User& user, const std::string& key, KeyOperation operation, const ClientReply& reply);

  const SequencedOptions options_;
  const SequencedPlace place_;
  SimRandom random_;
  std::vector<std::unique_ptr<User>> users_;
  std::map<std::string, std::vector<KeyOperation>> history_;
  SimTime until_{};
  int running_ = 0;
  int64_t values_ = 0;
};

}  // namespace henge::sim
