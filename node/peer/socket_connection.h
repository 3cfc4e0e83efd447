// A connection to a peer with one socket for each shard. Each shard's loop owns its socket.
//
// Shard 0 connects first. Once the peer has accepted its hello, the other shards dial the same address. The connection
// is up when all sockets are, and ends when any of them ends. All shards therefore have the same view of the peer.
//
// Thread-safe. It dials on the Handshaker's loop. All loops must run until the connection has ended.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "core/runtime/clock.h"
#include "node/peer/frame_socket.h"
#include "node/peer/peer_connection.h"
#include "node/server/listeners/handshaker.h"
#include "platform/net/outgoing_connection.h"

namespace henge {

class SocketConnection final : public PeerConnection, public std::enable_shared_from_this<SocketConnection> {
 public:
  struct Target {
    std::string address;
    std::string name;                // The name that the peer's certificate must have.
    const TlsServer* tls = nullptr;  // null: no encryption
  };

  SocketConnection(Options options, Owner& owner, Target target, SocketThreads threads, const Clock& clock);

  void Start() override;
  bool FindsNobody() const override { return finds_nobody_; }
  FrameSender::Result Append(int shard, std::string_view fragment) override;
  FrameSender::Result AppendLarge(int shard, std::string* fragment) override;
  void Cancel() override { End(absl::CancelledError("this node has ended the connection")); }

 private:
  class ShardSocket;

  // These five methods run on the Handshaker's loop. They do nothing once the connection has ended.
  void LookUp();
  void TryAddresses(std::vector<SocketAddress> addresses);
  void DialOtherShards();
  void Dial(int shard, Handshaker::Done done);
  void HandOver(int shard, absl::StatusOr<OpenSocket> opened);

  // These three methods run on the loop of `shard`.
  void Adopt(int shard, OpenSocket socket);
  // Returns kOk if the shard's socket is open and `bytes` more fit behind the `waiting` bytes already queued.
  FrameSender::Result Prepare(int shard, size_t waiting, size_t bytes);
  void OnGreeted(int shard, const v1::PeerFrame& frame);

  // Any thread may call the methods below.
  bool HasEnded() const;
  void PostToHandshaker(Closure step);
  void End(const absl::Status& why);
  // Decrements parts_, and calls Owner::OnEnded() when it reaches 0.
  void ReleasePart();

  Owner& owner_;
  const Target target_;
  const SocketThreads threads_;
  const Clock& clock_;
  // Indexed by shard, and used only on that shard's loop. An element is null unless its socket is open.
  std::vector<ShardSocket*> sockets_;
  std::atomic<size_t> waiting_bytes_ = 0;
  // Large frames are counted and bounded separately, so that they can't crowd out small frames.
  std::atomic<size_t> large_waiting_bytes_ = 0;
  std::atomic<size_t> greeted_ = 0;
  std::atomic<bool> finds_nobody_ = false;
  // Only the Handshaker's loop uses address_ and pause_.
  SocketAddress address_;
  Duration pause_;

  mutable std::mutex mutex_;
  // Protected by mutex_:
  std::optional<absl::Status> end_;
  int parts_ = 1;  // Counts the parts that may still call the owner: one for dialling, and one for each open socket.
};

}  // namespace henge
