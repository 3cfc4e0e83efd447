// The cluster state in a node's own store: the newest decided one, and this member's vote on the next.
//
// Three notes of metadata. They are written in the order of the control loop's commits. So the store never holds a vote
// on a version without the version before it.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "core/model/ring/cluster_state.h"
#include "core/runtime/meta_store.h"
#include "membership/model/agreement/paxos_acceptor.h"

namespace henge {

inline constexpr std::string_view kStateNote = "cluster-state";
inline constexpr std::string_view kVoteNote = "state-vote";
inline constexpr std::string_view kRecoveryVoteNote = "recovery-vote";

struct StoredState {
  ClusterState state;
  PaxosAcceptor acceptor;  // for the version after it
  // The vote on a recovery of the cluster (P32), with the version of this member's state when it accepted.
  PaxosAcceptor::Stored recovery;
  LevelRange levels = kKnownLevels;  // of this program
};

// The state that a node starts from: the newest decided one in its store, or `configured` if there is none. After a
// recovery, `configured` may still describe the first start, under the old cluster id (P32). A single member decides
// alone: before this returns, it is bound to its store and has the addresses of `configured`. FAILED_PRECONDITION for a
// state of another cluster or without this member, and for one of a release level that is not among `levels`; DATA_LOSS
// for a broken note. The store's mark is then at least at the state's level. Start-up only: blocks on the store.
absl::StatusOr<StoredState> LoadState(MetaStore& engine, const ClusterState& configured, MemberId self,
                                      LevelRange levels = kKnownLevels);

// docs/internals/FORMAT.md, "Recovery of a lost majority": the vote on a recovery of `cluster`.
std::string EncodeRecoveryVote(ClusterId cluster, const PaxosAcceptor::Stored& vote);

}  // namespace henge
