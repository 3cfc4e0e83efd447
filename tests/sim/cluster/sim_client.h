// The client port of the simulated world, at message level: what henged serves over gRPC on port 7400.
//
// The client's side runs on no loop. It is part of the world, and calls back from events of the scheduler.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "core/base/remote_clock.h"
#include "core/model/messages/messages.h"
#include "core/runtime/clock.h"
#include "tests/sim/seams/sim_network.h"

namespace henge::sim {

// Serves the clients of one process: parses requests and hands them to the node. A frame without requests stands for
// the beginning of a stream: the answer is the node's time. Owned by the simulated node; destroyed after the process's
// loops were killed.
class SimClientServer final : public SimPort {
 public:
  using ReplyFn = absl::AnyInvocable<void(ClientReply)>;
  // Passes a request through the node's door. Called on no loop, as by a thread
  // of gRPC.
  using Handler = std::function<void(ClientRequest request, ReplyFn reply)>;

  SimClientServer(SimNetwork& network, MemberId member, const Clock& clock, Handler handler);
  ~SimClientServer() override;
  SimClientServer(const SimClientServer&) = delete;
  SimClientServer& operator=(const SimClientServer&) = delete;

  void OnMessage(SimAddress from, ConnectionId connection, std::string bytes) override;
  // The client is gone. Its answers find no connection and are dropped.
  void OnReset(HostId, ConnectionId) override {}

  uint64_t bad_frames() const { return bad_frames_; }

 private:
  void Answer(SimAddress to, ConnectionId connection, uint64_t id, ClientReply reply);

  SimNetwork& network_;
  const SimAddress here_;
  const Clock& clock_;
  const Handler handler_;
  uint64_t bad_frames_ = 0;
};

// One client of the cluster, on a host of its own. Owned by the world.
class SimClient final : public SimPort {
 public:
  // Gets a reply of any status. If there is none, it gets the error that a client sees: UNAVAILABLE (the connection was
  // refused or broke) or DEADLINE_EXCEEDED. Such a mutation may have taken effect, or may still do so.
  using Callback = absl::AnyInvocable<void(absl::StatusOr<ClientReply>)>;

  // Starts its host.
  SimClient(SimScheduler& scheduler, SimNetwork& network, HostId host);
  ~SimClient() override;
  SimClient(const SimClient&) = delete;
  SimClient& operator=(const SimClient&) = delete;

  // Sends `request` to `to`; `done` runs exactly once, never inside Call. A mutation is valid until `timeout` or
  // `validity` has passed, if this client has heard from the node on the present connection.
  void Call(MemberId to, const ClientRequest& request, Duration timeout, Callback done,
            Duration validity = Duration::max());
  // Asks `to` for its time, as when a stream begins. `done` gets an empty reply, or an error as from Call.
  void Greet(MemberId to, Duration timeout, Callback done);
  // Whether this client has heard from the node on the present connection.
  bool Hears(MemberId to) { return clocks_[network_.ConnectionBetween(here_.host, HostOf(to))].At(Now()).has_value(); }

  void OnMessage(SimAddress from, ConnectionId connection, std::string bytes) override;
  void OnReset(HostId host, ConnectionId connection) override;

  HostId host() const { return here_.host; }
  size_t in_flight() const { return calls_.size(); }

 private:
  struct PendingCall {
    HostId to = 0;
    ConnectionId connection = 0;
    SimScheduler::EventId timer;
    Callback done;
    bool greets = false;  // any message on the connection answers it
  };

  void Send(uint64_t id, MemberId to, std::string frame, Duration timeout, Callback done, bool greets);
  void Complete(uint64_t id, absl::StatusOr<ClientReply> reply);
  MonotonicTime Now() const { return MonotonicTime(scheduler_.now().time_since_epoch()); }

  SimScheduler& scheduler_;
  SimNetwork& network_;
  const SimAddress here_;
  uint64_t next_id_ = 1;
  std::map<uint64_t, PendingCall> calls_;
  std::map<ConnectionId, RemoteClock> clocks_;  // of the nodes, by connection
};

}  // namespace henge::sim
