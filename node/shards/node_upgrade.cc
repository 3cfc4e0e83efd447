// How a node takes part in the upgrade of its cluster.
#include <utility>

#include "core/base/status_macros.h"
#include "membership/upgrade/hold_notes.h"
#include "node/shards/node.h"

namespace henge {

absl::Status Node::StartUpgrades() {
  HENGE_ASSIGN_OR_RETURN(MemberHold hold, ReadHoldNotes(environment_.engine));
  UpgradeHooks hooks;
  hooks.propose = [this](StateChange change, Duration budget, StateProposer::Done done) {
    keeper_->Propose(std::move(change), budget, std::move(done));
  };
  hooks.on_founding_level = [this] { keeper_->BindIfDue(); };
  upgrades_ = std::make_unique<UpgradeDriver>(options_.upgrade, self(), environment_.shards[0], environment_.engine,
                                              std::move(hold), ring(), std::move(hooks));
  control_plane_.Register(ControlKind::kLevels, *upgrades_);
  control().Post([this] { upgrades_->UpdateRing(ring()); });
  return absl::OkStatus();
}

void Node::OrderUpgrade(UpgradeDriver::Order order, UpgradeDriver::Done done) {
  control().Post([this, order, done = std::move(done)]() mutable { upgrades_->Take(order, std::move(done)); });
}

}  // namespace henge
