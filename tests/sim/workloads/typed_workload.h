// Simulates the clients of a typed bucket in one run (invariants I30 to I40). The clients share *ledgers*: objects that
// issue commands on some keys and check the replies. Each client also has a key of its own, which it sets, increments,
// deletes and lets expire.
//
// The world owns the workload, which runs in events of the scheduler.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>

#include "coordinator/swaps/swap_driver.h"
#include "tests/sim/seams/sim_tracer.h"
#include "tests/sim/workloads/alone_check.h"
#include "tests/sim/workloads/bank_ledger.h"
#include "tests/sim/workloads/bit_ledger.h"
#include "tests/sim/workloads/cache_ledger.h"
#include "tests/sim/workloads/collection_ledger.h"
#include "tests/sim/workloads/field_ledger.h"
#include "tests/sim/workloads/flush_ledger.h"
#include "tests/sim/workloads/topology_place.h"
#include "tests/sim/workloads/typed_ledger.h"

namespace henge::sim {

inline constexpr char kTypedBucket[] = "typed";

struct TypedOptions {
  int clients = 0;  // 0 disables the workload.
  int ledgers = 1;
  bool collections = false;  // If true, most commands go to three CollectionLedgers.
  size_t cache_bytes = 0;    // If not 0, the bucket is a cache of about this size, and all commands go to CacheLedgers.
  int cached_hashes = 0;     // The number of additional CacheLedgers that keep their keys as fields of a hash.
  // If true, half of the commands exercise a hash with expiries, a bitmap, long-running jobs and a second bucket that
  // is flushed. Meanwhile the typed bucket is converted from one partition to many, unless it has many already.
  bool swaps = false;
  bool spread = false;
  bool strict = false;
  uint32_t write_quorum = 0;
  // If true, network partitions occur that last long enough for an owner to serve without a majority.
  bool splits = false;
  Duration timeout = std::chrono::seconds(2);
  Duration think_time_mean = std::chrono::milliseconds(10);
  int blackouts = 0;      // How many times all nodes crash together, each time during a transfer between accounts.
  bool upgrades = false;  // If true, the nodes begin as release 0.3 and are upgraded one by one.
  size_t tablets = 0;     // The number of tablets of each spread bucket. 0 means one partition for each slot.
};

struct TypedCounts {
  uint64_t exclusive = 0, alone = 0, refused = 0, unknown = 0, folds = 0, hits = 0;
  // How often a node began to serve without a majority, and how many jobs ran over several turns of the loop. The world
  // counts both from the nodes' log events.
  uint64_t lone_tenures = 0, long_jobs = 0;
  // How often the typed bucket or the flushed bucket was replaced by one with a new id while the clients worked.
  uint64_t swaps = 0;

  void CountEvent(const std::string& line) {
    folds += line.find(" SubtotalsFolded") != std::string::npos ? 1 : 0;
    lone_tenures += line.find(" ServingAlone") != std::string::npos ? 1 : 0;
    long_jobs += line.find(" LongJobBegun") != std::string::npos ? 1 : 0;
  }
  void Add(const TypedCounts& other) {
    exclusive += other.exclusive, alone += other.alone, refused += other.refused, unknown += other.unknown;
    folds += other.folds, hits += other.hits;
    lone_tenures += other.lone_tenures, long_jobs += other.long_jobs;
    swaps += other.swaps;
  }
};

class TypedWorkload {
 public:
  // `counts` and `violations` must outlive the workload.
  TypedWorkload(TypedOptions options, uint64_t seed, TopologyPlace world, TypedCounts* counts, Violations* violations);

  // Creates the bucket, which advances simulated time. Then schedules the clients to act for `duration`.
  void Start(Duration duration);
  // Waits until the replicas are equal, then reads and checks all keys. Call it after the faults are healed.
  void Finish();

 private:
  struct User {
    SimRandom random;
    size_t node = 0;
    // The user's own key. The user takes a new key after a write that no majority has confirmed, so it always knows the
    // value.
    std::string key = {};
    std::optional<int64_t> value = {};
    bool expires = false;
  };

  void Act(User& user);
  TypedStep NextStep(User& user);
  TypedStep WriteOwnKey(User& user);
  TypedStep ReadOwnKey(User& user);
  void Run(TypedStep step, SimNode& node, std::function<void(const CommandEnd&)> next);
  void RunAtRest(const TypedStep& step);
  TypedStep UseBank(User& user);
  TypedStep UseNewerKeys(User& user);
  void OrderConversion(ConversionOrder::Action action);
  void ConvertLater();
  bool IsSpread() const;
  void CountSwapsLater();
  void BeginBlackout();
  // Crashes and restarts all nodes. The member `late`, if one is given, restarts after the others.
  void CrashAll(MemberId late);
  void UpgradeLater(Duration within);
  void SplitLater();
  PartitionId PartitionOfLedger(int ledger) const;
  bool AreOwnersEqual() const;
  // Describes a page of a collection that an owner still stores. Returns "" if no page is left.
  std::string FindRecordOfCollections() const;
  void DeleteCollections();

  const TypedOptions options_;
  const TopologyPlace world_;
  SimRandom random_;
  SimTracer tracer_;
  TypedCounts* const counts_;
  Violations* const violations_;
  std::deque<TypedLedger> ledgers_;
  std::deque<CollectionLedger> collections_;
  std::deque<CacheLedger> caches_;
  BankLedger bank_;
  FieldLedger fields_;
  BitLedger bits_;
  FlushLedger flushes_;
  std::map<std::string, BucketId> bucket_ids_;
  AloneCheck alone_{world_};
  std::deque<User> users_;
  bool bank_is_open_ = !options_.upgrades;
  int blackouts_left_ = 0;
  int long_jobs_left_ = 2;  // Long jobs are rationed, because each costs a tenth of a second.
  int64_t names_ = 0;
  SimTime until_{};
};

}  // namespace henge::sim
