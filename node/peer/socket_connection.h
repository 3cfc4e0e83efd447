// A connection to a peer with one socket for each shard. Each shard's loop owns its socket.
//
// Shard 0 connects first. Once the peer has accepted its hello, the other shards dial the same address. The connection
// is up when all sockets are, and ends when any of them ends. All shards therefore have the same view of the peer.
//
// Thread-safe. It dials on the Handshaker's loop. All loops must run until the connection has ended. It keeps itself
// alive until it has called Owner::OnEnded().
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "core/runtime/clock.h"
#include "henge/v1/peer.pb.h"
#include "node/peer/frame_socket.h"
#include "node/rpc/frame_sender.h"
#include "node/server/listeners/handshaker.h"
#include "platform/net/outgoing_connection.h"

namespace henge {

// Checks the certificate that the other end presented, as CertificateWatch::Check() does. Any thread may call it.
using CertificateCheck = std::function<absl::Status(const std::string& remote, const std::string& chain)>;

class SocketConnection final : public std::enable_shared_from_this<SocketConnection> {
 public:
  // The PeerLink, as its connection sees it. It must outlive OnEnded(), which is the connection's last call.
  class Owner {
   public:
    virtual ~Owner() = default;
    // Returns OK if the hello comes from the intended peer.
    virtual absl::Status CheckHello(const v1::PeerHello& hello) const = 0;
    // Reports that every shard can send. `frame` contains the peer's hello.
    virtual void OnUp(SocketConnection& connection, const v1::PeerFrame& frame) = 0;
    // Delivers a frame of a shard's socket, on the loop of that shard.
    virtual void OnAnswersOfShard(int shard, v1::PeerFrame* frame) = 0;
    virtual void OnWaitingBytes(const SocketConnection& connection, size_t bytes) = 0;
    // Reports that large frames are making progress, so the peer counts as busy until `until`.
    virtual void NoteBusy(MonotonicTime until) = 0;
    virtual bool TakesPieces() const = 0;
    virtual void OnEnded(std::shared_ptr<SocketConnection> connection, const absl::Status& why) = 0;
  };

  struct Options {
    uint64_t number = 0;                 // Unique among the connections of one link.
    std::string hello;                   // The encoded hello, which each socket sends as its first frame.
    CertificateCheck check_certificate;  // may be null
    size_t waiting_bytes_max = 0;
  };

  struct Target {
    std::string address;
    std::string name;                // The name that the peer's certificate must have.
    const TlsServer* tls = nullptr;  // null: no encryption
  };

  SocketConnection(Options options, Owner& owner, Target target, SocketThreads threads, const Clock& clock);

  uint64_t number() const { return options_.number; }

  // Dials until the peer answers or the connection is cancelled. May be called only once.
  void Start();
  // Returns true if the last dial reached nobody.
  bool FindsNobody() const { return finds_nobody_; }
  // Returns where the peer has answered. Must be called in or after OnUp().
  const SocketAddress& address() const { return address_; }
  // Queues `fragment` for sending. Must be called after OnUp(), on the loop of `shard`.
  FrameSender::Result Append(int shard, std::string_view fragment);
  // Acts as Append(), but later fragments may overtake this one. Consumes `*fragment` only if it returns kOk.
  FrameSender::Result AppendLarge(int shard, std::string* fragment);
  // Ends the connection asynchronously. OnEnded() never runs inside this call.
  void Cancel() { End(absl::CancelledError("this node has ended the connection")); }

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

  const Options options_;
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
  // Only the Handshaker's loop uses pause_ and sets address_.
  SocketAddress address_;
  Duration pause_;

  mutable std::mutex mutex_;
  // Protected by mutex_:
  std::optional<absl::Status> end_;
  int parts_ = 1;  // Counts the parts that may still call the owner: one for dialling, and one for each open socket.
};

}  // namespace henge
