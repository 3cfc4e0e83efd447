// The commands that begin, test and end a connection.
#include "core/base/text.h"
#include "node/frontend/resp/resp_session.h"
#include "redis/arguments.h"

namespace henge {
namespace {

constexpr std::string_view kWrongPassword = "WRONGPASS invalid username-password pair or user is disabled.";

void AnswerAuth(RespSession& session, CommandWords& words) {
  if (words.size() > 3) return session.reply().Error(kSyntaxError);
  if (words.size() == 2 && session.port().node.door().rules() == nullptr) {
    return session.reply().Error(
        "ERR AUTH <password> called without any password configured for the default user. Are you sure your "
        "configuration is correct?");
  }
  const bool known = session.Authenticate(words.size() == 3 ? words[1] : "default", words.back());
  known ? session.reply().Ok() : session.reply().Error(kWrongPassword);
}

void WriteGreeting(RespSession& session) {
  ReplyWriter out = session.reply();
  const bool is_sentinel = session.at_sentinel_port();
  out.Map(is_sentinel ? 6 : 7);
  for (const char* text : {"server", "redis", "version", kRedisVersion, "proto"}) out.Bulk(text);
  out.Integer(static_cast<int>(out.protocol()));
  out.Bulk("id");
  out.Integer(static_cast<int64_t>(session.facts().id));
  out.Bulk("mode");
  if (is_sentinel) {
    out.Bulk("sentinel");
  } else {
    for (const char* text : {IsClusterMode(session) ? "cluster" : "standalone", "role", "master"}) out.Bulk(text);
  }
  out.Bulk("modules");
  out.Array(0);
}

void AnswerHello(RespSession& session, CommandWords& words) {
  ReplyWriter out = session.reply();
  const std::optional<int64_t> version =
      words.size() > 1 ? ParseRedisInteger(words[1]) : static_cast<int64_t>(out.protocol());
  if (!version.has_value()) return out.Error("ERR Protocol version is not an integer or out of range");
  if (*version != 2 && *version != 3) return out.Error("NOPROTO unsupported protocol version");
  size_t user_at = 0;
  size_t name_at = 0;
  for (size_t i = 2; i < words.size(); ++i) {
    if (IsWord(words[i], "auth") && i + 2 < words.size()) {
      user_at = i + 1;
      i += 2;
    } else if (IsWord(words[i], "setname") && i + 1 < words.size()) {
      name_at = ++i;
    } else {
      return out.Error(absl::StrCat("ERR Syntax error in HELLO option '", Echoed(words[i]), "'"));
    }
  }
  if (user_at != 0 && !session.Authenticate(words[user_at], words[user_at + 1])) return out.Error(kWrongPassword);
  if (!session.IsAuthenticated() && !IsSentinelGuest(session)) {
    return out.Error(
        "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO AUTH <user> <pass> "
        "option can be used to authenticate the client and select the RESP protocol version at the same time");
  }
  if (name_at != 0 && !NameClient(session, words[name_at])) return;
  session.state().protocol = static_cast<RespVersion>(*version);
  WriteGreeting(session);
}

void AnswerSelect(RespSession& session, CommandWords& words) {
  const absl::StatusOr<int> number = ParseDatabase(words[1]);
  if (!number.ok()) return session.reply().Error(StdText(number.status().message()));
  session.state().database = *number;
  session.reply().Ok();
}

void WritePong(RespSession& session, const CommandWords& words) {
  ReplyWriter out = session.reply();
  if (!session.state().only_listens()) return words.size() == 2 ? out.Bulk(words[1]) : out.Simple("PONG");
  out.Array(2);
  out.Bulk("pong");
  out.Bulk(words.size() == 2 ? words[1] : "");
}

void AnswerPing(RespSession& session, CommandWords& words) {
  if (words.size() > 2) return session.reply().Error(WrongArity("ping"));
  KeyService& service = session.port().service;
  const bool needs_no_key = session.state().subscriptions.any() || session.at_sentinel_port();
  if (session.in_exec() || needs_no_key || service.WasServingLately()) return WritePong(session, words);
  auto done = session.Await<absl::Status>([words = std::move(words)](RespSession& caller, const absl::Status& serves) {
    if (!serves.ok()) return caller.RefuseForNow(serves);
    WritePong(caller, words);
  });
  session.port().node.executor(0).Post([&service, done = std::move(done)]() mutable { done(service.Check()); });
}

void AnswerEcho(RespSession& session, CommandWords& words) { session.reply().Bulk(words[1]); }

void AnswerQuit(RespSession& session, CommandWords&) {
  session.reply().Ok();
  session.End();
}

void AnswerReset(RespSession& session, CommandWords&) {
  session.Reset();
  session.reply().Simple("RESET");
}

constexpr unsigned kInAnyState = PortCommand::kNeverQueued | PortCommand::kForSubscribers;

// clang-format off
constexpr PortCommand kConnectionRows[] = {
    {{"auth", -2, "noscript loading fast no_auth no_multi", {}, Role::kNone, "[name] token",
      "Authenticates with a token of the access file."}, AnswerAuth, PortCommand::kHasSecrets},
    {{"hello", -1, "noscript loading fast no_auth no_multi", {}, Role::kNone, "[2|3 [AUTH name token] [SETNAME name]]",
      "Chooses RESP2 or RESP3, and describes the server."}, AnswerHello, PortCommand::kHasSecrets},
    {{"select", 2, "loading fast", {}, Role::kNone, "database", "Chooses a database, from 0 to 15."}, AnswerSelect},
    {{"ping", -1, "fast", {}, Role::kNone, "[text]", "Answers PONG, or the text. Fails if no key can be served."},
     AnswerPing, PortCommand::kForSubscribers},
    {{"echo", 2, "loading fast", {}, Role::kNone, "text", "Answers with the text."}, AnswerEcho},
    {{"quit", -1, "noscript loading fast no_auth", {}, Role::kNone, "", "Ends the connection after its replies."},
     AnswerQuit, kInAnyState},
    {{"reset", 1, "noscript loading fast no_auth", {}, Role::kNone, "",
      "Makes the connection like a new one, also without its token."}, AnswerReset, kInAnyState},
};
// clang-format on

}  // namespace

std::optional<int> SelectedBy(const PortCall& call) {
  if (call.command->spec.name != "select") return std::nullopt;
  const absl::StatusOr<int> number = ParseDatabase(call.words[1]);
  return number.ok() ? std::optional(*number) : std::nullopt;
}

std::span<const PortCommand> ConnectionPortCommands() { return kConnectionRows; }

}  // namespace henge
