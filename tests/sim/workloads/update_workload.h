// I10: clients count up a few keys, as programs do with Client::Update. In the end each key must show every
// acknowledged change once. In a sloppy bucket that holds unless a node has written the key without a lease.
//
// The SDK's own UpdatePlan decides the steps of a change, and a RetryingClient sends its requests. Not for networks
// that repeat requests, since a stream never does. Nor for runs in which a disk is lost or goes back to an old copy: a
// strict read may then miss acknowledged writes.
//
// Owned by the world; acts in events of the scheduler.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/model/messages/messages.h"
#include "core/model/ring/ring.h"
#include "tests/sim/checkers/checkers.h"
#include "tests/sim/cluster/retrying_client.h"
#include "tests/sim/seams/sim_random.h"
#include "tests/sim/seams/sim_tracer.h"

namespace henge::sim {

struct UpdateWorkloadOptions {
  std::string bucket = "strict";
  int clients = 0;  // 0 = no such workload
  int keys = 1;
  int changes_of_each = 20;  // of the clients
  double elsewhere = 0;      // share of the attempts that go to any member, not to the first owner of the key
  Duration timeout = std::chrono::seconds(5);
  Duration think_time_mean = std::chrono::milliseconds(10);
};

// Of all changes.
struct UpdateFigures {
  uint64_t applied = 0, in_doubt = 0, not_applied = 0;
};

class UpdateWorkload {
 public:
  struct Place {
    SimScheduler& scheduler;
    SimNetwork& network;
    std::function<RingPtr()> ring;  // the newest
    std::vector<SeriousEvent>& serious;
    std::function<void(const std::string&)> show;
  };

  UpdateWorkload(UpdateWorkloadOptions options, uint64_t seed, Place place);
  ~UpdateWorkload();

  void Start();
  bool finished() const { return running_ == 0; }
  std::vector<RecordKey> Keys() const;
  // Takes each line of the nodes' logs.
  void NoteLine(const std::string& line);
  // After the heal: reads each key from all its owners, and reports changes that are missing or were made twice. Lets
  // time pass.
  void Finish(Violations* violations);

  UpdateFigures figures() const;

 private:
  class Writer;
  struct Change {
    int client = 0;
    SimTime begun{}, ended{};
    uint64_t number = 0;  // that it wrote last
    MutationOutcome outcome = MutationOutcome::kUnknown;
    std::string via;  // the members that the client asked for the last write
  };
  struct Tally {
    std::string key;
    UpdateFigures changes;
    std::vector<Change> ended = {};  // in this order
  };

  // Tells what the key shows, and the changes around the first one that overlooked another.
  static std::string Explain(const Tally& tally, const std::vector<std::string>& values);
  // The ids of the history's mutations are far below.
  OpId NextOpId() { return {uint64_t{1} << 62 | seed_, (uint64_t{1} << 41) + ++op_ids_}; }

  const UpdateWorkloadOptions options_;
  const uint64_t seed_;
  const Place place_;
  SimRandom random_;
  SimTracer tracer_;
  int running_ = 0;
  uint64_t op_ids_ = 0;
  std::vector<Tally> tallies_;
  std::set<PartitionId> unleased_;  // of the keys that were written without a lease
  std::vector<std::unique_ptr<Writer>> writers_;
  RetryingClient reader_;
};

}  // namespace henge::sim
