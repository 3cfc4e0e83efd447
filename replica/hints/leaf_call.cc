#include "replica/hints/leaf_call.h"

#include <utility>

namespace henge {

Task<absl::StatusOr<std::vector<uint64_t>>> AskLeaves(ShardEnvironment environment, MemberId holder, LeafAsk ask,
                                                      Duration patience) {
  Completion<absl::StatusOr<PeerReply>> answer;
  environment.transport.Call(holder, ControlRequest{ControlKind::kLeaves, ask.Encode()},
                             environment.clock.Now() + patience,
                             [answer](absl::StatusOr<PeerReply> reply) mutable { answer.Set(std::move(reply)); });
  const absl::StatusOr<PeerReply> reply = co_await answer;
  if (!reply.ok()) co_return reply.status();
  const auto* control = std::get_if<ControlReply>(&*reply);
  if (control == nullptr) co_return absl::InternalError("the peer answered with another kind of reply");
  absl::StatusOr<LeafAnswer> leaves = LeafAnswer::Decode(control->body);
  if (!leaves.ok()) co_return std::move(leaves).status();
  if (!ask.lists_records && leaves->hashes.size() != ask.segments.count()) {
    co_return absl::InternalError("the peer told of other leaves");
  }
  co_return std::move(leaves->hashes);
}

}  // namespace henge
