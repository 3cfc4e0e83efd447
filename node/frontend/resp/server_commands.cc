// Small commands about the server, such as TIME, ROLE and WAIT, which clients and exporters send.
#include <algorithm>
#include <chrono>
#include <cstdint>

#include "core/model/ring/databases.h"
#include "core/model/ring/replica_count.h"
#include "node/frontend/resp/resp_session.h"
#include "node/frontend/sockets/reply_receipts.h"
#include "redis/arguments.h"

namespace henge {
namespace {

void AnswerTime(RespSession& session, CommandWords&) {
  const std::chrono::microseconds now = session.port().clock.WallNow().time_since_epoch();
  ReplyWriter out = session.reply();
  out.Array(2);
  out.Bulk(std::to_string(now / std::chrono::seconds(1)));
  out.Bulk(std::to_string((now % std::chrono::seconds(1)).count()));
}

void AnswerLastSave(RespSession& session, CommandWords&) {
  session.reply().Integer(session.port().clock.WallNow().time_since_epoch() / std::chrono::seconds(1));
}

void AnswerRole(RespSession& session, CommandWords& words) {
  ReplyWriter out = session.reply();
  if (const std::optional<HostPort> master = ShownMaster(session, words)) {
    out.Array(5);
    out.Bulk("slave");
    out.Bulk(master->host);
    out.Integer(ParseRedisInteger(master->port).value_or(0));
    out.Bulk("connected");
    return out.Integer(0);
  }
  out.Array(3);
  out.Bulk("master");
  out.Integer(0);
  out.Array(0);
}

// Validates the last two arguments, a count and a timeout. Writes an error reply and returns false if they are invalid.
bool CheckWaitArguments(ReplyWriter& out, const CommandWords& words) {
  const std::optional<int64_t> timeout = ParseRedisInteger(words.back());
  if (!ParseRedisInteger(words[words.size() - 2]).has_value()) {
    out.Error(kNotAnInteger);
  } else if (!timeout.has_value()) {
    out.Error("ERR timeout is not an integer or out of range");
  } else if (*timeout < 0) {
    out.Error("ERR timeout is negative");
  } else {
    return true;
  }
  return false;
}

// Returns the minimum number of copies that an acknowledged write has. That is a majority of the owners (T4), or W if W
// is lower, because an owner that reaches no majority acknowledges after W copies (T7). While the number of replicas
// changes, the lowest number counts.
int64_t CopiesOfWrite(const Ring& ring, const Bucket* bucket) {
  const int64_t owners =
      std::min<int64_t>(std::ssize(ring.Owners(PartitionId(0))), CountByReplicas(ring.state()).begin()->first);
  const int64_t majority = owners / 2 + 1;
  return bucket != nullptr && bucket->write_quorum > 0 ? std::min<int64_t>(majority, bucket->write_quorum) : majority;
}

void AnswerWait(RespSession& session, CommandWords& words) {
  ReplyWriter out = session.reply();
  if (!CheckWaitArguments(out, words)) return;
  const RingPtr ring = session.port().node.ring();
  out.Integer(CopiesOfWrite(*ring, FindDatabase(ring->state(), session.state().database)) - 1);
}

// Answers WAITAOF. It reports one of a write's synced copies as the local copy, whichever node has that copy.
void AnswerWaitAof(RespSession& session, CommandWords& words) {
  ReplyWriter out = session.reply();
  const std::optional<int64_t> local = ParseRedisInteger(words[1]);
  if (!local.has_value()) return out.Error(kNotAnInteger);
  if (*local < 0 || *local > 1) return out.Error(OutOfRange(0, 1));
  if (ParseRedisInteger(words[2]).value_or(-1) < 0) return out.Error(kNotPositive);
  if (!CheckWaitArguments(out, words)) return;
  const RingPtr ring = session.port().node.ring();
  const Bucket* const bucket = FindDatabase(ring->state(), session.state().database);
  const bool is_cache = bucket != nullptr && bucket->cache.has_value();
  if (is_cache && *local == 1)
    return out.Error("ERR WAITAOF cannot be used when numlocal is set but a cache has no disk");
  out.Array(2);
  out.Integer(is_cache ? 0 : 1);
  out.Integer(is_cache ? 0 : CopiesOfWrite(*ring, bucket) - 1);
}

// WAITSITES waits in slices of this length, so that it ends soon after its client leaves or its node begins to drain.
constexpr Duration kSiteWaitSlice = std::chrono::seconds(1);
// Stands for a wait without timeout. Adding it to a time point can't overflow.
constexpr std::chrono::milliseconds kSiteWaitForever = std::chrono::years(100);

void AwaitSites(RespSession& session, SiteWait whole) {
  SiteWait slice = whole;
  slice.until = std::min(whole.until, session.port().clock.Now() + kSiteWaitSlice);
  const auto then = [whole, slice](RespSession& caller, uint32_t sites) {
    PortContext& port = caller.port();
    const MonotonicTime now = port.clock.Now();
    caller.ForgetTimeWaited();
    if (sites >= whole.sites || now >= whole.until) return caller.reply().Integer(sites);
    // As with a blocking command, the commands behind the wait never run, and the client may retry at another node.
    if (port.winds_down || HasHungUp(caller.facts().descriptor)) return caller.End();
    // If this partial wait returned before its deadline without enough sites, further waiting can't help.
    if (now < slice.until) return caller.reply().Integer(sites);
    AwaitSites(caller, whole);
  };
  session.port().node.WaitForSites(slice, session.Await<uint32_t>(then));
}

void AnswerWaitSites(RespSession& session, CommandWords& words) {
  ReplyWriter out = session.reply();
  if (!CheckWaitArguments(out, words)) return;
  const RingPtr ring = session.port().node.ring();
  const Bucket* const bucket = FindDatabase(ring->state(), session.state().database);
  if (bucket == nullptr || !bucket->shared()) return out.Integer(0);
  const auto sites = static_cast<uint32_t>(std::clamp<int64_t>(ParseRedisInteger(words[1]).value_or(0), 0, INT32_MAX));
  std::chrono::milliseconds timeout(ParseRedisInteger(words[2]).value_or(0));
  if (timeout.count() == 0 || timeout > kSiteWaitForever) timeout = kSiteWaitForever;
  if (session.in_exec()) timeout = {};
  const MonotonicTime now = session.port().clock.Now();
  AwaitSites(session, {.sites = sites, .since = now, .until = now + timeout});
}

void AnswerWhoAmI(RespSession& session, CommandWords&) { session.reply().Bulk(session.user()); }

// These empty replies are those of a Redis without modules and with its latency monitor off, as CONFIG GET reports.
void AnswerNoEntries(RespSession& session, CommandWords&) { session.reply().Array(0); }
void AnswerNoHistograms(RespSession& session, CommandWords&) { session.reply().Map(0); }

// clang-format off
constexpr PortCommand kServerRows[] = {
    {{"time", 1, "loading fast", {}, Role::kNone, "", "The clock of this node: seconds and microseconds."}, AnswerTime},
    {{"role", 1, "noscript loading fast", {}, Role::kNone, "", "Says master, except to a client sent to a replica."},
     AnswerRole},
    {{"wait", 3, "noscript", {}, Role::kNone, "replicas timeout",
      "Returns at once how many further disks each acknowledged write has reached at least."}, AnswerWait},
    {{"waitaof", 4, "noscript", {}, Role::kNone, "local replicas timeout",
      "Returns at once 1 and the same number: each acknowledged write is synced."}, AnswerWaitAof},
    {{"waitsites", 3, "noscript", {}, Role::kNone, "numsites timeout",
      "Waits until so many other sites have all acknowledged writes, and returns how many have."}, AnswerWaitSites},
    {{"acl", -2, "", {}, Role::kNone, "", "Users are in the access file of each node."}},
    {{"acl|whoami", 2, "noscript loading", {}, Role::kNone, "", "The client's name, by its token or certificate."},
     AnswerWhoAmI},
    HelpRow("acl|help"),
    {{"latency", -2, "", {}, Role::kNone, "", "The latency monitor, which is always off."}},
    {{"latency|latest", 2, "noscript loading", {}, Role::kNone, "", "Empty: latencies are in the node's metrics."},
     AnswerNoEntries},
    {{"latency|histogram", -2, "noscript loading", {}, Role::kNone, "[command ...]",
      "Empty: latencies are in the node's metrics."}, AnswerNoHistograms},
    HelpRow("latency|help"),
    {{"lastsave", 1, "loading fast", {}, Role::kNone, "",
      "The present time, since each acknowledged write is on disk."}, AnswerLastSave},
    {{"module", -2, "", {}, Role::kNone, "", "Henge loads no modules."}},
    {{"module|list", 2, "noscript loading", {}, Role::kNone, "", "Empty: Henge loads no modules."}, AnswerNoEntries},
    HelpRow("module|help"),
};
// clang-format on

}  // namespace

std::span<const PortCommand> ServerPortCommands() { return kServerRows; }

}  // namespace henge
