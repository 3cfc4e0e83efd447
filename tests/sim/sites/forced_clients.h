// The clients of a bucket with one writer whose home is forced, and what they were told (I55). They write wherever a
// site takes their writes, and check at each site that transactions are whole.
//
// Owned by the world of the forced home; all their work runs as events of the scheduler.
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
  // All references outlive the clients.
  ForcedClients(SiteScenes& sites, const SitePlan& plan, PlantedSiteBug& bug, SiteLedger& ledger)
      : sites_(sites), plan_(plan), bug_(bug), ledger_(ledger) {}

  // Works until Stop is called.
  void Start();
  void Stop() { has_stopped_ = true; }
  // Creates keys at `home` in quick succession while scripts at the other sites list them. It lets virtual time pass.
  void RaceListings(int home);
  // Lets the site's consumers read a group that they have to create first.
  void AddGroup(int site, const std::string& group) { groups_of_site_[site].push_back(group); }
  // The site is lost for good. Of its writes, only those are promised that `survivors` hold now.
  void NoteLost(int site, const std::vector<int>& survivors);
  // Lets the groups read all that is left at `home`. It lets virtual time pass, as does the next one.
  void Drain(int home);
  // Checks that the site, which is at rest, has all that was promised.
  void Judge(int site);

  uint64_t acks() const { return acks_; }
  uint64_t checks() const { return checks_; }

 private:
  // `done` runs if the command has succeeded.
  void Send(int site, CommandWords words, std::function<void(const RespValue&)> done = nullptr);
  void Write(int site);
  void Consume(int site);
  // Returns the number of entries.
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
  std::map<std::string, int> promised_;  // each job and entry, with the site that has acknowledged it
  std::map<int, std::vector<std::string>> groups_of_site_;
  std::map<std::string, std::set<std::string>> delivered_;  // the entries that each group may have got
  std::set<std::string> unsure_groups_;                     // the reply of one of their reads is lost
};

}  // namespace henge::sim
