// The state that the rounds of one shard's anti-entropy share. Internal to replica/antientropy/.
//
// Loop-affine, owned by AntiEntropy.
#pragma once

#include "core/model/ring/ring.h"
#include "core/model/trees/difference_watch.h"
#include "core/model/trees/recovery.h"
#include "core/runtime/environment.h"
#include "core/runtime/repeat_guard.h"
#include "core/runtime/task_scope.h"
#include "membership/model/gossip/liveness.h"
#include "replica/antientropy/anti_entropy_options.h"
#include "replica/antientropy/repair_pace.h"
#include "replica/antientropy/shared_partitions.h"
#include "replica/antientropy/taken_leaves.h"
#include "replica/background_budget.h"
#include "replica/replica.h"
#include "storage/records/store_engine.h"

namespace henge {

struct EntropyBudgets {
  BackgroundBudget& repairs;
  BackgroundBudget& moves;     // of the copies that a new owner makes
  BackgroundBudget& rebuilds;  // of those that an owner makes after the loss of its data
};

struct EntropyCore {
  EntropyCore(AntiEntropyOptions wanted, AntiEntropyPlace where, ShardEnvironment environment, StoreEngine& store,
              Replica& local, Recovery& lost, EntropyBudgets limits, RingPtr first_ring)
      : options(wanted),
        place(where),
        env(environment),
        engine(store),
        replica(local),
        recovery(lost),
        budgets(limits),
        ring(std::move(first_ring)),
        watch(wanted.confirm, wanted.leaves_watched_max),
        taken(wanted.call_time_max, wanted.leaves_watched_max),
        shared(where.self) {}

  const AntiEntropyOptions options;
  const AntiEntropyPlace place;
  ShardEnvironment env;
  StoreEngine& engine;
  Replica& replica;
  Recovery& recovery;
  const EntropyBudgets budgets;
  RingPtr ring;  // read again after every wait
  LivenessPtr liveness = std::make_shared<const LivenessSnapshot>();
  DifferenceWatch watch;
  TakenLeaves taken;
  RepairPace pace;
  SharedCache shared;
  RepeatGuard said;
  AntiEntropyFigures figures;
  TaskScope scope;
};

}  // namespace henge
