// CLIENT TRACKING, by which clients cache keys and are told when those change. The node's KeyTracker detects the
// changes.
//
// An invalidation is written only while no command runs. Otherwise it could overtake a reply with the old value.
#include <algorithm>
#include <map>
#include <memory>

#include "coordinator/watch/key_tracker.h"
#include "core/base/check.h"
#include "node/frontend/resp/member_port.h"
#include "node/frontend/resp/resp_session.h"
#include "redis/arguments.h"

namespace henge {
namespace {

constexpr size_t kTrackingPrefixesMax = 256;
// Bounds the invalidated keys that wait for a command to end. Beyond it, the client is told to drop its whole cache.
constexpr size_t kInvalidKeyBytesMax = size_t{1} << 20;
constexpr Duration kRedirectRetryPause = std::chrono::milliseconds(100);

template <class Use>
void WithTracker(RespSession& session, Use use) {
  Node& node = session.port().node;
  node.executor(0).Post([&node, id = session.facts().id, use = std::move(use)]() mutable { use(node.tracker(), id); });
}

ChannelCall QuestionForListener(RespSession& session, ChannelCall::Op op, int64_t listener) {
  return {.op = op, .session = static_cast<uint64_t>(listener), .names = {std::string(session.user())}};
}

void AddInvalid(const std::vector<std::string>& keys, InvalidKeys* invalid) {
  for (const std::string& key : keys)
    invalid->bytes += invalid->keys.insert(key).second ? 2 * sizeof(std::string) + key.size() : 0;
  if (keys.empty() || invalid->all || invalid->bytes > kInvalidKeyBytesMax) *invalid = {.all = true};
}

TrackingClient TrackingClientOf(RespSession& session) {
  const auto invalidate = [&host = session.host(), id = session.facts().id](int database,
                                                                            std::vector<std::string> keys) {
    host.Resume(id, StepOf<RespSession>([database, keys = std::move(keys)](RespSession& own) mutable {
                  if (!own.MayRead(database)) keys.clear();
                  if (own.state().tracking.has_value()) AddInvalid(keys, &own.state().tracking->invalid);
                }));
  };
  return {session.state().tracking->prefixes, invalidate};
}

std::string AddPrefix(const std::string& prefix, std::vector<std::string>* prefixes) {
  if (prefixes->size() == kTrackingPrefixesMax || prefix.size() > kKeyBytesMax) {
    return absl::StrCat("ERR a client may track ", kTrackingPrefixesMax, " prefixes of ", kKeyBytesMax, " bytes");
  }
  for (const std::string& other : *prefixes) {
    if (!other.starts_with(prefix) && !prefix.starts_with(other)) continue;
    return absl::StrCat("ERR Prefix '", Echoed(prefix), "' overlaps with an existing prefix '", Echoed(other),
                        "'. Prefixes for a single client must not overlap.");
  }
  prefixes->push_back(prefix);
  return "";
}

// Parses the options of CLIENT TRACKING ON into `wanted`. Returns the text of an error reply, or an empty string.
std::string ReadTracking(const CommandWords& words, const std::optional<ClientTracking>& before,
                         ClientTracking* wanted) {
  bool broadcasts = false;
  if (before.has_value()) wanted->prefixes = before->prefixes;
  for (size_t at = 3; at < words.size(); ++at) {
    const std::string& word = words[at];
    if (TakeFlag(word, "bcast", &broadcasts) || TakeFlag(word, "optin", &wanted->opts_in) ||
        TakeFlag(word, "optout", &wanted->opts_out) || TakeFlag(word, "noloop", &wanted->no_loop)) {
      continue;
    }
    if (++at == words.size() || !(IsWord(word, "prefix") || IsWord(word, "redirect"))) return std::string(kSyntaxError);
    if (IsWord(word, "prefix")) {
      if (std::string error = AddPrefix(words[at], &wanted->prefixes); !error.empty()) return error;
    } else if (wanted->redirect.has_value()) {
      return "ERR A client can only redirect to a single other client";
    } else if (wanted->redirect = ParseRedisInteger(words[at]); !wanted->redirect.has_value()) {
      return std::string(kNotAnInteger);
    }
  }
  if (before.has_value() && (before->prefixes.empty() == broadcasts || (before->opts_in && wanted->opts_out) ||
                             (before->opts_out && wanted->opts_in))) {
    return "ERR You can't switch BCAST, OPTIN or OPTOUT while tracking is on: send CLIENT TRACKING OFF first";
  }
  if (!broadcasts && !wanted->prefixes.empty()) return "ERR PREFIX option requires BCAST mode to be enabled";
  if (broadcasts && (wanted->opts_in || wanted->opts_out)) return "ERR OPTIN and OPTOUT are not compatible with BCAST";
  if (wanted->opts_in && wanted->opts_out) return "ERR You can't use both OPTIN and OPTOUT";
  if (broadcasts && wanted->prefixes.empty()) wanted->prefixes.emplace_back();
  return "";
}

// Turns tracking on. It first runs TIME at a sequencer, because that command creates the database if it doesn't exist
// yet. Creating the database later would invalidate all keys that the client has cached.
void BeginTracking(RespSession& session, ClientTracking wanted) {
  const auto begin = [wanted = std::move(wanted)](RespSession& caller, const CommandReply&) {
    std::optional<ClientTracking>& tracking = caller.state().tracking;
    InvalidKeys invalid = tracking.has_value() ? std::move(tracking->invalid) : InvalidKeys();
    tracking.emplace(wanted).invalid = std::move(invalid);
    WithTracker(caller, [client = TrackingClientOf(caller), database = caller.state().database,
                         ready = caller.Await([](RespSession& own) { own.reply().Ok(); })](KeyTracker& tracker,
                                                                                           uint64_t id) mutable {
      tracker.Begin(id, std::move(client), database, std::move(ready));
    });
  };
  session.AwaitReply({.database = session.state().database, .commands = {CommandWords(1, "time")}}, begin);
}

void AnswerTracking(RespSession& session, CommandWords& words) {
  // A Sentinel client without a token can read no key, so there is nothing to track.
  if (IsSentinelGuest(session)) return session.reply().Ok();
  if (IsWord(words[2], "off")) {
    EndTracking(session);
    return session.reply().Ok();
  }
  ClientTracking wanted;
  const std::string error =
      IsWord(words[2], "on") ? ReadTracking(words, session.state().tracking, &wanted) : std::string(kSyntaxError);
  if (!error.empty()) return session.reply().Error(error);
  if (!wanted.redirect.has_value()) return BeginTracking(session, std::move(wanted));
  const auto begin = [wanted](RespSession& caller, const PortAnswers& answers) {
    if (SumOfCounts(answers) > 0) return BeginTracking(caller, wanted);
    caller.reply().Error("ERR The client ID you want redirect to does not exist");
  };
  AskPortOfClient(session.port(), QuestionForListener(session, ChannelCall::Op::kFindClient, *wanted.redirect),
                  session.Await<PortAnswers>(begin));
}

void AnswerCaching(RespSession& session, CommandWords& words) {
  std::optional<ClientTracking>& tracking = session.state().tracking;
  const bool yes = IsWord(words[2], "yes");
  if (!yes && !IsWord(words[2], "no")) return session.reply().Error(kSyntaxError);
  if (!tracking.has_value() || !(yes ? tracking->opts_in : tracking->opts_out)) {
    return session.reply().Error(absl::StrCat("ERR CLIENT CACHING ", yes ? "YES" : "NO",
                                              " is only valid when tracking is enabled in ", yes ? "OPTIN" : "OPTOUT",
                                              " mode."));
  }
  tracking->opted = true;
  session.reply().Ok();
}

void AnswerGetRedirect(RespSession& session, CommandWords&) {
  const std::optional<ClientTracking>& tracking = session.state().tracking;
  session.reply().Integer(tracking.has_value() ? tracking->redirect.value_or(0) : -1);
}

void AnswerTrackingInfo(RespSession& session, CommandWords& words) {
  const bool on = session.state().tracking.has_value();
  const ClientTracking tracking = session.state().tracking.value_or(ClientTracking());
  std::vector<std::pair<bool, std::string_view>> flags = {
      {true, on ? "on" : "off"},
      {!tracking.prefixes.empty(), "bcast"},
      {tracking.opts_in, "optin"},
      {tracking.opts_out, "optout"},
      {tracking.opted, tracking.opts_in ? "caching-yes" : "caching-no"},
      {tracking.no_loop, "noloop"},
      {tracking.broken, "broken_redirect"}};
  std::erase_if(flags, [](const auto& flag) { return !flag.first; });
  ReplyWriter out = session.reply();
  out.Map(3);
  out.Bulk("flags");
  out.Set(flags.size());
  for (const auto& [holds, name] : flags) out.Bulk(name);
  out.Bulk("redirect");
  AnswerGetRedirect(session, words);
  out.Bulk("prefixes");
  out.Array(tracking.prefixes.size());
  for (const std::string& prefix : tracking.prefixes) out.Bulk(prefix);
}

void PushInvalid(RespSession& session, const InvalidKeys& invalid) {
  ReplyWriter out = session.push();
  if (out.protocol() == RespVersion::kThree) {
    out.Push(2);
    out.Bulk("invalidate");
  } else if (session.state().only_listens()) {
    out.Push(3);
    out.Bulk("message");
    out.Bulk("__redis__:invalidate");
  } else {
    return;
  }
  invalid.all ? out.Null() : out.Array(invalid.keys.size());
  for (const std::string& key : invalid.keys) out.Bulk(key);
}

void EndRedirection(RespSession& session, int64_t to, const PortAnswers& answers) {
  std::optional<ClientTracking>& tracking = session.state().tracking;
  if (!tracking.has_value() || tracking->redirect != to) return;
  tracking->redirecting = false;
  if (SumOfCounts(answers) > 0) {
    tracking->broken = false;
    return;
  }
  // Without an answer, the connection that receives the redirected invalidations may just be unreachable. It has missed
  // some, so it is told to drop all keys once it is reachable again.
  if (answers.empty()) AddInvalid({}, &tracking->invalid);
  tracking->tells_broken = !answers.empty() || !tracking->broken;
  tracking->broken = true;
}

void Redirect(RespSession& session, int64_t to, const InvalidKeys& invalid) {
  HENGE_CHECK(session.state().tracking.has_value());
  session.state().tracking->redirecting = true;
  ChannelCall question = QuestionForListener(session, ChannelCall::Op::kInvalidate, to);
  question.names.insert(question.names.end(), invalid.keys.begin(), invalid.keys.end());
  PortContext& port = session.port();
  AskPortOfClient(
      port, std::move(question),
      [&port, &host = session.host(), id = session.facts().id, to](const PortAnswers& answers) {
        const auto end = [&host, id, to, answers] {
          host.Resume(id, StepOf<RespSession>([to, answers](RespSession& own) { EndRedirection(own, to, answers); }));
        };
        if (!answers.empty()) return end();
        port.node.executor(0).RunAt(port.clock.Now() + kRedirectRetryPause, end);
      });
}

// clang-format off
constexpr PortCommand kTrackingRows[] = {
    {{"client|tracking", -3, "noscript no_multi", {}, Role::kRead,
      "ON|OFF [REDIRECT id] [BCAST] [PREFIX prefix ...] [OPTIN|OPTOUT] [NOLOOP]",
      "Tells this connection when keys that it has read change on any node. NOLOOP has no effect."}, AnswerTracking},
    {{"client|caching", 3, "noscript loading no_multi", {}, Role::kNone, "YES|NO",
      "Whether the keys of the next command or transaction are tracked."}, AnswerCaching},
    {{"client|getredir", 2, "noscript loading", {}, Role::kNone, "", "The connection that gets the invalidations."},
     AnswerGetRedirect},
    {{"client|trackinginfo", 2, "noscript loading", {}, Role::kNone, "", "The settings of CLIENT TRACKING."},
     AnswerTrackingInfo},
};
// clang-format on

}  // namespace

// Accepts invalidations that another connection redirects to `client`, but only if both have the same user. Otherwise
// one user could reveal key names to another, or flood another's connection.
bool RedirectHere(RespSession& client, const ChannelCall& question) {
  if (question.names.empty() || question.names.front() != client.user()) return false;
  if (question.op == ChannelCall::Op::kInvalidate) {
    AddInvalid({question.names.begin() + 1, question.names.end()}, &client.state().redirected);
  }
  return true;
}

void EndTracking(RespSession& session) {
  if (!std::exchange(session.state().tracking, std::nullopt).has_value()) return;
  WithTracker(session, [](KeyTracker& tracker, uint64_t id) { tracker.End(id); });
}

// A script counts as a read of the keys that it names.
void TrackKeys(RespSession& session, const CommandRequest& request) {
  HENGE_CHECK(session.state().tracking.has_value());
  ClientTracking& tracking = *session.state().tracking;
  std::map<int, std::pair<std::vector<std::string>, std::vector<std::string>>> used;  // read and written
  int database = request.database;
  for (const CommandWords& words : request.commands) {
    const CommandSpec* const spec = FindKeyCommand(words[0]);
    if (CheckWords(spec, words).has_value() || spec->name == "watch") continue;
    if (spec->name == "select") database = ParseDatabase(words[1]).value_or(database);
    const bool opted = request.transaction ? tracking.opted : std::exchange(tracking.opted, false);
    const bool reads = spec->role < Role::kWrite || spec->name.starts_with("eval");
    std::vector<std::string_view> keys;
    if (!reads || opted == tracking.opts_in) AppendKeys(*spec, words, &keys);
    for (const std::string_view key : keys) {
      if (key.size() <= kKeyBytesMax) (reads ? used[database].first : used[database].second).emplace_back(key);
    }
  }
  if (request.transaction) tracking.opted = false;
  std::erase_if(used, [&session](const auto& one) { return !session.MayRead(one.first); });
  if (used.empty()) return;
  WithTracker(session, [used = std::move(used)](KeyTracker& tracker, uint64_t id) {
    for (const auto& [number, keys] : used) tracker.Track(id, number, keys.first, keys.second);
  });
}

void WriteInvalidations(RespSession& session) {
  ClientState& state = session.state();
  if (state.redirected.any()) PushInvalid(session, std::exchange(state.redirected, {}));
  if (!state.tracking.has_value()) return;
  ClientTracking& tracking = *state.tracking;
  if (std::exchange(tracking.tells_broken, false) && state.protocol == RespVersion::kThree) {
    session.push().Push(2);
    session.push().Bulk("tracking-redir-broken");
    session.push().Integer(*tracking.redirect);
  }
  if (!tracking.invalid.any() || tracking.redirecting) return;
  const InvalidKeys invalid = std::exchange(tracking.invalid, {});
  tracking.redirect.has_value() ? Redirect(session, *tracking.redirect, invalid) : PushInvalid(session, invalid);
}

std::span<const PortCommand> TrackingPortCommands() { return kTrackingRows; }

}  // namespace henge
