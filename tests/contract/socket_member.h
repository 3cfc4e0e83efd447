// One member of a cluster with real loops and sockets, but with a test's handler in the place of its shards.
//
// Owned by a test, whose thread calls all methods.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include <grpcpp/server.h>

#include "node/peer/peer_hub.h"
#include "node/peer/peer_server.h"
#include "node/peer/socket_callers.h"
#include "node/server/listeners/listener.h"
#include "platform/runtime/system_clock.h"

namespace henge::contract {

// Returns a ring of the members "a" and "b", each with an unused address.
RingPtr RingOfTwo();
PeerIdentity IdentityIn(const Ring& ring, std::string_view name, uint64_t process);
// Waits until `holds` returns true. Returns false if that takes longer than kPatience.
[[nodiscard]] bool Eventually(const std::function<bool()>& holds);

// A Tracer that records the names of all events. Thread-safe.
class EventNames final : public Tracer {
 public:
  bool Enabled(Severity /*severity*/) const override { return true; }
  void Event(Severity severity, std::string_view name, std::initializer_list<TraceField> fields) override;
  int Count(std::string_view name) const;

 private:
  mutable std::mutex mutex_;
  std::vector<std::string> names_;  // protected by mutex_
};

class SocketMember final : private PeerHandler {
 public:
  struct Options {
    int shards = 1;
    uint64_t process = 1;
    const TlsServer* tls = nullptr;
    bool listens = true;
    bool serves_grpc = false;
    size_t calls_max = PeerHubOptions().calls_max;
    size_t waiting_bytes_max = kPeerQueueBytesDefault;
    PeerHandler* handler = nullptr;  // Takes effect like Serve(), but before the first call can arrive.
  };

  // Starts the member `name` of `ring`. It listens at once, but dials its peers only after Connect().
  SocketMember(const RingPtr& ring, std::string_view name, Options options);
  ~SocketMember() override { Stop(); }

  void Connect(ReleaseLevel level = kOldestSpokenLevel);
  void Stop();
  // `handler` gets the calls of all shards, each on the loop of its shard.
  void Serve(PeerHandler* handler) { handler_ = handler; }

  MemberId id() const { return identity_.self; }
  LoopExecutor& loop(int shard) { return *loops_[shard]; }
  PeerHub& hub() { return *hub_; }
  PeerServer& server() { return *server_; }
  const Clock& clock() const { return clock_; }
  const EventNames& events() const { return events_; }
  // Returns how many connections did not speak the socket protocol. Those passed on to a gRPC server are not counted.
  int other_connections() const { return other_connections_; }

 private:
  void Handle(MemberId from, PeerRequest request, MonotonicTime deadline, ReplyFn reply) override;
  void Listen(const std::string& address, bool serves_grpc);

  const PeerIdentity identity_;
  SystemClock clock_;
  EventNames events_;
  std::atomic<PeerHandler*> handler_ = nullptr;
  std::atomic<int> other_connections_ = 0;
  Handshaker handshaker_{clock_};
  std::vector<std::unique_ptr<LoopExecutor>> loops_;
  std::unique_ptr<PeerHub> hub_;
  std::unique_ptr<PeerServer> server_;
  std::unique_ptr<SocketCallers> callers_;
  std::unique_ptr<Listener> listener_;
  std::unique_ptr<grpc::Server> grpc_;
};

}  // namespace henge::contract
