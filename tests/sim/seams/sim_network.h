// The network of the simulated world, at message level: strings of bytes between ports of hosts.
//
// A host is a member's machine or a client's. Two hosts share at most one connection at a time. It breaks when an end
// stops or BreakConnection() is called, and the next message opens another.
//
// A message belongs to the connection that it was sent on. If that connection is gone on arrival, or no port listens,
// the message is dropped, and the sender's host gets a reset. The reset may be lost too. Messages may arrive in any
// order.
//
// Owned by the world. One event delivers one message.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "core/base/ids.h"
#include "tests/sim/seams/sim_scheduler.h"

namespace henge::sim {

using HostId = uint32_t;
inline constexpr HostId kFirstClientHost = 1'000'000;
constexpr HostId HostOf(MemberId member) { return member.value(); }
constexpr HostId ClientHost(int client) { return kFirstClientHost + static_cast<HostId>(client); }

// The destination of a message: a port of a host. Each shard listens on the port of its own number.
struct SimAddress {
  HostId host = 0;
  uint32_t port = 0;
  auto operator<=>(const SimAddress&) const = default;
};
inline constexpr uint32_t kClientPort = 7400;

using ConnectionId = uint64_t;  // never used again; 0 = none

// The listener at an address. Called from events of the scheduler, never inside Send(). Runs on no loop, so it decodes
// and posts.
class SimPort {
 public:
  virtual ~SimPort() = default;
  virtual void OnMessage(SimAddress from, ConnectionId connection, std::string bytes) = 0;
  // `connection` to `host` is gone: what was sent on it and not answered may or may not have arrived.
  virtual void OnReset(HostId host, ConnectionId connection) = 0;
  // Large messages to or from `host` have been on their way for a while, and a further piece has arrived.
  virtual void OnProgress([[maybe_unused]] HostId host) {}
  // Its process neither sends nor confirms pieces.
  virtual bool IsFrozen() const { return false; }
};

// How one direction between two hosts treats messages.
struct SimLinkOptions {
  Duration delay_min = std::chrono::microseconds(50);
  Duration delay_mean = std::chrono::microseconds(200);  // beyond the minimum, exponential
  double loss = 0;                                       // chances for each message
  double duplicate = 0;
  double reorder = 0;  // delayed by up to reorder_delay_max more, so that later messages overtake it
  Duration reorder_delay_max = std::chrono::milliseconds(20);
  // Not 0: bytes take time, and then `delay_min`. Small messages keep their order, and so do large ones, between whose
  // pieces the small ones pass. Only a cut loses any.
  uint64_t bytes_per_second = 0;
};

struct SimNetworkFigures {
  uint64_t sent = 0, delivered = 0, lost = 0, cut = 0, filtered = 0, duplicated = 0, reordered = 0, refused = 0;
  uint64_t resets = 0;
};

class SimNetwork {
 public:
  SimNetwork(SimScheduler& scheduler, SimRandom random, SimLinkOptions links)
      : scheduler_(scheduler), random_(std::move(random)), default_link_(links) {}
  SimNetwork(const SimNetwork&) = delete;
  SimNetwork& operator=(const SimNetwork&) = delete;

  // ---- for the hosts -----------------------------------------------------------------------------------------------

  // Lets `port` listen at a free address. Detach it before it is destroyed.
  void Attach(SimAddress address, SimPort* port);
  void Detach(SimAddress address);

  // The connection that a message from `a` to `b` sent now would travel on.
  ConnectionId ConnectionBetween(HostId a, HostId b);
  // Sends on the present connection. `only_on`, for answers: drops the message if that connection is gone. Returns the
  // connection that the message was sent on, or 0.
  ConnectionId Send(SimAddress from, SimAddress to, std::string bytes, ConnectionId only_on = 0, bool is_large = false);
  bool HasBandwidth(HostId from, HostId to) const { return LinkOf({from, to}).bytes_per_second != 0; }

  // ---- for the world: hosts ----------------------------------------------------------------------------------------

  // A host refuses messages until it is started.
  void StartHost(HostId host);
  enum class StopKind {
    kProcess,  // the operating system goes on: it resets connections and refuses later messages
    kMachine,  // the machine goes silent: no message to it is ever answered
  };
  void StopHost(HostId host, StopKind kind);
  // Breaks the connection as a reset in the middle of the network does: both ends are told.
  void BreakConnection(HostId a, HostId b);

  // ---- for the world: faults ---------------------------------------------------------------------------------------

  // A cut direction drops every message that is sent or arrives during the cut.
  void Cut(HostId from, HostId to) { cuts_.insert({from, to}); }
  void Mend(HostId from, HostId to) { cuts_.erase({from, to}); }
  bool IsCut(HostId from, HostId to) const { return cuts_.contains({from, to}); }
  // Holds back messages that would arrive before `until`.
  void Clog(HostId from, HostId to, SimTime until) { clogs_[{from, to}] = until; }
  void SetDefaultLink(SimLinkOptions link) { default_link_ = link; }
  void SetLink(HostId from, HostId to, SimLinkOptions link) { links_[{from, to}] = link; }
  // Every direction uses the default link again.
  void ResetLinks() { links_.clear(); }
  // Drops messages for which `drop` returns true, for tests of single messages. Null: no filter.
  using Filter = std::function<bool(SimAddress from, SimAddress to, const std::string& bytes)>;
  void SetFilter(Filter drop) { filter_ = std::move(drop); }
  // The heal: no cut, no clog, no filter, no loss, no duplicate, no reordering; delays stay.
  void Heal();

  const SimNetworkFigures& figures() const { return figures_; }

 private:
  using Direction = std::pair<HostId, HostId>;
  enum class HostState { kDown, kUp, kSilent };
  struct Message {
    SimAddress from, to;
    ConnectionId connection;
    std::string bytes;
  };

  // One direction of a link with a bandwidth.
  struct Wire {
    std::deque<Message> small;
    std::deque<Message> large;
    size_t sent_of_large = 0;
    SimTime large_since;
    bool is_sending = false;
  };

  void Enqueue(Message message, bool is_large);
  void Transmit(Direction direction);
  // Returns how long the wire is taken.
  Duration TransmitPiece(Direction direction, Wire& wire);
  void DeliverFirst(std::deque<Message>* queue, Duration delay);
  HostState StateOf(HostId host) const;
  const SimLinkOptions& LinkOf(Direction direction) const;
  Duration DelayOf(Direction direction);
  // Ends the connection of `pair`, and sends a reset to the hosts in `tell`.
  void EndConnection(Direction pair, ConnectionId* connection, std::initializer_list<HostId> tell);
  void Deliver(Message message);
  void Refuse(const Message& message);
  void SendReset(HostId to, HostId about, ConnectionId connection);
  void Trace(std::string_view what, const Message& message);

  SimScheduler& scheduler_;
  SimRandom random_;
  SimLinkOptions default_link_;
  std::map<Direction, SimLinkOptions> links_;
  std::map<SimAddress, SimPort*> ports_;
  std::map<HostId, HostState> hosts_;
  std::map<Direction, ConnectionId> connections_;  // by (lower host, higher host)
  std::map<Direction, Wire> wires_;
  std::set<Direction> cuts_;
  std::map<Direction, SimTime> clogs_;
  Filter filter_;
  ConnectionId next_connection_ = 1;
  SimNetworkFigures figures_;
};

}  // namespace henge::sim
