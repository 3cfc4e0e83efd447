#include "tests/sim/sites/site_clients.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/model/ring/stored_key.h"

namespace henge::sim {
namespace {

using End = SiteEffect::End;

constexpr Duration kSiteRequestTime = std::chrono::seconds(1);
constexpr Duration kReusePauseMax = std::chrono::seconds(3);
constexpr int64_t kLoginMs = 3000;
constexpr Duration kRenewalPause = std::chrono::milliseconds(500);
// A delete must come at least this much later than a write, so that its timestamp is certainly the greater one.
constexpr int64_t kStampsApartMs = 20;
constexpr size_t kSetMembersMax = 150;
constexpr char kCountInPeriod[] = "redis.call('INCR', KEYS[1]) return redis.call('PEXPIRE', KEYS[1], 100, 'NX')";
// The first operation id for writes that the ledger doesn't track as a SiteItem. The ids of tracked writes are lower.
constexpr uint64_t kOtherOperations = uint64_t{1} << 32;

ClientRequest RequestFor(ClientOp op, const char* bucket, std::string key, std::string value = "") {
  return {.op = op, .bucket = bucket, .key = std::move(key), .value = std::move(value), .budget = kSiteRequestTime};
}

}  // namespace

std::set<std::string> ItemsOfCart(const std::vector<std::string>& values) {
  std::set<std::string> items;
  for (const std::string& value : values) {
    const std::vector<std::string> some = absl::StrSplit(value, ' ');
    items.insert(some.begin(), some.end());
  }
  return items;
}

SiteClients::SiteClients(SiteScenes& sites, SiteLedger& ledger, SimRandom random, std::vector<SiteWork> works,
                         Rewrite rewrite)
    : sites_(sites),
      ledger_(ledger),
      random_(std::move(random)),
      works_(std::move(works)),
      rewrite_(std::move(rewrite)) {}

void SiteClients::Start(int site, Duration pause, int64_t since_ms) {
  active_[site] = since_ms;
  Tick(site, pause);
}

void SiteClients::StopAll() {
  active_.clear();
  has_stopped_ = true;
}

void SiteClients::Tick(int site, Duration pause) {
  if (!active_.contains(site)) return;
  Work(site, works_[random_.Below(works_.size())]);
  sites_.scheduler().After(random_.Exponential(pause), [this, site, pause] { Tick(site, pause); });
}

void SiteClients::Work(int site, SiteWork work) {
  switch (work) {
    case SiteWork::kValues:
      return random_.OneIn(2) ? PutValue(site) : DeleteValue(site);
    case SiteWork::kCarts:
      return AddToCart(site);
    case SiteWork::kLastWins:
      return Call(site, RequestFor(random_.OneIn(4) ? ClientOp::kDelete : ClientOp::kPut, kLastBucket, "latest"),
                  nullptr);
    case SiteWork::kStrings:
      return random_.OneIn(2) ? SetString(site) : DeleteString(site);
    case SiteWork::kCounts:
      return Increment(site);
    case SiteWork::kMembers:
      if (removable_[Kind::kMember].empty()) fills_set_ = true;
      if (removable_[Kind::kMember].size() > kSetMembersMax) fills_set_ = false;
      return fills_set_ && random_.OneIn(2) ? AddMembers(site) : RemoveMembers(site);
    case SiteWork::kChurn:
      return Churn(site);
    case SiteWork::kJobs:
      return PushOrPop(site);
    case SiteWork::kLimit:
      return Command(site, kWebBucket, {"EVAL", kCountInPeriod, "1", "limit"}, nullptr);
    case SiteWork::kOwn:
      return WriteOwn(site);
  }
}

// ---- Requests ----

SimNode& SiteClients::DrawNode(int site) {
  Scene& scene = sites_.at(site);
  return scene.node(1 + static_cast<int>(random_.Below(static_cast<uint64_t>(scene.size()))));
}

void SiteClients::Acknowledge(SiteEffect* effect) {
  ++acks_;
  if (effect != nullptr) *effect = {effect->site, End::kAcked, sites_.WallMs()};
}

void SiteClients::Command(int site, const char* bucket, CommandWords words, SiteEffect* effect, CommandDone done) {
  rewrite_(&words);
  CommandRequest request{.bucket = bucket, .commands = {std::move(words)}, .budget = kSiteRequestTime};
  SendCommands(sites_.scheduler(), DrawNode(site), std::move(request),
               [this, effect, done = std::move(done)](const CommandEnd& end) {
                 if (end.kind == CommandEnd::Kind::kUnknown) return;
                 if (end.kind == CommandEnd::Kind::kRefused || end.value.kind == RespValue::Kind::kError) {
                   if (effect != nullptr) effect->end = End::kRefused;
                   return;
                 }
                 Acknowledge(effect);
                 if (done) done(end.value);
               });
}

void SiteClients::Call(int site, ClientRequest request, SiteEffect* effect, CallDone done) {
  if (request.op != ClientOp::kGet && request.op_id.IsNone()) request.op_id = {7, kOtherOperations + ++operations_};
  if (request.op == ClientOp::kPut && request.value.empty()) request.value = absl::StrCat(request.op_id.low);
  SimNode& node = DrawNode(site);
  absl::StatusOr<Pass<ClientRequest>> pass = absl::UnavailableError("it is down");
  if (node.running()) pass = node.node().door().Admit({"simulated", ""}, std::move(request));
  if (!pass.ok() && effect != nullptr) effect->end = End::kRefused;
  if (!pass.ok()) return;
  node.node().Serve(*std::move(pass), [this, effect, done = std::move(done)](ClientReply reply) {
    sites_.scheduler().After(Duration(0), [this, effect, done, reply = std::move(reply)] {
      if (!reply.status.ok() && (effect != nullptr || reply.context.empty())) {
        if (effect != nullptr && reply.outcome == MutationOutcome::kNotApplied) effect->end = End::kRefused;
        return;
      }
      Acknowledge(effect);
      if (done) done(reply);
    });
  });
}

std::vector<SiteItem*> SiteClients::DrawItems(Kind kind, size_t count) {
  std::vector<SiteItem*>& all = removable_[kind];
  std::vector<SiteItem*> drawn;
  while (drawn.size() < count && !all.empty()) {
    // Recent items are preferred, since they may still be in flight to other sites.
    const size_t back = random_.Below(random_.OneIn(3) ? all.size() : std::min<size_t>(all.size(), 4));
    const auto place = all.end() - 1 - static_cast<ptrdiff_t>(back);
    drawn.push_back(*place);
    all.erase(place);
  }
  return drawn;
}

void SiteClients::ReuseKey(int site, const SiteItem& deleted) {
  if (random_.OneIn(2)) return;
  sites_.scheduler().After(random_.Between(kSiteRequestTime, kReusePauseMax), [this, site, &deleted] {
    if (!active_.contains(site)) return;
    if (deleted.kind == Kind::kValue) return PutValue(site, deleted.key);
    SetString(site, deleted.key);
  });
}

// ---- Versioned buckets ----

void SiteClients::PutValue(int site, std::string key) {
  SiteItem& item = ledger_.NewItem(Kind::kValue, std::move(key), site);
  ClientRequest put = RequestFor(ClientOp::kPut, kCartsBucket, item.key, item.name);
  put.op_id = {7, item.id};
  Call(site, std::move(put), &item.added, [this, &item](const ClientReply&) {
    if (random_.Chance(0.7)) removable_[Kind::kValue].push_back(&item);
    acked_(item, item.added);
  });
}

void SiteClients::DeleteValue(int site) {
  // First reads a random earlier key, to detect a new site that serves reads before it has copied all data.
  const SiteItem* const old =
      ledger_.items().empty() ? nullptr : &ledger_.items()[random_.Below(ledger_.items().size())];
  if (old != nullptr && old->kind == Kind::kValue) {
    ClientRequest get = RequestFor(ClientOp::kGet, kCartsBucket, old->key);
    get.consistency.mode = QuorumMode::kStrict;
    Call(site, std::move(get), nullptr,
         [this, site, old](const ClientReply& got) { CheckCopy(site, *old, !got.values.empty()); });
  }
  for (SiteItem* const item : DrawItems(Kind::kValue, 1)) {
    Call(site, RequestFor(ClientOp::kGet, kCartsBucket, item->key), nullptr,
         [this, site, item](const ClientReply& got) {
           if (std::ranges::count(got.values, item->name) == 0) return removable_[Kind::kValue].push_back(item);
           ClientRequest erase = RequestFor(ClientOp::kDelete, kCartsBucket, item->key);
           erase.context = got.context;
           SiteEffect* const removal = &item->removals.emplace_back(SiteEffect{site});
           Call(site, std::move(erase), removal, [this, site, item, removal](const ClientReply&) {
             acked_(*item, *removal);
             ReuseKey(site, *item);
           });
         });
  }
}

void SiteClients::CheckCopy(int site, const SiteItem& item, bool is_there) {
  const auto active = active_.find(site);
  if (is_there || ledger_.IsLost(site) || active == active_.end() || !ledger_.MustBePresent(item) ||
      item.added.acked_ms >= active->second)
    return;
  ledger_.Report("S21", absl::StrCat("the new site ", site, " serves its copy without ", item.key));
}

void SiteClients::WriteOwn(int site) {
  const RingPtr ring = sites_.RingOf(site);
  const Bucket* const web = ring == nullptr ? nullptr : ring->state().FindBucket(kWebBucket);
  if (web == nullptr) return;
  const std::string key =
      std::string(PartitionTag(StoredKey(*web, "hits").partition)) + absl::StrCat("own", random_.Below(50));
  Call(site, RequestFor(ClientOp::kGet, kOwnBucket, key), nullptr, [this, site, key](const ClientReply& got) {
    ClientRequest write = RequestFor(got.values.empty() ? ClientOp::kPut : ClientOp::kDelete, kOwnBucket, key);
    write.context = got.context;
    Call(site, std::move(write), nullptr);
  });
}

void SiteClients::AddToCart(int site) {
  Call(site, RequestFor(ClientOp::kGet, kCartsBucket, "cart"), nullptr, [this, site](const ClientReply& got) {
    SiteItem& item = ledger_.NewItem(Kind::kCartItem, "cart", site);
    std::set<std::string> items = ItemsOfCart(got.values);
    items.insert(item.name);
    ClientRequest put = RequestFor(ClientOp::kPut, kCartsBucket, "cart", absl::StrJoin(items, " "));
    put.context = got.context;
    Call(site, std::move(put), &item.added);
  });
}

// ---- Typed buckets ----

void SiteClients::SetString(int site, std::string key) {
  SiteItem& item = ledger_.NewItem(Kind::kString, std::move(key), site);
  Command(site, kWebBucket, {"SET", item.key, item.name}, &item.added, [this, &item](const RespValue&) {
    if (random_.Chance(0.7)) removable_[Kind::kString].push_back(&item);
    acked_(item, item.added);
  });
}

// Deletes a string at `site`. The delete must work even if the key has not reached that site yet (S29).
void SiteClients::DeleteString(int site) {
  for (SiteItem* const item : DrawItems(Kind::kString, 1)) {
    const int64_t stamped_ms = item->added.acked_ms + sites_.AheadMs(item->added.site);
    if (sites_.WallMs() + sites_.AheadMs(site) < stamped_ms + kStampsApartMs)
      return removable_[Kind::kString].push_back(item);
    Command(site, kWebBucket, {"DEL", item->key}, &item->removals.emplace_back(SiteEffect{site}),
            [this, site, item](const RespValue&) { ReuseKey(site, *item); });
  }
}

void SiteClients::Increment(int site) {
  constexpr uint64_t kPlayers = 70;
  const uint64_t kind = random_.Below(3);
  const std::string part = kind == 0 ? "" : absl::StrCat("p", random_.Below(kind == 1 ? 3 : kPlayers));
  const CommandWords words = kind == 0   ? CommandWords{"INCR", "hits"}
                             : kind == 1 ? CommandWords{"HINCRBY", "stock", part, "1"}
                                         : CommandWords{"ZINCRBY", "board", "1", part};
  Command(site, kWebBucket, words, &ledger_.NewIncrement({words[1], part}, site));
}

void SiteClients::AddMembers(int site) {
  std::vector<SiteItem*> items;
  CommandWords words = {"SADD", "set"};
  for (uint64_t left = random_.Between(1, 40); left > 0; --left) {
    words.push_back(items.emplace_back(&ledger_.NewItem(Kind::kMember, "set", site))->name);
  }
  Command(site, kWebBucket, std::move(words), nullptr, [this, items](const RespValue&) {
    for (SiteItem* const item : items) {
      Acknowledge(&item->added);
      removable_[Kind::kMember].push_back(item);
    }
  });
}

// Removes members of the set. A removal has an effect only if the member has already reached this site.
void SiteClients::RemoveMembers(int site) {
  for (SiteItem* const item : DrawItems(Kind::kMember, fills_set_ ? 1 : 12)) {
    SiteEffect* const removal = &item->removals.emplace_back(SiteEffect{site});
    Command(site, kWebBucket, {"SREM", "set", item->name}, removal, [this, item, removal](const RespValue& removed) {
      if (removed.integer == 1) return;
      // An earlier attempt of the same command, whose reply was lost, may have removed the member.
      removal->end = End::kUnknown;
      removable_[Kind::kMember].push_back(item);
    });
  }
}

void SiteClients::Churn(int site) {
  const std::string word = absl::StrCat(random_.Below(100));
  CommandWords many = {"HSET", "churn"};
  for (int i = 0; i < 40; ++i) many.insert(many.end(), {absl::StrCat("f", random_.Below(200)), word});
  const std::vector<CommandWords> choices = {many,
                                             {"HDEL", "churn", "f" + word},
                                             {"HLEN", "churn"},
                                             {"DEL", "churn"},
                                             {"SET", "churn", word},
                                             {"PEXPIRE", "churn", "700"},
                                             {"RPUSH", "log", word},
                                             {"LTRIM", "log", "-50", "-1"},
                                             {"GET", "login"}};
  Command(site, kWebBucket, choices[random_.Below(choices.size())], nullptr);
}

void SiteClients::PushOrPop(int site) {
  if (random_.Chance(0.55)) {
    SiteItem& job = ledger_.NewItem(Kind::kJob, "queue", site);
    return Command(site, kJobsBucket, {"RPUSH", "queue", job.name}, &job.added);
  }
  SiteEffect& pop = ledger_.NewPop(site);
  Command(site, kJobsBucket, {"LPOP", "queue"}, &pop, [this, &pop](const RespValue& job) {
    if (job.kind == RespValue::Kind::kBulk) ledger_.NotePopped(job.text, pop);
  });
}

// ---- The login: a key that stays alive only while its TTL is renewed ----

void SiteClients::KeepLogin(int site) {
  login_site_ = renewal_.site = site;
  const int64_t sent_ms = sites_.WallMs();
  CommandRequest login{.bucket = kWebBucket,
                       .commands = {{"SET", "login", "yes", "PX", absl::StrCat(kLoginMs)}},
                       .budget = kSiteRequestTime};
  SendCommands(sites_.scheduler(), DrawNode(site), std::move(login), [this, sent_ms](const CommandEnd& end) {
    if (end.exclusive && end.value.text == "OK") renewal_ = {login_site_, End::kAcked, sent_ms};
  });
  sites_.scheduler().After(kRenewalPause, [this] { Renew(); });
}

// Renews the TTL of the key "login". Sets renewal_.acked_ms to the time at which the last acknowledged renewal was
// sent.
void SiteClients::Renew() {
  const int64_t sent_ms = sites_.WallMs();
  const int64_t longest_ms = std::chrono::duration_cast<std::chrono::milliseconds>(kSiteRequestTime).count();
  if (!ledger_.IsSure(renewal_) || sent_ms + longest_ms >= renewal_.acked_ms + kLoginMs) login_in_doubt_ = true;
  if (login_in_doubt_) return;
  const bool is_last = has_stopped_;
  login_in_doubt_ = is_last;
  CommandRequest renewal{.bucket = kWebBucket,
                         .commands = {{"PEXPIRE", "login", absl::StrCat(is_last ? 1000 * kLoginMs : kLoginMs)}},
                         .budget = kSiteRequestTime};
  SendCommands(sites_.scheduler(), DrawNode(login_site_), std::move(renewal), [=, this](const CommandEnd& end) {
    if (end.kind != CommandEnd::Kind::kAnswered || end.value.kind == RespValue::Kind::kError) return;
    // The reply is from an owner without a majority, which may lack the key or fail to replicate the renewal.
    if (!end.exclusive) renewal_.end = End::kUnknown;
    if (!ledger_.IsSure(renewal_) || ledger_.IsLost(login_site_)) return;
    if (end.value.integer != 1) return ledger_.Report("S28", "the login has ended, although it was renewed in time");
    renewal_.acked_ms = std::max(renewal_.acked_ms, sent_ms);
    if (is_last) login_in_doubt_ = false;
  });
  for (const auto& [site, since_ms] : active_) Command(site, kWebBucket, {"GET", "login"}, nullptr);
  if (!is_last) sites_.scheduler().After(kRenewalPause, [this] { Renew(); });
}

}  // namespace henge::sim
