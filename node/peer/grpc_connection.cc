#include "node/peer/grpc_connection.h"

#include <utility>

#include <grpcpp/generic/generic_stub.h>

#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "node/rpc/shown_chain.h"
#include "node/rpc/status_convert.h"

namespace henge {
namespace {

constexpr char kStreamMethod[] = "/henge.v1.Peer/Stream";

}  // namespace

GrpcConnection::GrpcConnection(Options options, Owner& owner, std::shared_ptr<grpc::Channel> channel)
    : PeerConnection(std::move(options)),
      owner_(owner),
      channel_(std::move(channel)),
      sender_(*this, options_.waiting_bytes_max) {}

void GrpcConnection::Start() {
  HENGE_CHECK(self_ == nullptr);
  self_ = shared_from_this();
  // The channel keeps redialling, at its own pace, until the stream connects or is cancelled.
  context_.set_wait_for_ready(true);
  grpc::TemplatedGenericStub<grpc::ByteBuffer, grpc::ByteBuffer>(channel_).PrepareBidiStreamingCall(
      &context_, kStreamMethod, {}, this);
  AddHold();
  StartCall();
  StartRead(&incoming_);
  sender_.Append(options_.hello);
}

bool GrpcConnection::FindsNobody() const {
  // In any other state, the channel is connected or its attempt has not failed yet.
  return channel_->GetState(/*try_to_connect=*/false) == GRPC_CHANNEL_TRANSIENT_FAILURE;
}

FrameSender::Result GrpcConnection::Append(int /*shard*/, std::string_view fragment) {
  const FrameSender::Result result = sender_.Append(fragment);
  if (result != FrameSender::Result::kClosed) owner_.OnWaitingBytes(*this, sender_.waiting_bytes());
  return result;
}

void GrpcConnection::Retire() {
  retired_ = true;
  sender_.CloseWhenWritten();
}

void GrpcConnection::End() {
  if (retired_) StartWritesDone();
  RemoveHold();
}

void GrpcConnection::OnReadDone(bool ok) {
  if (!ok) return sender_.Close();
  if (absl::Status status = Take(); !status.ok()) {
    refusal_ = std::move(status);
    context_.TryCancel();
    return sender_.Close();
  }
  StartRead(&incoming_);
}

void GrpcConnection::OnWriteDone(bool ok) {
  sender_.OnWritten(ok);
  owner_.OnWaitingBytes(*this, sender_.waiting_bytes());
}

void GrpcConnection::OnDone(const grpc::Status& status) {
  const absl::Status why = refusal_.ok() ? FromGrpc(status) : refusal_;
  owner_.OnEnded(std::move(self_), why);
}

absl::Status GrpcConnection::Take() {
  auto* frame = parser_.Parse<v1::PeerFrame>(incoming_);
  incoming_.Clear();  // An idle connection would keep its last frame.
  if (frame == nullptr) return absl::InternalError("cannot parse the peer's message as a frame of this protocol");
  if (!greeted_) {
    if (!frame->has_hello()) return absl::InternalError("the peer answered before it said who it is");
    if (options_.check_certificate != nullptr) {
      HENGE_RETURN_IF_ERROR(options_.check_certificate(context_.peer(), ChainOf(context_.auth_context().get())));
    }
    HENGE_RETURN_IF_ERROR(owner_.CheckHello(frame->hello()));
    greeted_ = true;
    owner_.OnUp(*this, *frame);
  }
  owner_.OnAnswers(frame);
  parser_.Clear();
  return absl::OkStatus();
}

}  // namespace henge
