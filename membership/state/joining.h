// The changes of the cluster state by which a new member comes in (P31), and by which one changes its addresses.
//
// Pure. A newcomer is listed first, so that the others dial it. Nobody relies on it before they have reached it at its
// address. Then it settles in: plans may give it partitions, and it may get a vote.
#pragma once

#include <set>
#include <string>

#include "core/base/release_level.h"
#include "core/model/ring/cluster_state.h"
#include "membership/state/state_change.h"

namespace henge {

struct JoinOrder {
  std::string token;                 // of the cluster; empty = not checked
  InitialMember member;              // without a name the cluster chooses one
  StoreId store;                     // tells a repeated order from another node of the same name
  LevelRange levels = kKnownLevels;  // of the newcomer's program
};

// Lists the new member. UNAVAILABLE while version 2 is missing. FAILED_PRECONDITION for a full cluster, for the store
// of a member that was removed by force, and for a program that can't follow the cluster's release. ALREADY_EXISTS if
// the name, an address or the store is taken. INVALID_ARGUMENT for what CheckMember refuses.
StateChange AdmitMember(JoinOrder order);

// The member whose node asks with `order` from an empty disk, if that member is lost: the one of that name, or without
// a name the one at both addresses. Null if `order` is for AdmitMember, which lists or refuses it.
//
// The cluster state needs no change for it. The node starts with the present one, finds another store listed, and has
// itself bound anew, as a first member does (P31).
const Member* FindReturning(const ClusterState& state, const JoinOrder& order);

// `member` has settled in, and NewVoters(state, alive) get their votes. ABORTED if nothing is left to do.
StateChange SettleIn(MemberId member, std::set<MemberId> alive);

// An empty address stays as it is. Another member may still be listed at the new one: it has moved as well, and tells
// so.
StateChange ChangeAddresses(MemberId member, std::string client_address, std::string peer_address);

}  // namespace henge
