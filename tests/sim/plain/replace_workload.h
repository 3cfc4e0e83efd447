// Simulates clients that put and delete without a context, as most programs do, in a sloppy, a strict and a
// last-writer-wins bucket (I53). Some clients instead pass the context from the reply to their previous write, and so
// must leave another writer's value in place. Some writes have the context of a read, mostly as a condition, and some
// are followed by a strict read.
//
// Each key gets only a few writes, so that its final state still shows what each write did. A RetryingClient sends the
// writes with the SDK's own retry decisions. Don't use the workload on a simulated network that duplicates requests: a
// real client connection never does that.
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
#include "tests/sim/plain/mint_trap.h"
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
  // Reads each key from all its owners and checks the values, which advances simulated time. Returns the number of
  // acknowledged writes. Call it after all faults have ended.
  uint64_t Finish(bool disk_lost, Violations* violations);

 private:
  struct Key {
    JudgedKey judged;
    std::string bucket;
    int writes_left = 0;
    // If true, the writes don't overlap, and each passes the context from the reply to the previous write (its
    // receipt). They must not replace the key's first value, which belongs to another writer.
    bool by_receipts = false;
    int writers = 0;       // The number of writes in flight.
    std::string context;   // The context in the last reply to a write.
    uint64_t receipt = 0;  // The id of the write whose reply supplied `context`, or 0.
  };

  void Think(RetryingClient& client);
  void Write(RetryingClient& client);
  void ReadThenWrite(RetryingClient& client, Key* key, JudgedWrite write, ClientRequest request);
  void Send(RetryingClient& client, Key* key, const JudgedWrite& write, ClientRequest request);
  void WriteAsRival(Key* key);
  void ReadStrictly(RetryingClient& client, Key* key);
  Key* DrawKey();
  ClientRequest Plan(const Key& key, JudgedWrite* write);
  void NoteOwners(Key* key) const;

  const ReplaceWorkloadOptions options_;
  const uint64_t seed_;
  const Place place_;
  const Monitor& monitor_;
  SimRandom random_;
  SimTracer tracer_;
  MintTrap trap_;
  int traps_left_ = 0;
  std::vector<std::unique_ptr<RetryingClient>> clients_;
  std::unique_ptr<RetryingClient> rival_;  // Writes only beside the conditional writes of the others.
  std::vector<Key> keys_;
  int running_ = 0;
  uint64_t next_id_;
};

}  // namespace henge::sim
