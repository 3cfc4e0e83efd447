#include "tests/sim/sites/site_watch.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/model/ring/stored_key.h"

namespace henge::sim {
namespace {

constexpr Duration kWatchPause = std::chrono::milliseconds(200);
constexpr Duration kSiteWaitTime = std::chrono::seconds(5);

const char* BucketOf(const SiteItem& item) { return item.kind == SiteItem::Kind::kValue ? kCartsBucket : kWebBucket; }

}  // namespace

SiteWatch::SiteWatch(SiteScenes& sites, SiteLedger& ledger, const SiteNemesis& nemesis, const std::vector<int>& members,
                     SimRandom random)
    : sites_(sites), ledger_(ledger), nemesis_(nemesis), members_(members), random_(std::move(random)) {}

SimNode* SiteWatch::DrawNode(int site) {
  Scene& scene = sites_.at(site);
  SimNode& node = scene.node(1 + static_cast<int>(random_.Below(static_cast<uint64_t>(scene.size()))));
  return node.running() ? &node : nullptr;
}

void SiteWatch::Start() {
  if (has_stopped_) return;
  for (const int site : members_) {
    SimNode* const node = DrawNode(site);
    if (node != nullptr)
      node->node().LookAtSites([this, site](const SiteReport& report) { CheckReport(site, report); });
  }
  sites_.scheduler().After(kWatchPause, [this] { Start(); });
}

bool SiteWatch::Has(int site, Write write) {
  const SiteItem& item = *write.item;
  const bool is_removal = write.effect != &item.added;
  const RingPtr ring = sites_.RingOf(site);
  const Bucket* const bucket = ring == nullptr ? nullptr : ring->state().FindBucket(BucketOf(item));
  if (bucket == nullptr || ledger_.IsLost(site) || ledger_.IsLost(write.effect->site)) return true;
  // An item that someone tried to remove may already be erased.
  if (!is_removal && !item.removals.empty()) return true;
  ++checks_;
  Scene& scene = sites_.at(site);
  const std::string key = bucket->typed ? StoredKey(*bucket, item.key).key : item.key;
  size_t copies = 0;
  for (int node = 1; node <= scene.size(); ++node) {
    const VersionVector held = scene.monitor().DurableAt(node, key);
    copies += (is_removal ? scene.monitor().TombstonesCovered(key, held).empty() : held.empty()) ? 0 : 1;
  }
  // A site that has joined after the key's tombstone was erased never gets that tombstone.
  if (is_removal && copies == 0 && !sites_.at(write.effect->site).monitor().ReapedOf(key).empty()) return true;
  return copies > (nemesis_.HasMovedOrLostCopies(site) ? 0 : ring->state().owners.front().size() / 2);
}

void SiteWatch::CheckReport(int site, const SiteReport& report) {
  if (report.journal_bytes > report.journal_bytes_max) {
    ledger_.Report("I44", absl::StrCat("a journal at site ", site, " has ", report.journal_bytes, " bytes"));
  }
  // A recovery point is the time up to which a site has another site's writes. It says nothing about a bucket that is
  // not shared yet.
  if (!sites_.Serves(site, kCartsBucket) || !sites_.Serves(site, kWebBucket)) return;
  for (const int origin : members_) {
    const RingPtr ring = sites_.RingOf(origin);
    if (ring == nullptr || origin == site) continue;
    const auto status = std::ranges::find(report.sites, ring->state().sites.self.value(), &SiteStatus::id);
    if (status == report.sites.end()) continue;
    const std::vector<Write>& writes = acked_[origin];
    const int64_t point_ms = status->recovery_point_ms - sites_.AheadMs(origin);
    size_t& next = checked_[{origin, site}];
    for (; next < writes.size() && writes[next].effect->acked_ms <= point_ms; ++next) {
      if (Has(site, writes[next])) continue;
      ledger_.Report(
          "I43", absl::StrCat("site ", site, " lacks a write of ", writes[next].item->key, " at site ", origin,
                              ", from ", point_ms - writes[next].effect->acked_ms, " ms before its recovery point"));
    }
  }
}

void SiteWatch::NoteAck(const SiteItem& item, const SiteEffect& effect) {
  const int origin = effect.site;
  const Write write = acked_[origin].emplace_back(Write{&item, &effect});
  SimNode* const node = random_.OneIn(3) ? DrawNode(origin) : nullptr;
  if (node == nullptr || !sites_.Serves(origin, BucketOf(item))) return;
  const MonotonicTime now = node->node().shard(0).now();
  const auto wanted = static_cast<uint32_t>(random_.Between(1, std::max<size_t>(members_.size() - 1, 1)));
  node->node().WaitForSites({wanted, now, now + kSiteWaitTime}, [this, write, origin](uint32_t reached) {
    uint32_t having = 0;
    for (int site = 0; site < sites_.size(); ++site) having += site != origin && Has(site, write) ? 1 : 0;
    if (having >= reached) return;
    ledger_.Report("I43", absl::StrCat("a wait for ", write.item->key, " ends with ", reached, " sites, and ", having,
                                       " have it"));
  });
}

}  // namespace henge::sim
