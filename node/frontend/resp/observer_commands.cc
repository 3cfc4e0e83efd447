// SLOWLOG and MONITOR, which show the commands of all nodes' clients. Commands contain keys and values, so only an
// administrator sees the commands of other users.
#include <algorithm>
#include <chrono>

#include "absl/strings/ascii.h"
#include "absl/strings/str_format.h"
#include "core/base/check.h"
#include "node/frontend/resp/member_port.h"
#include "node/frontend/resp/resp_session.h"
#include "redis/arguments.h"

namespace henge {
namespace {

constexpr int64_t kSlowEntriesShown = 10;
// The pause between a monitor's polls for the other members' commands.
constexpr Duration kMonitorPollPause = std::chrono::milliseconds(20);

ChannelCall QuestionForSlowEntries(RespSession& session, size_t most) {
  ChannelCall question{.op = ChannelCall::Op::kListSlowCommands, .sequence = most};
  if (!session.IsAdministrator()) question.names.emplace_back(session.user());
  return question;
}

// Returns the most entries that SLOWLOG shows. The merged log of all nodes has the same capacity as one node's log.
int64_t SlowEntriesKept(RespSession& session) { return std::min(session.port().slow_log.capacity(), kSlowEntriesMax); }

// Returns true if SLOWLOG merges several nodes' logs, whose ids then lie in a separate range for each node. A single
// log shows ids that count from 0, so that a tool can find the new entries by the greatest id that it has seen.
bool ShowsSeveralSlowLogs(RespSession& session) {
  const RingPtr ring = session.port().node.ring();
  return !session.at_cluster_port() && ring->state().level >= kLevelOfSharedClients && ring->state().members.size() > 1;
}

void WriteSlowEntries(RespSession& session, const PortAnswers& answers, size_t most) {
  const bool are_several = ShowsSeveralSlowLogs(session);
  std::vector<SlowEntry> entries;
  for (const auto& [member, answer] : answers) {
    for (const std::string& bytes : answer.names) {
      absl::StatusOr<SlowEntry> entry = DecodeMessage<SlowEntry>(bytes, "a slow command");
      if (!entry.ok()) continue;
      if (!are_several) entry->id %= static_cast<int64_t>(kIdsOfMember);
      entries.push_back(*std::move(entry));
    }
  }
  std::ranges::stable_sort(entries, std::greater(), &SlowEntry::unix_ms);
  entries.resize(std::min(entries.size(), most));
  ReplyWriter out = session.reply();
  out.Array(entries.size());
  for (const SlowEntry& entry : entries) {
    out.Array(6);
    for (const int64_t number : {entry.id, entry.unix_ms / 1000, entry.microseconds}) out.Integer(number);
    out.Array(entry.words.size());
    for (const std::string& word : entry.words) out.Bulk(word);
    out.Bulk(entry.address);
    out.Bulk(entry.client_name);
  }
}

void AnswerSlowlogGet(RespSession& session, CommandWords& words) {
  ReplyWriter out = session.reply();
  if (words.size() > 3) return out.Error(WrongArity("slowlog|get"));
  const int64_t count = words.size() == 3 ? ParseRedisInteger(words[2]).value_or(INT64_MIN) : kSlowEntriesShown;
  if (count < -1) return out.Error("ERR count should be greater than or equal to -1");
  const auto most = static_cast<size_t>(std::min(count < 0 ? INT64_MAX : count, SlowEntriesKept(session)));
  AskPorts(session, QuestionForSlowEntries(session, most), [most](RespSession& caller, const PortAnswers& answers) {
    caller.ForgetTimeWaited();
    WriteSlowEntries(caller, answers, most);
  });
}

void AnswerSlowlogLen(RespSession& session, CommandWords&) {
  AskPorts(session, QuestionForSlowEntries(session, 0), [](RespSession& caller, const PortAnswers& answers) {
    caller.ForgetTimeWaited();
    caller.reply().Integer(std::min(SumOfCounts(answers), SlowEntriesKept(caller)));
  });
}

void AnswerSlowlogReset(RespSession& session, CommandWords&) {
  AskPorts(session, {.op = ChannelCall::Op::kResetSlowLog}, [](RespSession& caller, const PortAnswers&) {
    caller.ForgetTimeWaited();
    caller.reply().Ok();
  });
}

// Polls the other members for their commands until the monitor's mailbox is gone. Runs on the control loop.
void PollMonitoredCommands(PortContext& port, SessionHost& host, uint64_t id, const std::weak_ptr<Mailbox>& monitor) {
  if (monitor.expired()) return;
  const auto deliver = [&port, &host, id, monitor](PortAnswers answers) {
    const std::shared_ptr<Mailbox> mailbox = monitor.lock();
    if (mailbox == nullptr) return;
    for (auto& [member, answer] : answers) {
      if (answer.too_many) return host.Evict(id);
      for (std::string& line : answer.names) {
        mailbox->Deliver(std::make_shared<const ChannelMessage>(ChannelMessage{.payload = std::move(line)}), nullptr);
      }
    }
    port.node.executor(0).RunAt(port.clock.Now() + kMonitorPollPause,
                                [&port, &host, id, monitor] { PollMonitoredCommands(port, host, id, monitor); });
  };
  port.node.channels().questions().Ask({.op = ChannelCall::Op::kMonitor, .session = id}, std::nullopt, deliver);
}

void BeginMonitor(RespSession& session, const PortAnswers& /*answers*/) {
  PortContext& port = session.port();
  session.state().monitor = session.NewMailbox();
  port.monitors.Add(session.state().monitor);
  session.reply().Ok();
  if (session.at_cluster_port()) return;
  port.node.executor(0).Post(
      [&port, &host = session.host(), id = session.facts().id, monitor = std::weak_ptr(session.state().monitor)] {
        PollMonitoredCommands(port, host, id, monitor);
      });
}

void AnswerMonitor(RespSession& session, CommandWords&) {
  if (session.state().monitor != nullptr) return;  // Redis doesn't reply to a second MONITOR either.
  // The members are asked first, so that they are already collecting commands when the client gets OK.
  AskPorts(session, {.op = ChannelCall::Op::kMonitor, .session = session.facts().id}, BeginMonitor);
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
    {{"slowlog", -2, "", {}, Role::kNone, "", "The slow commands of all nodes. Without the role admin, one's own."}},
    {{"slowlog|get", -2, "loading", {}, Role::kNone, "[count]",
      "The latest slow commands of all nodes. Without the role admin, those of the same user."}, AnswerSlowlogGet},
    {{"slowlog|len", 2, "loading", {}, Role::kNone, "", "Counts them."}, AnswerSlowlogLen},
    {{"slowlog|reset", 2, "admin loading", {}, Role::kAdmin, "", "Drops them."}, AnswerSlowlogReset},
    HelpRow("slowlog|help"),
    {{"monitor", 1, "admin noscript no_multi", {}, Role::kAdmin, "", "Shows each command that any node receives."},
     AnswerMonitor},
};
// clang-format on

}  // namespace

ChannelAnswer ListSlowCommandsHere(PortContext& port, const ChannelCall& question) {
  std::optional<std::string> user;
  if (!question.names.empty()) user = question.names.front();
  ChannelAnswer answer{.counts = {static_cast<uint32_t>(port.slow_log.Count(user))}};
  for (SlowEntry& entry : port.slow_log.Newest(question.sequence, user)) {
    entry.id += static_cast<int64_t>(FirstIdOf(port.node.self()));
    answer.names.push_back(EncodeMessage(entry));
  }
  return answer;
}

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
  HENGE_CHECK(session.state().monitor != nullptr);
  const std::optional<std::vector<Mailbox::Letter>> letters = session.state().monitor->Take();
  if (!letters.has_value()) return session.Evict();
  // The access file may have changed since the client sent MONITOR.
  if (!letters->empty() && !session.IsAdministrator()) return session.Abort();
  for (const Mailbox::Letter& letter : *letters) session.push().Simple(letter.message->payload);
}

std::span<const PortCommand> ObserverPortCommands() { return kObserverRows; }

}  // namespace henge
