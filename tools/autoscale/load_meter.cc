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

uint64_t Growth(uint64_t before, uint64_t now) { return now - std::min(now, before); }

// The work of all nodes in a window. A request in a typed bucket counts with each of its commands.
class WorkSum {
 public:
  void Add(const NodeTotals& then, const NodeTotals& now) {
    requests_ += Growth(then.requests, now.requests);
    typed_requests_ += Growth(then.typed_requests, now.typed_requests);
    typed_commands_ += Growth(then.typed_commands, now.typed_commands);
    for (const auto& [name, bucket] : now.together) {
      const auto earlier = then.together.find(name);
      homes_[bucket.home][name] +=
          Growth(earlier == then.together.end() ? 0 : earlier->second.commands, bucket.commands);
    }
  }

  TogetherShare BusiestHome() const {
    const uint64_t all = typed_commands_ + Growth(typed_requests_, requests_);
    TogetherShare busiest;
    for (const auto& [home, buckets] : homes_) {
      uint64_t commands = 0;
      for (const auto& [name, count] : buckets) commands += count;
      const double share = static_cast<double>(commands) / static_cast<double>(std::max<uint64_t>(all, 1));
      if (share <= busiest.share) continue;
      busiest = {std::ranges::max_element(buckets, {}, [](const auto& one) { return one.second; })->first, share};
    }
    return busiest;
  }

 private:
  uint64_t requests_ = 0;
  uint64_t typed_requests_ = 0;
  uint64_t typed_commands_ = 0;
  std::map<uint32_t, std::map<std::string, uint64_t>> homes_;  // the commands of each bucket
};

// A store also has logs and dead records. So a home with all of its records counts as all of its data.
TogetherShare LargestHome(const NodeTotals& node) {
  std::map<uint32_t, uint64_t> records;
  for (const auto& [name, bucket] : node.together) records[bucket.home] += bucket.records;
  TogetherShare largest;
  std::pair<double, uint64_t> highest;
  for (const auto& [name, bucket] : node.together) {
    double share = static_cast<double>(bucket.home_bytes) / static_cast<double>(std::max<uint64_t>(node.data_bytes, 1));
    if (records[bucket.home] == node.records) share = 1;
    if (const std::pair rank(share, bucket.records); bucket.records > 0 && rank > highest) {
      highest = rank;
      largest = {name, std::min(share, 1.0)};
    }
  }
  return largest;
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
  WorkSum work;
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
    if (used > 0 && used / (used + free) > load.disk) {
      load.disk = used / (used + free);
      load.data = LargestHome(totals);
    }
    work.Add(then, totals);
    AddDifference(then.durations, totals.durations, &durations);
  }
  if (load.nodes == 0) return std::nullopt;
  if (cpu_known) load.cpu = cpu / load.nodes;
  load.requests /= load.nodes;
  load.p99 = P99Of(durations);
  load.work = work.BusiestHome();
  return load;
}

}  // namespace henge::autoscale
