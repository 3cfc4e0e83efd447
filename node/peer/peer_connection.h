// The interface of one connection of a PeerLink, from its dial to its end. It is implemented by a socket for each
// shard, or by one gRPC stream for all shards.
//
// Thread-safe. A connection keeps itself alive until it has called Owner::OnEnded().
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "henge/v1/peer.pb.h"
#include "node/rpc/frame_sender.h"

namespace henge {

// Checks the certificate that the other end presented, as CertificateWatch::Check() does. Any thread may call it.
using CertificateCheck = std::function<absl::Status(const std::string& remote, const std::string& chain)>;

class PeerConnection {
 public:
  // The PeerLink, as its connection sees it. It must outlive OnEnded(), which is the connection's last call.
  class Owner {
   public:
    virtual ~Owner() = default;
    // Returns OK if the hello comes from the intended peer.
    virtual absl::Status CheckHello(const v1::PeerHello& hello) const = 0;
    // Reports that every shard can send. `frame` contains the peer's hello.
    virtual void OnUp(PeerConnection& connection, const v1::PeerFrame& frame) = 0;
    // Delivers a frame of the gRPC stream, on any thread.
    virtual void OnAnswers(v1::PeerFrame* frame) = 0;
    // Delivers a frame of a shard's socket, on the loop of that shard.
    virtual void OnAnswersOfShard(int shard, v1::PeerFrame* frame) = 0;
    virtual void OnWaitingBytes(const PeerConnection& connection, size_t bytes) = 0;
    // Reports that large frames are making progress, so the peer counts as busy until `until`.
    virtual void NoteBusy(MonotonicTime until) = 0;
    virtual bool TakesPieces() const = 0;
    virtual void OnEnded(std::shared_ptr<PeerConnection> connection, const absl::Status& why) = 0;
  };

  struct Options {
    uint64_t number = 0;                 // Unique among the connections of one link.
    std::string hello;                   // The first fragment that the connection sends.
    CertificateCheck check_certificate;  // may be null
    size_t waiting_bytes_max = 0;
  };

  explicit PeerConnection(Options options) : options_(std::move(options)) {}
  virtual ~PeerConnection() = default;
  PeerConnection(const PeerConnection&) = delete;
  PeerConnection& operator=(const PeerConnection&) = delete;

  uint64_t number() const { return options_.number; }

  // Dials until the peer answers or the connection is cancelled. May be called only once.
  virtual void Start() = 0;
  // Returns true if the last dial reached nobody.
  virtual bool FindsNobody() const = 0;
  // Queues `fragment` for sending. Must be called after OnUp(), on the loop of `shard`.
  virtual FrameSender::Result Append(int shard, std::string_view fragment) = 0;
  // Acts as Append(), but later fragments may overtake this one. Consumes `*fragment` only if it returns kOk.
  virtual FrameSender::Result AppendLarge(int shard, std::string* fragment) { return Append(shard, *fragment); }
  // Ends the connection asynchronously. OnEnded() never runs inside this call.
  virtual void Cancel() = 0;

 protected:
  const Options options_;
};

}  // namespace henge
