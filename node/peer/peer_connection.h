// One connection of a PeerLink, from its dial to its end: a socket for each shard, or one gRPC stream for all.
//
// Thread-safe. It keeps itself until it has told its end.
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

// Hears of the certificate that the other end of a connection has shown, as CertificateWatch::Check(). Any thread.
using CertificateCheck = std::function<absl::Status(const std::string& remote, const std::string& chain)>;

class PeerConnection {
 public:
  // The link. It outlives the call of OnEnded(), which is the last one.
  class Owner {
   public:
    virtual ~Owner() = default;
    // OK if the hello is that of the peer that is meant.
    virtual absl::Status CheckHello(const v1::PeerHello& hello) const = 0;
    // Each shard can send now. `frame` has the hello.
    virtual void OnUp(PeerConnection& connection, const v1::PeerFrame& frame) = 0;
    // A frame of the gRPC stream, on any thread.
    virtual void OnAnswers(v1::PeerFrame* frame) = 0;
    // A frame of a shard's socket, on the loop of that shard.
    virtual void OnAnswersOfShard(int shard, v1::PeerFrame* frame) = 0;
    virtual void OnWaitingBytes(const PeerConnection& connection, size_t bytes) = 0;
    // Large frames have made progress.
    virtual void NoteBusy(MonotonicTime until) = 0;
    virtual bool TakesPieces() const = 0;
    virtual void OnEnded(std::shared_ptr<PeerConnection> connection, const absl::Status& why) = 0;
  };

  struct Options {
    uint64_t number = 0;                 // no other connection of the link has it
    std::string hello;                   // the first fragment
    CertificateCheck check_certificate;  // may be null
    size_t waiting_bytes_max = 0;
  };

  explicit PeerConnection(Options options) : options_(std::move(options)) {}
  virtual ~PeerConnection() = default;
  PeerConnection(const PeerConnection&) = delete;
  PeerConnection& operator=(const PeerConnection&) = delete;

  uint64_t number() const { return options_.number; }

  // Dials again and again, until somebody answers or it is cancelled. Once.
  virtual void Start() = 0;
  // Whether its last attempt has found nobody.
  virtual bool FindsNobody() const = 0;
  // After OnUp(), on the loop of `shard`.
  virtual FrameSender::Result Append(int shard, std::string_view fragment) = 0;
  // The same for a fragment that others may overtake. It takes the bytes only if it returns kOk.
  virtual FrameSender::Result AppendLarge(int shard, std::string* fragment) { return Append(shard, *fragment); }
  // Ends it soon, and never inside this call.
  virtual void Cancel() = 0;

 protected:
  const Options options_;
};

}  // namespace henge
