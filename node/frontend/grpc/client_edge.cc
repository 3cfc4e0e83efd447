#include "node/frontend/grpc/client_edge.h"

#include <algorithm>
#include <utility>

#include "core/base/remote_clock.h"
#include "node/frontend/grpc/call_identity.h"
#include "node/rpc/frame_codec.h"
#include "proto/codec/client_codec.h"

namespace henge {
namespace {

ClientReply TooMuchUnread() {
  ClientReply reply;
  reply.status =
      absl::ResourceExhaustedError("too many replies wait for their clients to read them: ask for less at once");
  reply.outcome = MutationOutcome::kNotApplied;
  reply.retry_after_ms = kClientRetryAfterMs;
  return reply;
}

}  // namespace

ClientEdge::ClientEdge(int shard, Node& node) : shard_(shard), node_(node), gatherer_(node.executor(shard), shard) {}

void ClientEdge::Serve(std::shared_ptr<ReplyStream> stream, std::vector<Call> calls) {
  for (Call& call : calls) {
    const uint32_t place = waiting_.Add({stream, call.id, call.bytes});
    node_.shard(shard_).HandleClient(
        std::move(call.pass), [this, place](ClientReply reply) { Answer(place, std::move(reply)); }, stream.get());
  }
}

void ClientEdge::Answer(uint32_t place, ClientReply reply) {
  const Waiting call = waiting_.Take(place);
  const auto has_values = [](const ClientReply& one) { return !one.values.empty(); };
  const bool brings_values = has_values(reply) || std::ranges::any_of(reply.results, has_values);
  size_t size = Encode(std::move(reply), call.id);
  if (brings_values && !call.stream->HasRoomFor(size)) size = Encode(TooMuchUnread(), call.id);
  std::string& fragment = gatherer_.Add(call.stream, call.bytes, size);
  if (fragment.empty()) {
    AppendVarintField(v1::ServerFrame::kStateVersionFieldNumber, node_.shard(shard_).state_version().value(),
                      &fragment);
    AppendVarintField(v1::ServerFrame::kTimeUsFieldNumber, TimeToWire(node_.shard(shard_).now()), &fragment);
  }
  AppendField(v1::ServerFrame::kRepliesFieldNumber, scratch_, size, &fragment);
}

size_t ClientEdge::Encode(ClientReply reply, uint64_t id) {
  ClientReplyToProto(std::move(reply), &scratch_);
  DropSuggestion(node_.door(), &scratch_);
  scratch_.set_id(id);
  return scratch_.ByteSizeLong();
}

}  // namespace henge
