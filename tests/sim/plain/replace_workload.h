// Simulates clients that put and delete without a context, as most programs do, in a sloppy, a strict and a
// last-writer-wins bucket (I53). Some clients instead write beside another value, each time with the context of their
// last receipt.
//
// Each key gets only a few writes, so that its final state still shows what each write did. A RetryingClient sends the
// writes with the SDK's own retry decisions. Don't use the workload on a network that duplicates requests, since a real
// stream never does.
//
// The world owns the workload, which runs in events of the scheduler.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/model/ring/record_key.h"
#include "tests/sim/checkers/monitor.h"
#include "tests/sim/checkers/replace_checker.h"
#include "tests/sim/cluster/retrying_client.h"
#include "tests/sim/workloads/update_workload.h"

namespace henge::sim {

struct ReplaceWorkloadOptions {
  int clients = 0;  // 0 disables the workload.
  int keys = 60;
  double elsewhere = 0;  // The share of attempts that go to a random member instead of the key's first owner.
  Duration timeout = std::chrono::seconds(2);
  Duration think_time_mean = std::chrono::milliseconds(10);
};

class ReplaceWorkload {
 public:
  using Place = UpdateWorkload::Place;

  ReplaceWorkload(ReplaceWorkloadOptions options, uint64_t seed, Place place, const Monitor& monitor);

  void Start();
  bool finished() const { return running_ == 0; }
  std::vector<RecordKey> Keys() const;
  // Reads each key from all its owners and checks it, which advances simulated time. Returns the number of acknowledged
  // writes. Call it after the heal.
  uint64_t Finish(bool disk_lost, Violations* violations);

 private:
  struct Key {
    JudgedKey judged;
    std::string bucket;
    int writes_left = 0;
    // If true, one writer at a time writes with the context of the previous receipt. The key's first value belongs to
    // another writer.
    bool by_receipts = false;
    int writers = 0;       // The number of writes in flight.
    std::string context;   // The context of the last receipt.
    uint64_t receipt = 0;  // The id of the write that got the last receipt, or 0.
  };

  void Think(RetryingClient& client);
  void Write(RetryingClient& client);
  Key* DrawKey();
  ClientRequest Plan(const Key& key, JudgedWrite* write);
  void NoteOwners(Key* key) const;

  const ReplaceWorkloadOptions options_;
  const uint64_t seed_;
  const Place place_;
  const Monitor& monitor_;
  SimRandom random_;
  SimTracer tracer_;
  std::vector<std::unique_ptr<RetryingClient>> clients_;
  std::vector<Key> keys_;
  int running_ = 0;
  uint64_t next_id_;
};

}  // namespace henge::sim
