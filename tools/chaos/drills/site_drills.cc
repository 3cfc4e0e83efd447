#include "tools/chaos/drills/site_drills.h"

#include <algorithm>
#include <array>
#include <future>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "core/base/status_macros.h"
#include "henge/client.h"
#include "henge/redis.h"
#include "platform/os/stop_event.h"
#include "tools/chaos/check/site_findings.h"
#include "tools/chaos/cluster/convergence.h"
#include "tools/chaos/cluster/site_orders.h"
#include "tools/chaos/cluster/topology_orders.h"
#include "tools/chaos/drills/lost_disks.h"

namespace henge::chaos {
namespace {

constexpr int kEast = 0;
constexpr int kWest = 1;
constexpr int kNorth = 2;
constexpr char kVersionedProbes[] = "probes";
constexpr char kTypedProbes[] = "typed-probes";
// The timeout for one step of a drill. It is generous, because clients may use most of the machine meanwhile.
constexpr std::chrono::seconds kSiteStepTimeMax{300};
constexpr std::chrono::seconds kSiteAskTime{10};
constexpr std::chrono::seconds kProbeTimeMax{30};
constexpr std::chrono::milliseconds kProbeReadPause{5};
constexpr std::chrono::milliseconds kJournalPollInterval{200};
// The link between the sites is cut this long before a site is destroyed, so that some writes are sure to be lost.
constexpr std::chrono::milliseconds kPartitionBeforeLoss{500};
// The size of the keys that fill the journal of changes for the other site. A journal entry holds its key, so long keys
// fill the journal soon.
constexpr size_t kBallastKeyBytes = 2000;
constexpr int kBallastKeysPerCheck = 100;

std::vector<std::string> AddressesAt(const Stage& stage, int site) {
  return stage.cluster.ClientAddressesOf(stage.local().MembersOf(site));
}

absl::StatusOr<Client> ClientAt(const Stage& stage, int site) {
  return Client::Connect(absl::StrJoin(AddressesAt(stage, site), ","), {.tls = stage.cluster.tls()});
}

void BlockSiteLink(const Stage& stage, int one, int other) {
  stage.local().SetSiteLink(one, other, {.cut = true});
  stage.local().SetSiteLink(other, one, {.cut = true});
}

// Writes `key` through `writer`. Returns the time from the write's acknowledgement until a read through `reader` shows
// the key.
absl::StatusOr<Micros> ProbeOnce(const Stage& stage, Client& writer, Client& reader, const char* bucket,
                                 const std::string& key) {
  const bool typed = bucket == std::string_view(kTypedProbes);
  HENGE_RETURN_IF_ERROR(typed ? Redis(writer, {.bucket = bucket}).Execute({"SET", key, "1"}).status
                              : writer.Put(key, "1", "", {.bucket = bucket, .blind = true}).status);
  const Micros acknowledged = stage.recorder.Now();
  for (; stage.recorder.Now() < acknowledged + kProbeTimeMax; std::this_thread::sleep_for(kProbeReadPause)) {
    const absl::StatusOr<ReadResult> read = reader.Get(key, {.bucket = bucket});
    if (read.ok() && read->found()) return stage.recorder.Now() - acknowledged;
  }
  return absl::DeadlineExceededError(absl::StrCat(key, " did not show within ", kProbeTimeMax.count(), " s"));
}

absl::StatusOr<std::vector<Micros>> ProbeUntil(const Stage& stage, int from, int to, const char* bucket, Micros end) {
  HENGE_ASSIGN_OR_RETURN(Client writer, ClientAt(stage, from));
  HENGE_ASSIGN_OR_RETURN(Client reader, ClientAt(stage, to));
  std::vector<Micros> delays;
  while (stage.recorder.Now() < end) {
    const std::string key = absl::StrCat("probe:", SiteName(from), ":", delays.size());
    HENGE_ASSIGN_OR_RETURN(delays.emplace_back(), ProbeOnce(stage, writer, reader, bucket, key));
  }
  return delays;
}

// Measures how long writes take to appear at another site, for the length of the stage. Each of the two `ways` is a
// pair of a writing and a reading site, and both are measured at once.
void ProbeSites(const Stage& stage, const std::array<std::pair<int, int>, 2>& ways, const std::string& place) {
  const Micros end = stage.recorder.Now() + stage.length;
  const auto probe = [&](const char* bucket, const char* kind) {
    auto second =
        std::async(std::launch::async, [&] { return ProbeUntil(stage, ways[1].first, ways[1].second, bucket, end); });
    SiteProbes probes;
    for (const auto& delays : {ProbeUntil(stage, ways[0].first, ways[0].second, bucket, end), second.get()}) {
      if (!delays.ok()) probes.failure = std::string(delays.status().message());
      if (delays.ok()) probes.delays.insert(probes.delays.end(), delays->begin(), delays->end());
    }
    return JudgeProbes(absl::StrCat("A ", kind, " write is readable at ", place), std::move(probes));
  };
  auto typed = std::async(std::launch::async, probe, kTypedProbes, "typed");
  stage.recorder.Add(probe(kVersionedProbes, "versioned"));
  stage.recorder.Add(typed.get());
}

// Makes the site `survivor` the home of all shared buckets, without waiting for the site `lost`. Returns the time up to
// which the survivor reported having all writes of `lost` (its recovery point), on the history's clock.
absl::StatusOr<Micros> ForceHomes(const Stage& stage, int lost, int survivor) {
  const Nodes nodes = stage.local().MembersOf(survivor);
  HENGE_ASSIGN_OR_RETURN(const SitesView view, OrderSite(stage.cluster, nodes, {}));
  const auto site = std::ranges::find(view.sites, SiteName(lost), &SitesView::OfSite::name);
  if (site == view.sites.end() || site->recovery_point_ms == 0)
    return absl::FailedPreconditionError(SiteName(survivor) + " knows no recovery point");
  const Micros now = stage.recorder.Now();
  const auto age = std::chrono::system_clock::now().time_since_epoch() - Millis(site->recovery_point_ms);
  for (const SitesView::OfBucket& bucket : view.buckets) {
    const SitesOrder order{
        .action = SitesOrder::Action::kMoveHome, .site = SiteName(survivor), .force = true, .bucket = bucket.name};
    HENGE_RETURN_IF_ERROR(OrderSite(stage.cluster, nodes, order).status());
  }
  return std::max(Micros(0), now - std::chrono::ceil<Micros>(age));
}

// Returns the maximum of `peak` and the current journal metrics of the members of the site east. Skips members that are
// down.
JournalPeak SampleJournals(const Stage& stage, JournalPeak peak) {
  for (const std::string& address : AddressesAt(stage, kEast)) {
    const absl::StatusOr<NodeStatus> status = FetchNodeStatus(address, {kSiteAskTime, stage.cluster.tls()});
    if (!status.ok()) continue;
    peak.bytes = std::max(peak.bytes, status->figure("henge_site_journal_bytes"));
    peak.limit_bytes = std::max(peak.limit_bytes, status->figure("henge_site_journal_limit_bytes"));
    peak.overflows = std::max(peak.overflows, status->figure("henge_site_journal_overflows_total"));
  }
  return peak;
}

absl::Status FillJournals(const Stage& stage) {
  HENGE_ASSIGN_OR_RETURN(Client client, ClientAt(stage, kEast));
  int written = 0;
  return AwaitCondition(kSiteStepTimeMax, [&]() -> std::string {
    for (int i = 0; i < kBallastKeysPerCheck; ++i) {
      const std::string key = absl::StrCat(written++, std::string(kBallastKeyBytes, '.'));
      const WriteResult put = client.Put(key, "ballast", "", {.bucket = kVersionedProbes, .blind = true});
      if (!put.ok()) return put.status.ToString();
    }
    return SampleJournals(stage, {}).overflows > 0 ? "" : "no journal has overflowed";
  });
}

absl::Status ReplaceDiskAtHome(const Stage& stage) {
  const int node = stage.local().MembersOf(kEast).back();
  // Wait for the replicas to catch up before and after wiping the disk. Otherwise this fault and another one together
  // could destroy a write that has only two copies.
  HENGE_RETURN_IF_ERROR(AwaitCaughtUp(AddressesAt(stage, kEast), kSiteStepTimeMax, stage.cluster.tls()));
  HENGE_RETURN_IF_ERROR(stage.local().WipeDisk(node));
  HENGE_RETURN_IF_ERROR(stage.local().Revive({node}));
  return AwaitCaughtUp(AddressesAt(stage, kEast), kSiteStepTimeMax, stage.cluster.tls());
}

absl::Status GrowHome(const Stage& stage) {
  const AskedNode asked{AddressesAt(stage, kEast).front(), stage.cluster.tls()};
  const TimeLimit limit = std::chrono::steady_clock::now() + kSiteStepTimeMax;
  HENGE_RETURN_IF_ERROR(stage.local().Join());
  const size_t members = stage.local().MembersOf(kEast).size();
  HENGE_RETURN_IF_ERROR(AwaitMembers(asked, members, limit));
  HENGE_RETURN_IF_ERROR(OrderPlan(asked));
  return AwaitMoved(asked, members, limit);
}

absl::Status ReapLocalBucket(const Stage& stage) {
  return WriteAndEraseKeys(AddressesAt(stage, kEast), stage.cluster.tls(), absl::OkStatus);
}

absl::Status WorkWithoutWest(const Stage& stage) {
  stage.announce("fill the journal");
  HENGE_RETURN_IF_ERROR(FillJournals(stage));
  const std::pair<const char*, absl::Status (*)(const Stage&)> steps[] = {{"replaces a disk", ReplaceDiskAtHome},
                                                                          {"grows by a member", GrowHome},
                                                                          {"reaps a local bucket", ReapLocalBucket}};
  for (const auto& [text, step] : steps) {
    stage.announce(absl::StrCat("east ", text));
    const Micros start = stage.recorder.Now();
    HENGE_RETURN_IF_ERROR(step(stage));
    stage.recorder.Add(Observation{absl::StrCat("East ", text, " while west is away"), true,
                                   absl::StrFormat("in %.1f s", InSeconds(stage.recorder.Now() - start))});
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status ShareProbeBuckets(Stage& stage) {
  HENGE_ASSIGN_OR_RETURN(const SitesView view, OrderSite(stage.cluster, stage.local().MembersOf(kEast), {}));
  const std::string endpoints = absl::StrJoin(AddressesAt(stage, kEast), ",");
  for (const BucketOptions& bucket : {BucketOptions{.name = kVersionedProbes, .shared = true},
                                      BucketOptions{.name = kTypedProbes, .kind = "typed", .shared = true}}) {
    HENGE_RETURN_IF_ERROR(CreateBucket(endpoints, bucket, {kSiteAskTime, stage.cluster.tls()}).status());
  }
  return AwaitSharedBuckets(stage.cluster, view.buckets.size() + 2);
}

absl::Status MeasureSiteDelay(Stage& stage) {
  ProbeSites(stage, {{{kEast, kWest}, {kWest, kEast}}}, "the other site");
  HENGE_ASSIGN_OR_RETURN(const SitesView view, OrderSite(stage.cluster, stage.local().MembersOf(kEast), {}));
  for (const SitesView::OfSite& site : view.sites) {
    if (site.is_self) continue;
    stage.recorder.Add(
        Observation{"The link is up", site.connected, absl::StrCat(site.round_trip_us / 1000, " ms for a round trip")});
  }
  return absl::OkStatus();
}

absl::Status SplitSites(Stage& stage) {
  return stage.Inflict("partition east | west", stage.length, [&] {
    BlockSiteLink(stage, kEast, kWest);
    return absl::OkStatus();
  });
}

absl::Status BlockTriangle(Stage& stage) {
  return stage.Inflict("partition east | north", Micros(0), [&] {
    BlockSiteLink(stage, kEast, kNorth);
    ProbeSites(stage, {{{kEast, kWest}, {kNorth, kWest}}}, "west during the cut");
    return absl::OkStatus();
  });
}

absl::Status LoseHomeSite(Stage& stage) {
  std::this_thread::sleep_for(stage.length / 2);
  stage.announce("east loses its link, and then all its nodes");
  const Micros start = stage.recorder.Now();
  BlockSiteLink(stage, kEast, kWest);
  std::this_thread::sleep_for(kPartitionBeforeLoss);
  HENGE_RETURN_IF_ERROR(stage.local().LoseSite(kEast));
  const Micros lost = stage.recorder.Now();
  HENGE_ASSIGN_OR_RETURN(const Micros recovery_point, ForceHomes(stage, kEast, kWest));
  stage.recorder.Add(SiteLoss{SiteName(kEast), lost, recovery_point});
  stage.recorder.Add(FaultSpan{"lose east, and force the homes to west", start, stage.recorder.Now()});
  stage.announce("west is the home");
  return absl::OkStatus();
}

absl::Status OutlastJournal(Stage& stage) {
  return stage.Inflict("kill west", Micros(0), [&] {
    const auto earliest_return = std::chrono::steady_clock::now() + stage.length;
    HENGE_RETURN_IF_ERROR(stage.cluster.Strike(stage.local().MembersOf(kWest), Blow::kKill));
    StopEvent stop;
    auto watch = std::async(std::launch::async, [&] {
      JournalPeak peak;
      while (!stop.WaitFor(kJournalPollInterval)) peak = SampleJournals(stage, peak);
      return peak;
    });
    absl::Status worked = WorkWithoutWest(stage);
    if (worked.ok()) std::this_thread::sleep_until(earliest_return);
    stop.Set({});
    stage.recorder.Add(JudgeJournal(watch.get()));
    return worked;
  });
}

absl::Status CompareSites(Stage& stage) {
  stage.announce("comparing the records of the sites");
  const absl::StatusOr<SiteComparison> found = CompareAllSites(stage.cluster, kSiteStepTimeMax);
  stage.recorder.Add(
      found.ok() ? JudgeComparison(found->compared, found->differed)
                 : Observation{"The sites compare their records", false, std::string(found.status().message())});
  return absl::OkStatus();
}

absl::Status ReapAndCompareSites(Stage& stage) {
  stage.announce("waiting until all sites have erased the deleted records");
  const Micros start = stage.recorder.Now();
  const absl::Status erased = AwaitErased(stage.cluster.ClientAddresses(), kSiteStepTimeMax, stage.cluster.tls());
  stage.recorder.Add(Observation{"No deleted record is left", erased.ok(),
                                 erased.ok() ? absl::StrFormat("after %.1f s", InSeconds(stage.recorder.Now() - start))
                                             : std::string(erased.message())});
  return CompareSites(stage);
}

}  // namespace henge::chaos
