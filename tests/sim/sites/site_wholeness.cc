#include "tests/sim/sites/site_wholeness.h"

#include <map>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/model/messages/range_message.h"

namespace henge::sim {
namespace {

constexpr uint64_t kSiteAccounts = 12;
// A stream entry of this size fills a page (one of the stream's records) by itself.
constexpr size_t kLargeEntryBytes = 4200;
constexpr char kTransferScript[] = R"(
  redis.call('DECRBY', 'account' .. ARGV[1], 7)
  redis.call('INCRBY', 'account' .. ARGV[2], 7)
  redis.call('INCR', 'tasks')
  redis.call('LPUSH', 'waiting', 'task')
  redis.call('XADD', 'ledger', '*', redis.call('XLEN', 'ledger') + 1, ARGV[3]))";
constexpr char kAuditScript[] = R"(
  local sum = 0
  for i = 0, ARGV[1] - 1 do sum = sum + (redis.call('GET', 'account' .. i) or 0) end
  if sum ~= 0 then return 'the accounts add up to ' .. sum end
  local tasks = tonumber(redis.call('GET', 'tasks') or 0)
  if redis.call('LLEN', 'waiting') + redis.call('LLEN', 'working') < tasks then return 'a task is in no list' end
  local last = redis.call('XREVRANGE', 'ledger', '+', '-', 'COUNT', 1)[1]
  if last and tonumber(last[2][1]) > redis.call('XLEN', 'ledger') then return 'the stream has a gap' end)";
constexpr char kNumberedPushScript[] = "redis.call('RPUSH', KEYS[1], (redis.call('LLEN', KEYS[1]) + 1) .. ARGV[1])";
constexpr char kGapScript[] = R"(
  local last = tonumber(string.match(redis.call('LINDEX', KEYS[1], -1) or '0', '%d+'))
  if last > redis.call('LLEN', KEYS[1]) then return KEYS[1] .. ' has a gap' end)";

constexpr char kSiteOrders[] = "shop:";
constexpr char kSiteAccountPrefix[] = "account";
// The operation ids of transactions lie above those of the other clients.
constexpr uint64_t kFirstSiteTransaction = uint64_t{1} << 40;

// Returns what is wrong with a page of all orders or all accounts, or "" if nothing is.
std::string FaultOfSitePage(const RangeResult& page) {
  int64_t sum = 0;
  std::map<std::string, int> keys_of_order;
  for (const RangeEntry& entry : page.entries) {
    int64_t number = 0;
    if (entry.values.size() != 1 || !absl::SimpleAtoi(entry.values.front(), &number))
      return "no number in " + entry.key;
    if (entry.key.starts_with(kSiteOrders)) {
      ++keys_of_order[entry.values.front()];
    } else {
      sum += number;
    }
  }
  for (const auto& [order, keys] : keys_of_order) {
    if (keys != 2) return "half of order " + order;
  }
  return sum == 0 ? "" : absl::StrCat("accounts that add up to ", sum);
}

}  // namespace

SimNode& WholenessClients::DrawNode(int site) {
  Scene& scene = sites_.at(site);
  return scene.node(1 + static_cast<int>(random_.Below(static_cast<uint64_t>(scene.size()))));
}

void WholenessClients::Transact(int site) {
  using Kind = RequestItem::Kind;
  const bool opens = open_orders_.empty() || !random_.OneIn(3);
  const uint64_t id = ++transactions_;
  const uint64_t order = opens ? id : open_orders_.front();
  if (!opens) open_orders_.pop_front();
  ClientRequest request{.op = ClientOp::kTransact, .bucket = kJobsBucket, .op_id = {7, kFirstSiteTransaction + id}};
  request.budget = std::chrono::seconds(1);
  for (const char* const part : {"open:", "order:"}) {
    request.items.push_back(
        {opens ? Kind::kPut : Kind::kDelete, absl::StrCat(kSiteOrders, part, order), opens ? absl::StrCat(order) : ""});
  }
  const uint64_t from = random_.Below(kSiteAccounts - 1);
  request.items.push_back({.kind = Kind::kIncrement, .key = absl::StrCat(kSiteAccountPrefix, from), .delta = -3});
  request.items.push_back({.kind = Kind::kIncrement, .key = absl::StrCat(kSiteAccountPrefix, from + 1), .delta = 3});
  request.key = request.items.front().key;
  SimNode& node = DrawNode(site);
  if (!node.running()) return;
  absl::StatusOr<Pass<ClientRequest>> pass = node.node().door().Admit({"simulated", ""}, std::move(request));
  if (!pass.ok()) return;
  node.node().Serve(*std::move(pass), [this, opens, order](const ClientReply& reply) {
    if (opens && reply.status.ok()) open_orders_.push_back(order);
  });
}

void WholenessClients::CheckPage(int site) {
  RangeQuery query{.bucket = kJobsBucket, .prefix = random_.OneIn(2) ? kSiteOrders : kSiteAccountPrefix};
  query.budget = std::chrono::seconds(1);
  SimNode& node = DrawNode(site);
  if (!node.running()) return;
  absl::StatusOr<Pass<RangeQuery>> pass = node.node().door().Admit({"simulated", ""}, std::move(query));
  if (!pass.ok()) return;
  node.node().Range(*std::move(pass), [this, site](RangeResult&& page) {
    if (!page.status.ok() || !page.facts.snapshot || !page.done) return;
    sites_.scheduler().After(Duration{0}, [this, site, fault = FaultOfSitePage(page)] {
      if (!HasWholeBank(site)) return;
      ++checks_;
      if (!fault.empty()) ledger_.Report("I58", absl::StrCat("a page at site ", site, " shows ", fault));
    });
  });
}

void WholenessClients::Send(int site, const char* bucket, CommandWords words, std::function<void(CommandEnd)> done) {
  SendCommands(sites_.scheduler(), DrawNode(site),
               {.bucket = bucket, .commands = {std::move(words)}, .budget = std::chrono::seconds(1)}, std::move(done));
}

void WholenessClients::Start() {
  if (has_stopped_) return;
  const int site = members_[random_.Below(members_.size())];
  if (IsPromised(site)) Write(site);
  if (IsPromised(site) && plan_.has_orders) Transact(site);
  CheckAt(site);
  sites_.scheduler().After(random_.Exponential(plan_.pause), [this] { Start(); });
}

void WholenessClients::Write(int site) {
  const std::string filler(random_.OneIn(3) ? kLargeEntryBytes : 1, '.');
  const auto account = [this] { return absl::StrCat(random_.Below(kSiteAccounts)); };
  Send(site, kJobsBucket, {"EVAL", kTransferScript, "0", account(), account(), filler}, [](const CommandEnd&) {});
  if (random_.OneIn(2))
    return Send(site, kJobsBucket, {"BLMOVE", "waiting", "working", "RIGHT", "LEFT", "0.3"}, [](const CommandEnd&) {});
  Send(site, kWebBucket, {"EVAL", kNumberedPushScript, "1", absl::StrCat("pushes", site), filler},
       [this, site](const CommandEnd& end) {
         if (end.kind != CommandEnd::Kind::kRefused && !end.exclusive) served_alone_.insert(site);
       });
}

// Returns whether readers at `site` are guaranteed never to see half a transaction. The guarantee needs all sites to be
// upgraded, so that they exchange consistent snapshots. It doesn't hold at a site that restarted from old disks, or
// after any site has lost its only copy of the data.
bool WholenessClients::IsPromised(int site) const {
  if (plan_.fate == SiteFate::kOldDisks && site == plan_.fated && ledger_.IsLost(site)) return false;
  for (int other = 0; other < sites_.size(); ++other) {
    if (plan_.copies_max == 1 && ledger_.IsLost(other)) return false;
  }
  return std::ranges::all_of(sites_.at(site).nodes(), [this](const auto& node) {
    return node->running() ? node->node().ring()->state().sites.uses_cuts() : !plan_.begins_old;
  });
}

void WholenessClients::Check(int site, const char* bucket, CommandWords script, std::function<bool()> is_promised) {
  Send(site, bucket, std::move(script), [this, site, is_promised = std::move(is_promised)](const CommandEnd& end) {
    if (!end.exclusive || end.value.kind == RespValue::Kind::kError || !IsPromised(site) || !is_promised()) return;
    ++checks_;
    if (end.value.text.empty()) return;
    const auto time =
        std::chrono::duration_cast<std::chrono::milliseconds>(sites_.scheduler().now().time_since_epoch());
    ledger_.Report("I51", absl::StrCat("at site ", site, " after ", time.count(), " ms ", end.value.text));
  });
}

// Returns whether the accounts at `site` must add up. A removed site's last writes may have reached only one of two
// surviving sites. The survivors pass those writes on as whole transactions only if the bucket's writing site was moved
// by force.
bool WholenessClients::HasWholeBank(int site) const {
  if (!IsPromised(site)) return false;
  if (!ledger_.IsLost(plan_.fated) || plan_.fate == SiteFate::kLost) return true;
  return plan_.nodes.size() == 2 && plan_.fate == SiteFate::kOutcast;
}

std::string WholenessClients::Audit(int site, const std::string& bucket) {
  ++checks_;
  return sites_.Command(site, bucket, {"EVAL_RO", kAuditScript, "0", absl::StrCat(kSiteAccounts)}).text;
}

void WholenessClients::CheckAt(int site) {
  Check(site, kJobsBucket, {"EVAL_RO", kAuditScript, "0", absl::StrCat(kSiteAccounts)},
        [this, site] { return HasWholeBank(site); });
  if (plan_.has_orders) CheckPage(site);
  // In a bucket that all sites write, a third site may relay single records out of order, which leaves gaps in a list.
  // The check for gaps therefore needs exactly two sites.
  if (plan_.nodes.size() > 2 || site > 1) return;
  Check(site, kWebBucket, {"EVAL_RO", kGapScript, "1", absl::StrCat("pushes", 1 - site)},
        [this, site] { return !served_alone_.contains(1 - site); });
}

void WholenessClients::CheckAll() {
  for (const int site : members_) CheckAt(site);
}

}  // namespace henge::sim
