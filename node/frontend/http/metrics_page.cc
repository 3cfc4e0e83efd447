#include "node/frontend/http/metrics_page.h"

#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

#include <algorithm>
#include <chrono>
#include <limits>
#include <map>
#include <sstream>
#include <utility>
#include <vector>

#include "node/frontend/http/former_metrics.h"
#include "node/shards/version.h"

namespace henge {
namespace {

using prometheus::ClientMetric;
using prometheus::MetricFamily;
using prometheus::MetricType;

using Labels = std::vector<ClientMetric::Label>;

// The label of a series about another member.
constexpr char kPeer[] = "peer";

// The state lists a member that has left until nobody needs its vote any more, which may take an hour.
bool IsShown(const Member* member) { return member != nullptr && member->status != MemberStatus::kRemoved; }

double Seconds(Duration duration) { return std::chrono::duration<double>(duration).count(); }

MetricType TypeOf(FigureKind kind) {
  switch (kind) {
    case FigureKind::kCounter:
      return MetricType::Counter;
    case FigureKind::kGauge:
    case FigureKind::kGaugeMax:
      return MetricType::Gauge;
    case FigureKind::kHistogram:
      return MetricType::Histogram;
  }
  return MetricType::Untyped;
}

ClientMetric::Histogram HistogramOf(const std::vector<uint64_t>& cells, double scale) {
  ClientMetric::Histogram histogram;
  for (size_t i = 0; i + 1 < cells.size(); ++i) {
    histogram.sample_count += cells[i];
    const bool last = i + 2 == cells.size();
    histogram.bucket.push_back({histogram.sample_count, last ? std::numeric_limits<double>::infinity()
                                                             : static_cast<double>(Histogram::kBounds[i]) / scale});
  }
  histogram.sample_sum = static_cast<double>(cells.back()) / scale;
  return histogram;
}

// Families in the order of their first series. The format wants all series of a family together.
class Page {
 public:
  void Add(const FigureList& figures, const ClusterState& state) {
    for (const FigureList::Reading& reading : figures.readings()) {
      const FigureLabel& label = reading.info.label;
      // The connections still count for a member that was removed.
      if (label.name == kPeer && !IsShown(state.FindMemberByName(label.value))) continue;
      ClientMetric metric;
      if (!label.name.empty()) metric.label = {{label.name, label.value}};
      if (reading.info.kind == FigureKind::kHistogram) {
        metric.histogram = HistogramOf(reading.values, reading.info.scale);
      } else if (reading.info.kind == FigureKind::kCounter) {
        metric.counter.value = static_cast<double>(reading.values[0]);
      } else {
        metric.gauge.value = static_cast<double>(reading.values[0]);
      }
      Family(reading.info.name, reading.info.help, TypeOf(reading.info.kind)).metric.push_back(std::move(metric));
    }
  }

  void Gauge(const char* name, const char* help, double value, Labels labels = {}) {
    ClientMetric metric;
    metric.label = std::move(labels);
    metric.gauge.value = value;
    Family(name, help, MetricType::Gauge).metric.push_back(std::move(metric));
  }

  void Counter(const char* name, const char* help, double value) {
    ClientMetric metric;
    metric.counter.value = value;
    Family(name, help, MetricType::Counter).metric.push_back(std::move(metric));
  }

  void AddFormerNames(double now_seconds) { AddFormerMetrics(now_seconds, &families_); }

  std::string Text() const {
    std::ostringstream out;
    prometheus::TextSerializer().Serialize(out, families_);
    return out.str();
  }

 private:
  MetricFamily& Family(const std::string& name, const std::string& help, MetricType type) {
    const auto [at, is_new] = places_.emplace(name, families_.size());
    if (is_new) families_.push_back({name, help, type, {}});
    MetricFamily& family = families_[at->second];
    if (family.help.empty()) family.help = help;
    return family;
  }

  std::vector<MetricFamily> families_;
  std::map<std::string, size_t> places_;
};

void AddMembers(const MetricsInput& input, Page* page) {
  std::map<Liveness, int> counts = {{Liveness::kAlive, 0}, {Liveness::kSuspect, 0}, {Liveness::kDead, 0}};
  for (const Member& member : input.state.members) {
    if (IsShown(&member)) ++counts[input.figures.liveness->Of(member.id)];
  }
  constexpr char kHelp[] = "Members by state, as this node sees them.";
  page->Gauge("henge_members", kHelp, counts[Liveness::kAlive], {{"state", "alive"}});
  page->Gauge("henge_members", kHelp, counts[Liveness::kSuspect], {{"state", "suspect"}});
  page->Gauge("henge_members", kHelp, counts[Liveness::kDead], {{"state", "dead"}});
  page->Gauge("henge_ring_version", "Version of the cluster state that this node uses.",
              static_cast<double>(input.state.version.value()));
  page->Gauge("henge_partitions_moving", "Partitions whose data is moving to other members.",
              static_cast<double>(input.state.moves.size()));
  page->Gauge("henge_partitions_owned", "Partitions that this node owns.",
              static_cast<double>(input.figures.owned_partitions));
}

// The entry of `member`, or an empty one.
template <class T>
T Of(const std::vector<T>& entries, MemberId T::*id, MemberId member) {
  const auto at = std::find_if(entries.begin(), entries.end(), [&](const T& entry) { return entry.*id == member; });
  return at == entries.end() ? T{} : *at;
}

void AddHints(const NodeFigures& figures, MemberId member, const Labels& labels, Page* page) {
  const PendingHints hints = Of(figures.hints, &PendingHints::target, member);
  page->Gauge("henge_hints_pending", "Hints pending delivery to a member.", static_cast<double>(hints.hints), labels);
  page->Gauge("henge_hints_bytes", "Size of the hints pending for a member.", static_cast<double>(hints.bytes), labels);
}

void AddEntropy(const MetricsInput& input, MemberId member, const Labels& labels, Page* page) {
  const PeerEntropy entropy = Of(input.figures.peers, &PeerEntropy::peer, member);
  page->Gauge("henge_aae_segments_differing", "Segments that differed from a member's in the last anti-entropy round.",
              static_cast<double>(entropy.leaves_differing), labels);
  page->Gauge("henge_aae_difference_age_seconds",
              "Lower bound on the age of the oldest write that a member lacks; 0: none.",
              Seconds(entropy.oldest_min.value_or(Duration(0))), labels);
  page->Gauge("henge_aae_last_success_timestamp_seconds",
              "End of the last complete anti-entropy round with a member, since the epoch; 0: never.",
              entropy.finished.has_value() ? input.now_seconds - Seconds(*entropy.finished) : 0, labels);
}

void AddPeers(const MetricsInput& input, Page* page) {
  for (const Member& member : input.state.members) {
    if (member.id == input.self || !IsShown(&member)) continue;
    const Labels labels = {{kPeer, member.name}};
    const Labels reads = {{kPeer, member.name}, {"operation", "read"}};
    const Labels writes = {{kPeer, member.name}, {"operation", "write"}};
    AddHints(input.figures, member.id, labels, page);
    AddEntropy(input, member.id, labels, page);
    const PeerHealth health = Of(input.figures.health, &PeerHealth::peer, member.id);
    page->Gauge("henge_peer_disqualified", "1: requests ask this member last, because it answers late.",
                health.disqualified ? 1 : 0, labels);
    constexpr char kLatency[] = "A member's recent latency, 95th percentile; 0: too few answers.";
    page->Gauge("henge_peer_latency_p95_seconds", kLatency, Seconds(health.latency_p95), reads);
    page->Gauge("henge_peer_latency_p95_seconds", kLatency, Seconds(health.write_latency_p95), writes);
  }
}

void AddProcess(const ProcessUsage& process, Page* page) {
  page->Counter("process_cpu_seconds_total", "CPU time used.", process.cpu_seconds);
  page->Gauge("process_resident_memory_bytes", "Resident memory.", static_cast<double>(process.resident_bytes));
  page->Gauge("process_virtual_memory_bytes", "Size of the address space.", static_cast<double>(process.virtual_bytes));
  page->Gauge("process_start_time_seconds", "Start of the process, since the epoch.", process.start_time_seconds);
}

}  // namespace

std::string MetricsPage(const MetricsInput& input) {
  Page page;
  page.Gauge("henge_build_info", "1; the label is the version of the program.", 1, {{"version", kHengeVersion}});
  page.Gauge("henge_serving", "1: this node serves clients.", input.serving ? 1 : 0);
  constexpr char kRefused[] = "1: the disk has too little free space for these requests.";
  page.Gauge("henge_disk_refuses", kRefused, input.figures.disk >= DiskClass::kControlOnly ? 1 : 0,
             {{"request", "put"}});
  page.Gauge("henge_disk_refuses", kRefused, input.figures.disk == DiskClass::kFull ? 1 : 0, {{"request", "delete"}});
  for (const auto& [port, expiry] : input.certificates) {
    page.Gauge(
        "henge_certificate_expiry_timestamp_seconds",
        "When the certificate of a port, or the last authority that it trusts, expires; since the epoch. +Inf: none.",
        expiry, {{"port", port}});
  }
  AddMembers(input, &page);
  AddPeers(input, &page);
  page.Add(input.figures.figures, input.state);
  AddProcess(input.process, &page);
  page.AddFormerNames(input.now_seconds);
  return page.Text();
}

}  // namespace henge
