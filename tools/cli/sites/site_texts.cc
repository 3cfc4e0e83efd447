#include "tools/cli/sites/site_texts.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "core/base/check.h"
#include "core/model/ring/databases.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/progress.h"
#include "tools/cli/output/table.h"

namespace henge::cli {
namespace {

constexpr int64_t kSiteClockOffMaxMs = 1000;

bool HasLink(const SitesView::OfSite& site) { return !site.is_self && site.state != "removed"; }

std::string SpanText(int64_t milliseconds) {
  return milliseconds <= 0 ? "0 ms" : HumanDuration(static_cast<double>(milliseconds) / 1e3);
}

std::string InstantText(int64_t unix_ms, int64_t age_ms) {
  return absl::StrCat(absl::FormatTime("%Y-%m-%d %H:%M:%E3S UTC", absl::FromUnixMillis(unix_ms), absl::UTCTimeZone()),
                      " (", SpanText(age_ms), " ago)");
}

// Returns how long ago the recovery point was: the time up to which this site has all writes of `site`. That time is on
// the clock of `site`, so the offset between the clocks is applied.
int64_t RecoveryAgeMs(const SitesView& view, const SitesView::OfSite& site) {
  return std::max<int64_t>(0, view.now_ms + site.clock_offset_ms - site.recovery_point_ms);
}

void PrintSiteTable(const SitesView& view, std::ostream& out) {
  constexpr auto kRight = Table::Align::kRight;
  Table table({{"SITE"},
               {"STATE"},
               {"LINK"},
               {"LAG", kRight},
               {"JOURNAL", kRight},
               {"MARKS", kRight},
               {"ROUND TRIP", kRight},
               {"CLOCK", kRight},
               {"ADDRESS"}});
  for (const SitesView::OfSite& site : view.sites) {
    std::vector<std::string> row = {Escape(site.name), Escape(site.state)};
    if (HasLink(site)) {
      row.insert(row.end(), {site.paused      ? "paused"
                             : site.connected ? "up"
                                              : "down",
                             SpanText(static_cast<int64_t>(site.lag_ms)), absl::StrCat(site.journal_entries),
                             absl::StrCat(site.marked_segments)});
    } else if (site.is_self) {
      row.emplace_back("this site");
    }
    if (HasLink(site) && site.connected) {
      row.push_back(absl::StrFormat("%.1f ms", static_cast<double>(site.round_trip_us) / 1e3));
      row.push_back(absl::StrFormat("%+d ms", site.clock_offset_ms));
    }
    row.resize(8, "-");
    row.push_back(Escape(absl::StrJoin(site.addresses, ",")));
    table.AddRow(std::move(row));
  }
  table.Print(out);
}

void PrintSharedBuckets(const SitesView& view, std::ostream& out) {
  if (view.buckets.empty()) {
    out << "No bucket is shared: see 'henge bucket share --help'.\n";
    return;
  }
  constexpr auto kRight = Table::Align::kRight;
  Table table({{"SHARED BUCKET"},
               {"WRITERS"},
               {"HOME"},
               {"KEYS", kRight},
               {"DEAD RECORDS", kRight},
               {.title = "COPY HERE", .only_if_used = true}});
  for (const SitesView::OfBucket& bucket : view.buckets) {
    table.AddRow({Escape(bucket.name), Escape(bucket.writers),
                  Escape(bucket.next_home.empty() ? bucket.home : bucket.home + ", moves to " + bucket.next_home),
                  absl::StrCat(bucket.keys), absl::StrCat(bucket.dead_records), bucket.loading ? "loading" : ""});
  }
  table.Print(out);
}

void PrintRisks(const SitesView& view, const SitesView::OfSite& site, std::ostream& out) {
  const std::string name = Escape(site.name);
  const std::string self = Escape(view.self);
  out << "If " << name << " were lost now, " << self << " could lack " << WritesAtRiskText(view, site) << ".\n";
  out << "If " << self << " were lost now, " << name << " could lack ";
  if (site.shipped_until_ms == 0) {
    out << "any write of " << self << ", since none is confirmed there yet.\n";
  } else {
    out << "the writes that " << self << " has acknowledged after "
        << InstantText(site.shipped_until_ms, view.now_ms - site.shipped_until_ms) << ".\n";
  }
}

Json OneSiteJson(const SitesView& view, const SitesView::OfSite& site) {
  Json json = {{"name", site.name},    {"id", Hex(site.id)},     {"state", site.state},
               {"self", site.is_self}, {"first", site.is_first}, {"addresses", site.addresses}};
  if (!HasLink(site)) return json;
  const auto known = [](int64_t time, int64_t shown) { return time == 0 ? Json() : Json(shown); };
  json.update({{"paused", site.paused},
               {"connected", site.connected},
               {"link_error", site.link_error},
               {"same_map", site.same_map},
               {"silent_ms", site.silent_ms},
               {"round_trip_us", site.round_trip_us},
               {"clock_offset_ms", site.clock_offset_ms},
               {"recovery_point_ms", known(site.recovery_point_ms, site.recovery_point_ms)},
               {"recovery_point_age_ms", known(site.recovery_point_ms, RecoveryAgeMs(view, site))},
               {"shipped_until_ms", known(site.shipped_until_ms, site.shipped_until_ms)},
               {"lag_ms", site.lag_ms},
               {"journal_entries", site.journal_entries},
               {"marked_segments", site.marked_segments},
               {"shipped_records", site.shipped_records},
               {"shipped_bytes", site.shipped_bytes},
               {"walked_records", site.walked_records},
               {"check_shipped", site.check_shipped}});
  return json;
}

}  // namespace

std::string NoSiteText(const SitesView& view) {
  if (view.removed_as.empty()) {
    return "this cluster is no site: make it the first one with 'henge site init', or run 'henge site add' at a site "
           "(docs/guide/sites.md)";
  }
  return absl::StrCat("this cluster was the site '", Escape(view.removed_as),
                      "', which was removed. Its buckets are local now. To return, it must drop those that were "
                      "shared, or delete their keys, and be added again (docs/guide/sites.md)");
}

std::string WritesAtRiskText(const SitesView& view, const SitesView::OfSite& site) {
  const std::string name = Escape(site.name);
  if (site.recovery_point_ms == 0) return absl::StrCat("any write of ", name, ", since no recovery point is known");
  return absl::StrCat("the writes that ", name, " has acknowledged after ",
                      InstantText(site.recovery_point_ms, RecoveryAgeMs(view, site)));
}

std::string LinkTroubleText(const SitesView::OfSite& site) {
  const std::string name = Escape(site.name);
  if (site.state == "behind") {
    return absl::StrCat(name, " runs on old disks, so its links have stopped: remove it with 'henge site remove ", name,
                        " --force', and add it again empty");
  }
  if (!HasLink(site)) return "";
  if (site.paused) return absl::StrCat("the link to ", name, " is paused: 'henge site resume ", name, "' ends that");
  if (site.connected) return "";
  return absl::StrCat(name, " has not answered for ", SpanText(static_cast<int64_t>(site.silent_ms)),
                      site.link_error.empty() ? "" : absl::StrCat(" (", Escape(site.link_error), ")"));
}

std::string SharingText(const SitesView::OfBucket& bucket) {
  return Escape(absl::StrCat(bucket.writers == "home" ? "only the home writes" : "all sites write", "; home ",
                             bucket.home, bucket.next_home.empty() ? "" : ", moves to ", bucket.next_home,
                             bucket.loading ? "; loading" : ""));
}

std::string SitesSummary(const SitesView& view) {
  std::vector<std::string> links;
  for (const SitesView::OfSite& site : view.sites) {
    if (!HasLink(site)) continue;
    links.push_back(absl::StrCat(site.name, " (lag ", SpanText(static_cast<int64_t>(site.lag_ms)), ")"));
  }
  const auto name = [](std::string* out, const SitesView::OfBucket& bucket) { *out += bucket.name; };
  return Escape(absl::StrCat(
      "site ", view.self, links.empty() ? ", the only one" : ", linked to ", absl::StrJoin(links, ", "),
      view.buckets.empty() ? "; no bucket is shared" : "; shared buckets: ", absl::StrJoin(view.buckets, ", ", name)));
}

std::string WalkBar(uint64_t marks, uint64_t marks_most) {
  HENGE_CHECK(marks_most > 0);
  const double share = 1 - static_cast<double>(marks) / static_cast<double>(marks_most);
  return absl::StrFormat("%s %3.0f %%", ProgressBar(share), share * 100);
}

std::string UnsharedFunctionsText(const SitesView& view, const ClusterState& state) {
  if (state.FindBucket(kFunctionBucket) == nullptr) return "";
  bool shares_database = false;
  for (const SitesView::OfBucket& shared : view.buckets) {
    if (shared.name == kFunctionBucket) return "";
    const Bucket* const bucket = state.FindBucket(shared.name);
    shares_database = shares_database || (bucket != nullptr && bucket->typed);
  }
  return shares_database ? "this site's Redis functions are not shared, so FCALL may find none after a failover" : "";
}

std::vector<std::string> SiteProblems(const SitesView& view) {
  std::vector<std::string> problems;
  for (const SitesView::OfSite& site : view.sites) {
    if (std::string trouble = LinkTroubleText(site); !trouble.empty()) {
      problems.push_back(std::move(trouble));
    } else if (HasLink(site) && !site.link_error.empty()) {
      problems.push_back(absl::StrCat(
          Escape(site.name), " is in reach, but some calls to it fail, and are repeated: ", Escape(site.link_error)));
    }
    if (HasLink(site) && site.connected && std::abs(site.clock_offset_ms) > kSiteClockOffMaxMs) {
      problems.push_back(absl::StrCat("the clock of ", Escape(site.name), " is ",
                                      SpanText(std::abs(site.clock_offset_ms)),
                                      site.clock_offset_ms > 0 ? " ahead" : " behind",
                                      ": set it right, since stamps decide between concurrent writes"));
    }
  }
  if (!view.reaping_waits_for.empty()) {
    problems.push_back("dead records of shared buckets stay for now: " + Escape(view.reaping_waits_for));
  }
  if (!view.silent_members.empty()) {
    problems.push_back(absl::StrCat("the figures of the sites lack the part of ",
                                    Escape(absl::StrJoin(view.silent_members, ", ")), ": no answer came"));
  }
  return problems;
}

void PrintSites(const SitesView& view, std::ostream& out) {
  PrintSiteTable(view, out);
  PrintSharedBuckets(view, out << '\n');
  out << '\n';
  for (const SitesView::OfSite& site : view.sites) {
    if (HasLink(site) && !view.buckets.empty()) PrintRisks(view, site, out);
  }
  out << "The fullest journal has " << HumanBytes(view.journal_bytes) << " of " << HumanBytes(view.journal_bytes_max)
      << ".\n";
}

Json SharedBucketJson(const SitesView::OfBucket& bucket) {
  return {{"name", bucket.name},
          {"writers", bucket.writers},
          {"home", bucket.home},
          {"next_home", bucket.next_home.empty() ? Json() : Json(bucket.next_home)},
          {"loading", bucket.loading},
          {"keys", bucket.keys},
          {"dead_records", bucket.dead_records}};
}

Json SitesJson(const SitesView& view) {
  Json json = {{"self", view.self.empty() ? Json() : Json(view.self)},
               {"removed_as", view.removed_as.empty() ? Json() : Json(view.removed_as)},
               {"now_ms", view.now_ms},
               {"sites", Json::array()},
               {"buckets", Json::array()},
               {"journal_bytes", view.journal_bytes},
               {"journal_limit_bytes", view.journal_bytes_max},
               {"reaping_waits_for", view.reaping_waits_for},
               {"silent_members", view.silent_members},
               {"problems", SiteProblems(view)}};
  for (const SitesView::OfSite& site : view.sites) json["sites"].push_back(OneSiteJson(view, site));
  for (const SitesView::OfBucket& bucket : view.buckets) json["buckets"].push_back(SharedBucketJson(bucket));
  return json;
}

}  // namespace henge::cli
