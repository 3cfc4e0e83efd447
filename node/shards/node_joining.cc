// How members come in by way of this node, and how it comes in itself.
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/model/ring/fence.h"
#include "node/shards/node.h"

namespace henge {

void Node::NoteShutOut(MemberId by, const absl::Status& refusal) {
  door_.NoteShutOut(by, refusal);
  if (door_.left() && SaysGivenUp(refusal) && options_.on_forgotten) options_.on_forgotten();
}

void Node::Admit(JoinOrder order, Duration budget, StateKeeper::AdmitDone done) {
  control().Post([this, budget, order = std::move(order), done = std::move(done)]() mutable {
    if (absl::Status open = door_.Check(); !open.ok()) return done(std::move(open));
    if (!order.token.empty() && !options_.token.empty() && order.token != options_.token) {
      return done(absl::FailedPreconditionError(
          "this cluster has another token than the one given: name members of the right cluster, or give its token, or "
          "none"));
    }
    const RingPtr ring = this->ring();
    if (const Member* member = FindReturning(ring->state(), order); member != nullptr && member->id != self()) {
      const bool same_address = !member->peer_address.empty() && member->peer_address == order.member.peer_address;
      const bool dead = gossip_->liveness()->Of(member->id) == Liveness::kDead;
      const bool answers = options_.connected ? options_.connected(member->id) : !dead;
      // At its own address the node has taken the place of the former process. Elsewhere it may be a namesake.
      if (!answers && (same_address || dead)) {
        return done(Newcomer{.member = member->id, .state = ring->state().Encode(), .token = options_.token});
      }
      if (!answers || same_address) {
        return done(absl::UnavailableError(absl::StrCat(member->name, " may still run at ", member->peer_address,
                                                        ": this node takes its place once it is known to be down")));
      }
    }
    keeper_->Admit(std::move(order), budget,
                   [this, done = std::move(done)](absl::StatusOr<Newcomer> admission) mutable {
                     if (admission.ok()) admission->token = options_.token;
                     done(std::move(admission));
                   });
  });
}

absl::Status Node::CheckSettledIn(const ClusterState& state) const {
  const Member* listed = state.FindMember(self());
  if (listed == nullptr || listed->status != MemberStatus::kJoining) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat("this node is joining: the members have not reached it at ",
                                             listed->peer_address,
                                             " yet. If that lasts, check that address from another member's machine"));
}

}  // namespace henge
