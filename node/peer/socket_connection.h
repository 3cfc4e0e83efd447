// A connection to a peer with a socket for each shard, which that shard's loop owns.
//
// The socket of shard 0 goes first. The others follow to the same address once the peer has accepted its hello. The
// connection is up when all are, and ends with the first of them. So a node has one view of a peer, as with one socket.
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
    std::string name;                // that the peer's certificate must have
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

  // On the Handshaker's loop. Each does nothing once the connection has ended.
  void LookUp();
  void TryAddresses(std::vector<SocketAddress> addresses);
  void DialOtherShards();
  void Dial(int shard, Handshaker::Done done);
  void HandOver(int shard, absl::StatusOr<OpenSocket> opened);

  // On the loop of `shard`.
  void Adopt(int shard, OpenSocket socket);
  // kOk if the socket takes `bytes` more behind the `waiting` ones.
  FrameSender::Result Prepare(int shard, size_t waiting, size_t bytes);
  void OnGreeted(int shard, const v1::PeerFrame& frame);

  // Any thread.
  bool HasEnded() const;
  void PostToHandshaker(Closure step);
  void End(const absl::Status& why);
  // Tells the owner of the end when the last part is gone.
  void ReleasePart();

  Owner& owner_;
  const Target target_;
  const SocketThreads threads_;
  const Clock& clock_;
  std::vector<ShardSocket*> sockets_;  // each belongs to the loop of its shard; null unless it is open
  std::atomic<size_t> waiting_bytes_ = 0;
  std::atomic<size_t> large_waiting_bytes_ = 0;  // bounded by themselves, so that they keep no small frame out
  std::atomic<size_t> greeted_ = 0;
  std::atomic<bool> finds_nobody_ = false;
  // The Handshaker's loop's:
  SocketAddress address_;
  Duration pause_;

  mutable std::mutex mutex_;
  // Protected by mutex_:
  std::optional<absl::Status> end_;
  int parts_ = 1;  // that may still call the owner: the dialling, and each open socket
};

}  // namespace henge
