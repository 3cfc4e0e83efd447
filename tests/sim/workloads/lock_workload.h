// Clients that wait for a few locks, renew them, and release or abandon them (I28).
//
// Owned by the SequencedWorkload; acts in events of the scheduler.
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
  // A wait for the lock is shorter than a client's timeout for one node.
  static constexpr Duration kTtl = std::chrono::milliseconds(900);

  LockWorkload(const SequencedOptions& options, const SimRandom& random, SequencedPlace place);

  // The clients begin to wait until `until`, and never give up. So the workload ends only if none starves.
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
    size_t tenure = 0;  // its place in the lock's list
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
