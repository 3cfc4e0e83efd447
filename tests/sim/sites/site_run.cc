#include "tests/sim/sites/site_run.h"

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <optional>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/model/ring/stored_key.h"

namespace henge::sim {
namespace {

constexpr Duration kFoundingTime = std::chrono::seconds(60);

absl::Status RepeatUntilOk(SiteScenes& sites, const std::function<absl::Status()>& step) {
  absl::Status status;
  sites.Until([&] { return (status = step()).ok(); }, kFoundingTime);
  return status;
}

std::vector<std::string> LogOf(SiteScenes& sites) {
  std::vector<std::pair<double, std::string>> lines;
  for (int site = 0; site < sites.size(); ++site) {
    for (const std::string& line : sites.at(site).lines()) {
      lines.emplace_back(std::strtod(line.c_str(), nullptr), absl::StrCat("site ", site, " ", line));
    }
  }
  std::ranges::stable_sort(lines, {}, &std::pair<double, std::string>::first);
  std::vector<std::string> log;
  log.reserve(lines.size());
  for (auto& [time, line] : lines) log.push_back(std::move(line));
  return log;
}

}  // namespace

SceneOptions OptionsOfSite(const SitePlan& plan, int nodes) {
  SceneOptions options = SmallSite();
  options.nodes = nodes;
  options.replicas = static_cast<uint32_t>(std::min(nodes, plan.copies_max));
  options.shards = plan.shards;
  options.sites.journal_bytes_max = plan.journal_bytes;
  options.sites.cut_part_bytes = plan.cut_part_bytes;
  options.link.bytes_per_second = plan.lan_bytes_per_second;
  return options;
}

absl::Status FoundSites(SiteScenes& sites, const SitePlan& plan, PlantedSiteBug& bug) {
  for (const int nodes : plan.nodes) {
    SceneOptions options = OptionsOfSite(plan, nodes);
    bug.OnFounding(&options);
    sites.Found(kSiteNames[static_cast<size_t>(sites.size())], std::move(options));
  }
  if (sites.size() == 1) return absl::OkStatus();
  for (int site = 0; site < sites.size(); ++site) {
    HENGE_RETURN_IF_ERROR(RepeatUntilOk(sites, [&] { return site == 0 ? sites.Init(0) : sites.Add(site, 0); }));
  }
  return RepeatUntilOk(sites, [&] {
    for (int site = 0; site < sites.size(); ++site) {
      const RingPtr ring = sites.RingOf(site);
      if (ring->state().sites.level < ring->state().level) return absl::UnavailableError("the sites' level stays low");
    }
    return absl::OkStatus();
  });
}

absl::Status ShareWithAll(SiteScenes& sites, const BucketOrder& bucket) {
  HENGE_RETURN_IF_ERROR(RepeatUntilOk(sites, [&] { return sites.CreateShared(0, bucket); }));
  for (int site = 0; site < sites.size(); ++site) {
    if (!sites.Until([&] { return sites.Serves(site, bucket.name); }, kFoundingTime))
      return absl::UnavailableError(absl::StrCat("site ", site, " never serves ", bucket.name));
  }
  return absl::OkStatus();
}

bool AwaitAllSites(SiteScenes& sites, int site, Duration timeout) {
  Node& node = sites.AnyRunning(site)->node();
  const MonotonicTime now = node.shard(0).now();
  const auto wanted = static_cast<uint32_t>(sites.size() - 1);
  const auto reached = std::make_shared<std::optional<uint32_t>>();
  node.WaitForSites({wanted, now, now + timeout}, [reached](uint32_t count) { *reached = count; });
  sites.scheduler().RunUntilTrue([reached] { return reached->has_value(); }, sites.scheduler().now() + 2 * timeout);
  return *reached == wanted;
}

void EndTenureOf(SiteScenes& sites, int site, const std::string& bucket, const std::string& key) {
  const RingPtr ring = sites.RingOf(site);
  const Bucket* const found = ring == nullptr ? nullptr : ring->state().FindBucket(bucket);
  if (found == nullptr) return;
  const PartitionId partition = StoredKey(*found, key).partition;
  SimNode& node = sites.at(site).node(static_cast<int>(ring->Owners(partition).front().value()));
  if (node.running()) node.OnEachShard([partition](Shard& shard) { shard.sequencer().EndTenure(partition); });
}

void ReportTroubles(SiteScenes& sites, const std::string& planned, SiteLedger* ledger) {
  for (int site = 0; site < sites.size(); ++site) {
    for (const std::string& trouble : sites.at(site).Troubles()) {
      if (!planned.empty() && absl::StrContains(trouble, planned)) continue;
      ledger->Report("node", absl::StrCat("site ", site, ": ", absl::CHexEscape(trouble)));
    }
  }
}

SiteRun ResultOf(SiteScenes& sites, const SiteLedger& ledger, bool keeps_log) {
  return {.violations = ledger.violations(),
          .fingerprint = sites.scheduler().Unseed(),
          .time = sites.scheduler().now().time_since_epoch(),
          .links = sites.links().figures(),
          .log = keeps_log ? LogOf(sites) : std::vector<std::string>()};
}

}  // namespace henge::sim
