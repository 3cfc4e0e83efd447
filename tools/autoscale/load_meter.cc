#include "tools/autoscale/load_meter.h"

#include <algorithm>
#include <cmath>
#include <utility>
#include <vector>

namespace henge::autoscale {
namespace {

// Fewer requests say nothing about the slowest of a hundred.
constexpr uint64_t kRequestsForP99 = 100;

using Buckets = std::vector<NodeTotals::Bucket>;

// The requests of the window, by duration. All nodes have the same bounds.
void AddDifference(const Buckets& before, const Buckets& now, Buckets* sum) {
  if (sum->size() < now.size()) sum->resize(now.size());
  for (size_t i = 0; i < now.size(); ++i) {
    const uint64_t earlier = i < before.size() ? before[i].count : 0;
    (*sum)[i].up_to_s = now[i].up_to_s;
    (*sum)[i].count += now[i].count - std::min(now[i].count, earlier);
  }
}

// Within a bucket the durations are taken to be spread evenly.
std::optional<Duration> P99Of(const Buckets& buckets) {
  uint64_t total = 0;
  for (const NodeTotals::Bucket& bucket : buckets) total += bucket.count;
  if (total < kRequestsForP99) return std::nullopt;
  const double wanted = static_cast<double>(total) * 0.99;
  double passed = 0, from = 0;
  for (const NodeTotals::Bucket& bucket : buckets) {
    const auto count = static_cast<double>(bucket.count);
    if (passed + count >= wanted) {
      const double to = std::isinf(bucket.up_to_s) ? from : bucket.up_to_s;
      const double seconds = from + (to - from) * (wanted - passed) / count;
      return std::chrono::duration_cast<Duration>(std::chrono::duration<double>(seconds));
    }
    passed += count;
    from = bucket.up_to_s;
  }
  return std::nullopt;
}

}  // namespace

void LoadMeter::Add(const ClusterLook& look, MonotonicTime now) {
  Entry entry{.time = now};
  for (const NodeLook& node : look.nodes) {
    if (node.totals.has_value() && node.owns) entry.nodes[node.name] = *node.totals;
  }
  looks_.push_back(std::move(entry));
  while (looks_.size() > 2 && now - looks_[1].time >= window_) looks_.pop_front();
}

Duration LoadMeter::missing() const {
  if (looks_.empty()) return window_;
  return std::max(Duration(0), window_ - (looks_.back().time - looks_.front().time));
}

std::optional<Load> LoadMeter::load() const {
  if (looks_.size() < 2 || missing() > Duration(0)) return std::nullopt;
  const Entry &before = looks_.front(), &now = looks_.back();
  const double seconds = std::chrono::duration<double>(now.time - before.time).count();
  Load load;
  Buckets durations;
  double cpu = 0;
  bool cpu_known = true;
  for (const auto& [name, totals] : now.nodes) {
    const auto earlier = before.nodes.find(name);
    // A node that has started again counts anew.
    if (earlier == before.nodes.end() || totals.uptime_s < earlier->second.uptime_s) continue;
    const NodeTotals& then = earlier->second;
    ++load.nodes;
    const double allowed = totals.cores.value_or(0);
    const double cores = std::min(allowed, cores_.value_or(allowed));
    cpu_known = cpu_known && cores > 0;
    if (cpu_known) cpu += (totals.cpu_seconds - then.cpu_seconds) / seconds / cores;
    load.requests += static_cast<double>(totals.requests - std::min(totals.requests, then.requests)) / seconds;
    const auto used = static_cast<double>(totals.data_bytes), free = static_cast<double>(totals.free_bytes);
    if (used + free > 0) load.disk = std::max(load.disk, used / (used + free));
    AddDifference(then.durations, totals.durations, &durations);
  }
  if (load.nodes == 0) return std::nullopt;
  if (cpu_known) load.cpu = cpu / load.nodes;
  load.requests /= load.nodes;
  load.p99 = P99Of(durations);
  return load;
}

}  // namespace henge::autoscale
