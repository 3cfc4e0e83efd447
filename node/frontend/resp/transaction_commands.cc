// MULTI, EXEC and WATCH.
//
// A sequencer runs the key commands of a transaction atomically. Once that has succeeded, the port runs the commands
// that it answers itself, and merges all replies in the original order.
#include <algorithm>

#include "core/model/messages/resp_value.h"
#include "node/frontend/resp/resp_session.h"

namespace henge {
namespace {

constexpr size_t kWatchedBytesMax = size_t{4} << 20;
constexpr size_t kWatchEntryBytes = 96;

void AnswerMulti(RespSession& session, CommandWords&) {
  ClientState& state = session.state();
  if (state.transaction.has_value()) return session.reply().Error("ERR MULTI calls can not be nested");
  state.transaction = OpenTransaction{.database = state.database};
  session.reply().Ok();
}

void AnswerUnwatch(RespSession& session, CommandWords&) {
  session.state().watched = {};
  session.reply().Ok();
}

void AnswerDiscard(RespSession& session, CommandWords& words) {
  if (!session.state().transaction.has_value()) return session.reply().Error("ERR DISCARD without MULTI");
  session.state().transaction.reset();
  AnswerUnwatch(session, words);
}

// Reads and records the versions of watched keys. Each of `questions` is a command "WATCH key".
void AskForVersions(RespSession& session, std::vector<CommandWords> questions) {
  CommandRequest request{.database = session.state().database, .commands = questions};
  session.AwaitReply(std::move(request), [asked = std::move(questions)](RespSession& caller, CommandReply reply) {
    ClientWatches& watched = caller.state().watched;
    for (size_t i = 0; i < std::min(asked.size(), reply.replies.size()); ++i) {
      const absl::StatusOr<RespValue> version = ParseRespValue(reply.replies[i]);
      if (!version.ok() || version->kind != RespValue::Kind::kInteger) {
        watched.failed = true;
        return caller.reply().Raw(reply.replies[i]);
      }
      const std::string& key = asked[i][1];
      if (watched.versions.try_emplace({caller.state().database, key}, version->integer).second) {
        watched.bytes += kWatchEntryBytes + key.size();
      }
    }
    reply.rest.empty() ? caller.reply().Ok() : AskForVersions(caller, std::move(reply.rest));
  });
}

void AnswerWatch(RespSession& session, CommandWords& words) {
  ClientState& state = session.state();
  if (state.transaction.has_value()) return session.reply().Error("ERR WATCH inside MULTI is not allowed");
  std::vector<CommandWords> questions;
  size_t bytes = state.watched.bytes;
  for (size_t i = 1; i < words.size(); ++i) {
    bytes += kWatchEntryBytes + words[i].size();
    if (bytes > kWatchedBytesMax) {
      state.watched.failed = true;
      return session.reply().Error("ERR this connection watches too many keys: send UNWATCH, and watch fewer");
    }
    questions.push_back({"watch", std::move(words[i])});
  }
  AskForVersions(session, std::move(questions));
}

struct ExecPlan {
  std::vector<PortCall> calls;
  // The index in `calls` of each command of the request, or nullopt for a command that the port has added.
  std::vector<std::optional<size_t>> places = {};
};

// Returns true if the sequencer, and not the port, should run the transaction's PUBLISH commands. It does so for a
// transaction that writes, so that subscribers get messages in the order of the writes. There are two exceptions. After
// a SELECT, the sequencer would check the client's right to publish in the wrong database. Before
// kLevelOfSharedClients, the sequencer would count only its own node's subscribers.
bool SequencerPublishes(RespSession& session, const std::vector<PortCall>& calls) {
  const auto selects = [](const PortCall& call) { return SelectedBy(call).has_value(); };
  const auto writes_keys = [](const PortCall& call) {
    const KnownCommand& command = *call.command;
    return command.spec.role == Role::kWrite && (command.handler == nullptr || command.spec.name == "evalsha");
  };
  return session.port().node.ring()->state().level >= kLevelOfSharedClients &&
         std::ranges::any_of(calls, writes_keys) && std::ranges::none_of(calls, selects);
}

// Moves the key commands from `plan` into `request`. Returns false if expanding their scripts makes them too large.
bool TakeKeyCommands(RespSession& session, ExecPlan& plan, CommandRequest& request) {
  int selected = session.state().database;
  int told = selected;
  size_t bytes = 0;
  const bool publishes = SequencerPublishes(session, plan.calls);
  for (size_t i = 0; i < plan.calls.size() && bytes <= kQueuedBytesMax; ++i) {
    PortCall& call = plan.calls[i];
    selected = SelectedBy(call).value_or(selected);
    // SCRIPT LOAD takes effect early, because a later EVALSHA of the transaction may need the script.
    // discarded: the reply comes when the command runs in its place
    if (call.command->spec.name == "script|load") session.port().scripts.Load(call.words[2]).IgnoreError();
    if (!(publishes && IsMessageThatFits(call)) && !session.PrepareForSequencer(call, selected)) continue;
    if (request.commands.empty()) request.database = told = selected;
    if (std::exchange(told, selected) != selected) {
      request.commands.push_back({"select", std::to_string(selected)});
      plan.places.emplace_back();
    }
    bytes += MemoryOfWords(request.commands.emplace_back(std::exchange(call.words, {})));
    plan.places.emplace_back(i);
  }
  return bytes <= kQueuedBytesMax;
}

// Assigns the elements of `reply`, the sequencer's reply to EXEC, to their calls. Then continues with the port's calls.
void AnswerFromSequencer(RespSession& session, ExecPlan plan, std::string_view reply) {
  const std::string header = absl::StrCat("*", plan.places.size(), "\r\n");
  if (!reply.starts_with(header)) return session.reply().Raw(reply);
  reply.remove_prefix(header.size());
  for (const std::optional<size_t> place : plan.places) {
    const std::string_view before = reply;
    const absl::StatusOr<std::optional<RespValue>> element = TakeRespValue(&reply);
    const bool whole = element.ok() && element->has_value();
    if (!whole) reply = {};
    if (!place.has_value()) continue;
    plan.calls[*place].answer = whole ? std::string(before.substr(0, before.size() - reply.size()))
                                      : ErrorReply("ERR the command has run, but its reply can't be read");
  }
  session.reply().Array(plan.calls.size());
  session.ContinueWith(std::move(plan.calls));
}

void RunQueuedCalls(RespSession& session, std::vector<PortCall> calls, const ClientWatches& watched) {
  ExecPlan plan{std::move(calls)};
  CommandRequest request{.transaction = true};
  if (!TakeKeyCommands(session, plan, request)) return session.reply().Error(kTransactionTooLarge);
  for (const auto& [key, version] : watched.versions) request.watched.push_back({key.first, key.second, version});
  if (request.commands.empty()) {
    if (request.watched.empty()) return AnswerFromSequencer(session, std::move(plan), "*0\r\n");
    request.database = request.watched.front().database;
    request.commands.push_back({"ping"});
    plan.places.emplace_back();
  }
  session.AwaitReply(std::move(request), [plan = std::move(plan)](RespSession& caller, CommandReply reply) mutable {
    AnswerFromSequencer(caller, std::move(plan), reply.replies.front());
  });
}

void AnswerExec(RespSession& session, CommandWords&) {
  ClientState& state = session.state();
  if (!state.transaction.has_value()) return session.reply().Error("ERR EXEC without MULTI");
  OpenTransaction transaction = *std::exchange(state.transaction, std::nullopt);
  ClientWatches watched = std::exchange(state.watched, {});
  if (transaction.failed) return session.reply().Error("EXECABORT Transaction discarded because of previous errors.");
  if (watched.failed) return session.reply().NullArray();
  std::vector<std::string> digests;
  for (const PortCall& call : transaction.calls) {
    if (call.command->spec.name.starts_with("evalsha")) digests.push_back(call.words[1]);
  }
  FetchScripts(session, digests,
               [calls = std::move(transaction.calls), watched = std::move(watched)](RespSession& caller) mutable {
                 RunQueuedCalls(caller, std::move(calls), watched);
               });
}

// clang-format off
constexpr PortCommand kTransactionRows[] = {
    {{"multi", 1, "noscript loading fast", {}, Role::kNone, "", "Queues the commands that follow, until EXEC."},
     AnswerMulti, PortCommand::kNeverQueued},
    {{"exec", 1, "noscript loading", {}, Role::kNone, "",
      "Runs the queued commands as one, unless a watched key has changed."}, AnswerExec, PortCommand::kNeverQueued},
    {{"discard", 1, "noscript loading fast", {}, Role::kNone, "", "Drops the queued commands and the watches."},
     AnswerDiscard, PortCommand::kNeverQueued},
    {{"watch", -2, "noscript loading fast", {1, -1, 1}, Role::kRead, "key [key ...]",
      "Makes the next EXEC fail if one of the keys changes before."}, AnswerWatch, PortCommand::kNeverQueued},
    {{"unwatch", 1, "noscript loading fast", {}, Role::kNone, "", "Drops the watches."}, AnswerUnwatch},
};
// clang-format on

}  // namespace

std::span<const PortCommand> TransactionPortCommands() { return kTransactionRows; }

}  // namespace henge
