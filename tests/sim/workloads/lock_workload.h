// Clients that wait for a few locks, renew them, and release or abandon them (I28).
//
// The SequencedWorkload owns this workload, which runs in events of the scheduler.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/checkers/lock_checker.h"
#include "tests/sim/workloads/sequenced_place.h"

namespace henge::sim {

class LockWorkload {
 public:
  // The TTL of each lock. It is short, so that a wait for an abandoned lock ends before the client's request to a node
  // times out.
  static constexpr Duration kTtl = std::chrono::milliseconds(900);

  LockWorkload(const SequencedOptions& options, const SimRandom& random, SequencedPlace place);

  // Starts the clients. They begin new waits until `until` and never give up, so the workload ends only if no client
  // starves.
  void Start(SimTime until);
  bool finished() const { return running_ == 0; }
  void Check(Violations* violations) const;

 private:
  struct Locker {
    int number = 0;
    SimRandom random;
    RetryingClient client;
    std::string lock = {};
    uint64_t holder = 0;
    size_t tenure = 0;  // The index in tenures_[lock] of the entry for the lock that this client holds now.
  };
  using Done = std::function<void(const ClientReply&, SimTime sent)>;

  void Begin(Locker& locker);
  void Wait(Locker& locker);
  void Hold(Locker& locker);
  void Send(Locker& locker, ClientOp op, Done done);
  LockTenure& TenureOf(const Locker& locker) { return tenures_[locker.lock][locker.tenure]; }

  const SequencedOptions options_;
  const SequencedPlace place_;
  std::vector<std::unique_ptr<Locker>> lockers_;
  std::map<std::string, std::vector<LockTenure>> tenures_;
  SimTime until_{};
  int running_ = 0;
};

}  // namespace henge::sim
