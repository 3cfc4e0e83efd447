// Simulates the clients of a bucket that only one site (its home) may write, while an operator forces the home to
// another site (I55). The clients write at any site that accepts writes, and record the replies. They also check that
// no site shows half a transaction.
//
// ForcedWorld owns the clients, which run in events of the scheduler.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/sites/site_bugs.h"
#include "tests/sim/sites/site_plan.h"

namespace henge::sim {

inline constexpr char kForcedBucket[] = "forced";

class ForcedClients {
 public:
  // All arguments must outlive the clients.
  ForcedClients(SiteScenes& sites, const SitePlan& plan, PlantedSiteBug& bug, SiteLedger& ledger)
      : sites_(sites), plan_(plan), bug_(bug), ledger_(ledger) {}

  // Starts the clients, which work until Stop() is called.
  void Start();
  void Stop() { has_stopped_ = true; }
  // Creates keys at `home` in quick succession while scripts at the other sites list them. Advances virtual time.
  void RaceListings(int home);
  // Makes the consumers at `site` create `group` and read from it.
  void AddGroup(int site, const std::string& group) { groups_of_site_[site].push_back(group); }
  // Records that `site` is lost for good. From then on, a write of that site must survive only if the sites in
  // `survivors` hold it now.
  void NoteLost(int site, const std::vector<int>& survivors);
  // Makes the groups read all remaining entries at `home`, and checks that none is missed. Advances virtual time.
  void Drain(int home);
  // Checks that `site` has every job and stream entry that must survive. Writes and replication must have ended.
  // Advances virtual time.
  void Judge(int site);

  uint64_t acks() const { return acks_; }
  uint64_t checks() const { return checks_; }

 private:
  // Sends a command to a random node of `site`. `done` runs only if the command succeeds.
  void Send(int site, CommandWords words, std::function<void(const RespValue&)> done = nullptr);
  void Write(int site);
  void Consume(int site);
  // Records the entries of `reply` as delivered to `group`. Returns their number.
  size_t NoteDelivered(const std::string& group, const RespValue& reply);
  void Audit(int site, const char* script);
  // Returns the names of all jobs and entries that the site has.
  std::set<std::string> ItemsAt(int site);

  SiteScenes& sites_;
  const SitePlan& plan_;
  PlantedSiteBug& bug_;
  SiteLedger& ledger_;
  SimRandom random_ = SimRandom(plan_.seed).Split("clients");
  bool has_stopped_ = false;
  uint64_t acks_ = 0;
  uint64_t checks_ = 0;
  uint64_t names_ = 0;
  std::map<std::string, int> promised_;  // Maps each acknowledged job and entry to the site that acknowledged it.
  std::map<int, std::vector<std::string>> groups_of_site_;
  std::map<std::string, std::set<std::string>> delivered_;  // The entries that each group may have received.
  std::set<std::string> unsure_groups_;  // The consumer groups for which the reply to a read was lost.
};

}  // namespace henge::sim
