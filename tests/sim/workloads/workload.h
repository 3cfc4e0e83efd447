// The clients of a simulated run. They do blind puts, read-modify-writes, deletes, touches and reads of a few keys,
// with unique values, and write the history that the checkers judge.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/model/ring/ring.h"
#include "tests/sim/checkers/history.h"
#include "tests/sim/checkers/monitor.h"
#include "tests/sim/cluster/sim_client.h"
#include "tests/sim/seams/sim_random.h"

namespace henge::sim {

struct WorkloadOptions {
  std::string bucket = "default";
  int first_client = 0;  // numbers clients and their hosts, in a run with several workloads
  int clients = 3;
  int keys = 6;
  int ops_per_client = 40;
  // Shares of 100; the rest are plain reads.
  uint32_t blind_puts = 20, updates = 40, deletes = 15, plain_deletes = 5;
  uint32_t touches = 0;   // of 100 plain reads: those that a touch takes the place of
  uint32_t expiring = 0;  // of 100 puts: those whose value expires, mostly during the run
  // Whether plain deletes go to the server without a context, and only once. Otherwise the client reads first, as the
  // SDK does. Not for networks that duplicate messages: a delete that is repeated after its ack also covers later
  // writes.
  bool server_deletes = false;
  // Whether "not applied" is final. If the network duplicates a request, it runs twice. The second run may be refused
  // for lack of space or of reachable owners, or for its stamp in a last-writer-wins bucket. The first run may apply
  // all the same.
  bool refusals_are_final = true;
  uint32_t chained = 30;      // of 100 updates: those that use the context of the client's own last write
  uint32_t retries = 60;      // of 100 writes of unknown outcome: those that are sent again, to any node
  uint32_t w = 0, r = 0;      // 0 = the default
  uint32_t strict_reads = 0;  // of 100
  // Every request is strict, except `sloppy_writes` of 100 writes. With R + W > N each key is then a register (I20).
  bool strict = false;
  uint32_t sloppy_writes = 0;
  bool one_writer = false;  // each key has one; the other clients only read it
  // Of 100 acknowledged deletes: those after which a new key replaces the deleted one, which no client writes again.
  // Only such a key can show at the end that its delete was undone (I7). They are few, so that they spread over the
  // run.
  uint32_t laid_to_rest = 60;
  size_t padding_max = 64;
  size_t padding_large = 0;  // of some values; 0 = of none
  Duration think_time_mean = std::chrono::milliseconds(20);
  Duration timeout = std::chrono::seconds(2);
};

class Workload {
 public:
  // `nodes`: those that clients know.
  using NodesFn = std::function<std::vector<MemberId>()>;
  Workload(WorkloadOptions options, uint64_t seed, SimScheduler& scheduler, SimNetwork& network, RingPtr ring,
           NodesFn nodes, History& history, Monitor& monitor);

  void Start();
  // `seen` runs at the instant of each acknowledgement.
  void OnAck(std::function<void(const MutationRecord&)> seen) { on_ack_ = std::move(seen); }
  // `clock` tells what the wall clock of a node has shown since a time.
  using ClockFn = std::function<WallSpan(MemberId node, SimTime since)>;
  void LookAtClocks(ClockFn clock) { clock_ = std::move(clock); }
  bool finished() const { return running_ == 0; }

  // Reads `key` through `node` from all its `owners`, with up to `attempts` attempts. `done` gets whether one was
  // answered.
  void FinalRead(const std::string& key, MemberId node, uint32_t owners, int attempts, std::function<void(bool)> done);

  std::vector<std::string> Keys() const;
  uint64_t acked() const { return acked_; }
  BucketId bucket() const { return bucket_; }

 private:
  struct Chain {
    std::string context;
    std::set<MutationId> observed;
    std::set<MutationId> in_passing;  // of these
  };
  struct Write {
    MutationId id = 0;
    int client = 0;
    int attempts_left = 0;
    ClientRequest request;
  };

  ClientRequest RequestOf(ClientOp op, const std::string& key) const;
  bool WritesTo(int client, uint64_t key) const;
  bool CoversPast(VersionVector vv, MutationId writer) const;
  void AddDeletes(const std::string& key, const VersionVector& vv, Chain* chain) const;
  void AddExpired(const std::string& key, const VersionVector& vv, int64_t wall_ms, Chain* chain) const;
  void AddUnseen(MutationId id, const VersionVector& vv, Chain* chain) const;
  int64_t DrawExpiry();
  void Next(int client);
  void Think(int client);
  void Read(int client, const std::string& key, std::function<void(const Chain&)> then);
  void Touch(int client, const std::string& key);
  void SendTouch(int client, ClientRequest request, int attempts_left);
  void StartWrite(int client, const std::string& key, bool is_delete, const Chain* seen);
  void SendWrite(Write write);
  void OnWriteDone(Write write, absl::StatusOr<ClientReply> reply);
  std::optional<Chain> RecordRead(int client, const std::string& key, bool final, uint32_t r, MonotonicTime invoked,
                                  const absl::StatusOr<ClientReply>& reply);

  MonotonicTime Now() const { return MonotonicTime(scheduler_.now().time_since_epoch()); }
  MemberId AnyNode() {
    const std::vector<MemberId> nodes = nodes_();
    return nodes[random_.Below(nodes.size())];
  }
  // The name of the n-th key, at present or in the given generation.
  std::string KeyOf(uint64_t n) const { return KeyOf(n, generations_[n]); }
  std::string KeyOf(uint64_t n, int generation) const;
  void LayToRest(const std::string& key);
  int Session(int client) const { return options_.first_client + client; }

  const WorkloadOptions options_;
  const uint64_t seed_;
  const BucketId bucket_;
  SimScheduler& scheduler_;
  std::vector<std::unique_ptr<SimClient>> clients_;
  const RingPtr ring_;  // the first one
  const NodesFn nodes_;
  History& history_;
  Monitor& monitor_;
  SimRandom random_;
  std::function<void(const MutationRecord&)> on_ack_;
  ClockFn clock_ = [](MemberId, SimTime) { return WallSpan(); };
  int running_ = 0;
  uint64_t acked_ = 0;
  std::vector<int> ops_left_;
  std::vector<int> generations_;  // by key: how many earlier ones were laid to rest
  MonotonicTime next_rest_at_{};
  // Each client's last write of a key, if its context may be used.
  std::map<std::pair<int, std::string>, Chain> chains_;
};

}  // namespace henge::sim
