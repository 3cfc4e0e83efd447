// The CONFIG commands, for the Redis settings that clients read or set. They don't expose the node's own settings.
#include <algorithm>
#include <map>

#include "absl/strings/ascii.h"
#include "core/base/text.h"
#include "core/model/messages/key_events.h"
#include "core/model/ring/bucket_changes.h"
#include "node/frontend/resp/member_port.h"
#include "node/frontend/resp/resp_session.h"
#include "redis/arguments.h"
#include "redis/glob.h"
#include "sequencer/model/job_failures.h"

namespace henge {
namespace {

constexpr std::string_view kKeyEventsSetting = "notify-keyspace-events";
constexpr std::string_view kSlowThresholdSetting = "slowlog-log-slower-than";
constexpr std::string_view kSlowEntriesSetting = "slowlog-max-len";
constexpr size_t kConfigPatternsBytesMax = size_t{64} << 10;

// The Redis settings that accept any number and have no effect, with their defaults. In Redis they choose an encoding,
// or the time after which a script causes BUSY errors. Henge has neither.
constexpr std::pair<std::string_view, std::string_view> kInertSettings[] = {
    {"hash-max-listpack-entries", "512"}, {"hash-max-listpack-value", "64"},   {"hash-max-ziplist-entries", "512"},
    {"hash-max-ziplist-value", "64"},     {"list-max-listpack-size", "-2"},    {"list-max-ziplist-size", "-2"},
    {"list-compress-depth", "0"},         {"set-max-intset-entries", "512"},   {"zset-max-listpack-entries", "128"},
    {"zset-max-listpack-value", "64"},    {"zset-max-ziplist-entries", "128"}, {"zset-max-ziplist-value", "64"},
    {"lua-time-limit", "5000"},           {"busy-reply-threshold", "5000"},    {"stream-node-max-entries", "100"},
    {"stream-node-max-bytes", "4096"},    {"set-max-listpack-entries", "128"}, {"set-max-listpack-value", "64"},
};

using RedisSettings = std::map<std::string_view, std::string>;

RedisSettings SettingsOfPort(RespSession& session) {
  const PortContext& port = session.port();
  const CacheSettings cache = session.SelectedCache();
  RedisSettings settings = {
      {"appendfsync", "always"},
      {"appendonly", "yes"},
      {"cluster-enabled", IsClusterMode(session) ? "yes" : "no"},
      {"databases", std::to_string(kRedisDatabases)},
      {"latency-monitor-threshold", "0"},
      {"latency-tracking", "no"},
      {"maxclients", std::to_string(port.options.connections_max)},
      {"maxmemory", std::to_string(cache.bytes_max)},
      {"maxmemory-policy", NameOf(cache.eviction)},
      {kKeyEventsSetting, FormatKeyEvents(port.node.key_events())},
      {"port", AnnouncedPort(session)},
      {"proto-max-bulk-len", std::to_string(kTypedValueBytesMax)},
      {"save", ""},
      {kSlowThresholdSetting, std::to_string(port.slow_log.threshold())},
      {kSlowEntriesSetting, std::to_string(port.slow_log.capacity())},
      {"timeout", "0"},
  };
  for (const auto& [name, value] : kInertSettings) settings.emplace(name, port.settings.Get(name, value));
  return settings;
}

bool IsInertSetting(std::string_view name) {
  return std::ranges::any_of(kInertSettings, [name](const auto& setting) { return setting.first == name; });
}

void AnswerConfigGet(RespSession& session, CommandWords& words) {
  ReplyWriter out = session.reply();
  if (MemoryOfWords(words) > kConfigPatternsBytesMax) return out.Error(kGlobTooCostly);
  for (std::string& word : words) absl::AsciiStrToLower(&word);
  RedisSettings settings = SettingsOfPort(session);
  std::erase_if(settings, [&words](const auto& setting) {
    return std::none_of(words.begin() + 2, words.end(),
                        [&setting](const std::string& pattern) { return GlobMatches(pattern, setting.first); });
  });
  out.Map(settings.size());
  for (const auto& [name, value] : settings) {
    out.Bulk(name);
    out.Bulk(value);
  }
}

std::string ConfigSetFailure(std::string_view name, std::string_view why) {
  return absl::StrCat("ERR CONFIG SET failed (possibly related to argument '", AbslText(name), "') - ", AbslText(why));
}

// Returns why the setting `name` can't change from `now` to `value`, or an empty string if it can.
std::string ObjectionTo(std::string_view name, const std::string& now, const std::string& value) {
  if (name == kKeyEventsSetting) {
    return ParseKeyEvents(value).has_value() ? "" : "Invalid event class character. Use 'Ag$lshzxeKEtmdn'.";
  }
  if (IsInertSetting(name) || name == kSlowThresholdSetting || name == kSlowEntriesSetting) {
    const std::optional<int64_t> number = ParseRedisInteger(value);
    if (!number.has_value()) return "argument couldn't be parsed into an integer";
    return name == kSlowEntriesSetting && *number < 0 ? "argument must not be negative" : "";
  }
  if (name.starts_with("maxmemory") && !IsWord(value, now)) {
    return "can't set immutable config: give a cache --max-memory and --eviction with 'henge bucket'";
  }
  return IsWord(value, now) ? "" : absl::StrCat("can't set immutable config: Henge keeps it at '", now, "'");
}

void AnswerConfigSet(RespSession& session, CommandWords& words) {
  ReplyWriter out = session.reply();
  if (words.size() % 2 != 0) return out.Error(kSyntaxError);
  const RedisSettings settings = SettingsOfPort(session);
  RedisSettings changes;
  for (size_t i = 2; i < words.size(); i += 2) {
    const auto at = settings.find(absl::AsciiStrToLower(words[i]));
    if (at == settings.end()) {
      return out.Error(
          absl::StrCat("ERR Unknown option or number of arguments for CONFIG SET - '", Echoed(words[i]), "'"));
    }
    const bool is_new = changes.emplace(at->first, words[i + 1]).second;
    const std::string objection = is_new ? ObjectionTo(at->first, at->second, words[i + 1]) : "duplicate parameter";
    if (!objection.empty()) return out.Error(ConfigSetFailure(at->first, objection));
  }
  const auto finish = [changes](RespSession& caller, const absl::Status& stored) {
    if (IsPassing(stored)) return caller.RefuseForNow(stored);
    if (!stored.ok()) return caller.reply().Error(ConfigSetFailure(kKeyEventsSetting, StdText(stored.message())));
    ChannelCall question{.op = ChannelCall::Op::kConfigure};
    for (const auto& [name, value] : changes) question.names.insert(question.names.end(), {std::string(name), value});
    AskPorts(caller, std::move(question), [](RespSession& own, const PortAnswers&) { own.reply().Ok(); });
  };
  const auto events = changes.find(kKeyEventsSetting);
  if (events == changes.end()) return finish(session, absl::OkStatus());
  session.port().node.SetKeyEvents(*ParseKeyEvents(events->second), session.Await<absl::Status>(finish));
}

void AnswerConfigResetStat(RespSession& session, CommandWords&) {
  session.port().stats.Reset();
  session.reply().Ok();
}

// clang-format off
constexpr PortCommand kConfigRows[] = {
    {{"config", -2, "", {}, Role::kNone, "", "The settings of Redis that have a meaning here."}},
    {{"config|get", -3, "noscript loading", {}, Role::kNone, "pattern [pattern ...]",
      "The settings of Redis that describe this node."}, AnswerConfigGet},
    {{"config|set", -4, "admin noscript", {}, Role::kAdmin, "name value [name value ...]",
      "Sets notify-keyspace-events and slowlog-* for the cluster. Encodings have no effect."},
     AnswerConfigSet},
    {{"config|resetstat", 2, "admin noscript loading", {}, Role::kAdmin, "",
      "Lets the counters of this node's INFO begin at 0."}, AnswerConfigResetStat},
    HelpRow("config|help"),
};
// clang-format on

}  // namespace

void ConfigureHere(PortContext& port, const ChannelCall& question) {
  for (size_t i = 0; i + 1 < question.names.size(); i += 2) {
    const std::string& name = question.names[i];
    const std::optional<int64_t> number = ParseRedisInteger(question.names[i + 1]);
    if (!number.has_value()) continue;
    if (IsInertSetting(name)) port.settings.Set(name, question.names[i + 1]);
    if (name == kSlowThresholdSetting) port.slow_log.SetThreshold(*number);
    if (name == kSlowEntriesSetting && *number >= 0) port.slow_log.SetCapacity(*number);
  }
}

std::span<const PortCommand> ConfigPortCommands() { return kConfigRows; }

}  // namespace henge
