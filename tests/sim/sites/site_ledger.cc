#include "tests/sim/sites/site_ledger.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace henge::sim {
namespace {

bool IsPossible(const SiteEffect& effect) { return effect.end != SiteEffect::End::kRefused; }

}  // namespace

SiteItem& SiteLedger::NewItem(SiteItem::Kind kind, std::string key, int site) {
  const uint64_t id = items_.size() + 1;
  const std::string name = absl::StrCat("i", id);
  if (key.empty()) key = name;
  SiteItem& item = items_.emplace_back(SiteItem{kind, std::move(key), name, id, {site}});
  if (kind == SiteItem::Kind::kJob) jobs_[name] = &item;
  return item;
}

void SiteLedger::NotePopped(const std::string& job, const SiteEffect& pop) {
  const auto found = jobs_.find(job);
  if (found == jobs_.end()) return Report("I46", absl::StrCat("the job ", job, " was never pushed"));
  std::deque<SiteEffect>& earlier = found->second->removals;
  if (!earlier.empty() && !is_home_forced_) {
    Report("I46", absl::StrCat("the job ", job, " was popped at site ", earlier.front().site, " and at ", pop.site));
  }
  earlier.push_back(pop);
}

void SiteLedger::NoteLost(int site, int64_t recovery_point_ms) {
  int64_t& promised_ms = lost_.try_emplace(site, recovery_point_ms).first->second;
  promised_ms = std::min(promised_ms, recovery_point_ms);
  NoteForcedHome();
}

bool SiteLedger::IsSure(const SiteEffect& effect) const {
  const auto lost = lost_.find(effect.site);
  return effect.end == SiteEffect::End::kAcked && (lost == lost_.end() || effect.acked_ms <= lost->second);
}

bool SiteLedger::MustBePresent(const SiteItem& item) const {
  return IsSure(item.added) && std::ranges::none_of(item.removals, IsPossible);
}

bool SiteLedger::MustBeAbsent(const SiteItem& item) const {
  return !IsPossible(item.added) ||
         std::ranges::any_of(item.removals, [this](const SiteEffect& e) { return IsSure(e); });
}

std::vector<SiteLedger::Count> SiteLedger::counts() const {
  std::vector<Count> names;
  names.reserve(counts_.size());
  for (const auto& [count, increments] : counts_) names.push_back(count);
  return names;
}

void SiteLedger::CheckItems(const std::string& site, const std::set<std::string>& present) {
  // Each pop with an unknown outcome may have taken any one job.
  int64_t blind_pops = std::ranges::count(pops_, SiteEffect::End::kUnknown, &SiteEffect::end);
  for (const SiteItem& item : items_) {
    const std::string what = absl::StrCat(item.name, " of ", item.key, ", from site ", item.added.site, ",");
    if (present.contains(item.name)) {
      if (MustBeAbsent(item)) Report("I42", absl::StrCat(what, " is back at ", site));
    } else if (MustBePresent(item) && (item.kind != SiteItem::Kind::kJob || --blind_pops < 0)) {
      Report("I42", absl::StrCat(what, " is lost at ", site));
    }
  }
}

void SiteLedger::CheckCount(const std::string& site, const Count& count, int64_t value) {
  const std::deque<SiteEffect>& increments = counts_.at(count);
  const int64_t least = std::ranges::count_if(increments, [this](const SiteEffect& e) { return IsSure(e); });
  const int64_t most = std::ranges::count_if(increments, IsPossible);
  if (value >= least && value <= most) return;
  Report("I42", absl::StrCat("the count ", count.first, " ", count.second, " is ", value, " at ", site, ", not ", least,
                             " to ", most));
}

}  // namespace henge::sim
