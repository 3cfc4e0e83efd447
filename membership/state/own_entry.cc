#include "membership/state/own_entry.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "membership/model/agreement/votes.h"
#include "membership/state/joining.h"

namespace henge {
namespace {

constexpr Duration kOwnChangeTime = std::chrono::seconds(10);

}  // namespace

OwnEntry::OwnEntry(MemberId self, StateHolder& holder, const StatePeers& peers, StateProposer& proposer,
                   const ShardEnvironment& home, OwnEntryHooks hooks)
    : self_(self), holder_(holder), peers_(peers), proposer_(proposer), home_(home), hooks_(std::move(hooks)) {}

void OwnEntry::Look() {
  const RingPtr ring = holder_.ring();
  const Member* listed = ring->state().FindMember(self_);
  if (ring->version() == StateVersion(1) || proposing_) return;
  if (listed->store != holder_.store()) return BindAnew(*listed);
  if (HasMoved(*listed)) {
    return Propose(ChangeAddresses(self_, hooks_.client_address, hooks_.peer_address), "AddressChanged");
  }
  if (MaySettleIn(*listed)) Propose(SettleIn(self_, Alive()), "SettledIn");
}

bool OwnEntry::IsTrue() const {
  const Member* listed = holder_.ring()->state().FindMember(self_);
  return listed->store == holder_.store() && !HasMoved(*listed) && listed->status != MemberStatus::kJoining &&
         !MaySettleIn(*listed);
}

bool OwnEntry::HasMoved(const Member& listed) const {
  const auto differs = [](const std::string& own, const std::string& told) { return !own.empty() && own != told; };
  return listed.status != MemberStatus::kRemoved &&
         (differs(hooks_.client_address, listed.client_address) || differs(hooks_.peer_address, listed.peer_address));
}

bool OwnEntry::MaySettleIn(const Member& listed) const {
  const ClusterState& state = holder_.ring()->state();
  if (listed.status == MemberStatus::kJoining) {
    const std::vector<MemberId> voters = state.Voters();
    const auto reached =
        std::count_if(voters.begin(), voters.end(), [this](MemberId m) { return callers_.contains(m); });
    return 2 * static_cast<size_t>(reached) > voters.size();
  }
  if (listed.votes) return false;
  const std::vector<MemberId> chosen = NewVoters(state, Alive());
  return std::find(chosen.begin(), chosen.end(), self_) != chosen.end();
}

std::set<MemberId> OwnEntry::Alive() const {
  std::set<MemberId> alive = {self_};
  for (const Member& member : holder_.ring()->state().members) {
    const bool answers = peers_.StoreOf(member.id) == member.store && member.store != StoreId();
    if (answers && (!hooks_.is_alive || hooks_.is_alive(member.id))) alive.insert(member.id);
  }
  return alive;
}

void OwnEntry::BindAnew(const Member& listed) {
  if (rebound_ == Rebound::kNotTold) {
    rebound_ = Rebound::kTold;
    home_.tracer.Event(Severity::kWarning, "StoreReplaced",
                       {{"bound", listed.store.value()}, {"own", holder_.store().value()}});
    auto ready = [this] {
      rebound_ = Rebound::kReady;
      Look();
    };
    if (hooks_.on_rebound) return hooks_.on_rebound(std::move(ready));
    return ready();
  }
  if (rebound_ == Rebound::kReady) Propose(Rebind(self_, holder_.store()), "StoreBoundAnew");
}

void OwnEntry::Propose(StateChange change, const char* event) {
  proposing_ = true;
  proposer_.Propose(std::move(change), kOwnChangeTime, [this, event](const absl::StatusOr<StateVersion>& version) {
    proposing_ = false;
    if (version.ok()) return home_.tracer.Event(Severity::kInfo, event, {{"version", version->value()}});
    home_.tracer.Event(Severity::kDebug, "OwnEntryWaits", {{"status", version.status().ToString()}});
  });
}

}  // namespace henge
