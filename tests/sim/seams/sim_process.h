// The seams of one simulated process, from its start to its end or crash. They replace those of platform/runtime and
// node/server. SimNode builds a node on top of each process.
//
// A restart is a new SimProcess for the same member: new loops, a new monotonic origin and new random streams. The
// network host and the disk belong to the world and stay. After a crash, call Crash(), destroy what was built on top,
// and then destroy this object.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "core/runtime/environment.h"
#include "tests/sim/seams/sim_clock.h"
#include "tests/sim/seams/sim_executor.h"
#include "tests/sim/seams/sim_network.h"
#include "tests/sim/seams/sim_tracer.h"
#include "tests/sim/seams/sim_transport.h"
#include "tests/sim/seams/sim_worker.h"

namespace henge::sim {

struct SimProcessOptions {
  MemberId member;
  uint64_t incarnation = 1;  // counts the starts of this member; part of every random stream's name
  int shards = 1;
  std::string name = "n1";
  SimClockOptions clock;
  SimLoopOptions loop;
  SimWorkerOptions worker;
  SimTransportOptions transport;  // self and shard are filled in
};

class SimProcess {
 public:
  // Starts the network host. `random` is the world's; the process splits its own streams from it.
  SimProcess(SimScheduler& scheduler, SimNetwork& network, const SimRandom& random, std::vector<SeriousEvent>& serious,
             SimProcessOptions options);
  ~SimProcess();
  SimProcess(const SimProcess&) = delete;
  SimProcess& operator=(const SimProcess&) = delete;

  ShardEnvironment environment(int shard);
  int shards() const { return static_cast<int>(shards_.size()); }
  MemberId member() const { return options_.member; }

  SimClock& clock() { return clock_; }
  SimTracer& tracer() { return tracer_; }
  SimWorkerFactory& workers() { return workers_; }
  SimExecutor& loop(int shard) { return *shards_[static_cast<size_t>(shard)]->loop; }
  std::vector<SimExecutor*> loops();
  SimTransport& transport(int shard) { return *shards_[static_cast<size_t>(shard)]->transport; }

  // Ends the process at this instant. Nothing that it posted, armed or handed to a worker will run, and the network
  // host stops. Call it from an event of the scheduler, never inside a turn of this process.
  void Crash(SimNetwork::StopKind kind);
  // The end of a clean shutdown, after the node has stopped.
  void Exit() { Crash(SimNetwork::StopKind::kProcess); }
  bool running() const { return running_; }

  // SIGSTOP and SIGCONT: no turn and no worker runs in between, while messages and time go on.
  void Pause();
  void Resume();

 private:
  struct ShardParts {
    SimRandom random;
    std::unique_ptr<SimExecutor> loop;
    std::unique_ptr<SimTransport> transport;
  };

  SimScheduler& scheduler_;
  SimNetwork& network_;
  const SimProcessOptions options_;
  const SimRandom random_;
  SimClock clock_;
  SimTracer tracer_;
  SimWorkerFactory workers_;
  std::vector<std::unique_ptr<ShardParts>> shards_;
  bool running_ = true;
};

}  // namespace henge::sim
