// A ReplyStream on a gRPC call. The threads of gRPC read and decode its frames.
//
// Thread-safe. It keeps itself alive until gRPC is done with it.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>

#include <grpcpp/support/server_callback.h>

#include "node/rpc/frame_codec.h"
#include "node/rpc/frame_sender.h"
#include "node/rpc/reply_stream.h"

namespace henge {

class GrpcReplyStream : public grpc::ServerBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer>,
                        public FrameSender::Stream,
                        public ReplyStream {
 public:
  using Reactor = grpc::ServerBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer>;

  GrpcReplyStream(int shards, ReplyStreamLimits limits, std::unique_ptr<UnreadReplies::Call> unread);

  // Starts reading. `self` must own this stream, and is held until gRPC is done.
  void Start(std::shared_ptr<ReplyStream> self);

  void Abort(const absl::Status& status) final;
  void Finish(const absl::Status& status) final;

 protected:
  // Handles one frame. Messages parsed with `parser` are valid until it returns. An error ends the stream. It runs on
  // gRPC's threads, for one frame at a time.
  virtual absl::Status OnFrame(FrameParser& parser, const grpc::ByteBuffer& frame) = 0;
  // Reports that the stream has ended and no frame will follow. It is called once, on any thread.
  virtual void OnEnded() {}

 private:
  size_t waiting_bytes() const final { return sender_.waiting_bytes(); }
  bool Send(std::string_view fragment) final { return sender_.Append(fragment) != FrameSender::Result::kFull; }
  void OnAnswered(int64_t calls_before) final;

  void OnReadDone(bool ok) final;
  void OnWriteDone(bool ok) final;
  void OnCancel() final;
  void OnDone() final;
  void BeginWrite(const grpc::ByteBuffer* frame) final { StartWrite(frame); }
  void End() final;

  // Starts the next read if the stream's limits allow it. Ends the stream once its input is over and all calls are
  // answered.
  void MaybeRead();
  void SetStatus(const absl::Status& status);

  FrameSender sender_;
  grpc::ByteBuffer incoming_;
  FrameParser parser_;
  std::atomic<bool> idle_ = true;  // True while no read is in flight.

  std::mutex mutex_;
  // Protected by mutex_:
  bool reading_ = false;
  bool starting_read_ = false;  // True while a call of StartRead() is running. The reactor must not finish meanwhile.
  bool finish_waits_ = false;   // True if the reactor must finish as soon as that StartRead() returns.
  bool read_ended_ = false;     // True once no further frame will arrive.
  bool has_status_ = false;
  grpc::Status status_;
  std::shared_ptr<ReplyStream> self_;
};

}  // namespace henge
