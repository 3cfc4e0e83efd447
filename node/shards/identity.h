// Whose data a store holds: the cluster and the member, written at the first start and checked at every other.
//
// Start-up only: these block on the store.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/model/ring/cluster_state.h"
#include "core/runtime/random.h"
#include "storage/records/store_engine.h"

namespace henge {

// Takes a new store for member `self` of the cluster of `state`, or checks that it is that member's already. With other
// members, a new store begins as recovering in all that the member owns (P15).
// FAILED_PRECONDITION if it holds the data of another cluster or of another member, saying which and what to do.
absl::Status ClaimStore(StoreEngine& engine, const ClusterState& state, MemberId self);
// The error with which ClaimStore() would end. Writes nothing.
absl::Status CheckOwner(MetaStore& engine, const ClusterState& state, MemberId self);

// The note of a store that has joined a cluster, with the cluster's token.
inline constexpr std::string_view kJoinedNote = "joined";

// Whether a new member may begin on this store. FAILED_PRECONDITION for the store of a first member. The cluster would
// list the new member, and ClaimStore() would then refuse its start.
absl::Status CheckMayJoin(MetaStore& engine);

// The note that holds the cluster token of a single node.
inline constexpr std::string_view kSingleTokenNote = "single-node-token";
// The token of a single node that was given none: drawn at the first start, kept in the store (P30).
absl::StatusOr<std::string> LoadOrDrawToken(MetaStore& engine, Random& random);

}  // namespace henge
