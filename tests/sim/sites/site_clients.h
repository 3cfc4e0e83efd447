// The clients of a world with several sites. They write all kinds of shared data, and tell the ledger.
//
// Owned by the world, which outlives its events.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "tests/sim/sites/site_ledger.h"
#include "tests/sim/sites/site_scenes.h"

namespace henge::sim {

// The buckets. Each site has its own of the last one.
inline constexpr char kCartsBucket[] = "carts";
inline constexpr char kLastBucket[] = "last";
inline constexpr char kWebBucket[] = "web";
inline constexpr char kJobsBucket[] = "jobs";
inline constexpr char kOwnBucket[] = "default";
inline constexpr std::array<const char*, 4> kSharedBuckets = {kCartsBucket, kLastBucket, kWebBucket, kJobsBucket};

enum class SiteWork : uint8_t {
  kValues,    // versioned keys, each put once, and perhaps deleted and put again
  kCarts,     // one versioned key that all read, change and write
  kLastWins,  // one key with the last writer's value
  kStrings,   // typed keys, likewise
  kCounts,    // of a string, a hash and a sorted set with pages
  kMembers,   // of a set that grows by pages and shrinks again
  kChurn,     // keys that are deleted, expire and change their type. Only their equality is judged
  kLimit,     // a count that begins again ten times a second
  kJobs,
  kOwn,  // of the local bucket, so that local rounds run beside the joint ones
};
inline constexpr int kSiteWorks = 10;

class SiteClients {
 public:
  // A planted bug may change each command.
  using Rewrite = std::function<void(CommandWords*)>;

  SiteClients(SiteScenes& sites, SiteLedger& ledger, SimRandom random, std::vector<SiteWork> works, Rewrite rewrite);

  // The site gets a request about every `pause`. Its copies must show all that was acknowledged before `since_ms`.
  void Start(int site, Duration pause, int64_t since_ms);
  void Stop(int site) { active_.erase(site); }
  // One site keeps a key alive, which the others read.
  void KeepLogin(int site);
  // Ends them all, and gives the login a long life.
  void StopAll();
  // Gets the acknowledged writes of single keys: those that add an item, and those that remove a versioned one.
  using Acked = std::function<void(const SiteItem&, const SiteEffect&)>;
  void OnAck(Acked acked) { acked_ = std::move(acked); }

  // Whether each renewal of the login was acknowledged in time.
  bool login_lives() const { return login_site_ >= 0 && ledger_.IsSure(renewal_) && !login_in_doubt_; }
  uint64_t acks() const { return acks_; }

 private:
  using Kind = SiteItem::Kind;
  using CommandDone = std::function<void(const RespValue&)>;
  using CallDone = std::function<void(const ClientReply&)>;

  void Tick(int site, Duration pause);
  void Work(int site, SiteWork work);
  SimNode& DrawNode(int site);
  // `done` runs only after an ack. `effect` may be null.
  void Command(int site, const char* bucket, CommandWords words, SiteEffect* effect, CommandDone done = {});
  void Call(int site, ClientRequest request, SiteEffect* effect, CallDone done = {});
  void Acknowledge(SiteEffect* effect);
  // A few that were acknowledged, and that nobody has tried to remove.
  std::vector<SiteItem*> DrawItems(Kind kind, size_t count);

  // Some deleted keys get a new item, at about the time at which the sites erase them.
  void ReuseKey(int site, const SiteItem& deleted);
  // Without a key, these two take a new one.
  void PutValue(int site, std::string key = "");
  void SetString(int site, std::string key = "");
  void DeleteValue(int site);
  void CheckCopy(int site, const SiteItem& item, bool is_there);
  void AddToCart(int site);
  void DeleteString(int site);
  void Increment(int site);
  void AddMembers(int site);
  void RemoveMembers(int site);
  void Churn(int site);
  void PushOrPop(int site);
  void WriteOwn(int site);
  void Renew();

  SiteScenes& sites_;
  SiteLedger& ledger_;
  SimRandom random_;
  const std::vector<SiteWork> works_;
  const Rewrite rewrite_;
  Acked acked_ = [](const SiteItem&, const SiteEffect&) {};
  std::map<int, int64_t> active_;  // with `since_ms`
  std::map<Kind, std::vector<SiteItem*>> removable_;
  uint64_t acks_ = 0;
  uint64_t operations_ = 0;
  bool fills_set_ = true;
  int login_site_ = -1;
  SiteEffect renewal_;
  bool login_in_doubt_ = false;
  bool has_stopped_ = false;
};

// The items in the values of a cart.
std::set<std::string> ItemsOfCart(const std::vector<std::string>& values);

}  // namespace henge::sim
