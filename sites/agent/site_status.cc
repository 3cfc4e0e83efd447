#include "sites/agent/site_status.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace henge {
namespace {

constexpr Duration kReportTime = std::chrono::seconds(1);
constexpr size_t kCountedBucketsMax = 256;

const char* StateOfSite(const Site& site) {
  if (site.is_removed()) return "removed";
  if (site.behind) return "behind";
  return site.phase == SitePhase::kJoining ? "joining" : site.phase == SitePhase::kMember ? "member" : "leaving";
}

void DescribeLink(const AgentCore& core, const Link& link, const FeedReport& feed, SiteStatus* status) {
  status->connected = feed.connected;
  status->link_error = link.view.is_up ? feed.failure : link.error;
  status->same_map = link.view.same_map;
  status->silent_ms =
      static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(core.now() - link.heard_at).count());
  status->round_trip_us =
      static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::microseconds>(link.view.round_trip).count());
  status->clock_offset_ms = link.clock_offset_ms;
  status->recovery_point_ms = feed.recovery_point_ms;
  status->shipped_until_ms = feed.shipped_until_ms;
  status->lag_ms = feed.lag_ms;
  status->journal_entries = feed.entries;
  status->marked_segments = feed.marked_segments;
  status->shipped_records = feed.shipped_records;
  status->shipped_bytes = feed.shipped_bytes;
  status->walked_records = feed.walked_records;
  status->check_shipped = feed.check_shipped;
}

// Returns why `site` holds up the collection of tombstones in shared buckets, which needs all sites. Returns an empty
// string if it doesn't.
std::string HindranceOf(const SiteStatus& site) {
  if (site.state == "behind") return absl::StrCat(site.name, " has started from old disks, and has to be removed");
  if (site.state == "removed" || site.is_self) return "";
  if (site.state == "joining") return absl::StrCat(site.name, " has not finished joining");
  if (site.paused) return absl::StrCat("the link to ", site.name, " is paused");
  return site.connected ? "" : absl::StrCat(site.name, " is away");
}

void DescribeSites(const AgentCore& core, const SiteState& sites, MemberBacklog* sum, SiteReport* report) {
  std::vector<const Site*> oldest_first;
  oldest_first.reserve(sites.map.sites.size());
  for (const Site& site : sites.map.sites) oldest_first.push_back(&site);
  std::ranges::stable_sort(oldest_first, {}, &Site::generation);
  for (const Site* const site : oldest_first) {
    SiteStatus& status = report->sites.emplace_back(SiteStatus{.name = site->name,
                                                               .id = site->id.value(),
                                                               .addresses = site->addresses.value,
                                                               .state = StateOfSite(*site),
                                                               .is_self = site->id == sites.self,
                                                               .is_first = site == sites.map.First(),
                                                               .paused = sites.IsPaused(site->id)});
    const auto link = core.links_to.find(site->id);
    if (link != core.links_to.end()) DescribeLink(core, link->second, sum->Of(site->id), &status);
    if (link != core.links_to.end() && !link->second.view.hindrance.empty())
      report->reaping_waits_for = absl::StrCat("at ", site->name, ", ", link->second.view.hindrance);
    if (std::string why = HindranceOf(status); !why.empty()) report->reaping_waits_for = std::move(why);
  }
}

Task<void> DescribeBuckets(AgentCore* core, const ClusterState* state, bool counts, SiteReport* report) {
  const SiteMap& map = state->sites.map;
  std::vector<Completion<absl::StatusOr<RecordCount>>> asked;
  for (const Bucket& bucket : state->buckets) {
    if (!bucket.shared()) continue;
    const ShareHome home = map.HomeOf(*map.Find(bucket.share));
    report->buckets.push_back({.name = bucket.name,
                               .writers = home.only_writer ? ShareWriters::kHome : ShareWriters::kAll,
                               .home = map.NameOf(home.site),
                               .next_home = home.next == SiteId() ? "" : map.NameOf(home.next),
                               .loading = bucket.role == SiteRole::kLoading});
    if (counts && asked.size() < kCountedBucketsMax) asked.push_back(core->Count(bucket.id));
  }
  const std::vector<absl::StatusOr<RecordCount>> counted = co_await AgentCore::AwaitAll(std::move(asked));
  for (size_t i = 0; i < counted.size(); ++i) {
    if (!counted[i].ok()) continue;
    report->buckets[i].keys = counted[i]->keys;
    report->buckets[i].dead_records = counted[i]->records - std::min(counted[i]->records, counted[i]->keys);
  }
}

}  // namespace

Task<SiteReport> ReportOnSites(AgentCore* core, bool asks_members) {
  const RingPtr ring = core->ring();
  const SiteState& sites = ring->state().sites;
  SiteReport report{.removed_as = sites.former_name, .now_ms = core->WallMs()};
  if (!sites.is_site()) co_return report;
  report.self = sites.own().name;
  std::vector<MemberId> members;
  for (const MemberId member : asks_members ? core->Members() : std::vector(1, core->self)) {
    core->is_alive(member) ? members.push_back(member) : report.silent_members.push_back(ring->state().NameOf(member));
  }
  Task<std::vector<AnswerTo<ReportCall>>> asking = core->AskMembers(members, ReportCall(), kReportTime);
  const std::vector<AnswerTo<ReportCall>> parts = co_await asking;
  MemberBacklog sum;
  for (size_t i = 0; i < members.size(); ++i) {
    if (!parts[i].ok()) {
      report.silent_members.push_back(ring->state().NameOf(members[i]));
      continue;
    }
    report.journal_bytes = std::max(report.journal_bytes, parts[i]->journal_bytes);
    report.journal_bytes_max = std::max(report.journal_bytes_max, parts[i]->journal_bytes_max);
    if (report.reaping_waits_for.empty()) report.reaping_waits_for = parts[i]->reaping_waits_for;
    for (FeedReport feed : parts[i]->feeds) {
      if (!parts[i]->has_link_port)
        feed.failure = absl::StrCat(ring->state().NameOf(members[i]), " has no link port: set site_listen there");
      sum.Of(feed.site).Add(feed);
    }
  }
  DescribeSites(*core, sites, &sum, &report);
  co_await DescribeBuckets(core, &ring->state(), asks_members, &report);
  co_return report;
}

}  // namespace henge
