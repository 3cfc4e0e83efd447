// The protocol of one connection, without its socket: takes bytes, runs their commands in order, and gives bytes.
//
// One thing runs at a time (T38): a batch of the key commands that have come in a row, a blocking command, or a
// command of the port.
//
// Owned by its connection; only on that connection's thread. Other threads name it by its id, through the SessionHost.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "commands/reply_writer.h"
#include "core/runtime/client_wait.h"
#include "node/frontend/resp/client_state.h"
#include "node/frontend/resp/port_context.h"
#include "node/frontend/resp/request_parser.h"
#include "node/server/access/client_identity.h"

namespace henge {

// Of one batch. A larger command is a batch by itself.
inline constexpr size_t kRespBatchCommandsMax = 1024;
inline constexpr size_t kRespBatchBytesMax = size_t{1} << 20;

// The thread of a session. It outlives the loops of the node.
class SessionHost {
 public:
  using Step = absl::AnyInvocable<void(RespSession&)>;

  virtual ~SessionHost() = default;

  // The reply comes by RespSession::OnReply(), never inside this call.
  virtual void Submit(uint64_t session, Pass<CommandRequest> pass) = 0;
  // Runs `step` on this thread if the session still exists, and lets the session go on. Any thread.
  virtual void Resume(uint64_t session, Step step) = 0;
  // Closes its connection before this thread serves another one, which could take more memory. Any thread.
  virtual void Evict(uint64_t session) = 0;
  // Runs `visit` for each session of the port on that session's thread, one after the other, and then `done`.
  virtual void VisitAll(std::function<void(RespSession&)> visit, Closure done) = 0;
};

struct ConnectionFacts {
  uint64_t id = 0;
  int descriptor = -1;
  std::string remote;  // HOST:PORT
  std::string local;
  MonotonicTime opened_at;
};

class RespSession {
 public:
  enum class Phase : uint8_t {
    kOpen,
    kEnding,   // runs nothing more; its output is still sent
    kAborted,  // to be closed at once
  };

  RespSession(PortContext& port, SessionHost& host, PortTally& tally, ConnectionFacts facts);
  ~RespSession();
  RespSession(const RespSession&) = delete;
  RespSession& operator=(const RespSession&) = delete;

  // ---- For the connection ----

  // Before the first command. Both are empty if the client has shown none.
  void ShowCertificate(std::string name, std::string chain);
  RequestParser& input() { return parser_; }
  const RequestParser& input() const { return parser_; }
  // The connection takes these bytes away.
  std::string& output() { return output_; }
  // Runs commands until one has to wait, or the output has `room` bytes, or others should have a turn. True in the last
  // two cases, in which there may be more to do.
  bool Advance(size_t room);
  void OnReply(CommandReply reply);
  Phase phase() const { return phase_; }
  bool waiting() const { return waiting_; }
  // Its blocking command has a place in line.
  bool blocked() const { return blocked_; }
  // False if no blocking command runs, or it was stopped before.
  bool StopWait(ClientWait::Reason why) { return wait_ != nullptr && wait_->Stop(why); }
  // It has never authenticated, and has to.
  bool is_stranger() const { return stranger_; }
  // The memory of its commands, without those that a shard has.
  size_t held_bytes() const;

  // ---- For handlers ----

  PortContext& port() { return port_; }
  SessionHost& host() { return host_; }
  ClientState& state() { return state_; }
  const ConnectionFacts& facts() const { return facts_; }
  MonotonicTime active_at() const { return began_at_; }
  // The running command, or else the last one. Null if that was unknown.
  const KnownCommand* command() const { return command_; }

  ReplyWriter reply() { return {state_.protocol, &reply_}; }
  // For what a subscriber gets even after CLIENT REPLY OFF.
  ReplyWriter push() { return {state_.protocol, &output_}; }
  void SetReplyMode(ReplyMode mode);
  void End() { phase_ = Phase::kEnding; }
  void Abort() { phase_ = Phase::kAborted; }
  // Aborts it for the memory that it holds.
  void Evict();
  void Reset();

  // Suspends the command. Any thread may call the result once, which makes `then(session, results...)` go on with it.
  template <class... Results, class Then>
  absl::AnyInvocable<void(Results...)> Await(Then then) {
    waiting_ = true;
    return [&host = host_, id = facts_.id, then = std::move(then)](Results... results) mutable {
      host.Resume(id, [then = std::move(then), ... results = std::move(results)](RespSession& session) mutable {
        session.waiting_ = false;
        then(session, std::move(results)...);
        session.CompleteUnlessWaiting();
      });
    };
  }
  // The same for commands of a sequencer. The session fills in the protocol.
  using ReplyStep = absl::AnyInvocable<void(RespSession&, CommandReply)>;
  void AwaitReply(CommandRequest request, ReplyStep then);
  // The next command, if it has come and is the running one again. The handler then writes its reply, too.
  std::optional<CommandWords> TakeRepetition();
  // The replies of `calls` follow that of the running command, as its elements.
  void ContinueWith(std::vector<PortCall> calls);
  // Whether a sequencer runs it. If so, a script has been kept, or EVALSHA has become EVAL.
  bool PrepareForSequencer(PortCall& call, int database);

  const Caller& caller() { return identity_->By(port_.node.door()); }
  // As ACL WHOAMI shows it.
  std::string_view user();
  bool IsAuthenticated();
  // False, and nothing changes, unless the token is that of `user`. The user "default" stands for any.
  bool Authenticate(std::string_view user, std::string_view token);
  // Without a line in the audit log.
  bool MayRead(int database);

 private:
  // Whether next_ has a command.
  bool Peek();
  PortCall Take();
  void Dispatch();
  // The text of the error reply, or nothing.
  std::string CheckRole(const KnownCommand& command, int database);
  std::string CheckState(const KnownCommand& command);
  void Reject(const KnownCommand* command, std::string_view error);
  void Enqueue(PortCall call);
  void Run(PortCall call);
  void CompleteUnlessWaiting();
  void BeginBatch(PortCall first);
  void Submit(CommandRequest request);
  void NoteBlocked();
  void SetBlocked(bool blocked);
  void Count(const KnownCommand& command, size_t calls, Duration time, std::string_view reply);
  void Emit(std::string_view reply);
  void Identify();
  void LeaveChannels();

  PortContext& port_;
  SessionHost& host_;
  PortTally& tally_;
  const ConnectionFacts facts_;
  ClientProof proof_;
  std::optional<ClientIdentity> identity_;
  bool stranger_ = false;
  ClientState state_;
  Phase phase_ = Phase::kOpen;
  RequestParser parser_;
  std::optional<PortCall> next_;
  std::string output_;
  ReplyMode reply_mode_ = ReplyMode::kOn;

  // Of what runs:
  const KnownCommand* command_ = nullptr;
  MonotonicTime began_at_;
  bool waiting_ = false;
  std::shared_ptr<ClientWait> wait_;  // of a blocking command
  bool blocked_ = false;
  bool muted_ = false;
  size_t calls_ = 0;
  size_t running_bytes_ = 0;
  std::string reply_;
  ReplyStep on_reply_;                      // null for a batch
  std::vector<const KnownCommand*> batch_;  // those without a reply yet
  std::vector<CommandWords> rest_;          // of the batch, to be submitted again
  std::list<PortCall> elements_;            // of EXEC's reply
  size_t elements_bytes_ = 0;
  bool in_exec_ = false;
};

// The database that `call` chooses, if it is a valid SELECT.
std::optional<int> SelectedBy(const PortCall& call);
// Moves the messages of a subscriber from its mailbox to its output.
void WriteMessages(RespSession& session);
// False, with an error reply, if the name is not allowed.
bool NameClient(RespSession& session, const std::string& name);

}  // namespace henge
