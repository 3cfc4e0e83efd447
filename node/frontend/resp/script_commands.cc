// The scripts that this node keeps for EVALSHA.
#include "commands/arguments.h"
#include "core/base/text.h"
#include "node/frontend/resp/resp_session.h"

namespace henge {
namespace {

// With a known script the command has become EVAL, and doesn't get here.
void AnswerUnknownScript(RespSession& session, CommandWords&) {
  session.reply().Error("NOSCRIPT No matching script. Please use EVAL.");
}

void AnswerScriptLoad(RespSession& session, CommandWords& words) {
  const absl::StatusOr<std::string> sha = session.port().scripts.Load(words[2]);
  sha.ok() ? session.reply().Bulk(*sha) : session.reply().Error(StdText(sha.status().message()));
}

void AnswerScriptExists(RespSession& session, CommandWords& words) {
  ReplyWriter out = session.reply();
  out.Array(words.size() - 2);
  for (size_t i = 2; i < words.size(); ++i) out.Integer(session.port().scripts.Find(words[i], nullptr) ? 1 : 0);
}

void AnswerScriptFlush(RespSession& session, CommandWords& words) {
  words.erase(words.begin());
  if (!AreFlushArguments(words)) return session.reply().Error("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
  session.port().scripts.Clear();
  session.reply().Ok();
}

void AnswerFunctionFlush(RespSession& session, CommandWords& words) {
  words.erase(words.begin());
  if (!AreFlushArguments(words)) return session.reply().Error("ERR FUNCTION FLUSH only supports SYNC|ASYNC option");
  session.reply().Ok();
}

// clang-format off
constexpr PortCommand kScriptRows[] = {
    {{"evalsha", -3, "noscript movablekeys", {.counted_at = 2}, Role::kWrite, "sha1 count [key ...] [argument ...]",
      "EVAL of a script that this node keeps."}, AnswerUnknownScript},
    {{"evalsha_ro", -3, "readonly noscript movablekeys", {.counted_at = 2}, Role::kRead,
      "sha1 count [key ...] [argument ...]", "EVAL_RO of a script that this node keeps."}, AnswerUnknownScript},
    {{"script", -2, "", {}, Role::kNone, "", "The scripts that this node keeps."}},
    {{"script|load", 3, "noscript loading", {}, Role::kRead, "script",
      "Keeps a script on this node, and returns its SHA-1."}, AnswerScriptLoad},
    {{"script|exists", -3, "noscript loading", {}, Role::kRead, "sha1 [sha1 ...]",
      "Whether this node keeps each script."}, AnswerScriptExists},
    {{"script|flush", -2, "noscript loading", {}, Role::kAdmin, "[SYNC|ASYNC]", "Drops the scripts of this node."},
     AnswerScriptFlush},
    HelpRow("script|help"),
    {{"function", -2, "", {}, Role::kNone, "", "Henge has no functions: use EVAL."}},
    {{"function|flush", -2, "noscript loading", {}, Role::kNone, "[SYNC|ASYNC]",
      "Has nothing to drop, since Henge has no functions."}, AnswerFunctionFlush},
    HelpRow("function|help"),
};
// clang-format on

}  // namespace

std::span<const PortCommand> ScriptPortCommands() { return kScriptRows; }

}  // namespace henge
