// The members that vote on the next cluster state (P31). Pure functions.
//
// An even number of voters bears no more failures than one voter fewer. So their number stays odd while members come
// and go: the second member of a cluster gets no vote, and its death stops no decision. The third one brings a vote for
// both. A cluster that began with an even number of members keeps all votes until one of them leaves.
#pragma once

#include <set>
#include <vector>

#include "core/model/ring/cluster_state.h"

namespace henge {

// The members that should get a vote now, so that the number of voters becomes odd. Only those in `alive` come into
// question: the vote of a dead member would stop decisions.
std::vector<MemberId> NewVoters(const ClusterState& state, const std::set<MemberId>& alive);

// Takes the vote from one member if the number of voters is even: from one that has never started, if there is any. To
// be called when a member has gone. NewVoters gives it back if another live member can get one, too.
void DropEvenVote(ClusterState* state);

}  // namespace henge
