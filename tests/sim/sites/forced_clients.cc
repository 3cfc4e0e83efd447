#include "tests/sim/sites/forced_clients.h"

#include "absl/strings/str_cat.h"

namespace henge::sim {
namespace {

constexpr uint64_t kForcedAccounts = 12;
// A stream entry of this size fills a page (one of the stream's records) by itself.
constexpr size_t kForcedLargeBytes = 4200;
constexpr char kSubmitScript[] = R"(
  redis.call('DECRBY', 'account' .. ARGV[1], 7)
  redis.call('INCRBY', 'account' .. ARGV[2], 7)
  redis.call('INCR', 'submitted')
  redis.call('LPUSH', 'waiting', ARGV[3]))";
constexpr char kBankAuditScript[] = R"(
  local sum = 0
  for i = 0, ARGV[1] - 1 do sum = sum + (redis.call('GET', 'account' .. i) or 0) end
  if sum ~= 0 then return 'the accounts add up to ' .. sum end
  local jobs = redis.call('LLEN', 'waiting') + redis.call('LLEN', 'working')
  if jobs < tonumber(redis.call('GET', 'submitted') or 0) then return 'a job is in no list' end)";
// The script lists keys twice, like a script that searches for two kinds of keys.
constexpr char kListingAuditScript[] = R"(
  if redis.call('GET', 'last') and redis.call('KEYS', 'left:' .. redis.call('GET', 'last'))[1] == nil or
     #redis.call('KEYS', 'left:*') ~= #redis.call('KEYS', 'right:*') then return 'a listing has half an MSET' end)";

}  // namespace

void ForcedClients::Send(int site, CommandWords words, std::function<void(const RespValue&)> done) {
  Scene& scene = sites_.at(site);
  SimNode& node = scene.node(1 + static_cast<int>(random_.Below(static_cast<uint64_t>(scene.size()))));
  const std::string group = words.front() == "XREADGROUP" ? words[2] : "";
  bug_.OnCommand(&words);
  CommandRequest request{.bucket = kForcedBucket, .commands = {std::move(words)}, .budget = std::chrono::seconds(2)};
  SendCommands(sites_.scheduler(), node, std::move(request), [this, group, done = std::move(done)](CommandEnd end) {
    if (end.kind == CommandEnd::Kind::kUnknown && !group.empty()) unsure_groups_.insert(group);
    if (end.kind != CommandEnd::Kind::kAnswered || end.value.kind == RespValue::Kind::kError) return;
    ++acks_;
    if (done) done(end.value);
  });
}

// All sites get their commands in the same millisecond, so that two sites that both act as the bucket's home (its
// writing site) could generate equal stream ids.
void ForcedClients::Start() {
  if (has_stopped_) return;
  for (int site = 0; site < sites_.size(); ++site) {
    Write(site);
    Consume(site);
    if (random_.OneIn(2)) Audit(site, random_.OneIn(3) ? kListingAuditScript : kBankAuditScript);
  }
  sites_.scheduler().After(random_.Exponential(plan_.pause), [this] { Start(); });
}

void ForcedClients::Write(int site) {
  const auto promise = [this, site](const std::string& name) {
    return [this, site, name](const RespValue&) { promised_[name] = site; };
  };
  const std::string entry = absl::StrCat("entry", ++names_);
  Send(site, {"XADD", "orders", "*", entry, std::string(random_.OneIn(8) ? kForcedLargeBytes : 1, '.')},
       promise(entry));
  const std::string job = absl::StrCat("job", ++names_);
  const auto account = [this] { return absl::StrCat(random_.Below(kForcedAccounts)); };
  Send(site, {"EVAL", kSubmitScript, "0", account(), account(), job}, promise(job));
  if (random_.OneIn(2)) Send(site, {"LMOVE", "waiting", "working", "RIGHT", "LEFT"});
  if (random_.OneIn(4)) Send(site, {"MSET", "left:" + job, "1", "right:" + job, "1", "last", job});
}

size_t ForcedClients::NoteDelivered(const std::string& group, const RespValue& reply) {
  if (reply.kind != RespValue::Kind::kArray) return 0;
  const std::vector<RespValue>& entries = reply.elements.at(0).elements.at(1).elements;
  for (const RespValue& entry : entries) delivered_[group].insert(entry.elements.at(1).elements.at(0).text);
  return entries.size();
}

// Reads a few stream entries for each consumer group at `site`. The consumers are slower than the producers, so a
// group's position often lies among entries that another site wrote.
void ForcedClients::Consume(int site) {
  for (const std::string& group : groups_of_site_[site]) {
    if (!random_.OneIn(3)) continue;
    Send(site, {"XGROUP", "CREATE", "orders", group, "0"}, [this, group](const RespValue&) { delivered_[group]; });
    Send(site, {"XREADGROUP", "GROUP", group, "worker", "COUNT", "3", "NOACK", "STREAMS", "orders", ">"},
         [this, group](const RespValue& reply) { NoteDelivered(group, reply); });
  }
}

// Sends many MSETs to `home`, and many key-listing scripts to the other sites. A script can see half an MSET only if
// replicated writes arrive between the listing of the keys and the script's run, so both the MSETs and the scripts must
// be frequent.
void ForcedClients::RaceListings(int home) {
  constexpr int kRaceSteps = 600;
  constexpr int kStepsOfMset = 10;
  for (int step = 0; step < kRaceSteps; ++step) {
    const std::string name = absl::StrCat("race", ++names_);
    if (step % kStepsOfMset == 0) Send(home, {"MSET", "left:" + name, "1", "right:" + name, "1", "last", name});
    for (int site = 0; site < sites_.size(); ++site) {
      if (site != home) Audit(site, kListingAuditScript);
    }
    sites_.Run(random_.Exponential(std::chrono::milliseconds(2)));
  }
}

void ForcedClients::Audit(int site, const char* script) {
  Send(site, {"EVAL_RO", script, "0", absl::StrCat(kForcedAccounts)}, [this, site](const RespValue& reply) {
    ++checks_;
    const auto time = std::chrono::floor<std::chrono::milliseconds>(sites_.scheduler().now().time_since_epoch());
    if (!reply.text.empty())
      ledger_.Report("I51", absl::StrCat("at site ", site, " after ", time.count(), " ms ", reply.text));
  });
}

std::set<std::string> ForcedClients::ItemsAt(int site) {
  std::set<std::string> items;
  for (const char* const list : {"waiting", "working"}) {
    for (const RespValue& job : sites_.Command(site, kForcedBucket, {"LRANGE", list, "0", "-1"}).elements)
      items.insert(job.text);
  }
  for (const RespValue& entry : sites_.Command(site, kForcedBucket, {"XRANGE", "orders", "-", "+"}).elements)
    items.insert(entry.elements.at(1).elements.at(0).text);
  return items;
}

void ForcedClients::NoteLost(int site, const std::vector<int>& survivors) {
  std::erase_if(promised_, [site](const auto& item) { return item.second == site; });
  for (const int survivor : survivors) {
    for (const std::string& item : ItemsAt(survivor)) promised_.emplace(item, survivor);
  }
}

void ForcedClients::Drain(int home) {
  for (const auto& [group, entries] : delivered_) {
    const CommandWords read = {"XREADGROUP", "GROUP", group, "worker", "NOACK", "STREAMS", "orders", ">"};
    RespValue reply;
    do {
      reply = sites_.Command(home, kForcedBucket, read);
    } while (NoteDelivered(group, reply) > 0);
    // A group that only the lost site knew is gone with that site.
    if (unsure_groups_.contains(group) || (reply.text.starts_with("NOGROUP") && plan_.fate == SiteFate::kLost))
      continue;
    for (const auto& [item, site] : promised_) {
      ++checks_;
      if (item.starts_with("entry") && !entries.contains(item))
        ledger_.Report("I55", absl::StrCat("the group ", group, " never gets ", item, " of site ", site));
    }
  }
}

void ForcedClients::Judge(int site) {
  Audit(site, kBankAuditScript);
  Audit(site, kListingAuditScript);
  const std::set<std::string> items = ItemsAt(site);
  for (const auto& [item, origin] : promised_) {
    ++checks_;
    if (!items.contains(item)) ledger_.Report("I55", absl::StrCat("site ", site, " lacks ", item, " of site ", origin));
  }
}

}  // namespace henge::sim
