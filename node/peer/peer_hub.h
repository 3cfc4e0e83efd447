// All connections of one node to its peers, and the transports of its shards on top of them.
//
// The peers are those of the newest cluster state, at the addresses that it lists.
//
// Owned by the process's set-up code. Each transport belongs to the loop of its shard. All other methods belong to the
// set-up's thread, unless they say otherwise.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "core/model/ring/ring.h"
#include "core/runtime/clock.h"
#include "core/runtime/executor.h"
#include "core/runtime/tracer.h"
#include "node/peer/peer_link.h"
#include "node/peer/shard_transport.h"

namespace henge {

// How long the refusal of a member's second process counts, at both nodes. Longer than the pause between two attempts
// to connect.
inline constexpr Duration kRefusalHolds = std::chrono::seconds(5);

// The identity that this process shows to its peers.
struct PeerIdentity {
  MemberId self;
  StoreId store;
  uint64_t process = 0;  // random, drawn at the start
  ClusterId cluster;
  StateVersion state_version;
  uint64_t state_digest = 0;
};

// The encoded hello to the member `to`, as the first fragment of a stream. Without `to` it is an answer.
std::string HelloFragment(const PeerIdentity& identity, MemberId to = MemberId());

struct PeerAddress {
  MemberId member;
  std::string name;
  std::string address;
  // Where it may be if it has moved. Tried only while this node reaches no majority, because nobody can then tell it
  // the new address.
  std::vector<std::string> others;
};

struct PeerHubOptions {
  PeerIdentity identity;
  std::vector<PeerAddress> peers;  // without this node
  std::shared_ptr<grpc::ChannelCredentials> credentials = grpc::InsecureChannelCredentials();
  const TlsServer* tls = nullptr;  // for sockets, from the same files as `credentials`; null: no encryption
  CertificateCheck check_certificate = nullptr;
  size_t waiting_bytes_max = kPeerQueueBytesDefault;  // per peer
  size_t calls_max = 65536;                           // unanswered, per peer and shard
};

class PeerHub : private PeerLinkEvents {
 public:
  // One transport per shard. The threads outlive the hub, and run from Connect() to Stop().
  PeerHub(PeerHubOptions options, SocketThreads threads, const Clock& clock, Tracer& tracer);
  ~PeerHub() override;

  Transport& transport(int shard) { return *transports_[shard]; }

  // Starts dialling all peers.
  void Connect();
  // Takes the peers of a new cluster state. Dials new ones, and those that have another address, and ends the
  // connections to all that are gone. Any thread.
  void SetPeers(std::vector<PeerAddress> peers);
  // Takes the release level of a new cluster state. It tells whether large frames travel in pieces. Any thread.
  void SetLevel(ReleaseLevel level);
  // `listener` runs, on any thread, when a peer's cluster shuts this member out (ShutsOut). Set it before Connect().
  void OnShutOut(std::function<void(MemberId by, const absl::Status& refusal)> listener) {
    shut_out_ = std::move(listener);
  }
  // Breaks all connections; they are dialled again. Any thread.
  void Drop();
  // Ends all connections and fails the calls in flight. Blocks until no callback runs.
  void Stop();

  struct PeerState {
    MemberId member;
    std::string name;
    bool connected = false;
    std::string last_error;
    StoreId store;  // as of its last hello; none = not met yet
  };
  // Any thread.
  std::vector<PeerState> Peers() const;

  // Whether there is a connection to `member`. Any thread; cheap.
  bool IsConnected(MemberId member) const;

  // For gRPC calls beside the sockets; null: there is no such peer, or its address is not known. Any thread.
  std::shared_ptr<grpc::Channel> ChannelTo(MemberId member) const;

  // UNAVAILABLE while a peer reports another live process of this member, and for a few seconds after its last report.
  // Two processes of one member must not both answer clients (P7, H5). Any thread; cheap.
  absl::Status CheckOnlyProcess() const;
  // The name of the peer that reports it; empty if none does.
  std::string RefusedAsSecondBy() const;
  // Adds what all shards count of their calls to the peers. Any thread.
  void AddFigures(FigureList* sum) const;

 private:
  void OnAnswersOfShard(int shard, v1::PeerFrame* frame) override { transports_[shard]->TakeAnswers(frame); }
  void OnBroken(int peer, uint64_t stream, const absl::Status& why) override;
  void OnRefusedAsSecond(const std::string& peer) override;
  void OnShutOut(MemberId peer, const absl::Status& refusal) override;
  bool IsLost() const override;

  struct Peer {
    std::shared_ptr<PeerLink> link;
    std::vector<std::shared_ptr<ShardTransport::PeerFigures>> figures;  // by shard
  };
  // With mutex_ held:
  void Add(PeerAddress peer, std::vector<std::shared_ptr<ShardTransport::PeerFigures>> figures);
  void Remove(std::map<int, Peer>::iterator at);
  int FreeNumber() const;
  std::vector<std::shared_ptr<PeerLink>> Links() const;  // takes mutex_

  const PeerHubOptions options_;
  const SocketThreads threads_;
  const Clock& clock_;
  Tracer& tracer_;
  std::atomic<MonotonicTime> refused_until_{};
  std::function<void(MemberId, const absl::Status&)> shut_out_;
  std::vector<std::unique_ptr<ShardTransport>> transports_;

  mutable std::mutex mutex_;
  // Protected by mutex_:
  std::string refused_by_;                           // the peer that reported a second process last
  std::map<int, Peer> peers_;                        // by number
  std::map<int, std::shared_ptr<PeerLink>> ending_;  // links whose last callback may still run; their numbers are taken
  bool uses_pieces_ = false;
  bool connecting_ = false;
  bool stopped_ = false;
};

}  // namespace henge
