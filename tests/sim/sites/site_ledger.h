// Records what the clients of all sites were told, and checks what each site must therefore hold in the end (I42, I46).
//
// A plain value, owned by the world. All times are wall times in milliseconds.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/checkers/checkers.h"

namespace henge::sim {

// One write of a client.
struct SiteEffect {
  enum class End : uint8_t { kUnknown, kAcked, kRefused };

  int site = 0;
  End end = End::kUnknown;
  int64_t acked_ms = 0;
};

// Something that is added once and may be removed: a key, a member of a set, an item of a cart, or a job.
struct SiteItem {
  enum class Kind : uint8_t { kValue, kString, kMember, kCartItem, kJob };

  Kind kind = Kind::kValue;
  std::string key;
  std::string name;  // The value or the member.
  uint64_t id = 0;
  SiteEffect added = {};
  std::deque<SiteEffect> removals = {};
};

class SiteLedger {
 public:
  using Count = std::pair<std::string, std::string>;  // A key and, within it, a field or a member.

  // The references that the next three functions return stay valid.
  SiteItem& NewItem(SiteItem::Kind kind, std::string key, int site);
  SiteEffect& NewIncrement(const Count& count, int site) { return counts_[count].emplace_back(SiteEffect{site}); }
  SiteEffect& NewPop(int site) { return pops_.emplace_back(SiteEffect{site}); }
  void NotePopped(const std::string& job, const SiteEffect& pop);

  // Records that `site` is lost. Only the writes that it acknowledged by `recovery_point_ms` must survive.
  void NoteLost(int site, int64_t recovery_point_ms);
  // Records that an operator has forced another site to take over the job queue. From now on two sites may pop the same
  // job, and the new site may lack jobs.
  void NoteForcedHome() { is_home_forced_ = true; }

  bool is_home_forced() const { return is_home_forced_; }
  bool IsLost(int site) const { return lost_.contains(site); }
  bool IsSure(const SiteEffect& effect) const;
  bool MustBePresent(const SiteItem& item) const;
  bool MustBeAbsent(const SiteItem& item) const;

  std::deque<SiteItem>& items() { return items_; }
  std::vector<Count> counts() const;

  // CheckItems() and CheckCount() compare a site's final contents with the replies that the clients got.
  void CheckItems(const std::string& site, const std::set<std::string>& present);
  void CheckCount(const std::string& site, const Count& count, int64_t value);

  void Report(std::string invariant, std::string what) {
    violations_.push_back({std::move(invariant), std::move(what)});
  }
  const Violations& violations() const { return violations_; }

 private:
  std::deque<SiteItem> items_;
  std::map<std::string, SiteItem*> jobs_;
  std::map<Count, std::deque<SiteEffect>> counts_;
  std::deque<SiteEffect> pops_;
  std::map<int, int64_t> lost_;
  bool is_home_forced_ = false;
  Violations violations_;
};

}  // namespace henge::sim
