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
#include "core/runtime/client_wait.h"
#include "node/frontend/resp/client_state.h"
#include "node/frontend/resp/parsing/request_parser.h"
#include "node/frontend/resp/port_context.h"
#include "node/frontend/sockets/port_session.h"
#include "platform/net/host_port.h"
#include "redis/reply_writer.h"

namespace henge {

// Of one batch. A larger command is a batch by itself.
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
  bool Advance(size_t room) override;
  void OnReply(CommandReply reply) override;
  bool blocked() const override { return blocked_; }
  bool is_spared() const override { return state_.no_evict; }
  bool StopWait(ClientWait::Reason why) override { return wait_ != nullptr && wait_->Stop(why); }
  std::shared_ptr<ClientWait> TakeDelivery() override { return std::exchange(delivery_, nullptr); }
  size_t unsent_bytes_max() const override {
    return state_.subscriptions.any() || state_.monitor != nullptr ? kSubscriberLagBytesMax : SIZE_MAX;
  }

  // ---- For handlers ----

  PortContext& port() { return port_; }
  ClientState& state() { return state_; }
  PortTally& tally() { return tally_; }
  // It has come by resp_cluster_listen, and gets the keys and the key events of this node's slots alone.
  bool at_cluster_port() const { return port_.roles[facts_.listener] == PortRole::kCluster; }
  // It has come by resp_sentinel_listen, and has only the commands of a sentinel.
  bool at_sentinel_port() const { return port_.roles[facts_.listener] == PortRole::kSentinel; }
  MonotonicTime active_at() const { return began_at_; }
  // The running command, or else the last one. Null if that was unknown.
  const KnownCommand* command() const { return command_; }
  bool in_exec() const { return in_exec_; }

  ReplyWriter reply() { return {state_.protocol, &reply_}; }
  // For what a subscriber gets even after CLIENT REPLY OFF.
  ReplyWriter push() { return {state_.protocol, &output_}; }
  // Answers the running command, which a passing condition keeps from its work, with an error that clients retry.
  void RefuseForNow(const absl::Status& why);
  // The running command has only waited so far, which doesn't make it a slow one.
  void ForgetTimeWaited() { began_at_ = port_.clock.Now(); }
  void SetReplyMode(ReplyMode mode);
  void Reset();

  // Suspends the command. Any thread may call the result once, which makes `then(session, results...)` go on with it.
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
  // The same for commands of a sequencer. The session fills in the protocol.
  using ReplyStep = absl::AnyInvocable<void(RespSession&, CommandReply)>;
  void AwaitReply(CommandRequest request, ReplyStep then);
  // The next command, if it has come and is the running one again. The handler then writes its reply, too.
  std::optional<CommandWords> TakeRepetition();
  // The replies of `calls` follow that of the running command, as its elements.
  void ContinueWith(std::vector<PortCall> calls);
  // Whether a sequencer runs it. If so, a script has been kept, or EVALSHA has become EVAL.
  bool PrepareForSequencer(PortCall& call, int database);

  // As ACL WHOAMI shows it.
  std::string_view user();
  // Of the selected database. One that is no cache has no bound, and evicts nothing.
  CacheSettings SelectedCache() const;
  // Without a line in the audit log.
  bool MayRead(int database);
  bool IsAdministrator();
  // Its letters let the session go on.
  std::shared_ptr<Mailbox> NewMailbox();

 private:
  // Whether next_ has a command.
  bool Peek();
  PortCall Take();
  void Dispatch();
  // The text of the error reply, or nothing.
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
  // Gives the refusals for a passing condition a form that the client retries. Those that it removes get no reply.
  void RecastRefusals(CommandReply& reply);
  void NoteBlocked();
  void SetBlocked(bool blocked);
  void Count(const KnownCommand& command, size_t calls, Duration time, std::string_view reply);
  // The first `count` of the running commands have ended, each after `time`.
  void LogIfSlow(size_t count, Duration time, bool are_all);
  void Emit(std::string_view reply);
  void LeaveChannels();

  PortContext& port_;
  PortTally& tally_;
  ClientState state_;
  RequestParser parser_{&port_.room};
  std::optional<PortCall> next_;
  ReplyMode reply_mode_ = ReplyMode::kOn;
  const std::shared_ptr<ClientWait> presence_;  // for all requests but blocking commands
  std::shared_ptr<ClientWait> delivery_;
  bool pipeline_has_run_ = false;  // some key command may have, since the input was last empty
  size_t last_batch_size_ = 1;

  // Of what runs:
  const KnownCommand* command_ = nullptr;
  MonotonicTime began_at_;
  std::shared_ptr<ClientWait> wait_;  // of a blocking command
  bool blocked_ = false;
  bool muted_ = false;
  size_t calls_ = 0;
  size_t running_bytes_ = 0;
  RunningWords running_words_;  // empty while the slow log is off
  std::string reply_;
  ReplyStep on_reply_;                      // null for a batch
  std::vector<const KnownCommand*> batch_;  // those without a reply yet
  std::vector<CommandWords> rest_;          // of the batch, to be submitted again
  std::list<PortCall> elements_;            // of EXEC's reply
  size_t elements_bytes_ = 0;
  bool in_exec_ = false;
};

using SessionStep = absl::AnyInvocable<void(RespSession&)>;

// For AwaitReply(), if the request has one command.
inline void PassReplyOn(RespSession& session, const CommandReply& reply) { session.reply().Raw(reply.replies.front()); }

// Whether the port calls itself a Redis Cluster: the cluster port always, and the other if database 0 is spread,
// unless resp_standalone is set.
bool IsClusterMode(RespSession& session);
// Whether the words of INFO ask for the section `name`, which is in lower case.
bool AsksForInfoSection(const CommandWords& words, std::string_view name, bool by_default = true);
// The number of the port by which the client has come.
std::string AnnouncedPort(RespSession& session);
// Suspends the running command until the members have answered. `serves`: this node can serve some key.
using SlotMapStep = absl::AnyInvocable<void(RespSession&, const SlotMapPtr&, bool serves)>;
void AwaitSlotMap(RespSession& session, SlotMapStep then, std::optional<MapReader> reader = std::nullopt);
// The handler of a command about all keys at the cluster port.
void AnswerForOwnSlots(RespSession& session, CommandWords& words);

// Clients that a sentinel has sent to a replica refuse a node that calls itself a master, and others refuse to write to
// a replica. So only the former get a master's address here, which ROLE and INFO then show.
std::optional<HostPort> ShownMaster(RespSession& session, const CommandWords& words);
// A guest has no token, but resp_sentinel_public lets it find the nodes.
bool IsSentinelGuest(RespSession& session);
// Whether the call needs no role. A sentinel's commands need none from a guest. At the sentinel port they need none
// from a client with any token, either.
bool IsOpenToGuest(RespSession& session, const PortCall& call);
// Returns the handler that the command has at the sentinel port, or null if that port doesn't know it.
PortHandler HandlerAtSentinelPort(const KnownCommand& command);

// Runs `then` once this node keeps those of the scripts that any member has. It may suspend the running command.
void FetchScripts(RespSession& session, const std::vector<std::string>& digests, SessionStep then);

// For MONITOR: for each command while some connection monitors; and for a connection that does.
void ShowToMonitors(RespSession& session, const PortCall& call);
void WriteMonitoredCommands(RespSession& session);

// The database that `call` chooses, if it is a valid SELECT.
std::optional<int> SelectedBy(const PortCall& call);
// Whether the call is a PUBLISH or SPUBLISH within the limits of their sizes.
bool IsMessageThatFits(const PortCall& call);
// Moves the messages of a subscriber from its mailbox to its output.
void WriteMessages(RespSession& session);
// For CLIENT TRACKING: before a request of a session that tracks; while no command runs; and at its end.
void TrackKeys(RespSession& session, const CommandRequest& request);
void WriteInvalidations(RespSession& session);
void EndTracking(RespSession& session);
// False, with an error reply, if the name is not allowed.
bool NameClient(RespSession& session, const std::string& name);

}  // namespace henge
