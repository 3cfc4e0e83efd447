// SLOWLOG and MONITOR: the commands of this node's clients. They show keys and values, so only an administrator sees
// those of other users.
#include <chrono>

#include "absl/strings/ascii.h"
#include "absl/strings/str_format.h"
#include "node/frontend/resp/resp_session.h"
#include "redis/arguments.h"

namespace henge {
namespace {

constexpr int64_t kSlowEntriesShown = 10;

// None: the entries of all users.
std::optional<std::string> UserOfSlowEntries(RespSession& session) {
  if (session.IsAdministrator()) return std::nullopt;
  return std::string(session.user());
}

void AnswerSlowlogGet(RespSession& session, CommandWords& words) {
  ReplyWriter out = session.reply();
  if (words.size() > 3) return out.Error(WrongArity("slowlog|get"));
  const int64_t count = words.size() == 3 ? ParseRedisInteger(words[2]).value_or(INT64_MIN) : kSlowEntriesShown;
  if (count < -1) return out.Error("ERR count should be greater than or equal to -1");
  const std::vector<SlowEntry> entries =
      session.port().slow_log.Newest(count < 0 ? SIZE_MAX : static_cast<size_t>(count), UserOfSlowEntries(session));
  out.Array(entries.size());
  for (const SlowEntry& entry : entries) {
    out.Array(6);
    for (const int64_t number : {entry.id, entry.unix_s, entry.microseconds}) out.Integer(number);
    out.Array(entry.words.size());
    for (const std::string& word : entry.words) out.Bulk(word);
    out.Bulk(entry.address);
    out.Bulk(entry.client_name);
  }
}

void AnswerSlowlogLen(RespSession& session, CommandWords&) {
  session.reply().Integer(static_cast<int64_t>(session.port().slow_log.Count(UserOfSlowEntries(session))));
}

void AnswerSlowlogReset(RespSession& session, CommandWords&) {
  session.port().slow_log.Clear();
  session.reply().Ok();
}

void AnswerMonitor(RespSession& session, CommandWords&) {
  std::shared_ptr<Mailbox>& mailbox = session.state().monitor;
  if (mailbox != nullptr) return;  // Redis, too, has no reply then
  mailbox = session.NewMailbox();
  session.port().monitors.Add(mailbox);
  session.reply().Ok();
}

void AppendQuotedWord(std::string_view word, std::string* line) {
  constexpr std::string_view kEscaped = "\\\"\n\r\t\a\b";
  constexpr std::string_view kLetters = "\\\"nrtab";
  *line += " \"";
  for (const char c : word) {
    const auto byte = static_cast<unsigned char>(c);
    if (const size_t at = kEscaped.find(c); at != std::string_view::npos) {
      line->append({'\\', kLetters[at]});
    } else if (absl::ascii_isprint(byte)) {
      *line += c;
    } else {
      absl::StrAppend(line, "\\x", absl::Hex(byte, absl::kZeroPad2));
    }
  }
  *line += '"';
}

// clang-format off
constexpr PortCommand kObserverRows[] = {
    {{"slowlog", -2, "", {}, Role::kNone, "", "The slow commands of this node. Without the role admin, one's own."}},
    {{"slowlog|get", -2, "loading", {}, Role::kNone, "[count]",
      "The latest slow commands of this node. Without the role admin, those of the same user."}, AnswerSlowlogGet},
    {{"slowlog|len", 2, "loading", {}, Role::kNone, "", "Counts them."}, AnswerSlowlogLen},
    {{"slowlog|reset", 2, "admin loading", {}, Role::kAdmin, "", "Drops them."}, AnswerSlowlogReset},
    HelpRow("slowlog|help"),
    {{"monitor", 1, "admin noscript no_multi", {}, Role::kAdmin, "", "Shows each command that this node receives."},
     AnswerMonitor},
};
// clang-format on

}  // namespace

void ShowToMonitors(RespSession& session, const PortCall& call) {
  if (!call.error.empty() || call.command->HasFlag("admin") || session.is_stranger()) return;
  const std::chrono::microseconds now = session.port().clock.WallNow().time_since_epoch();
  std::string line =
      absl::StrFormat("%d.%06d [%d %s]", now / std::chrono::seconds(1), (now % std::chrono::seconds(1)).count(),
                      session.state().database, session.facts().remote);
  for (size_t i = 0; i < call.words.size(); ++i) AppendQuotedWord(call.ShownWord(i), &line);
  session.port().monitors.Show(std::move(line));
}

void WriteMonitoredCommands(RespSession& session) {
  const std::optional<std::vector<Mailbox::Letter>> letters = session.state().monitor->Take();
  if (!letters.has_value()) return session.Evict();
  // The access file may have changed since it began.
  if (!letters->empty() && !session.IsAdministrator()) return session.Abort();
  for (const Mailbox::Letter& letter : *letters) session.push().Simple(letter.message->payload);
}

std::span<const PortCommand> ObserverPortCommands() { return kObserverRows; }

}  // namespace henge
