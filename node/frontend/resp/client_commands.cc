// CLIENT: the connections of this node's Redis port.
#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "core/base/text.h"
#include "node/frontend/resp/resp_session.h"
#include "redis/arguments.h"

namespace henge {
namespace {

constexpr size_t kClientNameBytesMax = 1024;

bool IsVisible(unsigned char c) { return absl::ascii_isgraph(c); }

// A label becomes a field in the lines of CLIENT LIST.
bool SetClientLabel(RespSession& session, const std::string& what, const std::string& text, std::string* label) {
  if (!std::ranges::all_of(text, IsVisible)) {
    session.reply().Error(absl::StrCat("ERR ", what, " cannot contain spaces, newlines or special characters."));
    return false;
  }
  if (text.size() > kClientNameBytesMax) {
    session.reply().Error(absl::StrCat("ERR ", what, " cannot be longer than ", kClientNameBytesMax, " bytes."));
    return false;
  }
  *label = text;
  return true;
}

std::string LineOfClient(RespSession& session) {
  const ConnectionFacts& facts = session.facts();
  const ClientState& state = session.state();
  const MonotonicTime now = session.port().clock.Now();
  const std::string flags =
      absl::StrCat(state.subscriptions.any() ? "P" : "", state.transaction ? "x" : "", session.blocked() ? "b" : "",
                   state.tracking ? "t" : "", state.monitor ? "O" : "");
  const auto [channels, patterns, sharded] = state.subscriptions.counts;
  std::string user(session.user());
  std::ranges::replace_if(user, std::not_fn(IsVisible), '_');
  std::string line = absl::StrCat("id=", facts.id, " addr=", facts.remote, " laddr=", facts.local);
  absl::StrAppend(&line, " fd=", facts.descriptor, " name=", state.name);
  absl::StrAppend(&line, " age=", (now - facts.opened_at) / std::chrono::seconds(1));
  absl::StrAppend(&line, " idle=", (now - session.active_at()) / std::chrono::seconds(1));
  absl::StrAppend(&line, " flags=", flags.empty() ? "N" : flags, " db=", state.database);
  absl::StrAppend(&line, " sub=", channels, " psub=", patterns, " ssub=", sharded);
  absl::StrAppend(&line, " multi=", state.transaction ? std::ssize(state.transaction->calls) : -1);
  absl::StrAppend(&line, " qbuf=", session.held_bytes());
  absl::StrAppend(&line, " cmd=", session.command() == nullptr ? "NULL" : AbslText(session.command()->spec.name));
  absl::StrAppend(&line, " user=", user, " resp=", static_cast<int>(state.protocol));
  absl::StrAppend(&line, " lib-name=", state.library, " lib-ver=", state.library_version, "\n");
  return line;
}

struct ClientFilter {
  std::set<int64_t> ids;  // empty: any
  std::optional<std::string> type;
  std::optional<std::string> remote;
  std::optional<std::string> local;
  std::optional<std::string> user;
  bool spares_caller = true;

  // The text of the error reply, or nothing.
  std::string Add(const std::string& name, const std::string& value) {
    if (IsWord(name, "id")) {
      if (*ids.insert(ParseRedisInteger(value).value_or(0)).first <= 0) return "ERR client-id should be greater than 0";
    } else if (IsWord(name, "type")) {
      type = absl::AsciiStrToLower(value);
      if (!std::set<std::string>{"normal", "pubsub", "master", "replica", "slave"}.contains(*type)) {
        return absl::StrCat("ERR Unknown client type '", Echoed(value), "'");
      }
    } else if (IsWord(name, "addr")) {
      remote = value;
    } else if (IsWord(name, "laddr")) {
      local = value;
    } else if (IsWord(name, "user")) {
      user = value;
    } else if (IsWord(name, "skipme") && (IsWord(value, "yes") || IsWord(value, "no"))) {
      spares_caller = IsWord(value, "yes");
    } else {
      return std::string(kSyntaxError);
    }
    return "";
  }

  bool Matches(RespSession& session) const {
    const auto fits = [](const std::optional<std::string>& wanted, std::string_view is) {
      return !wanted.has_value() || *wanted == is;
    };
    const ConnectionFacts& facts = session.facts();
    return (ids.empty() || ids.contains(static_cast<int64_t>(facts.id))) && fits(remote, facts.remote) &&
           fits(local, facts.local) && fits(user, session.user()) &&
           fits(type, session.state().subscriptions.any() ? "pubsub" : "normal");
  }
};

void AnswerClientList(RespSession& session, CommandWords& words) {
  const bool by_type = words.size() == 4 && IsWord(words[2], "type");
  const bool by_ids = words.size() >= 4 && IsWord(words[2], "id");
  if (words.size() > 2 && !by_type && !by_ids) return session.reply().Error(kSyntaxError);
  ClientFilter filter;
  for (size_t i = 3; i < words.size(); ++i) {
    if (const std::string error = filter.Add(words[2], words[i]); !error.empty()) return session.reply().Error(error);
  }
  const auto lines = std::make_shared<std::map<uint64_t, std::string>>();
  const auto describe = [filter, lines](RespSession& other) {
    if (filter.Matches(other)) lines->emplace(other.facts().id, LineOfClient(other));
  };
  session.host().VisitAll(StepOf<RespSession>(describe), session.Await([lines](RespSession& caller) {
    std::string text;
    for (const auto& [id, line] : *lines) text += line;
    caller.reply().Verbatim(text);
  }));
}

void AnswerClientKill(RespSession& session, CommandWords& words) {
  const bool only_address = words.size() == 3;
  if (only_address) words.insert(words.begin() + 2, {"skipme", "no", "addr"});
  if (words.size() % 2 != 0) return session.reply().Error(kSyntaxError);
  ClientFilter filter;
  for (size_t i = 2; i < words.size(); i += 2) {
    const std::string error = filter.Add(words[i], words[i + 1]);
    if (!error.empty()) return session.reply().Error(error);
  }
  const bool itself = !filter.spares_caller && filter.Matches(session);
  const auto killed = std::make_shared<int64_t>(itself ? 1 : 0);
  const auto kill = [filter, killed, id = session.facts().id](RespSession& other) {
    if (other.facts().id == id || !filter.Matches(other)) return;
    other.StopWait(ClientWait::Reason::kGone);
    other.Abort();
    ++*killed;
  };
  session.host().VisitAll(StepOf<RespSession>(kill), session.Await([killed, itself, only_address](RespSession& caller) {
    if (itself) caller.End();
    if (!only_address) return caller.reply().Integer(*killed);
    *killed > 0 ? caller.reply().Ok() : caller.reply().Error("ERR No such client");
  }));
}

void AnswerClientUnblock(RespSession& session, CommandWords& words) {
  if (words.size() > 4) {
    return session.reply().Error(
        absl::StrCat("ERR unknown subcommand or wrong number of arguments for '", words[1], "'. Try CLIENT HELP."));
  }
  const bool fails = words.size() == 4 && !IsWord(words[3], "timeout");
  if (fails && !IsWord(words[3], "error")) {
    return session.reply().Error("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
  }
  const std::optional<int64_t> id = ParseRedisInteger(words[2]);
  if (!id.has_value()) return session.reply().Error(kNotAnInteger);
  const auto stopped = std::make_shared<bool>(false);
  const auto stop = [id, fails, stopped](RespSession& other) {
    if (!std::cmp_equal(other.facts().id, *id) || !other.blocked()) return;
    *stopped = other.StopWait(fails ? ClientWait::Reason::kError : ClientWait::Reason::kTimeout);
  };
  session.host().VisitAll(StepOf<RespSession>(stop),
                          session.Await([stopped](RespSession& caller) { caller.reply().Integer(*stopped ? 1 : 0); }));
}

void AnswerClientId(RespSession& session, CommandWords&) {
  session.reply().Integer(static_cast<int64_t>(session.facts().id));
}

void AnswerClientInfo(RespSession& session, CommandWords&) { session.reply().Verbatim(LineOfClient(session)); }

void AnswerClientGetName(RespSession& session, CommandWords&) {
  const std::string& name = session.state().name;
  name.empty() ? session.reply().Null() : session.reply().Bulk(name);
}

void AnswerClientSetName(RespSession& session, CommandWords& words) {
  if (NameClient(session, words[2])) session.reply().Ok();
}

void AnswerClientSetInfo(RespSession& session, CommandWords& words) {
  const bool is_name = IsWord(words[2], "lib-name");
  if (!is_name && !IsWord(words[2], "lib-ver")) {
    return session.reply().Error(absl::StrCat("ERR Unrecognized option '", Echoed(words[2]), "'"));
  }
  ClientState& state = session.state();
  if (SetClientLabel(session, words[2], words[3], is_name ? &state.library : &state.library_version)) {
    session.reply().Ok();
  }
}

void AnswerClientReply(RespSession& session, CommandWords& words) {
  if (IsWord(words[2], "off")) return session.SetReplyMode(ReplyMode::kOff);
  if (IsWord(words[2], "skip")) return session.SetReplyMode(ReplyMode::kSkipNext);
  if (!IsWord(words[2], "on")) return session.reply().Error(kSyntaxError);
  session.SetReplyMode(ReplyMode::kOn);
  session.reply().Ok();
}

// clang-format off
constexpr PortCommand kClientRows[] = {
    {{"client", -2, "", {}, Role::kNone, "", "The connections of this node."}},
    {{"client|id", 2, "noscript loading", {}, Role::kNone, "", "The number of this connection on its node."},
     AnswerClientId},
    {{"client|info", 2, "noscript loading", {}, Role::kNone, "", "A line about this connection."}, AnswerClientInfo},
    {{"client|getname", 2, "noscript loading", {}, Role::kNone, "", "The name of this connection."},
     AnswerClientGetName},
    {{"client|setname", 3, "noscript loading", {}, Role::kNone, "name", "Names this connection."}, AnswerClientSetName},
    {{"client|setinfo", 4, "noscript loading", {}, Role::kNone, "LIB-NAME|LIB-VER text",
      "Notes the client's library, for CLIENT LIST."}, AnswerClientSetInfo},
    {{"client|reply", 3, "noscript loading no_multi", {}, Role::kNone, "ON|OFF|SKIP",
      "Leaves out all replies, or the next one."}, AnswerClientReply},
    {{"client|list", -2, "admin noscript loading", {}, Role::kAdmin, "[TYPE type | ID id ...]",
      "A line about each connection of this node."}, AnswerClientList},
    {{"client|kill", -3, "admin noscript loading", {}, Role::kAdmin, "address | ID|TYPE|ADDR|LADDR|USER|SKIPME value ...",
      "Closes the connections of this node that fit all filters."}, AnswerClientKill},
    {{"client|unblock", -3, "admin noscript loading", {}, Role::kAdmin, "id [TIMEOUT|ERROR]",
      "Ends the blocking command of a connection of this node."}, AnswerClientUnblock},
    HelpRow("client|help"),
};
// clang-format on

}  // namespace

bool NameClient(RespSession& session, const std::string& name) {
  return SetClientLabel(session, "Client names", name, &session.state().name);
}

std::span<const PortCommand> ClientPortCommands() { return kClientRows; }

}  // namespace henge
