// Accepts the connections of one port within its limits, and hands them to the port's protocol (port_protocol.h).
//
// It refuses connections before the process runs out of file descriptors (platform/os/file_limit.h), says so, and goes
// on. gRPC's own listener would end for good.
//
// TLS handshakes take the cores from open connections, and in gRPC their threads. So this listener hands the
// connections over at a pace. Those that come faster wait here, and the newest goes first.
//
// It closes the connections in which the protocol finds misuse, and slows their hosts down (platform/net/probation.h).
//
// Owned by the process's set-up code, whose thread calls all methods. A thread of its own accepts, from Start() to
// Stop().
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "core/base/figures.h"
#include "core/runtime/clock.h"
#include "core/runtime/repeat_guard.h"
#include "core/runtime/tracer.h"
#include "node/server/listeners/port_protocol.h"
#include "node/server/listeners/refused_connections.h"
#include "platform/net/accept_pace.h"
#include "platform/net/accepted_connection.h"
#include "platform/net/connection_count.h"
#include "platform/net/listen_address.h"
#include "platform/net/probation.h"
#include "platform/os/file_descriptor.h"

namespace henge {

struct ListenerFigures : FigureSet {
  SharedCounter refused{this, "henge_connections_refused_total",
                        "Connections refused because the node, or one host, had too many open."};
  SharedCounter cut{this, "henge_connections_cut_total",
                    "Connections closed for too many cancelled calls, or for a message that is far too long."};
};

struct ListenerLimits {
  int descriptor_bound = 0;  // connections with a descriptor that is not below it are refused
  int per_host = 0;          // connections of one client's host; 0: any number
  int per_second = 0;        // new connections, on average; 0: any number
  bool encrypted = false;    // whether the port speaks TLS
};

// How many encrypted connections of clients a node with so many cores takes in a second, on average. At least 1.
int HandshakesPerSecond(double cores);

// Those of the clients' port. With encryption, new connections are taken at a pace that the machine's cores allow.
ListenerLimits LimitsForClients(int descriptor_bound, int per_host, bool encrypted);
ListenerLimits LimitsForPeers(int descriptor_bound, bool encrypted);

class Listener {
 public:
  // `on_broken` runs on the accepting thread if the port can't be served any more.
  Listener(BoundAddress bound, const ListenerLimits& limits, const Clock& clock, Tracer& tracer,
           std::function<void(absl::Status)> on_broken);
  ~Listener() { Stop(); }
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;

  const std::string& address() const { return address_; }
  int descriptor_bound() const { return descriptor_bound_; }
  // Any thread.
  const ListenerFigures& figures() const { return figures_; }

  // Starts to accept. Errors as BindAddress().
  absl::Status Start(std::unique_ptr<PortProtocol> protocol);
  // Accepts no more. Connections that were handed over stay. A second call does nothing.
  void Stop();

 private:
  void Run();
  // False if the port can't be served any more.
  bool Accept(int socket);
  bool AcceptFailed(int error);
  void Queue(AcceptedConnection accepted);
  // Gives the protocol as many of the waiting connections as the pace allows.
  void HandOver();
  void NoteRefusal(const std::string& why, MonotonicTime now);
  void Cut(const Misuse& misuse);

  const std::string address_;
  const int descriptor_bound_;
  const Clock& clock_;
  Tracer& tracer_;
  const std::function<void(absl::Status)> on_broken_;
  std::vector<FileDescriptor> sockets_;
  FileDescriptor end_;  // readable once the thread has to end
  std::unique_ptr<PortProtocol> protocol_;
  ListenerFigures figures_;
  // The thread's:
  RefusedConnections refused_;
  ConnectionCount count_;
  AcceptPace pace_;
  Probation probation_;
  int descriptor_max_ = -1;                 // the highest that the protocol was given
  std::deque<AcceptedConnection> waiting_;  // accepted, but not handed over; the oldest is first
  MonotonicTime accepts_from_{};            // not earlier, after a failure
  RepeatGuard said_;

  std::thread thread_;
};

}  // namespace henge
