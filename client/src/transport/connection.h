// The connection to one node: gathers calls into frames, matches replies to calls, and reconnects until it is closed.
//
// Thread-safe. Owned by the NodePool, and by its session while there is one. While a frame is being written, calls
// gather in the next one. Calls from the IO loop leave together at the end of its turn. Calls for which the node has no
// room wait here (Lanes). No call completes under the lock.
#pragma once

#include <algorithm>
#include <atomic>
#include <deque>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "client/src/calls/call.h"
#include "client/src/calls/in_flight_table.h"
#include "client/src/calls/lanes.h"
#include "client/src/calls/random_ids.h"
#include "client/src/calls/recent_latency.h"
#include "client/src/calls/replace_validity.h"
#include "client/src/transport/channel.h"
#include "client/src/transport/io_loop.h"
#include "client/src/transport/node_channel.h"
#include "client/src/transport/redial.h"
#include "client/src/transport/session.h"
#include "client/src/transport/tls_advice.h"
#include "core/base/remote_clock.h"

namespace henge::sdk {

class Connection;

// Receives the results of calls. All functions run on the connection's loop.
class CallSink {
 public:
  // The sink may move parts out of `reply`.
  virtual void OnReply(CallPtr call, Connection& from, v1::Reply& reply) = 0;
  // The connection ended while the call was in flight.
  virtual void OnLost(CallPtr call, Connection& from, const absl::Status& why) = 0;
  virtual void OnExpired(CallPtr call, Connection& from) = 0;
  // The call waited for room at the node and was never sent. The node is gone or useless, or the deadline has come.
  virtual void OnUnsent(CallPtr call, Connection& from) = 0;
  // No call to the node has succeeded for as long as this one may wait for it.
  virtual void OnLate(CallPtr call, Connection& from) = 0;
  // A frame named this version of the cluster state.
  virtual void OnStateVersion(uint64_t version) = 0;
  // An attempt to connect or a stream has ended.
  virtual void OnReadiness() = 0;
  // Whether any node but `than` is connected, so that a late call may go there.
  virtual bool HasOther(const Connection& than) = 0;

 protected:
  ~CallSink() = default;
};

class Connection final : public SessionOwner,
                         public Flushable,
                         public Sweepable,
                         public RedialOwner,
                         public std::enable_shared_from_this<Connection> {
 public:
  Connection(IoLoop& loop, CallSink& sink, RandomIds& random, std::string address, const ClientOptions& options,
             const Credentials& credentials);

  // Begins to connect to a node of the cluster with this origin. Later calls do nothing. One thread at a time.
  void Start(ClusterId origin);
  // Sends nothing more; the calls in flight are lost. The connection can't be started again.
  void Close();

  const std::string& address() const { return address_; }
  IoLoop& loop() { return loop_; }
  // Whether the stream is open; may be out of date.
  bool ready() const { return ready_.load(std::memory_order_acquire); }
  // Whether at least one attempt to connect has ended, with or without success.
  bool tried() const { return tried_.load(std::memory_order_acquire); }
  // Why it is not ready, for people.
  absl::Status last_error() const;
  // The cluster to which the node belongs, if it was another one than the client's at the last attempt; else empty.
  std::string foreign_cluster() const;
  // Makes a call on `stubs` name the client's cluster, so that no other node serves it, and show its token.
  Proof Introduce(grpc::ClientContext* context, const NodeStubs& stubs) const;
  // Shows the token only: the cluster may not be known yet.
  Proof ShowToken(grpc::ClientContext* context, const NodeStubs& stubs) const {
    return {credentials_.Show(context), stubs.tls};
  }
  // Any thread: returns true if `error` is a denial of `shown`, and the client has other credentials by now. The next
  // call then shows those.
  bool Renew(const absl::Status& error, const Proof& shown);
  // On the loop's thread: the same for a call of the session, which then begins anew.
  bool RenewSession(const absl::Status& error);
  bool HasStaleToken() const { return credentials_.token != nullptr && credentials_.token->IsStale(); }
  // The error of a call, with what this client knows of the reason.
  absl::Status Explain(absl::Status error) const { return credentials_.Explain(std::move(error)); }
  // As sdk::AdviceOn().
  std::string AdviceOn(const std::string& errors) const { return sdk::AdviceOn(errors, credentials_.tls); }

  // The node refuses calls: new ones prefer other nodes for a short while.
  void Avoid(SteadyTime now);
  // Whether a call may go here now. A struck node admits one trial call per interval, which finds out whether it is
  // back: a result of true counts as that call.
  bool Admits(SteadyTime now);
  // Whether calls may go here without being a trial. A slow call should not be the one that finds out whether the node
  // is back.
  bool Serves(SteadyTime now) const;
  // Whether the node answers, if only with refusals.
  bool Answers() const { return ready() && !struck_.load(std::memory_order_relaxed); }
  // On the loop's thread: a call has succeeded; or it has failed as if the node could reach no other.
  void NoteSuccess();
  void NoteFailure(SteadyTime now);
  // On the loop's thread, of a call outside the stream: the node has answered, or kept silent for too long.
  void NoteAnswer(SteadyTime now);
  void NoteSilence(SteadyTime now);
  // Any thread: a call has waited for its answer since then. If the node has said nothing else either, the connection
  // is replaced after patience(), provided that a new one does better.
  void NoteUnanswered(SteadyTime since);
  // Any thread: asks for a sign of life, unless there has been one lately. For calls whose answers may rightly take
  // long.
  void CheckLife();
  // Any thread: a reply has come on this channel.
  void NoteLifeOn(const NodeStubs& stubs);
  // RetryPolicy::patience; max() = for ever.
  SteadyDuration patience() const { return patience_; }

  // That of calls like `call` at this node. Null if the call keeps to its first owner, however slow that is (P61).
  RecentLatency* LatencyOf(const Call& call);
  // The time that the node's quickest answers have lately taken, or else its greeting.
  SteadyDuration round_trip() const;
  // How much of `time` the node has for a call, without the ways there and back. At least half of it.
  SteadyDuration TimeAtNode(SteadyDuration time) const { return time - std::min(round_trip(), time / 2); }
  // With less time, the answer of a node that uses all of its part comes too late.
  SteadyDuration TimeForAnswer() const { return 2 * round_trip(); }

  enum class When { kNow, kWithFlush };
  // Moves `call` into the next frame and returns true. If the connection isn't ready, leaves `call` alone and returns
  // false. With kWithFlush the caller must call Flush() afterwards, once for several calls. On the loop's thread, the
  // end of the turn flushes in any case.
  bool Send(CallPtr& call, SteadyTime now, When when);
  void Flush() override;

  // Makes gRPC dial now if it pauses after a failure. Returns what NodeChannel::Get() does.
  absl::StatusOr<NodeStubsPtr> Dial();
  // Whether the node's name has ever led to an address. That of a connection that has been ready has.
  bool IsFound() { return channel_.Get().ok(); }
  NodeChannel& channel() { return channel_; }
  // How often a new channel has replaced a silent one.
  int replacements() const { return replacements_.load(std::memory_order_relaxed); }

  SteadyTime Sweep(SteadyTime now) override;

 private:
  struct Frame {
    v1::ClientFrame message;
    size_t bytes = 0;
  };

  // How long the call waits here before it may go to another node; max() = until its deadline. Each node gets twice the
  // time of the one before, so that a call that takes long everywhere ends somewhere.
  SteadyDuration Patience(const Call& call) const;
  // Whether no call has succeeded here for that long.
  bool Useless(SteadyTime now, SteadyDuration patience) const;
  // Makes calls prefer other nodes until one succeeds here.
  void Strike(SteadyTime now);
  // Each recent replacement of the channel doubles it.
  SteadyDuration SilenceAllowed() const;
  // False for a client with the ring that has other nodes to turn to.
  bool MayReplaceChannel();
  void SeekBetterChannel(SteadyTime at);
  void OnBetterChannel(NodeStubsPtr spare) override;
  // Ends the session. The next one begins without a pause.
  void EndSession();
  // These log a change, but only once.
  void NoteLost(const absl::Status& why);
  void NoteBack();
  bool IsDialled();  // whether gRPC has a connection to the node
  void Connect();
  // Goes on connecting while the node's name has led to no address, for the reason `why`.
  void AwaitAddress(const absl::Status& why);
  // Connects at `due`, or within moments once no other node is connected.
  void Reconnect(SteadyTime due);
  // These are called with mutex_ held.
  // Puts the call into a frame. Returns when it must be looked at.
  SteadyTime Transmit(CallPtr call, SteadyTime now);
  // Returns when the node must no longer begin the mutation: at `due`, or sooner.
  SteadyTime ValidUntil(const Call& call, SteadyTime now, SteadyTime due) const;
  void TransmitWaiting(SteadyTime now);
  void TakeStuck(SteadyTime now, std::vector<CallPtr>* stuck);
  v1::Request* AddRequest(size_t bytes);

  void Retire(std::unique_ptr<Frame> frame);

  void OnReady(Session& session) override;
  void OnFrame(Session& session, v1::ServerFrame& frame) override;
  void OnWritten(Session& session) override;
  void OnEnded(Session& session, absl::Status why) override;

  IoLoop& loop_;
  CallSink& sink_;
  RandomIds& random_;
  const std::string address_;
  const SteadyDuration connect_timeout_;
  const SteadyDuration patience_;
  const bool retries_freely_;  // only the deadline ends the attempts of a call
  const bool endpoints_only_;
  const LogFunction log_;
  const Credentials credentials_;
  NodeChannel channel_;
  std::atomic<int> replacements_{0};
  bool started_ = false;  // the pool's lock guards it
  std::string cluster_;   // set once, before the first session
  std::atomic<bool> ready_{false};
  std::atomic<bool> tried_{false};
  std::atomic<bool> struck_{false};
  std::atomic<SteadyTime::rep> avoid_until_{SteadyTime::min().time_since_epoch().count()};
  std::atomic<SteadyDuration> greeting_took_{SteadyDuration::zero()};
  RecentLatency read_latency_;
  RecentLatency write_latency_;

  // On the loop's thread only.
  Redial redial_;
  int recent_replacements_ = 0;
  SteadyTime replaced_at_ = SteadyTime::min();
  Proof session_proof_;
  SteadyTime checked_at_ = SteadyTime::min();
  enum class Standing : uint8_t { kNew, kServes, kLost } standing_ = Standing::kNew;
  enum class Restart : uint8_t { kNone, kForCredentials, kForSilence } restart_ = Restart::kNone;
  int failures_ = 0;      // connections that have ended since the node's last answer
  bool dials_ = false;    // gRPC had to dial for the last session, and may be at it still
  int lookup_waits_ = 0;  // pauses for the first look-up of the name
  bool dirty_ = false;
  SteadyTime heard_at_ = SteadyTime::min();
  SteadyTime succeeded_at_ = SteadyTime::min();
  SteadyTime give_up_at_ = SteadyTime::max();  // end the connection then, unless the node has said anything
  int failed_calls_ = 0;                       // since the last success
  std::vector<CallPtr> taken_;

  // Guarded by mutex_.
  mutable std::mutex mutex_;
  Session* session_ = nullptr;
  bool open_ = false;  // calls may be sent
  bool closed_ = false;
  bool writing_ = false;
  bool flush_again_ = false;                      // what gathers may leave as soon as the present frame is written
  std::deque<std::unique_ptr<Frame>> gathering_;  // to be written; the last one takes new requests
  std::vector<std::unique_ptr<Frame>> spare_;
  size_t unanswered_bytes_ = 0;  // of the requests since the node's last frame
  InFlightTable in_flight_;
  Lanes lanes_;
  RemoteClock node_clock_;
  ReplaceValidity replace_validity_;
  SteadyTime sweep_at_ = SteadyTime::max();
  absl::Status last_error_;
  std::string foreign_cluster_;
};

}  // namespace henge::sdk
