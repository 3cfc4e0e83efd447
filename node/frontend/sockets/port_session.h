// The interface between a port's sockets and its protocol, Redis or Memcached. Both protocols answer commands in order.
//
// A session's connection owns it, and it runs only on that connection's loop. Other threads reach it by id, through the
// SessionHost.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/any_invocable.h"
#include "core/runtime/client_presence.h"
#include "core/runtime/client_wait.h"
#include "node/server/access/client_identity.h"
#include "node/server/listeners/handshaker.h"
#include "node/server/listeners/unread_replies.h"
#include "node/shards/node.h"
#include "platform/tls/tls_server.h"

namespace henge {

class PortSession;

// Gives sessions access to their loop and to the shards. A host outlives the node's loops.
class SessionHost {
 public:
  using Step = absl::AnyInvocable<void(PortSession&)>;

  virtual ~SessionHost() = default;

  // Sends a request to its shard. The reply arrives through PortSession::OnReply(), never inside this call.
  virtual void Submit(uint64_t session, Pass<CommandRequest> pass) = 0;
  // Runs `step` on this host's loop if the session still exists, and then advances the session. Any thread may call it.
  virtual void Resume(uint64_t session, Step step) = 0;
  // Acts as Resume() for a session on any loop of the port. If the session is gone, `step` is destroyed without
  // running.
  virtual void Visit(uint64_t session, Step step) = 0;
  // Closes the session's connection to free its memory, before this loop serves another connection that could take
  // more. Any thread may call it.
  virtual void Evict(uint64_t session) = 0;
  // Runs `visit` for each session of the port on that session's thread, one after the other, and then `done`.
  virtual void VisitAll(std::function<void(PortSession&)> visit, Closure done) = 0;
};

struct ConnectionFacts {
  uint64_t id = 0;
  int descriptor = -1;
  std::string remote;  // HOST:PORT
  std::string local;
  MonotonicTime opened_at;
  size_t listener = 0;  // The index of the port's listener that accepted the connection.
};

// Refers to the socket metrics of one loop. Each protocol exports them under its own names.
struct SocketMetrics {
  Gauge& connections;
  Counter& accepted;
  Counter& evicted;
  Counter& broken;
  Counter& received;
  Counter& sent;

  template <class Set>
  static SocketMetrics Of(Set& set) {
    return {set.connections, set.accepted, set.evicted, set.broken, set.received, set.sent};
  }
};

// The settings and services that the workers of a port share. Each shard has one worker. Every member is constant or
// thread-safe.
struct SocketPort {
  const TlsServer* tls;  // null: no encryption
  std::string refusal;   // the reply to a connection beyond the limit
  Node& node;
  Clock& clock;
  UnreadReplies& unread;
  // Limits the buffered input of all connections, as `unread` limits their unsent replies. At the limit, it first
  // closes the connection that has held the most input for the longest time.
  UnreadReplies& input;
  std::function<SocketMetrics(size_t thread)> metrics;
  std::function<std::unique_ptr<PortSession>(size_t thread, SessionHost&, ConnectionFacts)> open;
  uint64_t id_base = 0;  // Connection ids begin at id_base + 1.
};

class PortSession {
 public:
  enum class Phase : uint8_t {
    kOpen,
    kEnding,   // runs nothing more; its output is still sent
    kAborted,  // to be closed at once
  };

  PortSession(std::string_view protocol, const Door& door, SessionHost& host, ConnectionFacts facts, Counter& evicted);
  virtual ~PortSession() { client_->NoteEnded(); }
  PortSession(const PortSession&) = delete;
  PortSession& operator=(const PortSession&) = delete;

  virtual void Receive(std::string_view bytes) = 0;
  virtual size_t unparsed_bytes() const = 0;
  // Frees the memory of parsed bytes, if the buffer is larger than `kept_bytes`.
  virtual void ShrinkInput(size_t kept_bytes) = 0;
  // Runs about once a second.
  virtual void Sweep() {}
  // Returns the memory of the session's commands, excluding those that it has submitted to a shard.
  virtual size_t held_bytes() const = 0;
  // Runs commands until one has to wait, the output reaches `capacity` bytes, or other sessions are due a turn. Returns
  // true in the last two cases, where more work may be left.
  virtual bool Advance(size_t capacity) = 0;
  virtual void OnReply(CommandReply reply) = 0;
  // Returns true while the session's blocking command waits in a key's queue.
  virtual bool blocked() const { return false; }
  // Stops the blocking command. Returns false if none runs, or if it was already stopped.
  virtual bool StopWait(ClientWait::Reason /*why*/) { return false; }
  // Returns the ClientWait of the blocking command whose reply is the last in output(), if that reply may carry popped
  // elements. Otherwise returns null. The caller must track whether the reply reaches the client, so that lost elements
  // can be put back.
  virtual std::shared_ptr<ClientWait> TakeDelivery() { return nullptr; }
  // Returns the unsent bytes above which the session is evicted. Sessions that push messages need such a limit.
  virtual size_t unsent_bytes_max() const { return SIZE_MAX; }
  // Returns true if the session is among the last to be evicted when the clients together hold too much memory.
  virtual bool is_spared() const { return false; }

  // Returns the buffered replies. The connection sends and removes them.
  std::string& output() { return output_; }
  Phase phase() const { return phase_; }
  // Returns true while the session has yet to output the reply to a command that it has begun.
  virtual bool waiting() const { return waiting_; }
  SessionHost& host() { return host_; }
  const ConnectionFacts& facts() const { return facts_; }
  const std::shared_ptr<ClientPresence>& client() const { return client_; }
  void End() { phase_ = Phase::kEnding; }
  void Abort() { phase_ = Phase::kAborted; }
  // Aborts the session because it holds too much memory, and counts the eviction.
  void Evict();

  // Identifies the client by its TLS certificate, before the first command. Both arguments are empty if it has none.
  void ShowCertificate(std::string name, std::string chain);
  // Returns true if the client must authenticate and has never done so.
  bool is_stranger() const { return stranger_; }
  // Returns true if the client must authenticate before a timeout, or be disconnected. That applies to an
  // unauthenticated client, unless it has used a command that is open to clients without a token.
  bool owes_token() const { return stranger_ && !may_stay_; }
  const Caller& caller() { return identity_->By(door_); }
  bool IsAuthenticated();
  // Logs in with `token`. Returns false and changes nothing unless it belongs to `user`. The user "default" matches
  // anyone.
  bool Authenticate(std::string_view user, std::string_view token);

 protected:
  void ForgetToken() { identity_.emplace(proof_, protocol_); }

  SessionHost& host_;
  const ConnectionFacts facts_;
  bool stranger_ = false;
  bool may_stay_ = false;
  Phase phase_ = Phase::kOpen;
  bool waiting_ = false;
  std::string output_;

 private:
  void Identify();

  const std::string_view protocol_;
  const Door& door_;
  Counter& evicted_;
  const std::shared_ptr<ClientPresence> client_;
  ClientProof proof_;
  std::optional<ClientIdentity> identity_;
};

// Wraps `use`, which takes the subclass `Session`, in a callback that takes a PortSession. The cast is safe because all
// sessions of a port have the same class.
template <class Session, class Use>
auto StepOf(Use use) {
  return [use = std::move(use)](PortSession& session) mutable { use(static_cast<Session&>(session)); };
}

}  // namespace henge
