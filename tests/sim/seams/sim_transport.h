// The Transport of one shard of a simulated process, and its serving side.
//
// The messages of one turn to one shard of a peer go out in the turn's kSend phase. The seed chooses whether they form
// one frame or several. The frames are the protobuf frames that gRPC carries, serialised and parsed. Every outcome of
// transport.h occurs:
//   - refused: the peer is down, or this end waits before it connects again (UNAVAILABLE);
//   - the request or its reply is lost: the deadline's timer answers;
//   - a broken connection: UNAVAILABLE, and the reply on it, if any, is dropped;
//   - a duplicated frame: the request runs twice; a late reply: it is dropped.
//
// Owned by the simulated process. Destroyed after its loop was killed, because closures on the loop refer to it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "core/base/remote_clock.h"
#include "core/runtime/transport.h"
#include "henge/v1/peer.pb.h"
#include "tests/sim/seams/sim_clock.h"
#include "tests/sim/seams/sim_executor.h"
#include "tests/sim/seams/sim_network.h"

namespace henge::sim {

struct SimTransportOptions {
  MemberId self;
  int shard = 0;
  // Which shard of a member serves a partition (ShardOf of node/shards/shard.h, in a cluster of nodes).
  std::function<int(MemberId, PartitionId)> shard_of = [](MemberId, PartitionId) { return 0; };
  size_t calls_max = 4096;  // unanswered, for each peer; beyond: RESOURCE_EXHAUSTED
  size_t bytes_max = size_t{64} << 20;
  Duration reconnect_delay_max = std::chrono::milliseconds(50);  // after a reset, calls fail at once for up to this
  bool heeds_progress = true;  // if not, no peer is ever busy, and small messages wait behind large ones
  // Copies of these options share it, as the shards of a node do.
  using BusyPeers = std::map<MemberId, MonotonicTime>;
  std::shared_ptr<BusyPeers> busy = std::make_shared<BusyPeers>();
};

struct SimTransportFigures {
  uint64_t calls = 0, served = 0, late_replies = 0, broken_calls = 0, bad_frames = 0;
};

class SimTransport final : public Transport, public SimPort {
 public:
  SimTransport(SimNetwork& network, SimExecutor& loop, const SimClock& clock, SimRandom random,
               SimTransportOptions options);
  ~SimTransport() override;
  SimTransport(const SimTransport&) = delete;
  SimTransport& operator=(const SimTransport&) = delete;

  // Calls of peers go to `handler` from now on; before, and with null, they are answered UNAVAILABLE.
  void Serve(PeerHandler* handler) { handler_ = handler; }

  void Call(MemberId to, PeerRequest request, MonotonicTime deadline, Callback done) override;
  bool IsConnected(MemberId to) const override {
    const auto load = load_.find(to);
    return load == load_.end() || clock_.Now() >= load->second.connect_again_at;
  }

  void OnMessage(SimAddress from, ConnectionId connection, std::string bytes) override;
  void OnReset(HostId host, ConnectionId connection) override;
  MonotonicTime BusyUntil(MemberId peer) const override;
  void NoteBusy(MemberId peer, MonotonicTime until) override;
  void OnProgress(HostId host) override { NoteBusy(MemberId(host), clock_.Now() + kBusyAfterProgress); }
  bool IsFrozen() const override { return loop_.paused(); }

  const SimTransportFigures& figures() const { return figures_; }

 private:
  struct PendingCall {
    MemberId to;
    ConnectionId connection = 0;  // 0 = not sent yet
    size_t bytes = 0;
    TimerId timer;
    Callback done;
    std::set<uint32_t> unanswered;  // the items of a list
  };
  struct PeerLoad {
    size_t calls = 0, bytes = 0;
    MonotonicTime connect_again_at = MonotonicTime::min();
  };
  struct IncomingCall {
    uint64_t id = 0;
    MonotonicTime deadline;
    absl::StatusOr<PeerRequest> request;
  };
  struct IncomingAnswer {
    uint64_t id = 0;
    absl::StatusOr<PeerReply> reply;
  };
  using AnswerRoute = std::pair<SimAddress, ConnectionId>;

  absl::Status Refusal(MemberId to, size_t bytes);
  void Complete(uint64_t id, absl::StatusOr<PeerReply> reply);
  void ServeCall(AnswerRoute route, IncomingCall call);
  void Answer(AnswerRoute route, uint64_t id, absl::StatusOr<PeerReply> reply);
  void OnDeadline(uint64_t id, MonotonicTime deadline);
  bool SendsPiecesTo(HostId host) const { return options_.heeds_progress && network_.HasBandwidth(here().host, host); }
  // Notes the connection of its calls.
  void SendFrame(SimAddress to, const v1::PeerFrame& frame, ConnectionId only_on, bool is_large);
  void FlushLater();
  void Flush();
  // Splits the messages for one address into frames, by the seed's choice and by size.
  template <class Item, class Append>
  std::vector<v1::PeerFrame> MakeFrames(std::vector<Item> items, Append append);
  SimAddress here() const { return {HostOf(options_.self), static_cast<uint32_t>(options_.shard)}; }

  SimNetwork& network_;
  SimExecutor& loop_;
  const SimClock& clock_;
  SimRandom random_;
  const SimTransportOptions options_;
  PeerHandler* handler_ = nullptr;
  std::map<ConnectionId, RemoteClock> clocks_;  // of the peers, by connection

  uint64_t next_id_ = 1;
  std::map<uint64_t, PendingCall> pending_;
  std::map<MemberId, PeerLoad> load_;
  std::map<SimAddress, std::vector<v1::PeerCall>> calls_out_;
  std::map<AnswerRoute, std::vector<v1::PeerAnswer>> answers_out_;
  bool flush_deferred_ = false;
  SimTransportFigures figures_;
};

}  // namespace henge::sim
