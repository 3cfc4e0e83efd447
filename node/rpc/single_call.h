// The messages of single calls. A reply counts as unread until its client has it.
//
// gRPC asks the allocator for the messages of each call, and releases them when the call is over.
#pragma once

#include <optional>

#include <grpcpp/server_context.h>
#include <grpcpp/support/message_allocator.h>

#include "node/grpc_compat/cancel_call.h"
#include "node/server/listeners/unread_replies.h"

namespace henge {

template <class Request, class Reply>
class SingleCall final : public grpc::MessageHolder<Request, Reply> {
 public:
  explicit SingleCall(UnreadReplies& all) : all_(all) {
    this->set_request(&request_);
    this->set_response(&reply_);
  }

  // To be called once the reply is whole, before it is sent. The method of `context` must have an allocator below.
  static void CountReply(grpc::CallbackServerContext* context) {
    auto* call = static_cast<SingleCall*>(context->GetRpcAllocatorState());
    call->unread_.emplace(call->all_, [context](const absl::Status& why) { CancelCall(context, why); });
    call->unread_->Add(call->reply_.ByteSizeLong());
    call->unread_->KeepBound();
  }

  void Release() override { delete this; }

 private:
  UnreadReplies& all_;
  Request request_;
  Reply reply_;
  std::optional<UnreadReplies::Call> unread_;
};

// Thread-safe; outlives the server.
template <class Request, class Reply>
class SingleCallAllocator final : public grpc::MessageAllocator<Request, Reply> {
 public:
  explicit SingleCallAllocator(UnreadReplies& all) : all_(all) {}
  grpc::MessageHolder<Request, Reply>* AllocateMessages() override { return new SingleCall<Request, Reply>(all_); }

 private:
  UnreadReplies& all_;
};

}  // namespace henge
