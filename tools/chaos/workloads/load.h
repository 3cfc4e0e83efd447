// All clients of a run. Each is a thread with one operation at a time, and several share the SDK's connections.
//
// Owned by the run, and driven by one thread. The servers and the recorder outlive it.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "platform/os/stop_event.h"
#include "tools/chaos/cluster/cluster.h"
#include "tools/chaos/workloads/workloads.h"

namespace henge::chaos {

struct LoadOptions {
  std::vector<Workload> workloads;
  int clients = 5;  // of each
  int rate = 0;     // steps per second of all together, at most; 0: no limit
  Millis pause{0};  // of a client after each step
  uint64_t seed = 1;
  Millis patience = RetryPolicy().patience;
  int64_t first_client = 0;  // so that several loads can share a history
  bool at_home = false;      // all clients work at the first site, instead of in turn at each
};

class Load {
 public:
  Load(LoadOptions options, const Servers& servers, Recorder& recorder)
      : options_(std::move(options)), servers_(servers), recorder_(recorder) {}
  ~Load() { Stop(); }

  // Without this call the clients use the bucket `default` and the database 0. Sites share the buckets.
  absl::Status CreateBuckets(const std::string& prefix);
  absl::Status Start();
  // Returns when all clients have ended their last operation.
  void Stop();

  // After Stop(). Whether writes waited for a second before `first_fault`, so that later timeouts say nothing.
  bool WasTooSlow(Micros first_fault) const;

  // These come after Stop(), and add their observations to the history.
  // Reads each key through each node.
  void ReadAll();
  void JudgeAvailability(bool too_slow = false);

 private:
  struct Member {
    Member(const Workload& workload, SessionOptions options, Recorder& recorder)
        : workload(workload), session(std::move(options), recorder), worker(workload.make(session, workload.keys)) {}

    const Workload& workload;
    Session session;
    const std::unique_ptr<Worker> worker;
  };
  struct Bucket {
    std::string name = "default";
    int database = 0;
  };

  SessionOptions NewSession(const Workload& workload);
  absl::Status AddClients(const Workload& workload);
  void Work(Member& member);
  absl::Status ReadThrough(int node, const Workload& workload, SessionOptions options) const;

  const LoadOptions options_;
  const Servers& servers_;
  Recorder& recorder_;
  std::map<BucketUse, Bucket> buckets_;
  int64_t sessions_ = options_.first_client;
  std::deque<Member> members_;
  StopEvent stop_;
  std::vector<std::jthread> threads_;
};

}  // namespace henge::chaos
