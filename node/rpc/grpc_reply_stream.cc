#include "node/rpc/grpc_reply_stream.h"

#include <utility>

#include "core/base/check.h"
#include "node/rpc/status_convert.h"

namespace henge {

GrpcReplyStream::GrpcReplyStream(int shards, ReplyStreamLimits limits, std::unique_ptr<UnreadReplies::Call> unread)
    : ReplyStream(shards, limits, std::move(unread)), sender_(*this, limits.waiting_bytes_max, unread_.get()) {}

void GrpcReplyStream::Start(std::shared_ptr<ReplyStream> self) {
  HENGE_CHECK(self_ == nullptr);
  self_ = std::move(self);
  MaybeRead();
}

void GrpcReplyStream::Abort(const absl::Status& status) {
  SetStatus(status);
  sender_.Close();
}

void GrpcReplyStream::Finish(const absl::Status& status) {
  SetStatus(status);
  sender_.CloseWhenWritten();
}

void GrpcReplyStream::SetStatus(const absl::Status& status) {
  std::lock_guard lock(mutex_);
  if (std::exchange(has_status_, true)) return;
  status_ = ToGrpc(status);
}

void GrpcReplyStream::OnAnswered(int64_t /*calls_before*/) {
  if (idle_.load(std::memory_order_acquire)) MaybeRead();
}

void GrpcReplyStream::MaybeRead() {
  bool all_answered = false;
  {
    std::lock_guard lock(mutex_);
    if (reading_ || ended_.load(std::memory_order_relaxed)) return;
    if (read_ended_) {
      if (calls_in_flight_.load(std::memory_order_acquire) > 0) return;
      all_answered = true;
    } else {
      if (!HasRoom()) return;
      reading_ = starting_read_ = true;
      idle_.store(false, std::memory_order_release);
    }
  }
  if (all_answered) return Finish(absl::OkStatus());
  StartRead(&incoming_);
  bool finish;
  {
    std::lock_guard lock(mutex_);
    starting_read_ = false;
    finish = std::exchange(finish_waits_, false);
  }
  if (finish) Reactor::Finish(status_);
}

void GrpcReplyStream::OnReadDone(bool ok) {
  absl::Status status;
  if (ok && !ended()) status = OnFrame(parser_, incoming_);
  parser_.Clear();
  incoming_.Clear();  // Otherwise an idle stream would keep the memory of its last frame.
  if (!status.ok()) Finish(status);
  {
    std::lock_guard lock(mutex_);
    reading_ = false;
    if (!ok) read_ended_ = true;
    idle_.store(true, std::memory_order_release);
  }
  MaybeRead();
}

void GrpcReplyStream::OnWriteDone(bool ok) {
  sender_.OnWritten(ok);
  if (idle_.load(std::memory_order_acquire)) MaybeRead();
}

void GrpcReplyStream::OnCancel() { Abort(absl::CancelledError("the stream was cancelled")); }

void GrpcReplyStream::End() {
  ended_.store(true, std::memory_order_release);
  OnEnded();
  {
    std::lock_guard lock(mutex_);
    if (!has_status_) status_ = grpc::Status(grpc::StatusCode::UNAVAILABLE, "the stream broke");
    has_status_ = true;
    if (starting_read_) {
      finish_waits_ = true;
      return;
    }
  }
  Reactor::Finish(status_);
}

void GrpcReplyStream::OnDone() {
  // Unregisters from the limit on unread replies, which must not try to end this stream after it is destroyed.
  unread_->Over();
  std::shared_ptr<ReplyStream> self = std::move(self_);
}

}  // namespace henge
