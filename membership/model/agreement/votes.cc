#include "membership/model/agreement/votes.h"

#include <algorithm>

namespace henge {
namespace {

// Those that will vote on, without the removed ones.
auto CountVoters(const ClusterState& state) {
  return std::count_if(state.members.begin(), state.members.end(),
                       [](const Member& m) { return m.HasVote() && m.status != MemberStatus::kRemoved; });
}

bool MayGetVote(const Member& member) { return member.status == MemberStatus::kMember && !member.votes; }

}  // namespace

std::vector<MemberId> NewVoters(const ClusterState& state, const std::set<MemberId>& alive) {
  const size_t wanted = CountVoters(state) % 2 == 0 ? 1 : 2;
  std::vector<MemberId> chosen;
  for (const Member& member : state.members) {
    if (chosen.size() < wanted && MayGetVote(member) && alive.contains(member.id)) chosen.push_back(member.id);
  }
  if (chosen.size() < wanted) chosen.clear();
  return chosen;
}

void DropEvenVote(ClusterState* state) {
  if (CountVoters(*state) % 2 != 0) return;
  Member* least = nullptr;
  for (Member& member : state->members) {
    const bool stays = member.HasVote() && member.status != MemberStatus::kRemoved;
    if (stays && (least == nullptr || least->store != StoreId())) least = &member;
  }
  if (least != nullptr) least->votes = false;
}

}  // namespace henge
