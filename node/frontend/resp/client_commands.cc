// The CLIENT commands, which name, list and close the connections of the Redis ports.
#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "core/base/text.h"
#include "node/frontend/resp/member_port.h"
#include "node/frontend/resp/resp_session.h"
#include "redis/arguments.h"

namespace henge {
namespace {

// The maximum total size of the filters of one CLIENT command, because they travel to each member in one message.
constexpr size_t kClientFiltersBytesMax = size_t{8} << 20;

constexpr size_t kClientNameBytesMax = 1024;

bool IsVisible(unsigned char c) { return absl::ascii_isgraph(c); }

// Validates `text` and stores it in `label`, or writes an error reply and returns false. A label becomes a field of
// CLIENT LIST, so it must not contain spaces.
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
  const std::string flags = absl::StrCat(
      state.subscriptions.any() ? "P" : "", state.transaction ? "x" : "", session.blocked() ? "b" : "",
      state.tracking ? "t" : "", state.monitor ? "O" : "", state.no_evict ? "e" : "", state.no_touch ? "T" : "");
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
  std::set<int64_t> ids;  // An empty set matches every client.
  std::optional<std::string> type;
  std::optional<std::string> remote;
  std::optional<std::string> local;
  std::optional<std::string> user;
  std::optional<int64_t> age_min_s;
  bool spares_caller = true;

  // Adds one filter. Returns the text of an error reply, or an empty string on success.
  std::string Add(const std::string& name, const std::string& value) {
    if (IsWord(name, "id")) {
      if (*ids.insert(ParseRedisInteger(value).value_or(0)).first <= 0) return "ERR client-id should be greater than 0";
    } else if (IsWord(name, "type")) {
      type = absl::AsciiStrToLower(value);
      if (!std::set<std::string>{"normal", "pubsub", "master", "replica", "slave"}.contains(*type)) {
        return absl::StrCat("ERR Unknown client type '", Echoed(value), "'");
      }
    } else if (IsWord(name, "maxage")) {
      age_min_s = ParseRedisInteger(value);
      if (!age_min_s.has_value()) return "ERR maxage is not an integer or out of range";
      if (*age_min_s <= 0) return "ERR maxage should be greater than 0";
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

  // Calls Add() for each pair of name and value in `words`, and returns the first error.
  std::string AddAll(const std::vector<std::string>& words) {
    if (words.size() % 2 != 0) return std::string(kSyntaxError);
    if (MemoryOfWords(words) > kClientFiltersBytesMax) {
      return absl::StrCat("ERR the filters have at most ", kClientFiltersBytesMax >> 20, " MiB: divide the command");
    }
    for (size_t i = 0; i < words.size(); i += 2) {
      if (std::string error = Add(words[i], words[i + 1]); !error.empty()) return error;
    }
    return "";
  }

  bool Matches(RespSession& session) const {
    const auto fits = [](const std::optional<std::string>& wanted, std::string_view is) {
      return !wanted.has_value() || *wanted == is;
    };
    const ConnectionFacts& facts = session.facts();
    if ((session.port().clock.Now() - facts.opened_at) / std::chrono::seconds(1) < age_min_s.value_or(0)) return false;
    return (ids.empty() || ids.contains(static_cast<int64_t>(facts.id))) && fits(remote, facts.remote) &&
           fits(local, facts.local) && fits(user, session.user()) &&
           fits(type, session.state().subscriptions.any() ? "pubsub" : "normal");
  }
};

void AnswerClientList(RespSession& session, CommandWords& words) {
  const bool by_type = words.size() == 4 && IsWord(words[2], "type");
  const bool by_ids = words.size() >= 4 && IsWord(words[2], "id");
  if (words.size() > 2 && !by_type && !by_ids) return session.reply().Error(kSyntaxError);
  ChannelCall question{.op = ChannelCall::Op::kListClients};
  for (size_t i = 3; i < words.size(); ++i) question.names.insert(question.names.end(), {words[2], words[i]});
  if (const std::string error = ClientFilter().AddAll(question.names); !error.empty()) {
    return session.reply().Error(error);
  }
  AskPorts(session, std::move(question), [](RespSession& caller, const PortAnswers& answers) {
    std::string text;
    for (const auto& [member, answer] : answers) {
      for (const std::string& lines : answer.names) text += lines;
    }
    caller.reply().Verbatim(text);
  });
}

void AnswerClientKill(RespSession& session, CommandWords& words) {
  const bool only_address = words.size() == 3;
  if (only_address) words.insert(words.begin() + 2, {"skipme", "no", "addr"});
  ChannelCall question{.op = ChannelCall::Op::kKillClients, .session = session.facts().id};
  question.names.assign(words.begin() + 2, words.end());
  ClientFilter filter;
  if (const std::string error = filter.AddAll(question.names); !error.empty()) return session.reply().Error(error);
  const bool itself = !filter.spares_caller && filter.Matches(session);
  AskPorts(session, std::move(question), [itself, only_address](RespSession& caller, const PortAnswers& answers) {
    const int64_t killed = SumOfCounts(answers) + (itself ? 1 : 0);
    if (itself) caller.End();
    if (!only_address) return caller.reply().Integer(killed);
    killed > 0 ? caller.reply().Ok() : caller.reply().Error("ERR No such client");
  });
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
  ChannelCall question{.op = ChannelCall::Op::kUnblockClient, .session = static_cast<uint64_t>(*id)};
  if (fails) question.names.emplace_back("error");
  const auto count = [](RespSession& caller, const PortAnswers& answers) {
    caller.reply().Integer(SumOfCounts(answers));
  };
  AskPortOfClient(session.port(), std::move(question), session.Await<PortAnswers>(count));
}

template <bool ClientState::*kSwitch>
void AnswerClientSwitch(RespSession& session, CommandWords& words) {
  const bool on = IsWord(words[2], "on");
  if (!on && !IsWord(words[2], "off")) return session.reply().Error(kSyntaxError);
  session.state().*kSwitch = on;
  session.reply().Ok();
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
    {{"client", -2, "", {}, Role::kNone, "", "The connections of all nodes."}},
    {{"client|id", 2, "noscript loading", {}, Role::kNone, "", "The number of this connection in the cluster."},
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
      "A line about each connection of any node."}, AnswerClientList},
    {{"client|kill", -3, "admin noscript loading", {}, Role::kAdmin,
      "address | ID|TYPE|ADDR|LADDR|USER|MAXAGE|SKIPME value ...",
      "Closes the connections of all nodes that fit all filters."}, AnswerClientKill},
    {{"client|unblock", -3, "admin noscript loading", {}, Role::kAdmin, "id [TIMEOUT|ERROR]",
      "Ends the blocking command of a connection of any node."}, AnswerClientUnblock},
    {{"client|no-evict", 3, "admin noscript loading", {}, Role::kAdmin, "ON|OFF",
      "Makes this connection the last that its node closes for memory."}, AnswerClientSwitch<&ClientState::no_evict>},
    {{"client|no-touch", 3, "noscript loading", {}, Role::kNone, "ON|OFF",
      "Keeps this connection's reads from counting as uses of keys."}, AnswerClientSwitch<&ClientState::no_touch>},
    HelpRow("client|help"),
};
// clang-format on

}  // namespace

void ListClientsHere(SessionHost& host, const ChannelCall& question, PortAnswerFn done) {
  ClientFilter filter;
  if (!filter.AddAll(question.names).empty()) return done({});
  const auto lines = std::make_shared<std::map<uint64_t, std::string>>();
  const auto describe = [filter, lines](RespSession& client) {
    if (filter.Matches(client)) lines->emplace(client.facts().id, LineOfClient(client));
  };
  host.VisitAll(StepOf<RespSession>(describe), [lines, done = std::move(done)]() mutable {
    ChannelAnswer answer;
    std::string& text = answer.names.emplace_back();
    for (const auto& [id, line] : *lines) text += line;
    done(std::move(answer));
  });
}

void KillClientsHere(SessionHost& host, const ChannelCall& question, PortAnswerFn done) {
  ClientFilter filter;
  if (!filter.AddAll(question.names).empty()) return done({});
  const auto killed = std::make_shared<uint32_t>(0);
  const auto kill = [filter, killed, caller = question.session](RespSession& client) {
    if (client.facts().id == caller || !filter.Matches(client)) return;
    client.StopWait(ClientWait::Reason::kGone);
    client.Abort();
    ++*killed;
  };
  host.VisitAll(StepOf<RespSession>(kill), [killed, done = std::move(done)]() mutable { done({.counts = {*killed}}); });
}

bool UnblockClientHere(RespSession& client, const ChannelCall& question) {
  return client.blocked() &&
         client.StopWait(question.names.empty() ? ClientWait::Reason::kTimeout : ClientWait::Reason::kError);
}

bool NameClient(RespSession& session, const std::string& name) {
  return SetClientLabel(session, "Client names", name, &session.state().name);
}

std::span<const PortCommand> ClientPortCommands() { return kClientRows; }

}  // namespace henge
