// The seam between the sockets of a port and its protocol, which answers commands in order: Redis's or Memcached's.
//
// A session is owned by its connection, and runs only on the loop of that connection's shard. Other threads name it by
// its id, through the SessionHost.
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

// The loop of a session. The object outlives the loops of the node.
class SessionHost {
 public:
  using Step = absl::AnyInvocable<void(PortSession&)>;

  virtual ~SessionHost() = default;

  // The reply comes by PortSession::OnReply(), never inside this call.
  virtual void Submit(uint64_t session, Pass<CommandRequest> pass) = 0;
  // Runs `step` on this thread if the session still exists, and lets the session go on. Any thread.
  virtual void Resume(uint64_t session, Step step) = 0;
  // The same for a session of any thread of the port. If there is none, `step` is destroyed without a run.
  virtual void Visit(uint64_t session, Step step) = 0;
  // Closes its connection before this thread serves another one, which could take more memory. Any thread.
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
  size_t listener = 0;  // of the port, by the order in which they were added
};

// The metrics of one thread. Each protocol has them under names of its own.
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

// A port, as its workers see it. There is one for each shard. Each member is constant or thread-safe.
struct SocketPort {
  const TlsServer* tls;  // null: no encryption
  std::string refusal;   // the reply to a connection beyond the limit
  Node& node;
  Clock& clock;
  UnreadReplies& unread;
  // Input is bounded by the rule for replies: the connection that holds the most for the longest time goes first.
  UnreadReplies& input;
  std::function<SocketMetrics(size_t thread)> metrics;
  std::function<std::unique_ptr<PortSession>(size_t thread, SessionHost&, ConnectionFacts)> open;
  uint64_t id_base = 0;  // the ids of its connections follow this one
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
  // Gives the memory of parsed bytes back, if the buffer is larger than `kept_bytes`.
  virtual void ShrinkInput(size_t kept_bytes) = 0;
  // Runs about once a second.
  virtual void Sweep() {}
  // The memory of its commands, without those that a shard has.
  virtual size_t held_bytes() const = 0;
  // Runs commands until one has to wait, or the output has `room` bytes, or others should have a turn. True in the last
  // two cases, in which there may be more to do.
  virtual bool Advance(size_t room) = 0;
  virtual void OnReply(CommandReply reply) = 0;
  // Its blocking command has a place in line.
  virtual bool blocked() const { return false; }
  // False if no blocking command runs, or it was stopped before.
  virtual bool StopWait(ClientWait::Reason /*why*/) { return false; }
  // The blocking command whose reply ends the output, if that may carry popped elements. The caller follows it up.
  virtual std::shared_ptr<ClientWait> TakeDelivery() { return nullptr; }
  // For a session that writes without being asked.
  virtual size_t unsent_bytes_max() const { return SIZE_MAX; }
  // If the clients together hold too much memory, it is the last to be closed.
  virtual bool is_spared() const { return false; }

  // The connection takes these bytes away.
  std::string& output() { return output_; }
  Phase phase() const { return phase_; }
  bool waiting() const { return waiting_; }
  SessionHost& host() { return host_; }
  const ConnectionFacts& facts() const { return facts_; }
  const std::shared_ptr<ClientPresence>& client() const { return client_; }
  void End() { phase_ = Phase::kEnding; }
  void Abort() { phase_ = Phase::kAborted; }
  // Aborts it for the memory that it holds.
  void Evict();

  // Before the first command. Both are empty if the client has shown none.
  void ShowCertificate(std::string name, std::string chain);
  // It has never authenticated, and has to.
  bool is_stranger() const { return stranger_; }
  // It is a stranger, and has used nothing that is open to strangers.
  bool owes_token() const { return stranger_ && !may_stay_; }
  const Caller& caller() { return identity_->By(door_); }
  bool IsAuthenticated();
  // False, and nothing changes, unless the token is that of `user`. The user "default" stands for any.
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

// Makes a step of a function that takes the session as its own class. All sessions of a port have one class.
template <class Session, class Use>
auto StepOf(Use use) {
  return [use = std::move(use)](PortSession& session) mutable { use(static_cast<Session&>(session)); };
}

}  // namespace henge
