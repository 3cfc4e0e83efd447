#include "core/model/ring/site_map.h"

#include <algorithm>
#include <tuple>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/hash.h"

namespace henge {
namespace {

template <class List, class Id>
auto* FindInMap(List& list, Id id) {
  const auto at = std::ranges::lower_bound(list, id, {}, [](const auto& entry) { return entry.id; });
  return at != list.end() && at->id == id ? &*at : nullptr;
}

void JoinEntry(const Site& theirs, Site* ours) {
  ours->phase = std::max(ours->phase, theirs.phase);
  ours->behind = ours->behind || theirs.behind;
  ours->losses = std::max(ours->losses, theirs.losses);
  ours->cold_start_ms = std::max(ours->cold_start_ms, theirs.cold_start_ms);
  ours->addresses = std::max(ours->addresses, theirs.addresses);
}

void JoinEntry(const Share& theirs, Share* ours) {
  ours->dropped = ours->dropped || theirs.dropped;
  ours->defaults = std::max(ours->defaults, theirs.defaults);
  ours->home = std::max(ours->home, theirs.home);
}

template <class Entry>
void JoinEntries(const std::vector<Entry>& theirs, std::vector<Entry>* ours) {
  for (const Entry& entry : theirs) {
    const auto at = std::ranges::lower_bound(*ours, entry.id, {}, &Entry::id);
    if (at != ours->end() && at->id == entry.id) {
      JoinEntry(entry, &*at);
    } else {
      ours->insert(at, entry);
    }
  }
}

}  // namespace

const Site* SiteMap::Find(SiteId id) const { return FindInMap(sites, id); }
Site* SiteMap::Find(SiteId id) { return FindInMap(sites, id); }
const Share* SiteMap::Find(ShareId id) const { return FindInMap(shares, id); }
Share* SiteMap::Find(ShareId id) { return FindInMap(shares, id); }

const Site* SiteMap::FindByName(std::string_view name) const {
  const auto at =
      std::ranges::find_if(sites, [name](const Site& site) { return !site.is_removed() && site.name == name; });
  return at == sites.end() ? nullptr : &*at;
}

const Site* SiteMap::First() const {
  const Site* first = nullptr;
  for (const Site& site : sites) {
    if (!site.is_removed() && (first == nullptr || site.generation < first->generation)) first = &site;
  }
  return first;
}

std::string SiteMap::NameOf(SiteId id) const {
  const Site* const site = Find(id);
  return site != nullptr ? site->name : absl::StrCat("site ", absl::Hex(id.value()));
}

uint32_t SiteMap::generation() const {
  uint32_t newest = 0;
  for (const Site& site : sites) newest = std::max(newest, site.generation);
  return newest;
}

ShareHome SiteMap::HomeOf(const Share& share) const {
  const auto is_there = [this](SiteId id) { return Find(id) != nullptr && !Find(id)->is_removed(); };
  ShareHome home = share.home.value;
  if (!is_there(home.next)) home.next = SiteId();
  if (is_there(home.site) || First() == nullptr) return home;
  return {.site = home.next != SiteId() ? home.next : First()->id, .next = SiteId(), .only_writer = home.only_writer};
}

void SiteMap::Join(const SiteMap& other) {
  JoinEntries(other.sites, &sites);
  JoinEntries(other.shares, &shares);
}

uint64_t SiteMap::Digest() const {
  std::string bytes;
  ByteWriter out(&bytes);
  Write(&out);
  return Hash64(bytes);
}

bool SiteState::IsPaused(SiteId site) const { return std::ranges::count(paused, site) > 0; }

std::vector<const Site*> SiteState::Others() const {
  std::vector<const Site*> others;
  for (const Site& site : map.sites) {
    if (site.id != self && !site.is_removed()) others.push_back(&site);
  }
  return others;
}

void SiteState::NoteLoss() {
  if (is_site()) ++map.Find(self)->losses;
}

void SiteState::NoteColdStart(uint64_t now_ms) {
  if (is_site()) map.Find(self)->cold_start_ms = std::max(own().cold_start_ms + 1, now_ms);
}

// Only this site raises its own `cold_start_ms`, so a later value in another site's map means that this site was
// restored from old disks. After the merge, the other sites would see no new value and so miss this site's latest
// start. That start is therefore recorded again.
void SiteState::JoinMap(const SiteMap& other) {
  HENGE_CHECK(map.Find(self) != nullptr);
  const uint64_t noted_ms = own().cold_start_ms;
  map.Join(other);
  if (own().cold_start_ms > noted_ms) NoteColdStart(/*now_ms=*/0);
}

uint32_t SiteState::OwnNumber() const {
  HENGE_CHECK(map.Find(self) != nullptr);
  const auto is_older = [place = std::pair(own().generation, self)](const Site& site) {
    return std::pair(site.generation, site.id) < place;
  };
  return static_cast<uint32_t>(std::ranges::count_if(map.sites, is_older));
}

bool IsSiteName(std::string_view name) {
  const auto fits = [](char c) { return absl::ascii_islower(c) || absl::ascii_isdigit(c) || c == '-'; };
  return !name.empty() && name.size() <= kSiteNameBytesMax && absl::ascii_islower(name.front()) && name.back() != '-' &&
         std::ranges::all_of(name, fits);
}

}  // namespace henge
