// One request and one answer outside the session: for the cluster state, pages and Redis commands.
//
// The call waits for its turn at the channel's CallSlots, and watches its deadline itself, because gRPC would cancel it
// then. It reports a silent node to the Connection. It runs on one loop, and its operations keep it alive.
#pragma once

#include <grpcpp/alarm.h>
#include <grpcpp/client_context.h>
#include <grpcpp/support/async_unary_call.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "client/src/calls/call_slots.h"
#include "client/src/transport/connection.h"
#include "client/src/transport/io_loop.h"

namespace henge::sdk {

enum class SingleKind : uint8_t {
  kState,    // as kRead, at a node whose cluster may not be known yet
  kRead,     // ends with UNAVAILABLE if its connection is replaced, so that it can be repeated on the new one
  kCommand,  // stays on its connection, because only that node can tell its result
  kBlocks,   // as kCommand, and the node may keep silent until the deadline. It takes no slot
};

struct SingleTerms {
  SingleKind kind = SingleKind::kRead;
  SteadyTime deadline;
  NodeStubsPtr stubs = nullptr;  // null: the node's present channel
};

struct SingleEnd {
  absl::Status status;  // OK if there is a reply
  bool was_sent = false;
  Proof shown;
};

class SingleCallBase : public SlotHolder, public Cancellable, public std::enable_shared_from_this<SingleCallBase> {
 public:
  virtual ~SingleCallBase() = default;

 protected:
  SingleCallBase(IoLoop& loop, std::shared_ptr<Connection> node, SingleTerms terms)
      : loop_(loop), node_(std::move(node)), terms_(std::move(terms)) {}

  // Any thread, while the loop runs.
  void Start();

 private:
  enum class Phase : uint8_t { kWaiting, kSent, kOver };

  class Tag final : public IoTag {
   public:
    explicit Tag(void (SingleCallBase::*done)()) : done_(done) {}
    IoTag* Hold(std::shared_ptr<SingleCallBase> call);
    void Complete(bool /*ok*/) override { (std::exchange(call_, nullptr).get()->*done_)(); }

   private:
    void (SingleCallBase::*done_)();
    std::shared_ptr<SingleCallBase> call_;
  };

  // Starts the gRPC call, after it has waited so long for its turn.
  virtual void Transmit(const NodeStubs& stubs, SteadyDuration waited, grpc::ClientContext* context,
                        grpc::CompletionQueue* queue, grpc::Status* status, IoTag* tag) = 0;
  virtual void Deliver(SingleEnd end) = 0;

  void OnSlot() override;
  void OnRetired() override;
  void Cancel() override;

  void Begin();
  void Send();
  void SetAlarm();
  void OnAlarm();
  void OnFinished();
  // Tells the caller that no reply comes. The gRPC call may go on.
  void GiveUp(absl::Status why);
  void End(absl::Status status);
  void Release();

  IoLoop& loop_;
  const std::shared_ptr<Connection> node_;
  SingleTerms terms_;
  const SteadyTime started_ = SteadyClock::now();
  SteadyTime looked_at_ = started_;
  Phase phase_ = Phase::kWaiting;
  bool is_awaited_ = true;
  Proof shown_;
  grpc::ClientContext context_;
  grpc::Status status_;
  Tag alarm_tag_{&SingleCallBase::OnAlarm};
  Tag finish_tag_{&SingleCallBase::OnFinished};

  std::mutex alarm_mutex_;
  // Guarded by alarm_mutex_, because any thread may cancel the call.
  grpc::Alarm alarm_;
  bool is_alarm_set_ = false;
  bool is_cancelled_ = false;
};

template <class Request, class Reply>
class SingleCall final : public SingleCallBase {
 public:
  using Rpc = std::unique_ptr<grpc::ClientAsyncResponseReader<Reply>>;
  using Method = Rpc (*)(const NodeStubs&, grpc::ClientContext*, const Request&, grpc::CompletionQueue*);
  using Done = absl::AnyInvocable<void(SingleEnd, Reply&)>;

  // Any thread. `done` runs once, on the loop's thread, and never within this function.
  static void Run(IoLoop& loop, std::shared_ptr<Connection> node, SingleTerms terms, Method method, Request request,
                  Done done) {
    std::make_shared<SingleCall>(loop, std::move(node), std::move(terms), method, std::move(request), std::move(done))
        ->Start();
  }

  SingleCall(IoLoop& loop, std::shared_ptr<Connection> node, SingleTerms terms, Method method, Request request,
             Done done)
      : SingleCallBase(loop, std::move(node), std::move(terms)),
        method_(method),
        request_(std::move(request)),
        done_(std::move(done)) {}

 private:
  void Transmit(const NodeStubs& stubs, [[maybe_unused]] SteadyDuration waited, grpc::ClientContext* context,
                grpc::CompletionQueue* queue, grpc::Status* status, IoTag* tag) override {
    if constexpr (requires { request_.budget_us(); }) {
      const auto waited_us = static_cast<uint64_t>(waited / std::chrono::microseconds(1));
      const uint64_t budget_us = request_.budget_us();
      if (budget_us > 0) request_.set_budget_us(budget_us - std::min(waited_us, budget_us - 1));
    }
    rpc_ = method_(stubs, context, request_, queue);
    rpc_->Finish(&reply_, status, tag);
    request_ = Request();
  }

  void Deliver(SingleEnd end) override {
    // Without an answer, gRPC may still write into `reply_`.
    Reply none;
    Reply& reply = end.status.ok() ? reply_ : none;
    std::exchange(done_, nullptr)(std::move(end), reply);
  }

  const Method method_;
  Request request_;
  Done done_;
  Reply reply_;
  Rpc rpc_;
};

using StateCall = SingleCall<v1::ClusterStateRequest, v1::ClusterStateReply>;
void AskForState(IoLoop& loop, std::shared_ptr<Connection> node, SteadyTime deadline, StateCall::Done done);

}  // namespace henge::sdk
