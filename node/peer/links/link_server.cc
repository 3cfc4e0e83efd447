#include "node/peer/links/link_server.h"

#include <chrono>
#include <utility>
#include <vector>

#include <grpcpp/ext/health_check_service_server_builder_option.h>
#include <grpcpp/impl/server_builder_option.h>
#include <grpcpp/server_builder.h>

#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "henge/v1/sites.grpc.pb.h"
#include "node/rpc/channel_settings.h"
#include "node/rpc/grpc_port.h"
#include "node/rpc/shown_chain.h"
#include "node/rpc/status_convert.h"

namespace henge {
namespace {

// Removes gRPC's plugins, which would add the reflection service to every server of the process.
class WithoutPlugins final : public grpc::ServerBuilderOption {
 public:
  void UpdateArguments(grpc::ChannelArguments* /*arguments*/) override {}
  void UpdatePlugins(std::vector<std::unique_ptr<grpc::ServerBuilderPlugin>>* plugins) override { plugins->clear(); }
};

}  // namespace

// Completes one call. The reply and a cancellation race, and only the first takes effect. Thread-safe.
class LinkServer::Answer {
 public:
  Answer(grpc::ServerUnaryReactor* reactor, v1::LinkMessage* reply) : reactor_(reactor), reply_(reply) {}

  void Give(absl::StatusOr<v1::LinkMessage> reply) {
    if (given_.exchange(true)) return;
    was_garbage_ = absl::IsInvalidArgument(reply.status());
    if (reply.ok()) *reply_ = std::move(*reply);
    reactor_->Finish(ToGrpc(reply.status()));
  }
  bool given() const { return given_; }
  bool was_garbage() const { return was_garbage_; }

 private:
  grpc::ServerUnaryReactor* const reactor_;  // reactor_ and reply_ are valid until the answer is given.
  v1::LinkMessage* const reply_;
  std::atomic<bool> given_ = false;
  std::atomic<bool> was_garbage_ = false;
};

// One incoming call. It deletes itself when gRPC is done with it.
class LinkServer::Call final : public grpc::ServerUnaryReactor {
 public:
  Call(LinkServer& server, grpc::CallbackServerContext* context, size_t bytes, v1::LinkMessage* reply)
      : server_(server), remote_(context->peer()), bytes_(bytes), answer_(std::make_shared<Answer>(this, reply)) {}

  const std::shared_ptr<Answer>& answer() const { return answer_; }

  void OnCancel() override { answer_->Give(absl::CancelledError("the call was cancelled")); }
  void OnDone() override {
    server_.served_bytes_ -= bytes_;
    // The connection is closed only after the call is done, so that the caller gets the error first.
    if (answer_->was_garbage())
      server_.thread_.Post([&server = server_, remote = remote_] { server.CloseConnectionFrom(remote); });
    delete this;
  }

 private:
  LinkServer& server_;
  const std::string remote_;
  const size_t bytes_;
  const std::shared_ptr<Answer> answer_;
};

class LinkServer::Service final : public v1::Link::CallbackService {
 public:
  explicit Service(LinkServer& server) : server_(server) {}

  grpc::ServerUnaryReactor* Probe(grpc::CallbackServerContext* context, const v1::LinkProbe* /*request*/,
                                  v1::LinkProbe* /*reply*/) override {
    return End(context, server_.CheckCaller(*context));
  }

  grpc::ServerUnaryReactor* Exchange(grpc::CallbackServerContext* context, const v1::LinkMessage* request,
                                     v1::LinkMessage* reply) override {
    const grpc::Status known = server_.CheckCaller(*context);
    return known.ok() ? server_.Take(context, *request, reply) : End(context, known);
  }

 private:
  static grpc::ServerUnaryReactor* End(grpc::CallbackServerContext* context, const grpc::Status& status) {
    grpc::ServerUnaryReactor* const reactor = context->DefaultReactor();
    reactor->Finish(status);
    return reactor;
  }

  LinkServer& server_;
};

// Records each connection before passing it to gRPC, because gRPC has no way to close a single connection.
class LinkServer::Port final : public PortProtocol {
 public:
  Port(LinkServer& server, std::unique_ptr<PortProtocol> grpc) : server_(server), grpc_(std::move(grpc)) {}

  void Take(AcceptedConnection accepted) override {
    if (const std::optional<TcpEnds> ends = EndsOf(accepted.connection.get()); ends.has_value()) {
      const std::lock_guard lock(server_.mutex_);
      server_.connections_[accepted.connection.get()] = *ends;
    }
    grpc_->Take(std::move(accepted));
  }
  std::string GreetingOfRefused() const override { return grpc_->GreetingOfRefused(); }
  std::optional<std::string> Refusal(std::string_view received, std::string_view why, bool last) const override {
    return grpc_->Refusal(received, why, last);
  }
  std::vector<Misuse> FindMisuse() override { return grpc_->FindMisuse(); }
  std::optional<MonotonicTime> next_look() const override { return grpc_->next_look(); }

 private:
  LinkServer& server_;
  const std::unique_ptr<PortProtocol> grpc_;
};

LinkServer::LinkServer(size_t bytes_max, const LinkSecurity& security, LinkThread& thread, const Clock& clock)
    : bytes_max_(bytes_max),
      security_(security),
      thread_(thread),
      clock_(clock),
      service_(std::make_unique<Service>(*this)) {}

LinkServer::~LinkServer() = default;

absl::Status LinkServer::Start(Listener& port, LinkHandler handler) {
  HENGE_CHECK(server_ == nullptr);
  handler_ = std::move(handler);
  port_ = &port;
  grpc::ServerBuilder builder;
  builder.SetOption(std::make_unique<WithoutPlugins>());
  builder.SetOption(std::make_unique<grpc::HealthCheckServiceServerBuilderOption>(nullptr));
  ConfigureServer(&builder, kLinkWireBytesMax, kLinkStreamsMax, ReceiveWindow::kFollowsLink);
  LimitMemory(&builder, bytes_max_);
  builder.RegisterService(service_.get());
  HENGE_ASSIGN_OR_RETURN(StartedGrpc started,
                         StartGrpc(&builder, kLinkWireBytesMax, security_.files, ClientCertificate::kRequired, clock_));
  server_ = std::move(started.server);
  return port.Start(std::make_unique<Port>(*this, std::move(started.protocol)));
}

void LinkServer::Stop() {
  if (server_ == nullptr) return;
  port_->Stop();
  // Calls in flight are cancelled at once, because the other site retries them at another node.
  server_->Shutdown(std::chrono::system_clock::now());
  server_.reset();
}

grpc::Status LinkServer::CheckCaller(const grpc::CallbackServerContext& context) const {
  if (!security_.check) return grpc::Status::OK;
  return ToGrpc(security_.check(context.peer(), ChainOf(context.auth_context().get())));
}

grpc::ServerUnaryReactor* LinkServer::Take(grpc::CallbackServerContext* context, const v1::LinkMessage& request,
                                           v1::LinkMessage* reply) {
  // A message that claims to exceed the limit will be rejected without being unpacked, so it counts as 0 bytes.
  const size_t bytes = PlainBytesOf(request) <= kLinkMessageBytesMax ? PlainBytesOf(request) : 0;
  const size_t before = served_bytes_.fetch_add(bytes);
  const bool is_refused = before > 0 && before + bytes > bytes_max_;
  // A refused call is never decompressed, so its bytes are uncounted at once. Otherwise they would cause more refusals
  // until gRPC releases the call.
  if (is_refused) served_bytes_ -= bytes;
  auto* const call = new Call(*this, context, is_refused ? 0 : bytes, reply);
  if (is_refused) {
    call->answer()->Give(absl::ResourceExhaustedError(
        "the calls of other sites take all of this node's limits.network_memory: raise it if that goes on"));
    return call;
  }
  std::optional<std::string> caller;
  if (!security_.files.empty()) caller = CommonNameOf(context->auth_context().get());
  // The request is copied, because a cancellation may free it before the thread runs the closure.
  thread_.Post([this, answer = call->answer(), caller = std::move(caller), request = request]() mutable {
    Serve(answer, std::move(caller), std::move(request));
  });
  return call;
}

void LinkServer::Serve(const std::shared_ptr<Answer>& answer, std::optional<std::string> caller,
                       v1::LinkMessage request) {
  if (answer->given()) return;
  absl::StatusOr<std::string> plain = thread_.codec().Unpack(std::move(request));
  if (!plain.ok()) return answer->Give(plain.status());
  handler_(std::move(caller), *std::move(plain), [this, answer](absl::StatusOr<std::string> reply) {
    if (!reply.ok()) return answer->Give(reply.status());
    thread_.Post([this, answer, reply = *std::move(reply)]() mutable {
      absl::StatusOr<v1::LinkMessage> packed = thread_.codec().Pack(std::move(reply));
      // Report a reply that is too long as INTERNAL. INVALID_ARGUMENT would blame the caller and close its connection.
      answer->Give(packed.ok() ? std::move(packed) : absl::InternalError(packed.status().message()));
    });
  });
}

void LinkServer::CloseConnectionFrom(const std::string& remote) {
  const std::optional<TcpEnd> end = EndOfUri(remote);
  const std::lock_guard lock(mutex_);
  for (const auto& [descriptor, ends] : connections_) {
    if (ends.remote == end) CutConnections({ends}, descriptor);
  }
}

}  // namespace henge
