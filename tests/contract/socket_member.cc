#include "tests/contract/socket_member.h"

#include <algorithm>
#include <climits>
#include <thread>
#include <utility>

#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server_builder.h>

#include "core/base/check.h"
#include "node/rpc/channel_settings.h"
#include "node/rpc/grpc_port.h"
#include "node/server/listeners/connection_limits.h"
#include "tests/contract/signal.h"
#include "tests/support/free_address.h"

namespace henge::contract {
namespace {

class CountingProtocol final : public PortProtocol {
 public:
  explicit CountingProtocol(std::atomic<int>& count) : count_(count) {}
  void Take(AcceptedConnection /*accepted*/) override { ++count_; }
  std::optional<std::string> Refusal(std::string_view, std::string_view, bool) const override { return ""; }

 private:
  std::atomic<int>& count_;
};

}  // namespace

RingPtr RingOfTwo() {
  auto state = MakeInitialState(
      "contract", 2, {{.name = "a", .peer_address = FreeAddress()}, {.name = "b", .peer_address = FreeAddress()}});
  HENGE_CHECK(state.ok());
  return std::make_shared<const Ring>(*std::move(state));
}

PeerIdentity IdentityIn(const Ring& ring, std::string_view name, uint64_t process) {
  return {.self = ring.state().FindMemberByName(name)->id,
          .store = StoreId(process + 1000),
          .process = process,
          .cluster = ring.cluster(),
          .state_version = ring.version(),
          .state_digest = ring.digest()};
}

bool Eventually(const std::function<bool()>& holds) {
  const auto limit = std::chrono::steady_clock::now() + kPatience;
  while (!holds()) {
    if (std::chrono::steady_clock::now() > limit) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  return true;
}

void EventNames::Event(Severity /*severity*/, std::string_view name, std::initializer_list<TraceField> /*fields*/) {
  const std::lock_guard lock(mutex_);
  names_.emplace_back(name);
}

int EventNames::Count(std::string_view name) const {
  const std::lock_guard lock(mutex_);
  return static_cast<int>(std::ranges::count(names_, name));
}

SocketMember::SocketMember(const RingPtr& ring, std::string_view name, Options options)
    : identity_(IdentityIn(*ring, name, options.process)), handler_(options.handler) {
  SocketThreads threads{.shards = {}, .handshaker = &handshaker_};
  std::vector<PeerPort> ports;
  for (int i = 0; i < options.shards; ++i) {
    threads.shards.push_back(loops_.emplace_back(std::make_unique<LoopExecutor>(clock_, LoopOptions())).get());
    ports.push_back({loops_.back().get(), this});
  }
  PeerHubOptions hub;
  hub.identity = identity_;
  hub.tls = options.tls;
  hub.calls_max = options.calls_max;
  hub.waiting_bytes_max = options.waiting_bytes_max;
  for (const Member& member : ring->state().members) {
    if (member.id != id()) hub.peers.push_back({member.id, member.name, member.peer_address, {}});
  }
  hub_ = std::make_unique<PeerHub>(std::move(hub), threads, clock_, events_);
  server_ = std::make_unique<PeerServer>(
      identity_, [ring] { return ring; }, std::move(ports), clock_, events_);
  callers_ = std::make_unique<SocketCallers>(SocketCallers::Options{.tls = options.tls}, *server_, threads, clock_);
  for (const auto& loop : loops_) loop->Start();
  if (options.listens) Listen(ring->state().FindMember(id())->peer_address, options.serves_grpc);
}

void SocketMember::Listen(const std::string& address, bool serves_grpc) {
  absl::StatusOr<BoundAddress> bound = BindAddress(address);
  HENGE_CHECK(bound.ok());
  listener_ = std::make_unique<Listener>(*std::move(bound), LimitsForPeers(INT_MAX, false), clock_, events_, nullptr);
  std::unique_ptr<PortProtocol> other = std::make_unique<CountingProtocol>(other_connections_);
  if (serves_grpc) {
    grpc::ServerBuilder builder;
    ConfigureServer(&builder, kPeerFrameBytesMax, kPeerStreamsMax);
    server_->Register(&builder);
    using External = grpc::ServerBuilder::experimental_type::ExternalConnectionType;
    auto acceptor =
        builder.experimental().AddExternalConnectionAcceptor(External::FROM_FD, grpc::InsecureServerCredentials());
    grpc_ = builder.BuildAndStart();
    other = MakeGrpcPort(std::move(acceptor), kPeerFrameBytesMax, clock_);
  }
  const absl::Status started = listener_->Start(callers_->MakePort(std::move(other)));
  HENGE_CHECK(started.ok());
}

void SocketMember::Connect(ReleaseLevel level) {
  hub_->SetLevel(level);
  hub_->Connect();
}

void SocketMember::Stop() {
  hub_->Stop();
  if (listener_ != nullptr) listener_->Stop();
  handshaker_.Stop();
  server_->Close();
  callers_->Close();
  if (grpc_ != nullptr) std::exchange(grpc_, nullptr)->Shutdown(std::chrono::system_clock::now());
  for (const auto& loop : loops_) loop->Stop();
  for (const auto& loop : loops_) loop->Join();
}

void SocketMember::Handle(MemberId from, PeerRequest request, MonotonicTime deadline, ReplyFn reply) {
  handler_.load()->Handle(from, std::move(request), deadline, std::move(reply));
}

}  // namespace henge::contract
