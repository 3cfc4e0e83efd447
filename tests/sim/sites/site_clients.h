// Simulates the clients of a world with several sites. They write all kinds of shared data, and record the results in
// the ledger.
//
// The world owns the clients, and outlives their scheduler events.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "tests/sim/sites/site_ledger.h"
#include "tests/sim/sites/site_scenes.h"

namespace henge::sim {

// The buckets of a run. All are shared except kOwnBucket, of which each site has its own.
inline constexpr char kCartsBucket[] = "carts";
inline constexpr char kLastBucket[] = "last";
inline constexpr char kWebBucket[] = "web";
inline constexpr char kJobsBucket[] = "jobs";
inline constexpr char kOwnBucket[] = "default";
inline constexpr std::array<const char*, 4> kSharedBuckets = {kCartsBucket, kLastBucket, kWebBucket, kJobsBucket};

enum class SiteWork : uint8_t {
  kValues,    // Versioned keys, each put once, and perhaps deleted and put again.
  kCarts,     // One versioned key that all clients read, modify and write.
  kLastWins,  // One key in a last-writer-wins bucket.
  kStrings,   // Typed keys, each set once, and perhaps deleted and set again.
  kCounts,    // Increments of a string, a hash, and a sorted set that spans several records.
  kMembers,   // Members of a set that grows to several records and shrinks again.
  kChurn,     // Keys that are deleted, expire and change their type. Only their equality across sites is checked.
  kLimit,     // A rate limit: a counter that restarts ten times a second.
  kJobs,
  kOwn,  // Keys of the unshared bucket, so that local erasure of tombstones runs beside the erasure across sites.
};
inline constexpr int kSiteWorks = 10;

class SiteClients {
 public:
  // A hook by which a planted bug may change each command before it is sent.
  using Rewrite = std::function<void(CommandWords*)>;

  SiteClients(SiteScenes& sites, SiteLedger& ledger, SimRandom random, std::vector<SiteWork> works, Rewrite rewrite);

  // Starts sending requests to `site`, with a mean interval of `pause`. Reads at that site must show all writes that
  // any site acknowledged before `since_ms`.
  void Start(int site, Duration pause, int64_t since_ms);
  void Stop(int site) { active_.erase(site); }
  // Makes `site` keep the login key alive by renewals, while all sites read it.
  void KeepLogin(int site);
  // Stops all clients, and gives the key "login" a long TTL, since nobody renews it any more.
  void StopAll();
  // A callback for each acknowledged single-key write that adds an item, or that removes an item from a versioned
  // bucket.
  using Acked = std::function<void(const SiteItem&, const SiteEffect&)>;
  void OnAck(Acked acked) { acked_ = std::move(acked); }

  // Returns whether the key "login" must still exist, because each renewal of its TTL was acknowledged in time.
  bool login_lives() const { return login_site_ >= 0 && ledger_.IsSure(renewal_) && !login_in_doubt_; }
  uint64_t acks() const { return acks_; }

 private:
  using Kind = SiteItem::Kind;
  using CommandDone = std::function<void(const RespValue&)>;
  using CallDone = std::function<void(const ClientReply&)>;

  void Tick(int site, Duration pause);
  void Work(int site, SiteWork work);
  SimNode& DrawNode(int site);
  // Command() and Call() send a request and record its outcome in `effect`, which may be null. `done` runs only after
  // an ack.
  void Command(int site, const char* bucket, CommandWords words, SiteEffect* effect, CommandDone done = {});
  void Call(int site, ClientRequest request, SiteEffect* effect, CallDone done = {});
  void Acknowledge(SiteEffect* effect);
  // Takes up to `count` random items that were acknowledged and are still available for removal.
  std::vector<SiteItem*> DrawItems(Kind kind, size_t count);

  // Sometimes writes a new item to the key of `deleted`, at about the time when the sites erase that key's tombstone.
  void ReuseKey(int site, const SiteItem& deleted);
  // PutValue() and SetString() use a new key if `key` is empty.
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
  std::map<int, int64_t> active_;  // Maps each site with running clients to the `since_ms` given to Start().
  std::map<Kind, std::vector<SiteItem*>> removable_;
  uint64_t acks_ = 0;
  uint64_t operations_ = 0;
  bool fills_set_ = true;
  int login_site_ = -1;
  SiteEffect renewal_;
  bool login_in_doubt_ = false;
  bool has_stopped_ = false;
};

// Returns the items in the sibling values of a cart.
std::set<std::string> ItemsOfCart(const std::vector<std::string>& values);

}  // namespace henge::sim
