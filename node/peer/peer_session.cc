#include "node/peer/peer_session.h"

#include <utility>
#include <vector>

#include "core/base/remote_clock.h"
#include "core/base/status_macros.h"
#include "core/model/ring/fence.h"
#include "node/peer/peer_server.h"
#include "node/rpc/frame_codec.h"
#include "node/server/listeners/connection_limits.h"
#include "proto/codec/peer_codec.h"
#include "proto/codec/wire_util.h"

namespace henge {
namespace {

bool IsAboutState(const PeerRequest& request) {
  const auto* control = std::get_if<ControlRequest>(&request);
  return control != nullptr && control->kind == ControlKind::kState;
}

}  // namespace

PeerSession::PeerSession(PeerServer& server, PeerCaller caller, std::optional<int> home)
    : server_(server), caller_(std::move(caller)), home_(home) {}

absl::Status PeerSession::OnFrame(v1::PeerFrame* frame, const std::shared_ptr<ReplyStream>& stream) {
  HENGE_RETURN_IF_ERROR(caller_.certificate);
  if (frame == nullptr) {
    return Refuse(
        absl::InvalidArgumentError("cannot parse the message as a frame of henge.v1.Peer: the stream is closed"));
  }
  const bool first = member_ == MemberId();
  if (first && !frame->has_hello()) {
    return Refuse(absl::InvalidArgumentError("the first frame of a peer must say who it is"));
  }
  if (first) hello_ = frame->hello();
  if (first || !admission_.ok()) {
    admission_ = server_.Admit(hello_, caller_, stream);
    if (!SaysNotKnownYet(admission_)) HENGE_RETURN_IF_ERROR(admission_);
  }
  if (caller_.shard == PeerCaller::kAllShards) {
    HENGE_RETURN_IF_ERROR(server_.CheckStreamCaller(hello_, caller_.address));
  }
  if (first) {
    member_ = MemberId(hello_.member());
    // The answering hello carries this node's time. The caller may at once forward a change of a key's expiry (a
    // touch), whose deadline it must express on this node's clock.
    std::string hello = server_.hello_;
    AppendVarintField(v1::PeerFrame::kTimeUsFieldNumber, TimeToWire(server_.clock_.Now()), &hello);
    stream->Append(hello);
  }
  if (static_cast<size_t>(frame->calls_size()) > kCallsPerFrameMax) {
    return Refuse(absl::InvalidArgumentError("too many calls in one frame"));
  }
  if (frame->calls_size() > 0) TakeCalls(frame, stream);
  return absl::OkStatus();
}

void PeerSession::NoteMistake(const absl::Status& why) {
  server_.NoteBadCall(member_ != MemberId() ? server_.NameOf(member_) : caller_.address, why);
}

absl::Status PeerSession::Refuse(absl::Status why) {
  NoteMistake(why);
  return why;
}

void PeerSession::TakeCalls(v1::PeerFrame* frame, const std::shared_ptr<ReplyStream>& stream) {
  const MonotonicTime now = server_.clock_.Now();
  std::vector<std::vector<PeerEdge::Call>> by_shard(server_.shards_.size());
  std::string refusals;
  int64_t calls = 0;
  int64_t bytes = 0;
  for (v1::PeerCall& call : *frame->mutable_calls()) {
    const auto size = static_cast<int64_t>(call.ByteSizeLong());
    absl::StatusOr<PeerRequest> request = PeerRequestFromProto(&call);
    if (!request.ok() || !(admission_.ok() || IsAboutState(*request))) {
      v1::PeerAnswer answer;
      answer.set_id(call.id());
      PeerReplyToProto(request.ok() ? admission_ : Refuse(request.status()), &answer);
      stream->Gather(v1::PeerFrame::kAnswersFieldNumber, answer, &refusals);
      continue;
    }
    auto& list = by_shard[PartitionOfRequest(*request).value() % by_shard.size()];
    if (list.empty()) list.reserve(frame->calls_size());
    calls += ItemsOfRequest(*request);
    list.push_back({call.id(), now + BudgetFromWire(call.budget_us()), size, *std::move(request)});
    bytes += size;
  }
  stream->AddInFlight(calls, bytes);
  if (!refusals.empty()) stream->Append(refusals);
  server_.Dispatch(stream, member_, home_, std::move(by_shard));
}

}  // namespace henge
