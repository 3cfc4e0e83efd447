// Small questions about the server, which clients and exporters ask.
#include <algorithm>
#include <chrono>

#include "commands/arguments.h"
#include "core/model/ring/databases.h"
#include "node/frontend/resp/resp_session.h"

namespace henge {
namespace {

void AnswerTime(RespSession& session, CommandWords&) {
  const std::chrono::microseconds now = session.port().clock.WallNow().time_since_epoch();
  ReplyWriter out = session.reply();
  out.Array(2);
  out.Bulk(std::to_string(now / std::chrono::seconds(1)));
  out.Bulk(std::to_string((now % std::chrono::seconds(1)).count()));
}

void AnswerRole(RespSession& session, CommandWords&) {
  ReplyWriter out = session.reply();
  out.Array(3);
  out.Bulk("master");
  out.Integer(0);
  out.Array(0);
}

// A write is answered after a majority has it (T4), or W nodes if its owner serves alone (T7).
void AnswerWait(RespSession& session, CommandWords& words) {
  ReplyWriter out = session.reply();
  if (!ParseRedisInteger(words[1]).has_value()) return out.Error(kNotAnInteger);
  const std::optional<int64_t> timeout = ParseRedisInteger(words[2]);
  if (!timeout.has_value()) return out.Error("ERR timeout is not an integer or out of range");
  if (*timeout < 0) return out.Error("ERR timeout is negative");
  const RingPtr ring = session.port().node.ring();
  const Bucket* bucket = FindDatabase(ring->state(), session.state().database);
  int64_t copies = std::ssize(ring->Owners(PartitionId(0))) / 2 + 1;
  if (bucket != nullptr && bucket->write_quorum > 0) copies = std::min<int64_t>(copies, bucket->write_quorum);
  out.Integer(copies - 1);
}

void AnswerWhoAmI(RespSession& session, CommandWords&) { session.reply().Bulk(session.user()); }

// As a Redis whose slow log and latency monitor are turned off, which CONFIG GET says.
void AnswerNoEntries(RespSession& session, CommandWords&) { session.reply().Array(0); }
void AnswerNoCount(RespSession& session, CommandWords&) { session.reply().Integer(0); }
void AnswerNoHistograms(RespSession& session, CommandWords&) { session.reply().Map(0); }

// clang-format off
constexpr PortCommand kServerRows[] = {
    {{"time", 1, "loading fast", {}, Role::kNone, "", "The clock of this node: seconds and microseconds."}, AnswerTime},
    {{"role", 1, "noscript loading fast", {}, Role::kNone, "", "Says master, since each node takes writes."},
     AnswerRole},
    {{"wait", 3, "noscript", {}, Role::kNone, "replicas timeout",
      "Returns at once how many further disks each acknowledged write has reached at least."}, AnswerWait},
    {{"acl", -2, "", {}, Role::kNone, "", "Users are in the access file of each node."}},
    {{"acl|whoami", 2, "noscript loading", {}, Role::kNone, "", "The client's name, by its token or certificate."},
     AnswerWhoAmI},
    HelpRow("acl|help"),
    {{"slowlog", -2, "", {}, Role::kNone, "", "The slow log, which is always off."}},
    {{"slowlog|get", -2, "loading", {}, Role::kNone, "[count]", "Empty: the slow log is always off."}, AnswerNoEntries},
    {{"slowlog|len", 2, "loading", {}, Role::kNone, "", "0: the slow log is always off."}, AnswerNoCount},
    HelpRow("slowlog|help"),
    {{"latency", -2, "", {}, Role::kNone, "", "The latency monitor, which is always off."}},
    {{"latency|latest", 2, "noscript loading", {}, Role::kNone, "", "Empty: latencies are in the node's metrics."},
     AnswerNoEntries},
    {{"latency|histogram", -2, "noscript loading", {}, Role::kNone, "[command ...]",
      "Empty: latencies are in the node's metrics."}, AnswerNoHistograms},
    HelpRow("latency|help"),
};
// clang-format on

}  // namespace

std::span<const PortCommand> ServerPortCommands() { return kServerRows; }

}  // namespace henge
