// The commands SCRIPT, EVALSHA and FUNCTION. SCRIPT LOAD sends a script to all reachable members. A node that lacks a
// script asks the others for it.
#include <set>

#include "core/base/text.h"
#include "node/frontend/resp/resp_session.h"
#include "redis/arguments.h"

namespace henge {
namespace {

constexpr size_t kDigestBytes = 40;
// The maximum number of scripts that a node requests from the other members in one message.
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

// Handles an EVALSHA whose script is not in this node's cache, by asking the other members for the script. Inside a
// transaction it fails at once, because EXEC has already asked them. An EVALSHA of a cached script is rewritten to EVAL
// and never gets here.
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

void AnswerFunction(RespSession& session, CommandWords& words) {
  CommandRequest request{.database = session.state().database};
  // Functions belong to no slot. The empty set of slots only signals that this is a cluster client, which treats this
  // node as one of several.
  if (session.at_cluster_port()) request.slots = std::make_shared<SlotShare>();
  request.commands.push_back(std::move(words));
  session.AwaitReply(std::move(request), PassReplyOn);
}

// There is never a script to kill, because a script that runs too long is stopped by its own limits.
void AnswerKill(RespSession& session, CommandWords& /*words*/) {
  session.reply().Error("NOTBUSY No scripts in execution right now.");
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
    {{"script|kill", 2, "noscript loading", {}, Role::kNone, "", "Stops nothing: a run ends by its limits."},
     AnswerKill},
    HelpRow("script|help"),
    {{"function", -2, "", {}, Role::kNone, "", "The libraries of functions, which all databases share."}},
    {{"function|load", -3, "write denyoom noscript", {}, Role::kRead, "[REPLACE] code",
      "Stores a library. Needs the role write in the bucket redis-functions, as each change does."}, AnswerFunction},
    {{"function|delete", 3, "write noscript", {}, Role::kRead, "library", "Deletes a library."}, AnswerFunction},
    {{"function|flush", -2, "write noscript", {}, Role::kRead, "[SYNC|ASYNC]", "Deletes all libraries."},
     AnswerFunction},
    {{"function|list", -2, "noscript", {}, Role::kRead, "[LIBRARYNAME pattern] [WITHCODE]",
      "Lists libraries with their functions."}, AnswerFunction},
    {{"function|stats", 2, "noscript", {}, Role::kRead, "", "Counts the libraries and functions."}, AnswerFunction},
    {{"function|dump", 2, "noscript", {}, Role::kRead, "", "Returns all libraries in Redis's format."}, AnswerFunction},
    {{"function|restore", -3, "write denyoom noscript", {}, Role::kRead, "payload [FLUSH|APPEND|REPLACE]",
      "Stores the libraries of FUNCTION DUMP."}, AnswerFunction},
    {{"function|kill", 2, "noscript loading", {}, Role::kNone, "", "Stops nothing: a run ends by its limits."},
     AnswerKill},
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
