#include "replica/hints/leaf_call.h"

#include <utility>

namespace henge {
namespace {

absl::StatusOr<std::vector<uint64_t>> LeavesInReply(const LeafAsk& ask, const absl::StatusOr<PeerReply>& reply) {
  if (!reply.ok()) return reply.status();
  const auto* control = std::get_if<ControlReply>(&*reply);
  if (control == nullptr) return absl::InternalError("the peer answered with another kind of reply");
  absl::StatusOr<LeafAnswer> leaves = LeafAnswer::Decode(control->body);
  if (!leaves.ok()) return std::move(leaves).status();
  if (!ask.lists_records && leaves->hashes.size() != ask.segments.count()) {
    return absl::InternalError("the peer told of other leaves");
  }
  return std::move(leaves->hashes);
}

}  // namespace

ToldLeaves AskLeaves(const ShardEnvironment& environment, MemberId holder, const LeafAsk& ask, Duration patience) {
  ToldLeaves told;
  environment.transport.Call(
      holder, ControlRequest{ControlKind::kLeaves, ask.Encode()}, environment.clock.Now() + patience,
      [told, ask](const absl::StatusOr<PeerReply>& reply) mutable { told.Set(LeavesInReply(ask, reply)); });
  return told;
}

std::vector<std::pair<MemberId, ToldLeaves>> AskLeavesOfAll(const ShardEnvironment& environment,
                                                            const std::vector<MemberId>& holders, const LeafAsk& ask,
                                                            Duration timeout) {
  std::vector<std::pair<MemberId, ToldLeaves>> answers;
  answers.reserve(holders.size());
  for (const MemberId holder : holders) answers.emplace_back(holder, AskLeaves(environment, holder, ask, timeout));
  return answers;
}

}  // namespace henge
