#include "node/frontend/grpc/client_server.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/remote_clock.h"
#include "core/base/status_macros.h"
#include "core/model/messages/blocking_words.h"
#include "core/model/messages/cluster_header.h"
#include "henge/v1/client.grpc.pb.h"
#include "node/frontend/common/shard_batch.h"
#include "node/frontend/grpc/blocking_call.h"
#include "node/frontend/grpc/call_clock.h"
#include "node/frontend/grpc/call_identity.h"
#include "node/frontend/grpc/client_commands.h"
#include "node/frontend/grpc/client_range.h"
#include "node/frontend/grpc/client_watch.h"
#include "node/grpc_compat/cancel_call.h"
#include "node/rpc/grpc_reply_stream.h"
#include "node/rpc/single_call.h"
#include "node/server/listeners/connection_limits.h"
#include "proto/codec/client_codec.h"
#include "proto/codec/wire_util.h"

namespace henge {
namespace {

// The outcome of a request that is refused before it reaches the node: an earlier attempt may have been applied (P13).
// A fault of the request itself was there before, too.
MutationOutcome OutcomeOfRefusal(const v1::Request& request, const absl::Status& status) {
  const bool sent_before = request.retry() && !absl::IsInvalidArgument(status);
  return sent_before ? MutationOutcome::kUnknown : MutationOutcome::kNotApplied;
}

v1::Reply Refusal(const v1::Request& request, const absl::Status& status) {
  ClientReply reply;
  reply.status = status;
  reply.outcome = OutcomeOfRefusal(request, status);
  if (status.code() == absl::StatusCode::kResourceExhausted) reply.retry_after_ms = kClientRetryAfterMs;
  v1::Reply message;
  ClientReplyToProto(std::move(reply), &message);
  message.set_id(request.id());
  return message;
}

// How long the client of a single call still waits, in microseconds: as the request says, or else by the deadline of
// the call, less the time for the answer. Without that the client would not hear why it got nothing. 0 if neither
// tells.
uint64_t BudgetOf(const grpc::CallbackServerContext& context, uint64_t named_us) {
  constexpr std::chrono::microseconds kForTheAnswerMax(100'000);
  const std::chrono::system_clock::time_point deadline = context.deadline();
  if (named_us != 0 || deadline == std::chrono::system_clock::time_point::max()) return named_us;
  const auto left = std::chrono::duration_cast<std::chrono::microseconds>(deadline - std::chrono::system_clock::now());
  const std::chrono::microseconds for_the_answer = std::min<std::chrono::microseconds>(left / 10, kForTheAnswerMax);
  return static_cast<uint64_t>(std::max<int64_t>((left - for_the_answer).count(), 1));
}

// Returns what the request counts towards the bytes that its stream has under way.
int64_t BytesOfRequest(const v1::Request& request) {
  size_t bytes = request.key().size() + request.value().size() + request.context().size() + request.expected().size();
  for (const v1::Item& item : request.items())
    bytes += item.key().size() + item.value().size() + item.if_unchanged().size();
  if (request.has_range()) bytes += request.range().ByteSizeLong();
  return static_cast<int64_t>(bytes);
}

absl::StatusOr<Pass<ClientRequest>> DecodeAndAdmit(const Visit& visit, v1::Request* message,
                                                   std::shared_ptr<const ClientPresence> client = nullptr) {
  absl::StatusOr<ClientRequest> request = ClientRequestFromProto(message);
  if (!request.ok()) return request.status();
  request->client = std::move(client);
  return visit.Admit(*std::move(request));
}

}  // namespace

class ClientServer::Session : public GrpcReplyStream {
 public:
  Session(ClientServer& server, grpc::CallbackServerContext* context)
      : GrpcReplyStream(server.node_.shard_count(), server.limits_.stream,
                        std::make_unique<UnreadReplies::Call>(
                            server.unread_, [context](const absl::Status& why) { CancelCall(context, why); })),
        server_(server),
        client_(ProofOf(*context), "stream") {}

  // `caller_checked`: whether the caller means this cluster.
  void Begin(std::shared_ptr<Session> self, const absl::Status& caller_checked) {
    weak_self_ = self;
    const absl::Status added = caller_checked.ok() ? server_.sessions_.Add(self) : caller_checked;
    if (!added.ok()) {
      Finish(added);
    } else {
      // At once, because the client waits for it before it sends a request.
      StartSendInitialMetadata();
    }
    Start(std::move(self));
  }

 private:
  absl::Status OnFrame(FrameParser& parser, const grpc::ByteBuffer& bytes) override {
    server_.figures_.received += bytes.Length();
    auto* frame = parser.Parse<v1::ClientFrame>(bytes);
    if (frame == nullptr) {
      return absl::InvalidArgumentError(
          "cannot parse the message as henge.v1.ClientFrame: the stream is closed, its other requests "
          "may have been applied");
    }
    if (frame->requests_size() > kRequestsPerFrameMax) {
      return absl::InvalidArgumentError(
          absl::StrCat(frame->requests_size(), " requests in one frame, the limit is ", kRequestsPerFrameMax));
    }
    const Caller& caller = client_.By(server_.node_.door());
    const bool was_known = std::exchange(known_, caller.principal != nullptr);
    if (was_known && !known_) {
      return absl::UnauthenticatedError(
          "the access file of this node no longer knows the token or the certificate of this stream: connect again");
    }
    ShardBatch<ClientEdge::Call> batch(server_.node_, static_cast<size_t>(frame->requests_size()));
    std::string refusals;
    int64_t calls = 0;
    int64_t size_sum = 0;
    const absl::StatusOr<Visit> visit = server_.node_.door().Enter(caller);
    for (v1::Request& message : *frame->mutable_requests()) {
      const int64_t size = BytesOfRequest(message);
      absl::Status refused = visit.ok() ? CheckRoom(calls, size_sum + size) : visit.status();
      absl::StatusOr<Pass<ClientRequest>> pass = refused.ok() ? DecodeAndAdmit(*visit, &message) : refused;
      if (!pass.ok()) {
        ++server_.figures_.refused;
        Gather(v1::ServerFrame::kRepliesFieldNumber, Refusal(message, pass.status()), &refusals);
        continue;
      }
      batch.Add({message.id(), size, *std::move(pass)});
      ++calls;
      size_sum += size;
    }
    AddInFlight(calls, size_sum);
    if (!refusals.empty()) Append(refusals);
    batch.HandOver([&server = server_, self = weak_self_.lock()](int shard, std::vector<ClientEdge::Call> of_shard) {
      server.edges_[static_cast<size_t>(shard)]->Serve(self, std::move(of_shard));
    });
    return absl::OkStatus();
  }

  void OnEnded() override { server_.sessions_.Remove(this); }

  absl::Status CheckRoom(int64_t calls, int64_t bytes) const {
    const SessionLimits& limits = server_.limits_;
    if (calls_in_flight() + calls < limits.calls_max && bytes_in_flight() + bytes <= limits.bytes_max) {
      return absl::OkStatus();
    }
    return absl::ResourceExhaustedError(absl::StrCat("this stream has too much under way (limits: ", limits.calls_max,
                                                     " requests, ", limits.bytes_max, " bytes): wait for replies"));
  }

  ClientServer& server_;
  ClientIdentity client_;
  bool known_ = false;  // whether the access rules knew the client at the last frame
  std::weak_ptr<Session> weak_self_;
};

// The single calls, and the stream on top of them.
using SingleWrites = v1::Kv::WithCallbackMethod_Put<v1::Kv::WithCallbackMethod_Delete<
    v1::Kv::WithCallbackMethod_Touch<v1::Kv::WithCallbackMethod_Persist<v1::Kv::Service>>>>;
using SingleCommands = v1::Kv::WithCallbackMethod_Set<
    v1::Kv::WithCallbackMethod_DeleteIf<v1::Kv::WithCallbackMethod_Increment<v1::Kv::WithCallbackMethod_Lock<
        v1::Kv::WithCallbackMethod_Renew<v1::Kv::WithCallbackMethod_Unlock<SingleWrites>>>>>>;
using SeveralKeyCalls = v1::Kv::WithCallbackMethod_Transact<v1::Kv::WithCallbackMethod_GetMany<
    v1::Kv::WithCallbackMethod_CountRange<v1::Kv::WithCallbackMethod_DeleteRange<SingleCommands>>>>;
using SingleCalls = v1::Kv::WithCallbackMethod_Get<
    v1::Kv::WithCallbackMethod_Scan<v1::Kv::WithCallbackMethod_Watch<v1::Kv::WithCallbackMethod_WatchMany<
        v1::Kv::WithCallbackMethod_Execute<v1::Kv::WithCallbackMethod_Range<SeveralKeyCalls>>>>>>;

class ClientServer::Service : public v1::Kv::WithRawCallbackMethod_Session<SingleCalls> {
 public:
  explicit Service(ClientServer& server)
      : server_(server),
        calls_(server.unread_),
        scans_(server.unread_),
        ranges_(server.unread_),
        commands_(server.unread_) {
    SetMessageAllocatorFor_Get(&calls_);
    SetMessageAllocatorFor_Put(&calls_);
    SetMessageAllocatorFor_Delete(&calls_);
    SetMessageAllocatorFor_Touch(&calls_);
    SetMessageAllocatorFor_Persist(&calls_);
    SetMessageAllocatorFor_Set(&calls_);
    SetMessageAllocatorFor_DeleteIf(&calls_);
    SetMessageAllocatorFor_Increment(&calls_);
    SetMessageAllocatorFor_Lock(&calls_);
    SetMessageAllocatorFor_Renew(&calls_);
    SetMessageAllocatorFor_Unlock(&calls_);
    SetMessageAllocatorFor_Transact(&calls_);
    SetMessageAllocatorFor_GetMany(&calls_);
    SetMessageAllocatorFor_CountRange(&calls_);
    SetMessageAllocatorFor_DeleteRange(&calls_);
    SetMessageAllocatorFor_Scan(&scans_);
    SetMessageAllocatorFor_Range(&ranges_);
    SetMessageAllocatorFor_Execute(&commands_);
    stalls_->Start();
  }

  grpc::ServerBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer>* Session(grpc::CallbackServerContext* context) override {
    context->AddInitialMetadata(kClusterHeader, ClusterHeaderValue(server_.node_.ring()->state().origin()));
    context->AddInitialMetadata(kTimeHeader, absl::StrCat(TimeToWire(server_.node_.shard(0).now())));
    auto session = std::make_shared<ClientServer::Session>(server_, context);
    session->Begin(session, server_.CheckCaller(*context));
    return session.get();
  }

  grpc::ServerUnaryReactor* Get(grpc::CallbackServerContext* context, const v1::Request* request,
                                v1::Reply* reply) override {
    return Unary(context, request, reply, v1::OP_GET);
  }
  grpc::ServerUnaryReactor* Put(grpc::CallbackServerContext* context, const v1::Request* request,
                                v1::Reply* reply) override {
    return Unary(context, request, reply, v1::OP_PUT);
  }
  grpc::ServerUnaryReactor* Delete(grpc::CallbackServerContext* context, const v1::Request* request,
                                   v1::Reply* reply) override {
    return Unary(context, request, reply, v1::OP_DELETE);
  }
  grpc::ServerUnaryReactor* Touch(grpc::CallbackServerContext* context, const v1::Request* request,
                                  v1::Reply* reply) override {
    return Unary(context, request, reply, v1::OP_TOUCH);
  }
  grpc::ServerUnaryReactor* Persist(grpc::CallbackServerContext* context, const v1::Request* request,
                                    v1::Reply* reply) override {
    return Unary(context, request, reply, v1::OP_PERSIST);
  }
  grpc::ServerUnaryReactor* Set(grpc::CallbackServerContext* context, const v1::Request* request,
                                v1::Reply* reply) override {
    return Unary(context, request, reply, v1::OP_SET);
  }
  grpc::ServerUnaryReactor* DeleteIf(grpc::CallbackServerContext* context, const v1::Request* request,
                                     v1::Reply* reply) override {
    return Unary(context, request, reply, v1::OP_DELETE_IF);
  }
  grpc::ServerUnaryReactor* Increment(grpc::CallbackServerContext* context, const v1::Request* request,
                                      v1::Reply* reply) override {
    return Unary(context, request, reply, v1::OP_INCREMENT);
  }
  grpc::ServerUnaryReactor* Lock(grpc::CallbackServerContext* context, const v1::Request* request,
                                 v1::Reply* reply) override {
    return Unary(context, request, reply, v1::OP_LOCK);
  }
  grpc::ServerUnaryReactor* Renew(grpc::CallbackServerContext* context, const v1::Request* request,
                                  v1::Reply* reply) override {
    return Unary(context, request, reply, v1::OP_RENEW);
  }
  grpc::ServerUnaryReactor* Unlock(grpc::CallbackServerContext* context, const v1::Request* request,
                                   v1::Reply* reply) override {
    return Unary(context, request, reply, v1::OP_UNLOCK);
  }
  grpc::ServerUnaryReactor* Transact(grpc::CallbackServerContext* context, const v1::Request* request,
                                     v1::Reply* reply) override {
    return Unary(context, request, reply, v1::OP_TRANSACT);
  }
  grpc::ServerUnaryReactor* GetMany(grpc::CallbackServerContext* context, const v1::Request* request,
                                    v1::Reply* reply) override {
    return Unary(context, request, reply, v1::OP_GET_MANY);
  }
  grpc::ServerUnaryReactor* CountRange(grpc::CallbackServerContext* context, const v1::Request* request,
                                       v1::Reply* reply) override {
    return Unary(context, request, reply, v1::OP_COUNT_RANGE);
  }
  grpc::ServerUnaryReactor* DeleteRange(grpc::CallbackServerContext* context, const v1::Request* request,
                                        v1::Reply* reply) override {
    return Unary(context, request, reply, v1::OP_DELETE_RANGE);
  }

  grpc::ServerWriteReactor<v1::WatchReply>* Watch(grpc::CallbackServerContext* context,
                                                  const v1::WatchRequest* request) override {
    server_.figures_.received += request->ByteSizeLong();
    return WatchCall::Start(server_.node_, server_.unread_, context, *request, server_.CheckCaller(*context));
  }

  grpc::ServerBidiReactor<v1::WatchOrders, v1::WatchFrame>* WatchMany(grpc::CallbackServerContext* context) override {
    return ManyWatchesCall::Start(server_.node_, server_.unread_, context, server_.CheckCaller(*context));
  }

  grpc::ServerUnaryReactor* Scan(grpc::CallbackServerContext* context, const v1::ScanPageRequest* request,
                                 v1::ScanPageReply* reply) override {
    server_.figures_.received += request->ByteSizeLong();
    grpc::ServerUnaryReactor* reactor = context->DefaultReactor();
    ClientIdentity client(ProofOf(*context), "unary");
    const Caller& caller = client.By(server_.node_.door());
    ScanQuery query;
    query.bucket = request->bucket();
    query.cursor = request->cursor();
    query.prefix = request->prefix();
    query.bytes_max = request->bytes_max();
    query.quorum = request->quorum();
    query.has_quorum = request->has_quorum();
    query.budget = BudgetFromWire(BudgetOf(*context, request->budget_us()));
    query.patient = !request->asks_others();
    query.strict = request->strict();
    query.part = {request->part(), std::max(request->parts(), 1U)};
    reply->set_parts(request->parts());
    const absl::StatusOr<Visit> visit = server_.Enter(*context, caller);
    absl::StatusOr<Pass<ScanQuery>> pass = visit.ok() ? visit->Admit(std::move(query)) : visit.status();
    if (!pass.ok()) {
      ++server_.figures_.refused;
      ScanToProto(pass.status(), *request, reply);
      reactor->Finish(grpc::Status::OK);
      return reactor;
    }
    server_.node_.Scan(*std::move(pass), [this, context, reactor, request, reply,
                                          ring = server_.node_.ring()](absl::StatusOr<ScanResultPage> page) {
      if (page.ok() && !request->knows_tablets())
        SortAsPerSlot(ring->state().FindBucket(request->bucket()), &page->records);
      ScanToProto(std::move(page), *request, reply);
      DropSuggestion(server_.node_.door(), reply);
      SingleCall<v1::ScanPageRequest, v1::ScanPageReply>::CountReply(context);
      reactor->Finish(grpc::Status::OK);
    });
    return reactor;
  }

  grpc::ServerUnaryReactor* Range(grpc::CallbackServerContext* context, const v1::RangeRequest* request,
                                  v1::RangeReply* reply) override {
    server_.figures_.received += request->ByteSizeLong();
    grpc::ServerUnaryReactor* reactor = context->DefaultReactor();
    ClientIdentity client(ProofOf(*context), "unary");
    const absl::StatusOr<Visit> visit = server_.Enter(*context, client.By(server_.node_.door()));
    const Duration budget = BudgetFromWire(BudgetOf(*context, request->budget_us()));
    absl::StatusOr<RangeQuery> query = visit.ok() ? RangeQueryFromProto(*request, budget) : visit.status();
    absl::StatusOr<Pass<RangeQuery>> pass = query.ok() ? visit->Admit(*std::move(query)) : query.status();
    auto finish = [this, context, reactor, reply](RangeResult&& result) {
      RangeResultToProto(std::move(result), reply);
      DropSuggestion(server_.node_.door(), reply);
      SingleCall<v1::RangeRequest, v1::RangeReply>::CountReply(context);
      reactor->Finish(grpc::Status::OK);
    };
    if (pass.ok()) {
      server_.node_.Range(*std::move(pass), finish);
    } else {
      ++server_.figures_.refused;
      finish({pass.status()});
    }
    return reactor;
  }

  grpc::ServerUnaryReactor* Execute(grpc::CallbackServerContext* context, const v1::ExecuteRequest* request,
                                    v1::ExecuteReply* reply) override {
    server_.figures_.received += request->ByteSizeLong();
    if (request->ends_wait()) return EndWait(context, request->wait_id(), reply);
    CancellableCall* call = nullptr;
    absl::StatusOr<Pass<CommandRequest>> pass = AdmitCommands(*context, *request, &call);
    grpc::ServerUnaryReactor* reactor = call == nullptr ? context->DefaultReactor() : call;
    if (!pass.ok()) {
      ++server_.figures_.refused;
      CommandReplyToProto(*request, {.status = pass.status()}, reply);
      reactor->Finish(grpc::Status::OK);
      return reactor;
    }
    reply->set_state_version(server_.node_.ring()->version().value());
    auto finish = [context, reactor, request, reply](const CommandReply& answer) {
      CommandReplyToProto(*request, answer, reply);
      SingleCall<v1::ExecuteRequest, v1::ExecuteReply>::CountReply(context);
      reactor->Finish(grpc::Status::OK);
    };
    stalls_->Pass([this, finish, pass = *std::move(pass)]() mutable { server_.node_.Serve(std::move(pass), finish); });
    return reactor;
  }

 private:
  grpc::ServerUnaryReactor* EndWait(grpc::CallbackServerContext* context, uint64_t id, v1::ExecuteReply* reply) {
    ClientIdentity client(ProofOf(*context), "unary");
    absl::Status status = server_.node_.door().CheckRight(client.By(server_.node_.door()), {"command", Role::kNone});
    if (status.ok()) status = waits_.End(id);
    reply->set_code(static_cast<uint32_t>(status.code()));
    reply->set_message(MessageToWire(status));
    grpc::ServerUnaryReactor* const reactor = context->DefaultReactor();
    reactor->Finish(grpc::Status::OK);
    return reactor;
  }

  // Makes the reactor `call`: a blocking one if the request may wait, which only its first command can.
  absl::StatusOr<Pass<CommandRequest>> AdmitCommands(const grpc::CallbackServerContext& context,
                                                     const v1::ExecuteRequest& message, CancellableCall** call) {
    ClientIdentity client(ProofOf(context), "unary");
    const absl::StatusOr<Visit> visit = server_.Enter(context, client.By(server_.node_.door()));
    if (!visit.ok()) return visit.status();
    HENGE_ASSIGN_OR_RETURN(CommandRequest request, CommandRequestFromProto(message));
    constexpr uint64_t kEndlessUs = kEndlessWait / std::chrono::microseconds(1);
    request.budget = std::chrono::microseconds(std::min(BudgetOf(context, message.budget_us()), kEndlessUs));
    if (!request.transaction && WaitTimeOf(request.commands.front()).has_value()) {
      auto* const blocking = new BlockingCall(server_.node_.door(), ProofOf(context), waits_, message.wait_id());
      request.wait = blocking->wait();
      *call = blocking;
    } else {
      *call = new CancellableCall();
    }
    request.client = (*call)->presence();
    return visit->Admit(std::move(request));
  }

  // The answer stands in the reply, failed or not. An error of the RPC would drop it.
  grpc::ServerUnaryReactor* Unary(grpc::CallbackServerContext* context, const v1::Request* request, v1::Reply* reply,
                                  v1::Op op) {
    server_.figures_.received += request->ByteSizeLong();
    auto* const reactor = new CancellableCall();
    const uint64_t id = request->id();
    v1::Request message = *request;
    message.set_op(op);
    message.set_budget_us(BudgetOf(*context, request->budget_us()));
    ClientIdentity client(ProofOf(*context), "unary");
    const Caller& caller = client.By(server_.node_.door());
    const absl::Status on_own_clock = clock_.Check(message);
    const absl::StatusOr<Visit> visit = on_own_clock.ok() ? server_.Enter(*context, caller) : on_own_clock;
    absl::StatusOr<Pass<ClientRequest>> pass =
        visit.ok() ? DecodeAndAdmit(*visit, &message, reactor->presence()) : visit.status();
    if (!pass.ok()) {
      ++server_.figures_.refused;
      *reply = Refusal(message, pass.status());
      clock_.Tell(server_.node_.shard(0).now(), reply);
      reactor->Finish(grpc::Status::OK);
      return reactor;
    }
    auto finish = [this, context, reactor, reply, id](ClientReply answer) {
      ClientReplyToProto(std::move(answer), reply);
      DropSuggestion(server_.node_.door(), reply);
      reply->set_id(id);
      clock_.Tell(server_.node_.shard(0).now(), reply);
      SingleCall<v1::Request, v1::Reply>::CountReply(context);
      reactor->Finish(grpc::Status::OK);
    };
    stalls_->Pass([this, finish, pass = *std::move(pass)]() mutable {
      server_.node_.Serve(std::move(pass), finish, &server_.unread_);
    });
    return reactor;
  }

  ClientServer& server_;
  const CallClock clock_;
  NamedWaits waits_;
  const std::shared_ptr<StallGate> stalls_ = std::make_shared<StallGate>(server_.node_);
  SingleCallAllocator<v1::Request, v1::Reply> calls_;
  SingleCallAllocator<v1::ScanPageRequest, v1::ScanPageReply> scans_;
  SingleCallAllocator<v1::RangeRequest, v1::RangeReply> ranges_;
  SingleCallAllocator<v1::ExecuteRequest, v1::ExecuteReply> commands_;
};

ClientServer::ClientServer(Node& node, SessionLimits limits, UnreadReplies& unread)
    : node_(node), limits_(limits), unread_(unread), service_(std::make_unique<Service>(*this)) {
  for (int i = 0; i < node.shard_count(); ++i) edges_.push_back(std::make_unique<ClientEdge>(i, node));
}

ClientServer::~ClientServer() = default;

void ClientServer::Register(grpc::ServerBuilder* builder) { builder->RegisterService(service_.get()); }

void ClientServer::AddFigures(FigureList* sum) const { sum->Add(figures_); }

void ClientServer::Close() { sessions_.Close(); }

absl::Status ClientServer::CheckCaller(const grpc::CallbackServerContext& context) const {
  const auto& metadata = context.client_metadata();
  const auto named = metadata.find(kClusterHeader);
  if (named == metadata.end()) return absl::OkStatus();
  const std::string ours = ClusterHeaderValue(node_.ring()->state().origin());
  const absl::string_view theirs(named->second.data(), named->second.size());
  if (theirs == ours) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("this node belongs to cluster ", ours, ", the client asks for another: check its endpoints"));
}

absl::StatusOr<Visit> ClientServer::Enter(const grpc::CallbackServerContext& context, const Caller& caller) const {
  HENGE_RETURN_IF_ERROR(CheckCaller(context));
  return node_.door().Enter(caller);
}

}  // namespace henge
