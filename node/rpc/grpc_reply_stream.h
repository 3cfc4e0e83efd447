// A ReplyStream on a call of gRPC, whose threads read and decode the frames.
//
// Thread-safe. It keeps itself until gRPC is done with it.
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

  // Starts reading; `self` is kept until gRPC is done.
  void Start(std::shared_ptr<ReplyStream> self);

  void Abort(const absl::Status& status) final;
  void Finish(const absl::Status& status) final;

 protected:
  // Handles one frame; what `parser` made of it lives until the return. An error ends the stream. One frame at a time,
  // on gRPC's threads.
  virtual absl::Status OnFrame(FrameParser& parser, const grpc::ByteBuffer& frame) = 0;
  // The stream has ended, and no frame will follow. Called once, on any thread.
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

  // Reads the next frame if there is room for it; ends the stream if none will follow and all is answered.
  void MaybeRead();
  void SetStatus(const absl::Status& status);

  FrameSender sender_;
  grpc::ByteBuffer incoming_;
  FrameParser parser_;
  std::atomic<bool> idle_ = true;  // no read is in flight

  std::mutex mutex_;
  // Protected by mutex_:
  bool reading_ = false;
  bool starting_read_ = false;  // StartRead has been called and not returned: Finish must wait
  bool finish_waits_ = false;   // Finish waits for that
  bool read_ended_ = false;     // no frame will follow
  bool has_status_ = false;
  grpc::Status status_;
  std::shared_ptr<ReplyStream> self_;
};

}  // namespace henge
