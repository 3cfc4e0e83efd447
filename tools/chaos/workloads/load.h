// Runs all clients of a run. Each client is a thread with one operation in flight, and several clients share the SDK's
// connections.
//
// The run owns the load, and one thread drives it. The servers and the recorder must outlive the load.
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
  int clients = 5;  // The number of clients for each workload.
  int rate = 0;     // The maximum number of steps per second for all clients together. 0 means no limit.
  Millis pause{0};  // How long a client waits after each step.
  uint64_t seed = 1;
  Millis patience = RetryPolicy().patience;
  int64_t first_client = 0;  // The first client number. Loads that share a history need distinct numbers.
  bool at_home = false;      // If true, all clients work at the first site. Otherwise they are spread over the sites.
};

class Load {
 public:
  Load(LoadOptions options, const Servers& servers, Recorder& recorder)
      : options_(std::move(options)), servers_(servers), recorder_(recorder) {}
  ~Load() { Stop(); }

  // Creates the workloads' buckets, which are shared if there are several sites. Without this call the clients use the
  // bucket `default` and database 0.
  absl::Status CreateBuckets(const std::string& prefix);
  absl::Status Start();
  // Stops the clients, and waits until each has finished its last operation.
  void Stop();

  // Returns whether a write took a second or more before the time `first_fault`. The machine is then overloaded, so
  // later timeouts can't be blamed on the cluster. Call it after Stop().
  bool WasTooSlow(Micros first_fault) const;

  // Reads each key through each node, and records in the history whether all reads succeeded and each workload had an
  // acknowledged write. Call it after Stop().
  void ReadAll();
  // Adds an observation on whether any write to a versioned bucket failed. Call it after Stop().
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
