#include "node/frontend/resp/resp_session.h"

#include <algorithm>
#include <chrono>

#include "coordinator/dispatch/dispatch_call.h"
#include "core/base/check.h"
#include "core/base/text.h"
#include "core/model/ring/databases.h"
#include "node/frontend/sockets/reply_receipts.h"

namespace henge {
namespace {

constexpr int kStepsOfTurnMax = 256;

size_t MemoryOfCall(const PortCall& call) {
  return sizeof(call) + MemoryOfWords(call.words) + (call.answer.has_value() ? call.answer->size() : 0);
}

std::string TextOfRefusal(const absl::Status& refusal) {
  if (absl::IsUnauthenticated(refusal)) return "NOAUTH Authentication required.";
  // The command has not run, and LOADING makes clients retry it.
  return absl::StrCat(absl::IsPermissionDenied(refusal) ? "NOPERM " : "LOADING ", refusal.message());
}

void RefuseUnlessOfSentinel(PortCall& call) {
  if (!call.error.empty() || HandlerAtSentinelPort(*call.command) != nullptr) return;
  call.command = nullptr;
  call.error = absl::StrCat("ERR unknown command '", Echoed(call.words[0]),
                            "': this port is a sentinel. SENTINEL GET-MASTER-ADDR-BY-NAME tells where the keys are");
}

bool SaysTryAgain(std::string_view reply) {
  return reply.starts_with('-') && reply.substr(1).starts_with(kTryAgainError);
}

}  // namespace

RespSession::RespSession(PortContext& port, SessionHost& host, PortTally& tally, ConnectionFacts facts)
    : PortSession("resp", port.node.door(), host, std::move(facts), tally.figures.evicted),
      port_(port),
      tally_(tally),
      presence_(std::make_shared<ClientWait>(nullptr, ConnectionOfWaits(/*blocking=*/false))),
      began_at_(facts_.opened_at) {
  if (at_cluster_port()) port_.slots.AddConnections(1);
}

RespSession::~RespSession() {
  if (at_cluster_port()) port_.slots.AddConnections(-1);
  LeaveChannels();
  StopWait(ClientWait::Reason::kGone);
  presence_->Stop(ClientWait::Reason::kGone);
  if (wait_ != nullptr) wait_->NoteReplyLost();
  if (delivery_ != nullptr) delivery_->NoteReplyLost();
  SetBlocked(false);
}

// The callback can safely keep the descriptor, because the session stops its waits before the socket is closed.
ClientWait::Connection RespSession::ConnectionOfWaits(bool blocking) const {
  return {port_.options.outage_wait, [&port = port_, socket = facts_.descriptor, blocking] {
            return (blocking && port.winds_down) || HasHungUp(socket);
          }};
}

void RespSession::LeaveChannels() {
  EndTracking(*this);
  if (state_.monitor != nullptr) port_.monitors.Remove(facts_.id);
  if (state_.subscriptions.mailbox == nullptr) return;
  port_.WithChannels([id = facts_.id, &sentinel = port_.sentinel](ChannelHub& hub) {
    hub.Forget(id);
    sentinel.RemoveListener(id);
  });
}

void RespSession::Reset() {
  LeaveChannels();
  state_ = {};
  SetReplyMode(ReplyMode::kOn);
  ForgetToken();
}

void RespSession::SetReplyMode(ReplyMode mode) {
  if (mode != ReplyMode::kSkipNext || reply_mode_ != ReplyMode::kOff) reply_mode_ = mode;
  muted_ = mode != ReplyMode::kOn;
}

size_t RespSession::held_bytes() const {
  return parser_.held_bytes() + (next_.has_value() ? MemoryOfCall(*next_) : 0) + running_bytes_ + elements_bytes_ +
         state_.watched.bytes + (state_.transaction.has_value() ? state_.transaction->bytes : 0);
}

// ---- Identity and roles ----

std::string_view RespSession::user() {
  const std::string_view name = caller().name;
  return name.empty() ? "default" : name;
}

CacheSettings RespSession::SelectedCache() {
  const RingPtr ring = port_.node.ring();
  const Bucket* const bucket = FindDatabase(ring->state(), state_.database);
  if (bucket != nullptr && bucket->cache.has_value() && MayRead(state_.database)) return *bucket->cache;
  return {0, EvictionPolicy::kNoEviction};
}

bool RespSession::MayRead(int database) {
  const Principal* principal = caller().principal;
  if (principal == nullptr) return IsAuthenticated();
  return principal->RoleIn(DatabaseName(port_.node.ring()->state(), database)) >= Role::kRead;
}

bool RespSession::IsAdministrator() {
  const Principal* principal = caller().principal;
  return principal == nullptr ? IsAuthenticated() : principal->RoleIn(kAllBuckets) >= Role::kAdmin;
}

std::shared_ptr<Mailbox> RespSession::NewMailbox() {
  return std::make_shared<Mailbox>(facts_.id,
                                   [&host = host_, id = facts_.id] { host.Resume(id, [](PortSession&) {}); });
}

std::string RespSession::CheckRole(const KnownCommand& command, int database) {
  const CommandSpec& spec = command.spec;
  const bool of_node = spec.role == Role::kNone || (spec.role == Role::kAdmin && command.handler != nullptr);
  const std::string bucket = of_node ? std::string(kAllBuckets) : DatabaseName(port_.node.ring()->state(), database);
  // All commands of unauthenticated clients share one name in the audit log. The log limits its distinct lines, and
  // many command names would crowd out the lines about guessed tokens.
  const Need need = stranger_ ? Need{"command"} : Need{spec.name, spec.role, bucket};
  const absl::Status verdict = port_.node.door().CheckRight(caller(), need);
  return verdict.ok() ? "" : TextOfRefusal(WithoutHiddenName(verdict, caller().principal, need));
}

// ---- From bytes to commands ----

bool RespSession::Advance(size_t capacity) {
  // A changed access file may now accept the client's certificate.
  if (stranger_ && IsAuthenticated()) stranger_ = false;
  for (int step = 0; phase_ == Phase::kOpen && !held_output_.is_full(); ++step) {
    if (!waiting_ && elements_.empty()) in_exec_ = false;
    if (!in_exec_ && state_.subscriptions.any() && !state_.subscriptions.changing) WriteMessages(*this);
    if (!in_exec_ && (!waiting_ || blocked_)) WriteInvalidations(*this);
    if (!in_exec_ && state_.monitor != nullptr) WriteMonitoredCommands(*this);
    if (waiting_ || phase_ != Phase::kOpen) break;
    if (!next_.has_value()) parser_.ReleaseBudget();
    if (output_.size() >= capacity || step == kStepsOfTurnMax) return true;
    if (!rest_.empty()) {
      Submit({.database = state_.database, .commands = std::exchange(rest_, {})});
    } else if (!elements_.empty()) {
      PortCall call = std::move(elements_.front());
      elements_.pop_front();
      elements_bytes_ -= MemoryOfCall(call);
      Run(std::move(call));
    } else if (Peek()) {
      if (!held_output_.empty() && !next_->is_for_subscribers()) break;
      Dispatch();
    } else if (parser_.error().empty()) {
      if (parser_.unparsed_bytes() == 0) pipeline_has_run_ = false;
      break;
    } else {
      ++tally_.figures.broken;
      muted_ = false;
      Emit(ErrorReply(parser_.error()));
      End();
    }
  }
  return false;
}

bool RespSession::Peek() {
  if (next_.has_value()) return true;
  CommandWords words;
  const RequestParser::Result result = parser_.Next(stranger_, &words);
  if (result == RequestParser::Result::kCommand) {
    next_.emplace().words = std::move(words);
    next_->command = port_.table.Resolve(next_->words, &next_->error);
    if (at_sentinel_port()) RefuseUnlessOfSentinel(*next_);
  } else if (result == RequestParser::Result::kTooLarge) {
    const size_t bytes_max = port_.command_budget.command_bytes_max();
    next_.emplace().error = bytes_max < kLongJobBytesMax
                                ? BeyondCommandSize("the command", bytes_max)
                                : absl::StrCat("ERR a command has at most ", bytes_max >> 20, " MiB: divide it");
  } else if (result == RequestParser::Result::kOverBudget) {
    next_.emplace().error = absl::StrCat(
        "OOM the large commands of all clients together would exceed ", port_.command_budget.bytes_max() >> 20,
        " MiB, and nothing was changed: try again, or give the nodes more memory (limits.command_memory)");
  }
  return next_.has_value();
}

PortCall RespSession::Take() {
  HENGE_CHECK(next_.has_value());
  PortCall call = *std::move(next_);
  next_.reset();
  command_ = call.command;
  if (port_.monitors.any()) ShowToMonitors(*this, call);
  return call;
}

void RespSession::Dispatch() {
  PortCall call = Take();
  muted_ = reply_mode_ != ReplyMode::kOn;
  if (reply_mode_ == ReplyMode::kSkipNext) reply_mode_ = ReplyMode::kOn;
  if (call.error.empty()) call.error = CheckState(call);
  if (!call.error.empty()) return Reject(call.command, call.error);
  if (state_.transaction.has_value() && (call.command->traits & PortCommand::kNeverQueued) == 0) {
    return Enqueue(std::move(call));
  }
  if (!NeedsOwnSlots(call) && PrepareForSequencer(call, state_.database)) return BeginBatch(std::move(call));
  Run(std::move(call));
}

std::string RespSession::CheckState(const PortCall& call) {
  const KnownCommand& command = *call.command;
  if (stranger_ && !command.HasFlag("no_auth")) {
    if (!IsOpenToGuest(*this, call)) return CheckRole(command, state_.database);
    may_stay_ = true;
  }
  // A cluster client might send SWAPDB to every node, which would swap several times.
  if (at_cluster_port() && command.spec.name == "swapdb") return "ERR SWAPDB is not allowed in cluster mode";
  if (state_.transaction.has_value() && command.HasFlag("no_multi")) {
    return "ERR Command not allowed inside a transaction";
  }
  if (!state_.only_listens() || call.is_for_subscribers()) return "";
  return absl::StrCat("ERR Can't execute '", AbslText(command.spec.name),
                      "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context");
}

void RespSession::Reject(const KnownCommand* command, std::string_view error) {
  if (command != nullptr) tally_.commands[command->index].rejected.Add(1);
  if (state_.transaction.has_value()) state_.transaction = {.database = state_.transaction->database, .failed = true};
  if (command == nullptr || command->spec.name != "exec") return Emit(ErrorReply(error));
  state_.transaction.reset();
  state_.watched = {};
  if (error.starts_with("ERR ")) error.remove_prefix(4);
  Emit(ErrorReply(absl::StrCat("EXECABORT Transaction discarded because of: ", AbslText(error))));
}

void RespSession::Enqueue(PortCall call) {
  HENGE_CHECK(state_.transaction.has_value());
  OpenTransaction& transaction = *state_.transaction;
  std::string error = CheckRole(*call.command, transaction.database);
  if (transaction.bytes + MemoryOfCall(call) > kQueuedBytesMax) error = kTransactionTooLarge;
  if (!error.empty()) return Reject(call.command, error);
  transaction.database = SelectedBy(call).value_or(transaction.database);
  Emit("+QUEUED\r\n");
  if (transaction.failed) return;
  transaction.bytes += MemoryOfCall(call);
  transaction.calls.push_back(std::move(call));
}

// ---- Commands of the port ----

void RespSession::Run(PortCall call) {
  HENGE_CHECK(call.command != nullptr);
  const KnownCommand& command = *call.command;
  if (call.answer.has_value()) {
    Count(command, 1, Duration{0}, *call.answer);
    return Emit(*call.answer);
  }
  if (!command.HasFlag("no_auth") && !IsOpenToGuest(*this, call)) call.error = CheckRole(command, state_.database);
  if (call.error.empty() && port_.options.standalone && !at_cluster_port() && command.group == "cluster") {
    call.error = "ERR This instance has cluster support disabled";
  }
  // Door::Enter() admits a transaction as a whole, at EXEC, so the commands inside it skip that check.
  if (call.error.empty() && !in_exec_ && (!command.HasFlag("loading") || command.spec.name == "exec")) {
    const absl::Status open = port_.node.door().Enter(caller()).status();
    // A node that isn't serving closes the connection, because all clients retry after that. Only PING gets the reason.
    if (!open.ok() && (command.spec.name != "ping" || state_.subscriptions.any())) return End();
    if (!open.ok()) call.error = TextOfRefusal(open);
  }
  if (!call.error.empty()) return Reject(&command, call.error);
  command_ = &command;
  began_at_ = port_.clock.Now();
  calls_ = 1;
  running_bytes_ = MemoryOfWords(call.words);
  running_words_.Clear();
  if (port_.slow_log.threshold() >= 0) running_words_.Add(call);
  PortHandler handler = at_sentinel_port() ? HandlerAtSentinelPort(command) : command.handler;
  if (NeedsOwnSlots(call)) handler = AnswerForOwnSlots;
  HENGE_CHECK(handler != nullptr);
  handler(*this, call.words);
  CompleteUnlessWaiting();
}

// Replies LOADING only if no earlier command of the pipeline or transaction can have run, because some clients then
// repeat all of those commands. After TRYAGAIN they repeat only the refused command.
void RespSession::RefuseForNow(const absl::Status& why) {
  reply().Error(absl::StrCat(in_exec_ || pipeline_has_run_ ? "TRYAGAIN " : "LOADING ", why.message()));
}

void RespSession::CompleteUnlessWaiting() {
  if (waiting_) return;
  HENGE_CHECK(command_ != nullptr && calls_ > 0);
  const std::string reply = std::exchange(reply_, {});
  const Duration time = port_.clock.Now() - began_at_;
  Count(*command_, calls_, time, reply);
  LogIfSlow(1, time / static_cast<int64_t>(calls_), /*are_all=*/true);
  running_bytes_ = 0;
  Emit(reply);
}

std::optional<CommandWords> RespSession::TakeRepetition() {
  if (muted_ || in_exec_ || calls_ >= kRespBatchCommandsMax || running_bytes_ >= kRespBatchBytesMax)
    return std::nullopt;
  if (!Peek() || next_->command != command_ || !next_->error.empty()) return std::nullopt;
  ++calls_;
  running_bytes_ += MemoryOfWords(next_->words);
  return Take().words;
}

void RespSession::ContinueWith(std::vector<PortCall> calls) {
  in_exec_ = true;
  for (PortCall& call : calls) elements_bytes_ += MemoryOfCall(elements_.emplace_back(std::move(call)));
}

// ---- Commands of sequencers ----

bool RespSession::PrepareForSequencer(PortCall& call, int database) {
  const std::string_view name = call.command->spec.name;
  if (!name.starts_with("eval") || !MayRead(database)) return call.command->handler == nullptr;
  if (!name.starts_with("evalsha")) {
    port_.scripts.Load(call.words[1]).IgnoreError();  // discarded: the sequencer finds the same error
    return true;
  }
  std::string body;
  if (!port_.scripts.Find(call.words[1], &body)) return false;
  call.digest = std::exchange(call.words[1], std::move(body));
  call.words[0] = name.ends_with("_ro") ? "eval_ro" : "eval";
  return true;
}

void RespSession::BeginBatch(PortCall first) {
  CommandRequest request{.database = state_.database};
  size_t bytes = 0;
  const bool may_log = port_.slow_log.threshold() >= 0;
  const auto add = [&](PortCall call) {
    if (may_log) running_words_.Add(call);
    batch_.push_back(call.command);
    bytes += MemoryOfWords(request.commands.emplace_back(std::move(call.words)));
  };
  const bool blocks = first.command->spec.Blocks(first.words);
  // The last batch's size is a good guess, because a client tends to repeat its pipelines.
  request.commands.reserve(parser_.unparsed_bytes() == 0 ? 1 : last_batch_size_);
  add(std::move(first));
  if (blocks) {
    if (!port_.has_workers) port_.has_workers = true;
    if (port_.winds_down) return End();
    Closure waits = [&host = host_, id = facts_.id] {
      host.Resume(id, StepOf<RespSession>([](RespSession& session) { session.NoteBlocked(); }));
    };
    wait_ = std::make_shared<ClientWait>(std::move(waits), ConnectionOfWaits(/*blocking=*/true));
    return Submit(std::move(request));
  }
  const bool skipped = muted_ && reply_mode_ == ReplyMode::kOn;
  while (!skipped && batch_.size() < kRespBatchCommandsMax && Peek() && next_->error.empty() &&
         !next_->command->spec.Blocks(next_->words) && bytes + MemoryOfWords(next_->words) <= kRespBatchBytesMax &&
         !NeedsOwnSlots(*next_) && PrepareForSequencer(*next_, state_.database)) {
    add(Take());
  }
  last_batch_size_ = request.commands.size();
  Submit(std::move(request));
}

void RespSession::AwaitReply(CommandRequest request, ReplyStep then) {
  on_reply_ = std::move(then);
  Submit(std::move(request));
}

void RespSession::Submit(CommandRequest request) {
  HENGE_CHECK(!waiting_);  // T38: a connection has one request in flight
  if (state_.tracking.has_value()) TrackKeys(*this, request);
  const absl::StatusOr<Visit> visit = port_.node.door().Enter(caller());
  if (!visit.ok()) return End();
  request.protocol = state_.protocol;
  request.no_touch = state_.no_touch;
  request.client = client();
  request.wait = wait_ != nullptr ? wait_ : presence_;
  const size_t replies = request.transaction ? 1 : request.commands.size();
  began_at_ = port_.clock.Now();
  running_bytes_ = 0;
  waiting_ = true;
  absl::StatusOr<Pass<CommandRequest>> pass = visit->Admit(std::move(request));
  if (pass.ok()) return host_.Submit(facts_.id, *std::move(pass));
  host_.Resume(facts_.id, [replies, error = ErrorReply(TextOfRefusal(pass.status()))](PortSession& session) {
    session.OnReply({.replies = std::vector(replies, error)});
  });
}

void RespSession::NoteBlocked() {
  SetBlocked(true);
  if (!CheckRole(*command_, state_.database).empty()) StopWait(ClientWait::Reason::kDenied);
}

void RespSession::SetBlocked(bool blocked) {
  if (std::exchange(blocked_, blocked) == blocked) return;
  const uint64_t before = tally_.figures.blocked;
  tally_.figures.blocked = blocked ? before + 1 : before - 1;
}

void RespSession::RecastRefusals(CommandReply& reply) {
  HENGE_CHECK(!reply.replies.empty());
  std::vector<std::string>& replies = reply.replies;
  // A command with an unknown outcome keeps its error, because the client must not repeat it (T40).
  if (reply.in_doubt || !SaysTryAgain(replies.back())) return;
  if (!port_.node.door().Check().ok()) {
    while (!replies.empty() && SaysTryAgain(replies.back())) replies.pop_back();
    return End();
  }
  if (pipeline_has_run_ || !std::ranges::all_of(replies, SaysTryAgain)) return;
  for (std::string& error : replies) error.replace(0, error.find(' '), "-LOADING");
  // After LOADING the client may repeat the whole pipeline, so the rest of it must not run.
  if (!reply.rest.empty() || Peek()) End();
}

void RespSession::OnReply(CommandReply reply) {
  waiting_ = false;
  parser_.Reuse(std::move(reply.spent));
  const bool has_waited = blocked_;
  SetBlocked(false);
  const std::shared_ptr<ClientWait> wait = std::exchange(wait_, nullptr);
  if (wait != nullptr && wait->can_give_back() && !muted_) delivery_ = wait;
  // With a wrong number of replies, the client could not match them to its commands.
  if (reply.replies.empty() || (!on_reply_ && reply.replies.size() + reply.rest.size() != batch_.size()))
    return Abort();
  // The blocking command ended because the client has closed its side, or should wait at another node. The connection
  // ends, and as in Redis, the commands queued behind the wait never run.
  if (wait != nullptr && (absl::IsCancelled(reply.status) || reply.in_doubt || SaysTryAgain(reply.replies.front()))) {
    if (phase_ == Phase::kOpen) End();
    return;
  }
  if (!reply.status.ok() && phase_ == Phase::kOpen) RecastRefusals(reply);
  if (reply.replies.empty() || (on_reply_ && phase_ == Phase::kEnding)) return;
  pipeline_has_run_ = true;
  const MonotonicTime now = port_.clock.Now();
  if (reply.exclusive && !reply.replies.back().starts_with('-')) port_.service.NoteServed(now);
  const Duration time = has_waited ? Duration{0} : now - began_at_;
  const size_t count = reply.replies.size();
  if (!has_waited) tally_.figures.batch_time.Observe(time);
  if (!reply.exclusive) tally_.figures.not_exclusive += count;
  if (on_reply_) {
    std::exchange(on_reply_, nullptr)(*this, std::move(reply));
    return CompleteUnlessWaiting();
  }
  const Duration share = time / static_cast<int64_t>(count);
  for (size_t i = 0; i < count; ++i) {
    Count(*batch_[i], 1, share, reply.replies[i]);
    Emit(reply.replies[i]);
  }
  LogIfSlow(count, share, /*are_all=*/count == batch_.size());
  batch_.erase(batch_.begin(), batch_.begin() + static_cast<std::ptrdiff_t>(count));
  rest_ = std::move(reply.rest);
  for (const CommandWords& words : rest_) running_bytes_ += MemoryOfWords(words);
}

void RespSession::Count(const KnownCommand& command, size_t calls, Duration time, std::string_view reply) {
  CommandTally& tally = tally_.commands[command.index];
  tally_.figures.commands += calls;
  tally.calls.Add(calls);
  tally.microseconds.Add(static_cast<uint64_t>(time / std::chrono::microseconds(1)));
  if (reply.starts_with('-')) tally.failed.Add(1);
}

void RespSession::LogIfSlow(size_t count, Duration time, bool are_all) {
  const int64_t microseconds = time / std::chrono::microseconds(1);
  const int64_t threshold = port_.slow_log.threshold();
  const bool is_slow = threshold >= 0 && microseconds >= threshold;
  for (size_t i = 0; i < count && (is_slow || !are_all) && !running_words_.empty(); ++i) {
    CommandWords words = running_words_.Take();
    if (!is_slow) continue;
    port_.slow_log.Add({.unix_ms = port_.clock.WallNow().time_since_epoch().count(),
                        .microseconds = microseconds,
                        .words = std::move(words),
                        .address = facts_.remote,
                        .client_name = state_.name,
                        .user = std::string(user())});
  }
  if (are_all) running_words_.Clear();
}

void RespSession::Emit(std::string_view reply) {
  if (reply.starts_with('-')) {
    ++tally_.figures.errors;
    port_.stats.NoteError(reply);
  }
  if (!muted_) next_output().append(reply);
}

}  // namespace henge
