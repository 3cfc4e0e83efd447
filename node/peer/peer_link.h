// The link to one peer: where it is, and the connection that leads there. A broken one is dialled again, forever.
//
// Thread-safe; owned by the hub. A connection is up when the peer has answered our hello with its own.
#pragma once

#include <atomic>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include <grpcpp/channel.h>
#include <grpcpp/security/credentials.h>

#include "absl/status/status.h"
#include "core/base/ids.h"
#include "core/base/remote_clock.h"
#include "core/runtime/clock.h"
#include "core/runtime/executor.h"
#include "core/runtime/tracer.h"
#include "core/runtime/xoshiro.h"
#include "henge/v1/peer.pb.h"
#include "node/peer/socket_connection.h"
#include "node/server/listeners/handshaker.h"

namespace henge {

struct PeerLinkOptions {
  MemberId member;  // the peer
  std::string name;
  std::string address;
  std::vector<std::string> other_addresses;  // tried in turn while this node is lost (PeerLinkEvents)
  std::shared_ptr<grpc::ChannelCredentials> credentials = grpc::InsecureChannelCredentials();  // for channel()
  SocketThreads threads;
  const TlsServer* tls = nullptr;      // for the sockets; null: no encryption
  CertificateCheck check_certificate;  // may be null
  std::string hello;                   // the first fragment of every connection
  ClusterId cluster;
  size_t waiting_bytes_max = 0;
  Duration pause_min = std::chrono::milliseconds(50);  // between the end of a connection and the next one
  Duration pause_max = std::chrono::seconds(2);
  uint64_t seed = 0;  // of the pauses' jitter
};

// The events that a link reports to its hub, on any thread.
class PeerLinkEvents {
 public:
  virtual ~PeerLinkEvents() = default;
  // Runs on the loop of `shard`, whose socket has brought the answers.
  virtual void OnAnswersOfShard(int shard, v1::PeerFrame* frame) = 0;
  // Connection `stream` has ended. Its unanswered calls get no answer.
  virtual void OnBroken(int peer, uint64_t stream, const absl::Status& why) = 0;
  // The peer knows another live process of this member (H5).
  virtual void OnRefusedAsSecond(const std::string& peer) = 0;
  // The peer's cluster shuts this member out (ShutsOut).
  virtual void OnShutOut(MemberId peer, const absl::Status& refusal) = 0;
  // Whether this node reaches no majority of the members. A link may call it with its locks held.
  virtual bool IsLost() const = 0;
};

class PeerLink : private SocketConnection::Owner {
 public:
  // `index` is the hub's number of this peer. `timer_loop` runs the pauses; it outlives the link or has ended.
  PeerLink(int index, PeerLinkOptions options, PeerLinkEvents& events, Executor& timer_loop, const Clock& clock,
           Tracer& tracer);
  ~PeerLink() override;
  PeerLink(const PeerLink&) = delete;
  PeerLink& operator=(const PeerLink&) = delete;

  void Connect();
  // From now on its sockets carry large frames in pieces. Any thread.
  void UsePieces() { takes_pieces_ = true; }
  // As those of the Transport. Any thread.
  MonotonicTime busy_until() const { return connected() ? busy_until_.load() : MonotonicTime::min(); }
  void NoteBusy(MonotonicTime until) override;
  // Breaks the connection, if there is one; it is dialled again. Any thread.
  void Drop();
  // Ends the connection soon and dials no more. Any thread.
  void End();
  // Whether no callback runs any more after End().
  bool ended();
  // As End(), but blocks until no callback runs and none will follow. The loops of the sockets must run.
  void Stop();

  const PeerLinkOptions& options() const { return options_; }
  // For gRPC calls beside the sockets. Another member may answer there if the peer has moved. A name is not looked up
  // again: the channel leads where it has led the last connection, and is null before the first one. Any thread.
  std::shared_ptr<grpc::Channel> channel();
  bool connected() const { return current_number_.load(std::memory_order_acquire) != 0; }
  // Bytes that wait behind the write in flight; 0 without a connection.
  size_t waiting_bytes() const { return waiting_bytes_.load(std::memory_order_relaxed); }
  // Why there is no connection, for people.
  std::string last_error();
  // The time of the peer's clock when this node's shows `ours`; none as long as it has not told. Any thread.
  std::optional<MonotonicTime> PeerTimeAt(MonotonicTime ours);
  StoreId peer_store() const { return StoreId(peer_store_.load(std::memory_order_relaxed)); }

  // Sends a fragment of calls, on the loop of `shard`. `*stream` gets the number of the connection. UNAVAILABLE: there
  // is none. RESOURCE_EXHAUSTED: too many bytes wait. It may take the bytes of a large one.
  absl::Status Send(int shard, std::string* fragment, bool is_large, uint64_t* stream);

 private:
  // Leads what waits on the timer loop back to the link. Stop() clears it, because the loop may run the timer after the
  // link's end.
  struct TimerTarget {
    std::mutex mutex;  // taken before the link's own
    PeerLink* link;
  };

  // The address of the next connection. With mutex_ held.
  const std::string& Place() const { return place_ == 0 ? options_.address : options_.other_addresses[place_ - 1]; }
  // Whether the peer may be elsewhere, so that its other addresses are to be tried.
  bool Seeks() const { return !options_.other_addresses.empty() && events_.IsLost(); }
  // Makes the next dial begin anew, to the next address if it `seeks`. With mutex_ held.
  void Renew(bool seeks);

  std::shared_ptr<SocketConnection> Current();
  void Dial();
  void DialAfterPause();
  // Until there is a connection, moves on from each address at which nobody answers.
  void Insist();
  void After(Duration pause, void (PeerLink::*then)());
  void HearClock(uint64_t time_us);
  void Report(const absl::Status& why);

  absl::Status CheckHello(const v1::PeerHello& hello) const override;
  void OnUp(SocketConnection& connection, const v1::PeerFrame& frame) override;
  bool TakesPieces() const override { return takes_pieces_; }
  void OnAnswersOfShard(int shard, v1::PeerFrame* frame) override;
  void OnWaitingBytes(const SocketConnection& connection, size_t bytes) override;
  void OnEnded(std::shared_ptr<SocketConnection> connection, const absl::Status& why) override;

  const int index_;
  const PeerLinkOptions options_;
  PeerLinkEvents& events_;
  Executor& timer_loop_;
  const Clock& clock_;
  Tracer& tracer_;
  std::atomic<uint64_t> current_number_ = 0;  // of current_; 0: there is none
  std::atomic<size_t> waiting_bytes_ = 0;
  std::atomic<uint64_t> peer_store_ = 0;
  std::atomic<bool> takes_pieces_ = false;
  std::atomic<MonotonicTime> busy_until_ = MonotonicTime::min();
  const std::shared_ptr<TimerTarget> timer_target_;

  std::mutex mutex_;
  std::condition_variable idle_;
  // Protected by mutex_:
  std::shared_ptr<grpc::Channel> channel_;
  bool channel_is_stale_ = true;
  std::vector<SocketAddress> reached_;  // the address of the last connection, if there was one
  RemoteClock peer_clock_;
  bool renews_ = false;  // the attempt under way was given up for a new one
  size_t place_ = 0;     // 0: `address`, else the number of another address
  std::shared_ptr<SocketConnection> dialling_;
  std::shared_ptr<SocketConnection> current_;
  std::vector<std::shared_ptr<SocketConnection>> open_;  // all whose OnEnded() has not returned
  MonotonicTime dialled_;                                // when dialling_ began
  uint64_t connections_ = 0;                             // the number of the newest one
  bool stopping_ = false;
  bool insisting_ = false;  // Insist() waits on the timer loop
  Duration pause_;
  std::string last_error_ = "not dialled yet";
  std::string reported_error_;  // the last error in the log
  Xoshiro random_;
};

}  // namespace henge
