// A connection to a peer in the protocol of release 0.3: one gRPC stream that all shards share. A node uses it until
// its cluster reaches the release level that has sockets.
//
// Thread-safe. It keeps itself alive until the stream ends, and calls its Owner on gRPC's threads.
#pragma once

#include <atomic>
#include <memory>
#include <string_view>

#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>
#include <grpcpp/support/client_callback.h>

#include "node/peer/peer_connection.h"
#include "node/rpc/frame_codec.h"
#include "node/rpc/frame_sender.h"

namespace henge {

class GrpcConnection final : public PeerConnection,
                             public grpc::ClientBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer>,
                             public FrameSender::Stream,
                             public std::enable_shared_from_this<GrpcConnection> {
 public:
  GrpcConnection(Options options, Owner& owner, std::shared_ptr<grpc::Channel> channel);

  void Start() override;
  bool FindsNobody() const override;
  FrameSender::Result Append(int shard, std::string_view fragment) override;
  void Cancel() override { context_.TryCancel(); }
  // Stops accepting calls. The stream ends once the peer has answered the calls in flight.
  void Retire();

 private:
  void OnReadDone(bool ok) override;
  void OnWriteDone(bool ok) override;
  void OnDone(const grpc::Status& status) override;
  void BeginWrite(const grpc::ByteBuffer* frame) override { StartWrite(frame); }
  void End() override;

  absl::Status Take();

  Owner& owner_;
  const std::shared_ptr<grpc::Channel> channel_;
  grpc::ClientContext context_;
  FrameSender sender_;
  grpc::ByteBuffer incoming_;
  FrameParser parser_;
  bool greeted_ = false;
  std::atomic<bool> retired_ = false;
  absl::Status refusal_;  // The reason why this node ended the stream, or OK if it didn't.
  std::shared_ptr<GrpcConnection> self_;
};

}  // namespace henge
