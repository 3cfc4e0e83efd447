// Whether this node serves clients, for those who watch its health.
#include <set>
#include <utility>

#include "node/shards/node.h"

namespace henge {
namespace {

// Watchers of this node's health learn of a change within this time.
constexpr Duration kServiceInterval = std::chrono::milliseconds(200);

}  // namespace

void Node::WatchService(ServiceFn changed) {
  control().Post([this, changed = std::move(changed)]() mutable {
    on_service_ = std::move(changed);
    LookAtService();
    LookAtServiceLater();
  });
}

void Node::LookAtServiceLater() {
  control().RunAt(environment_.shards[0].clock.Now() + kServiceInterval, [this] {
    LookAtService();
    LookAtServiceLater();
  });
}

// A node that has compared its data takes all live members for whole. Until then only their own word counts.
void Node::LookAtService() {
  const RingPtr ring = this->ring();
  const bool recovering = CountRecovering() > 0;
  const LivenessPtr liveness = gossip_->liveness();
  std::set<MemberId> up = {self()};
  std::set<MemberId> whole;
  if (!recovering) whole.insert(self());
  for (const Member& member : ring->state().members) {
    if (member.id == self() || liveness->Of(member.id) == Liveness::kDead) continue;
    if (options_.connected && !options_.connected(member.id)) continue;
    up.insert(member.id);
    if (!recovering || gossip_->RecoveringAt(member.id) == 0U) whole.insert(member.id);
  }
  absl::Status open = door_.Check();
  if (options_.disk_health) open.Update(options_.disk_health());
  open.Update(CheckSettledIn(ring->state()));
  const absl::Status& now = service_.Note(open, ServiceOf(*ring, up, whole), recovering);
  if (on_service_ == nullptr || service_told_ == now) return;
  service_told_ = now;
  on_service_(now);
}

}  // namespace henge
