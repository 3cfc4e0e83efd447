// A RespSession is the Redis protocol of one connection, without its socket. It parses input, runs the commands in
// order and buffers their replies.
//
// To keep that order, only one request is in flight at a time (T38). It is a batch of consecutive key commands, a
// blocking command, or a command that the port answers itself.
//
// Its connection owns it, and it runs on that connection's loop. Other threads reach it by id, through the SessionHost.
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
#include "core/model/messages/bucket_sight.h"
#include "core/runtime/client_wait.h"
#include "node/frontend/resp/client_state.h"
#include "node/frontend/resp/held_output.h"
#include "node/frontend/resp/parsing/request_parser.h"
#include "node/frontend/resp/port_context.h"
#include "node/frontend/sockets/port_session.h"
#include "platform/net/host_port.h"
#include "redis/reply_writer.h"

namespace henge {

// The limits of one batch. A command above kRespBatchBytesMax forms a batch of its own.
inline constexpr size_t kRespBatchCommandsMax = 1024;
inline constexpr size_t kRespBatchBytesMax = size_t{1} << 20;

class RespSession final : public PortSession {
 public:
  RespSession(PortContext& port, SessionHost& host, PortTally& tally, ConnectionFacts facts);
  ~RespSession() override;

  void Receive(std::string_view bytes) override { parser_.Append(bytes); }
  size_t unparsed_bytes() const override { return parser_.unparsed_bytes(); }
  void ShrinkInput(size_t kept_bytes) override { parser_.Shrink(kept_bytes); }
  void Sweep() override { parser_.ReleaseBudgetIfStalled(); }
  size_t held_bytes() const override;
  bool Advance(size_t capacity) override;
  void OnReply(CommandReply reply) override;
  bool blocked() const override { return blocked_; }
  bool waiting() const override { return waiting_ || !held_output_.empty(); }
  bool is_spared() const override { return state_.no_evict; }
  bool StopWait(ClientWait::Reason why) override { return wait_ != nullptr && wait_->Stop(why); }
  std::shared_ptr<ClientWait> TakeDelivery() override { return std::exchange(delivery_, nullptr); }
  size_t unsent_bytes_max() const override {
    return state_.subscriptions.any() || state_.monitor != nullptr ? kSubscriberLagBytesMax : SIZE_MAX;
  }

  // ---- Methods for command handlers ----

  PortContext& port() { return port_; }
  ClientState& state() { return state_; }
  PortTally& tally() { return tally_; }
  // Returns true if the client connected to the address resp_cluster_listen. Commands such as SCAN, and keyspace
  // notifications, then cover only this node's slots.
  bool at_cluster_port() const { return port_.roles[facts_.listener] == PortRole::kCluster; }
  // Returns true if the client connected to resp_sentinel_listen, which offers only a sentinel's commands.
  bool at_sentinel_port() const { return port_.roles[facts_.listener] == PortRole::kSentinel; }
  MonotonicTime active_at() const { return began_at_; }
  // Returns the running command, or else the last one. Returns null if that command was unknown.
  const KnownCommand* command() const { return command_; }
  bool in_exec() const { return in_exec_; }

  ReplyWriter reply() { return {state_.protocol, &reply_}; }
  // Returns a writer for push messages, which the client gets even after CLIENT REPLY OFF.
  ReplyWriter push() { return {state_.protocol, &next_output()}; }
  // Holds back all output from now on, until the matching call of ReleaseOutput(). Meanwhile only the commands of
  // subscribers run. Each call of ReleaseOutput() ends the oldest hold.
  void HoldOutput() { held_output_.Begin(); }
  void ReleaseOutput() { output_.append(held_output_.End()); }
  // Answers the running command with an error that clients retry. `why` is the temporary condition that prevents it.
  void RefuseForNow(const absl::Status& why);
  // Restarts the running command's timer, so that the time it has waited doesn't count for the slow log.
  void ForgetTimeWaited() { began_at_ = port_.clock.Now(); }
  void SetReplyMode(ReplyMode mode);
  void Reset();

  // Suspends the running command, and returns a callback that any thread may run once. The callback resumes the command
  // by running `then(session, results...)` on the session's loop.
  template <class... Results, class Then>
  absl::AnyInvocable<void(Results...)> Await(Then then) {
    waiting_ = true;
    return [&host = host_, id = facts_.id, then = std::move(then)](Results... results) mutable {
      host.Resume(id, StepOf<RespSession>(
                          [then = std::move(then), ... results = std::move(results)](RespSession& session) mutable {
                            session.waiting_ = false;
                            then(session, std::move(results)...);
                            session.CompleteUnlessWaiting();
                          }));
    };
  }
  // AwaitReply() suspends the running command, submits `request` to a sequencer, and runs `then` with the reply. It
  // sets the request's protocol.
  using ReplyStep = absl::AnyInvocable<void(RespSession&, CommandReply)>;
  void AwaitReply(CommandRequest request, ReplyStep then);
  // Takes the next command if it has arrived and has the same name as the running one. The handler must answer it too.
  std::optional<CommandWords> TakeRepetition();
  // Runs `calls` after the running command, EXEC. Their replies become the elements of its array reply.
  void ContinueWith(std::vector<PortCall> calls);
  // Returns true if `call` is a command that a sequencer runs, and false if the port answers it. Also caches the script
  // of an EVAL, and rewrites an EVALSHA of a cached script to EVAL.
  bool PrepareForSequencer(PortCall& call, int database);

  // Returns the user's name, as ACL WHOAMI shows it.
  std::string_view user();
  // Returns the cache settings of the selected database. They have no limit and no eviction if it is not a cache, or if
  // the client may not read it.
  CacheSettings SelectedCache();
  // Returns true if the client may read `database`. A refusal is not written to the audit log.
  bool MayRead(int database);
  // Returns the buckets of which the client may learn anything.
  BucketSight Sight() { return {port_.node.door().rules() != nullptr, caller().principal}; }
  bool IsAdministrator();
  // Returns a mailbox that wakes this session when a message arrives in it.
  std::shared_ptr<Mailbox> NewMailbox();

 private:
  // Parses the next command into next_, unless one is already there. Returns true if next_ has a value.
  bool Peek();
  PortCall Take();
  void Dispatch();
  // CheckRole() and CheckState() return the text of an error reply, or an empty string if the command may run.
  std::string CheckRole(const KnownCommand& command, int database);
  std::string CheckState(const PortCall& call);
  void Reject(const KnownCommand* command, std::string_view error);
  void Enqueue(PortCall call);
  bool NeedsOwnSlots(const PortCall& call) const {
    return at_cluster_port() && call.command->spec.Has(CommandSpec::kAllKeys);
  }
  void Run(PortCall call);
  void CompleteUnlessWaiting();
  void BeginBatch(PortCall first);
  void Submit(CommandRequest request);
  ClientWait::Connection ConnectionOfWaits(bool blocking) const;
  // Rewrites temporary errors into a form that the client retries. If the node is not serving, drops those replies and
  // ends the connection instead.
  void RecastRefusals(CommandReply& reply);
  void NoteBlocked();
  void SetBlocked(bool blocked);
  void Count(const KnownCommand& command, size_t calls, Duration time, std::string_view reply);
  // Adds the first `count` running commands to the slow log if `time`, the duration of each, reaches the threshold.
  // `are_all` is true if no further commands are running.
  void LogIfSlow(size_t count, Duration time, bool are_all);
  void Emit(std::string_view reply);
  std::string& next_output() { return held_output_.empty() ? output_ : held_output_.newest(); }
  void LeaveChannels();

  PortContext& port_;
  PortTally& tally_;
  ClientState state_;
  RequestParser parser_{&port_.command_budget};
  std::optional<PortCall> next_;
  ReplyMode reply_mode_ = ReplyMode::kOn;
  // Lets the session's requests find out that the client has left. Blocking commands use wait_ instead.
  const std::shared_ptr<ClientWait> presence_;
  std::shared_ptr<ClientWait> delivery_;
  bool pipeline_has_run_ = false;  // True if a key command may have run since the input was last empty.
  size_t last_batch_size_ = 1;
  HeldOutput held_output_;

  // The members below describe the running command or batch.
  const KnownCommand* command_ = nullptr;
  MonotonicTime began_at_;
  std::shared_ptr<ClientWait> wait_;  // null unless a blocking command runs
  bool blocked_ = false;
  bool muted_ = false;
  size_t calls_ = 0;
  size_t running_bytes_ = 0;
  RunningWords running_words_;  // empty while the slow log is off
  std::string reply_;
  ReplyStep on_reply_;                      // null for a batch
  std::vector<const KnownCommand*> batch_;  // The commands of the batch that have no reply yet.
  std::vector<CommandWords> rest_;          // The batch's commands that didn't run, and must be submitted again.
  std::list<PortCall> elements_;            // The calls whose replies EXEC's array still lacks.
  size_t elements_bytes_ = 0;
  bool in_exec_ = false;
};

using SessionStep = absl::AnyInvocable<void(RespSession&)>;

// A ReplyStep for a request with one command. It forwards that command's reply to the client.
inline void PassReplyOn(RespSession& session, const CommandReply& reply) { session.reply().Raw(reply.replies.front()); }

// Returns true if the port presents itself as a Redis Cluster. The cluster port always does. The plain port does if the
// keys of database 0 are spread over all nodes, unless resp_standalone is set.
bool IsClusterMode(RespSession& session);
// Returns true if the arguments of INFO ask for the section `name`, which must be in lower case.
bool AsksForInfoSection(const CommandWords& words, std::string_view name, bool by_default = true);
// Returns the advertised number of the port to which the client connected.
std::string AnnouncedPort(RespSession& session);
// AwaitSlotMap() suspends the running command until a fresh slot map is known, and then runs `then`. Its argument
// `serves` is true if this node can serve some key.
using SlotMapStep = absl::AnyInvocable<void(RespSession&, const SlotMapPtr&, bool serves)>;
void AwaitSlotMap(RespSession& session, SlotMapStep then, std::optional<MapReader> reader = std::nullopt);
// Handles a command about all keys, such as SCAN, at the cluster port. It covers only this node's slots.
void AnswerForOwnSlots(RespSession& session, CommandWords& words);

// Returns the master's address if ROLE and INFO should present this node as a replica, and nullopt otherwise. The node
// poses as a replica only to a client that a sentinel has sent to the replicas, because that client would reject a
// master. Other clients must see a master, or they would refuse to write.
std::optional<HostPort> ShownMaster(RespSession& session, const CommandWords& words);
// Returns true for a guest: a client without a token, which resp_sentinel_public allows to find the nodes.
bool IsSentinelGuest(RespSession& session);
// Returns true if `call` is a command of a sentinel that this client may run without any role. The client must have
// authenticated at the sentinel port, or resp_sentinel_public must allow clients without a token.
bool IsOpenToGuest(RespSession& session, const PortCall& call);
// Returns the handler that the command has at the sentinel port, or null if that port doesn't know it.
PortHandler HandlerAtSentinelPort(const KnownCommand& command);

// Fetches the scripts with these digests from other members if this node lacks them, and then runs `then`. It may
// suspend the running command.
void FetchScripts(RespSession& session, const std::vector<std::string>& digests, SessionStep then);

// Copies `call` to the mailboxes of all MONITOR clients.
void ShowToMonitors(RespSession& session, const PortCall& call);
// Moves the commands in a MONITOR client's mailbox to its output. The session must be in MONITOR mode.
void WriteMonitoredCommands(RespSession& session);

// Returns the database that `call` selects, or nullopt unless it is a valid SELECT.
std::optional<int> SelectedBy(const PortCall& call);
// Returns true if `call` is a PUBLISH or SPUBLISH whose channel and message are within their size limits.
bool IsMessageThatFits(const PortCall& call);
// Moves the messages of a subscriber from its mailbox to its output.
void WriteMessages(RespSession& session);
// Registers the keys of `request` for CLIENT TRACKING. Call it before each request of a session with tracking on.
void TrackKeys(RespSession& session, const CommandRequest& request);
// Sends the pending invalidations. Call it only while no command runs, or while one is blocked.
void WriteInvalidations(RespSession& session);
// Turns CLIENT TRACKING off, if it is on.
void EndTracking(RespSession& session);
// Sets the connection's name. Writes an error reply and returns false if the name is not allowed.
bool NameClient(RespSession& session, const std::string& name);

}  // namespace henge
