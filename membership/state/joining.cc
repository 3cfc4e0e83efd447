#include "membership/state/joining.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "membership/model/agreement/votes.h"

namespace henge {
namespace {

// The member that has one of the addresses; null if none has.
const Member* FindAt(const ClusterState& state, const std::string& client, const std::string& peer) {
  const auto taken = [](const std::string& wanted, const Member& member) {
    return !wanted.empty() && (wanted == member.client_address || wanted == member.peer_address);
  };
  const auto found = std::find_if(state.members.begin(), state.members.end(),
                                  [&](const Member& member) { return taken(client, member) || taken(peer, member); });
  return found == state.members.end() ? nullptr : &*found;
}

absl::Status AddressTaken(const Member& by) {
  return absl::AlreadyExistsError(absl::StrCat(
      by.name, " is a member at ", by.client_address, " and ", by.peer_address, ": give this node other addresses. If ",
      by.name, " is lost for good, run 'henge cluster remove ", by.name, " --force' first"));
}

absl::Status CheckOrder(const ClusterState& state, const JoinOrder& order) {
  if (state.version <= StateVersion(1)) {
    return absl::UnavailableError("the first members have not all met yet: start them all, then this node gets in");
  }
  // It could not read the state that lists it, and would hold up the others for good.
  if (!order.levels.Has(state.level)) {
    const std::string release = ReleaseOf(state.level);
    return absl::FailedPreconditionError(absl::StrCat("the cluster version is ", release,
                                                      ", which this node's program doesn't know: install henged ",
                                                      release, " on it, and start it again"));
  }
  if (state.members.size() >= kMembersMax) {
    return absl::FailedPreconditionError(
        absl::StrCat("the cluster has ", state.members.size(),
                     " members, which is the limit: first let one leave with 'henge cluster leave NAME'"));
  }
  if (const Member* same = state.FindMemberByStore(order.store); same != nullptr || order.store == StoreId()) {
    return absl::AlreadyExistsError("a member is bound to this store already");
  }
  if (state.IsLost(order.store)) {
    return absl::FailedPreconditionError(
        "this node's store belonged to a member that was removed by force, which never comes back: give the node an "
        "empty data directory to let it join as a new member");
  }
  const InitialMember& member = order.member;
  if (!member.name.empty() && !IsMemberName(member.name)) {
    return absl::InvalidArgumentError("the name of a member has letters, digits, '-', '_' and '.' only");
  }
  if (const Member* same = state.FindMemberByName(member.name); same != nullptr) {
    return absl::AlreadyExistsError(absl::StrCat(
        "the cluster has a member ", same->name, " with another store, at ", same->peer_address,
        ": give this node another name. If it is to be that member on an empty disk, stop the other process "
        "first. If that member is lost for good, run 'henge cluster remove ",
        same->name, " --force' first"));
  }
  const Member* by = FindAt(state, member.client_address, member.peer_address);
  return by == nullptr ? absl::OkStatus() : AddressTaken(*by);
}

}  // namespace

StateChange AdmitMember(JoinOrder order) {
  return [order = std::move(order)](const ClusterState& state) -> absl::StatusOr<ClusterState> {
    HENGE_RETURN_IF_ERROR(CheckOrder(state, order));
    InitialMember wanted = order.member;
    if (wanted.name.empty()) wanted.name = state.NextMemberName();
    HENGE_RETURN_IF_ERROR(CheckMember(wanted));
    ClusterState next = state;
    next.members.push_back({.id = state.NextMemberId(),
                            .name = std::move(wanted.name),
                            .client_address = std::move(wanted.client_address),
                            .peer_address = std::move(wanted.peer_address),
                            .zone = std::move(wanted.zone),
                            .weight = wanted.weight,
                            .store = order.store,
                            .status = MemberStatus::kJoining,
                            .votes = false,
                            .is_new = true});
    return next;
  };
}

const Member* FindReturning(const ClusterState& state, const JoinOrder& order) {
  const InitialMember& asks = order.member;
  const bool new_store =
      order.store != StoreId() && state.FindMemberByStore(order.store) == nullptr && !state.IsLost(order.store);
  if (!new_store || state.version <= StateVersion(1) || !order.levels.Has(state.level)) return nullptr;
  const Member* const there = FindAt(state, asks.client_address, asks.peer_address);
  const Member* const member = asks.name.empty() ? there : state.FindMemberByName(asks.name);
  if (member == nullptr || member->status == MemberStatus::kRemoved) return nullptr;
  if (there != nullptr && there != member) return nullptr;
  const bool same_place = asks.client_address == member->client_address && asks.peer_address == member->peer_address;
  return same_place || !asks.name.empty() ? member : nullptr;
}

StateChange SettleIn(MemberId member, std::set<MemberId> alive) {
  return [member, alive = std::move(alive)](const ClusterState& state) -> absl::StatusOr<ClusterState> {
    ClusterState next = state;
    Member* const self = next.FindMember(member);
    bool any = false;
    if (self != nullptr && self->status == MemberStatus::kJoining) {
      self->status = MemberStatus::kMember;
      any = true;
    }
    for (MemberId voter : NewVoters(next, alive)) {
      next.FindMember(voter)->votes = true;
      any = true;
    }
    if (any) return next;
    return absl::AbortedError("this member has settled in already");
  };
}

StateChange ChangeAddresses(MemberId member, std::string client_address, std::string peer_address) {
  return [member, client = std::move(client_address),
          peer = std::move(peer_address)](const ClusterState& state) -> absl::StatusOr<ClusterState> {
    ClusterState next = state;
    Member* const self = next.FindMember(member);
    if (self == nullptr) return absl::AbortedError("this node is no member any more");
    if (!client.empty()) self->client_address = client;
    if (!peer.empty()) self->peer_address = peer;
    if (next.members != state.members) return next;
    return absl::AbortedError("the addresses are listed already");
  };
}

}  // namespace henge
