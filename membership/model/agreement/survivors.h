// The decisions behind `henge cluster recover`: the survivors of a lost majority go on as a new cluster (P32).
//
// Pure. A cluster that has lost its majority can't change its state any more, and only an operator can know that the
// loss is final. The operator names the survivors. They form a cluster with a new id, and from then on refuse every
// message that carries an old one. Member ids, stores, buckets, records and hints stay. The invariants:
//
// - Two recoveries never share a cluster id. It is a hash over the old state, the survivors with their stores, and a
//   random number.
// - All survivors accept the same state durably before any of them takes it over. A command that was interrupted or
//   repeated therefore ends with the state that was accepted first.
// - Of the old cluster and all its recoveries, at most one can still decide anything, provided that the members that
//   the operator calls lost never return.
// - The state version and all layout epochs start far above those of the old cluster, so no data message of an old
//   member fits (P33).
// - Each surviving owner keeps its partitions. A member that gains a partition is recovering there until it was
//   compared with the other owners (P15). Balance comes second: moving records to other members would need former
//   holders that push them (P28).
// - Contexts of the old cluster are refused, because they may cover versions that only the lost members held. Clients
//   read the key again.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/model/ring/cluster_state.h"
#include "membership/model/agreement/survivor_message.h"

namespace henge {

// The lower bits of a state version count the decisions of members, the higher ones the recoveries.
inline constexpr int kGenerationBits = 20;
// The lost members may have made buckets that no survivor knows, and their ids must not be used again (P34). A recovery
// therefore skips this many ids.
inline constexpr uint32_t kBucketIdsLeftOut = 1024;

// Chooses the survivors: the members in `names`, or without names all that answered. `words` holds the accounts of the
// members that answered, the asking one included. Ascending.
// INVALID_ARGUMENT: no member has one of the names. UNAVAILABLE: a named member doesn't answer. FAILED_PRECONDITION:
// - the answering members have a majority of votes, so they can decide without a recovery. A member has no vote while a
//   recovery that it accepted still stands;
// - a member answers but is not named, and would be given up;
// - the members are not bound to their stores yet;
// - another member has a newer state, or another state of the same version.
absl::StatusOr<std::vector<MemberId>> ChooseSurvivors(const ClusterState& state, MemberId asking,
                                                      const SurvivorWords& words,
                                                      const std::vector<std::string>& names);

// The state that the new cluster continues: the next state that a survivor has accepted, with the highest ballot, or
// else the newest decided one. The lost members may have decided that next state and told an operator so.
ClusterState BaseOfRecovery(const ClusterState& state, const SurvivorWords& words);

// The encoded state of the new cluster that a survivor accepted in an earlier attempt with the same `survivors`. This
// attempt must go on with it. Empty if there is none. A state doesn't count if it names a store that was replaced. Nor
// does it if it doesn't continue BaseOfRecovery: the members have voted on a state since, which it would undo. An
// earlier attempt with other survivors is overtaken in three cases:
// - all of its survivors take part in this one;
// - only survivors of that attempt take part in this one;
// - the operator names the survivors (`named`), and the missing ones are no majority of the earlier survivors.
// In the last two cases the operator says with the command that the missing members are gone. Otherwise the result is
// FAILED_PRECONDITION and names them: they may have taken over that state, and be down for a moment only.
absl::StatusOr<std::string> BegunRecovery(const ClusterState& state, const SurvivorWords& words,
                                          const std::vector<MemberId>& survivors, bool named);

// The new cluster's state. `nonce` is random, drawn for this recovery.
ClusterState StateOfSurvivors(const ClusterState& base, const SurvivorWords& words,
                              const std::vector<MemberId>& survivors, uint64_t nonce);

// Whether `next`, a result of StateOfSurvivors, continues `base` and no other state.
bool GoesOnFrom(const ClusterState& next, const ClusterState& base);

// Whether `next` is a recovery of `state`'s cluster with `self` and its `store` among the survivors.
bool IsRecoveryOf(const ClusterState& state, const ClusterState& next, MemberId self, StoreId store);

// The partitions that `member` owns in `next` and not in `before`, ascending.
std::vector<PartitionId> GainedPartitions(const ClusterState& before, const ClusterState& next, MemberId member);

// The effects of a recovery, for the operator who decides on it.
struct RecoveryPlan {
  struct OfMember {
    std::string name;
    bool stays = false;
    bool disk_replaced = false;  // answers from another store than the cluster knows, without the data of that one
    int owned_before = 0;
    int owned_after = 0;
    int recovering = 0;  // of those, how many count for no read until they were compared
  };
  std::vector<OfMember> members;  // all members of the old state
  int partitions_lost = 0;        // no owner survives: at most hints are left
  int partitions_at_risk = 0;     // not lost, but as many owners are gone as W of some bucket
  ClusterId cluster;
  StateVersion version;
  bool begun = false;  // an earlier attempt has begun it
};
RecoveryPlan PlanOf(const ClusterState& base, const ClusterState& next);

}  // namespace henge
