// I53: clients put and delete without a context, as most programs do, in a sloppy, a strict and a last-writer-wins
// bucket. Some write beside another value instead, each time with the context of their last receipt.
//
// A key gets only a few writes, so that the end still shows what each one did. A RetryingClient sends them with the
// SDK's own decisions. Not for networks that repeat requests, since a stream never does.
//
// Owned by the world; acts in events of the scheduler.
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
  int clients = 0;  // 0 = no such workload
  int keys = 60;
  double elsewhere = 0;  // share of the attempts that go to any member, not to the first owner of the key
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
  // After the heal: reads each key from all its owners, and judges it. Lets time pass. Returns the acknowledged writes.
  uint64_t Finish(bool disk_lost, Violations* violations);

 private:
  struct Key {
    JudgedKey judged;
    std::string bucket;
    int writes_left = 0;
    // One writer at a time passes the context of each receipt on. The first value is another writer's.
    bool by_receipts = false;
    int writers = 0;       // at present
    std::string context;   // of the last receipt
    uint64_t receipt = 0;  // the write that got it; 0 = none yet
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
