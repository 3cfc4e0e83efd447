// The scripts for EVALSHA. SCRIPT LOAD gives one to all members in reach. A node that lacks one asks the others.
#include <set>

#include "commands/arguments.h"
#include "core/base/text.h"
#include "node/frontend/resp/resp_session.h"

namespace henge {
namespace {

constexpr size_t kDigestBytes = 40;
// Of one question to the members.
constexpr size_t kDigestsAskedMax = 256;

void AskAboutScripts(RespSession& session, ChannelCall::Op op, std::vector<std::string> names, SessionStep then) {
  session.port().WithChannels(
      [op, names = std::move(names), done = session.Await(std::move(then))](ChannelHub& hub) mutable {
        hub.AskAboutScripts(op, std::move(names), std::move(done));
      });
}

void RefuseUnknownScript(RespSession& session) {
  session.reply().Error("NOSCRIPT No matching script. Please use EVAL.");
}

// With a script that this node keeps, the command has become EVAL, and doesn't get here. EXEC has asked already.
void AnswerUnknownScript(RespSession& session, CommandWords& words) {
  if (session.in_exec()) return RefuseUnknownScript(session);
  const std::vector<std::string> digests = {words[1]};
  FetchScripts(session, digests, [words = std::move(words)](RespSession& caller) mutable {
    PortCall call{caller.command(), std::move(words)};
    CommandRequest request{.database = caller.state().database};
    if (!caller.PrepareForSequencer(call, request.database)) return RefuseUnknownScript(caller);
    request.commands.push_back(std::move(call.words));
    caller.AwaitReply(std::move(request), PassReplyOn);
  });
}

void AnswerScriptLoad(RespSession& session, CommandWords& words) {
  const absl::StatusOr<std::string> sha = session.port().scripts.Load(words[2]);
  if (!sha.ok()) return session.reply().Error(StdText(sha.status().message()));
  AskAboutScripts(session, ChannelCall::Op::kKeepScripts, {std::move(words[2])},
                  [sha = *sha](RespSession& caller) { caller.reply().Bulk(sha); });
}

void AnswerScriptExists(RespSession& session, CommandWords& words) {
  words.erase(words.begin(), words.begin() + 2);
  FetchScripts(session, words, [words](RespSession& caller) {
    ReplyWriter out = caller.reply();
    out.Array(words.size());
    for (const std::string& sha : words) out.Integer(caller.port().scripts.Find(sha, nullptr) ? 1 : 0);
  });
}

void AnswerScriptFlush(RespSession& session, CommandWords& words) {
  words.erase(words.begin());
  if (!AreFlushArguments(words)) return session.reply().Error("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
  AskAboutScripts(session, ChannelCall::Op::kFlushScripts, {}, [](RespSession& caller) { caller.reply().Ok(); });
}

void AnswerFunctionFlush(RespSession& session, CommandWords& words) {
  words.erase(words.begin());
  if (!AreFlushArguments(words)) return session.reply().Error("ERR FUNCTION FLUSH only supports SYNC|ASYNC option");
  session.reply().Ok();
}

// clang-format off
constexpr PortCommand kScriptRows[] = {
    {{"evalsha", -3, "noscript movablekeys", {.counted_at = 2}, Role::kWrite, "sha1 count [key ...] [argument ...]",
      "EVAL of a script that a node keeps."}, AnswerUnknownScript},
    {{"evalsha_ro", -3, "readonly noscript movablekeys", {.counted_at = 2}, Role::kRead,
      "sha1 count [key ...] [argument ...]", "EVAL_RO of a script that a node keeps."}, AnswerUnknownScript},
    {{"script", -2, "", {}, Role::kNone, "", "The scripts that the nodes keep in memory."}},
    {{"script|load", 3, "noscript loading", {}, Role::kRead, "script",
      "Keeps a script on all nodes, and returns its SHA-1."}, AnswerScriptLoad},
    {{"script|exists", -3, "noscript loading", {}, Role::kRead, "sha1 [sha1 ...]",
      "Whether a node keeps each script."}, AnswerScriptExists},
    {{"script|flush", -2, "noscript loading", {}, Role::kAdmin, "[SYNC|ASYNC]", "Drops the scripts of all nodes."},
     AnswerScriptFlush},
    HelpRow("script|help"),
    {{"function", -2, "", {}, Role::kNone, "", "Henge has no functions: use EVAL."}},
    {{"function|flush", -2, "noscript loading", {}, Role::kNone, "[SYNC|ASYNC]",
      "Has nothing to drop, since Henge has no functions."}, AnswerFunctionFlush},
    HelpRow("function|help"),
};
// clang-format on

}  // namespace

void FetchScripts(RespSession& session, const std::vector<std::string>& digests, SessionStep then) {
  std::set<std::string> missing;
  for (const std::string& sha : digests) {
    if (missing.size() == kDigestsAskedMax) break;
    if (sha.size() == kDigestBytes && !session.port().scripts.Find(sha, nullptr)) missing.insert(sha);
  }
  if (missing.empty()) return then(session);
  AskAboutScripts(session, ChannelCall::Op::kFindScripts, {missing.begin(), missing.end()}, std::move(then));
}

std::span<const PortCommand> ScriptPortCommands() { return kScriptRows; }

}  // namespace henge
