#include "tools/cli/top/top_view.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <utility>

#include "absl/strings/str_format.h"
#include "tools/cli/cluster/cluster_health.h"
#include "tools/cli/output/encoding.h"

namespace henge::cli {
namespace {

constexpr double kPercentile = 0.99;
constexpr size_t kNameWidthMax = 14;
constexpr char kUnreachable[] = "unreachable";
constexpr char kOnlySeen[] = "alive";

bool HasFigures(const TopLook::OfMember& member) { return member.state != kUnreachable && member.state != kOnlySeen; }

struct OrderKey {
  char key;
  TopOrder order;
};
constexpr std::array<OrderKey, 6> kOrderKeys = {{{'n', TopOrder::kName},
                                                 {'r', TopOrder::kRequests},
                                                 {'l', TopOrder::kLatency},
                                                 {'c', TopOrder::kCpu},
                                                 {'m', TopOrder::kMemory},
                                                 {'h', TopOrder::kHints}}};
constexpr char kKeysLine[] = "sort by: n name, r requests, l latency, c CPU, m memory, h hints; q quits";

// The changes between two looks. A node that has restarted counts from 0 again.
struct TopRow {
  const TopLook::OfMember* member = nullptr;
  double requests_per_s = 0;
  std::map<double, uint64_t> durations;
  double p99_s = 0;
  double cpu = 0;  // cores
};

// The upper bound of the time that 99 % of the requests took; 0 without requests.
double P99Of(const std::map<double, uint64_t>& durations) {
  uint64_t all = 0;
  for (const auto& [up_to, count] : durations) all += count;
  const double wanted = kPercentile * static_cast<double>(all);
  double bound = 0;
  uint64_t passed = 0;
  for (const auto& [up_to, count] : durations) {
    if (count == 0) continue;
    if (std::isfinite(up_to)) bound = up_to;
    passed += count;
    if (static_cast<double>(passed) >= wanted) break;
  }
  return bound;
}

TopRow RowOf(const TopLook::OfMember* before, const TopLook::OfMember& now, double seconds) {
  TopRow row{.member = &now};
  const bool goes_on = before != nullptr && before->requests <= now.requests && before->cpu_seconds <= now.cpu_seconds;
  if (!goes_on || seconds <= 0) return row;  // nothing is known of its rates yet
  row.requests_per_s = static_cast<double>(now.requests - before->requests) / seconds;
  row.cpu = (now.cpu_seconds - before->cpu_seconds) / seconds;
  for (const auto& [up_to, count] : now.durations) {
    const auto earlier = before->durations.find(up_to);
    const uint64_t counted = earlier == before->durations.end() ? 0 : earlier->second;
    row.durations[up_to] = count - std::min(count, counted);
  }
  row.p99_s = P99Of(row.durations);
  return row;
}

double RankOf(const TopRow& row, TopOrder order) {
  switch (order) {
    case TopOrder::kName:
      return 0;
    case TopOrder::kRequests:
      return row.requests_per_s;
    case TopOrder::kLatency:
      return row.p99_s;
    case TopOrder::kCpu:
      return row.cpu;
    case TopOrder::kMemory:
      return static_cast<double>(row.member->memory_bytes);
    case TopOrder::kHints:
      return static_cast<double>(row.member->hints);
  }
  return 0;
}

std::string TimeText(double seconds) {
  if (seconds == 0) return "-";
  return seconds < 1 ? absl::StrFormat("%.3g ms", seconds * 1e3) : absl::StrFormat("%.3g s", seconds);
}

std::string LineOf(const TopRow& row) {
  const TopLook::OfMember& member = *row.member;
  if (!HasFigures(member)) {
    return absl::StrFormat("%-14s %-11s %9s %9s %7s %10s %8s %5s", member.name.substr(0, kNameWidthMax), member.state,
                           "-", "-", "-", "-", "-", "-");
  }
  return absl::StrFormat("%-14s %-11s %9.0f %9s %5.0f %% %10s %8d %5d", member.name.substr(0, kNameWidthMax),
                         member.state, row.requests_per_s, TimeText(row.p99_s), row.cpu * 100,
                         HumanBytes(member.memory_bytes), member.hints, member.recovering);
}

constexpr size_t kTopHotKeys = 5;

}  // namespace

TopLook LookOf(const Ring& ring, const std::vector<MemberAnswer>& answers, std::chrono::steady_clock::time_point at) {
  TopLook look{.at = at, .summary = Summary(HealthOf(ring, answers)), .partitions_moving = ring.state().moves.size()};
  for (const MemberAnswer& answer : answers) {
    TopLook::OfMember member{.name = answer.member->name, .state = answer.is_alive() ? kOnlySeen : kUnreachable};
    if (answer.status.ok()) {
      const NodeStatus& status = *answer.status;
      member.state = status.state;
      member.requests = status.figure("henge_requests_total");
      for (const FigureView& figure : status.figures) {
        if (figure.name != "henge_request_duration_seconds") continue;
        for (const FigureView::Bucket& bucket : figure.buckets) member.durations[bucket.up_to] += bucket.count;
      }
      member.cpu_seconds = status.cpu_seconds;
      member.memory_bytes = status.resident_bytes;
      member.hints = HintsOf(status);
      member.recovering = status.recovering_partitions;
      for (const HotKeyView& hot : status.hot_keys) look.hot_keys.push_back({hot.bucket, hot.key, hot.per_second});
    }
    look.members.push_back(std::move(member));
  }
  KeepHottest(kTopHotKeys, &look.hot_keys);
  return look;
}

std::optional<TopOrder> OrderOfKey(char key) {
  for (const OrderKey& entry : kOrderKeys) {
    if (entry.key == key) return entry.order;
  }
  return std::nullopt;
}

std::vector<std::string> TopLines(const TopLook& before, const TopLook& now, TopOrder order, size_t width,
                                  size_t height) {
  const double seconds = std::chrono::duration<double>(now.at - before.at).count();
  std::vector<TopRow> rows;
  double requests_per_s = 0;
  uint64_t hints = 0;
  std::map<double, uint64_t> durations;
  for (const TopLook::OfMember& member : now.members) {
    const auto earlier = std::find_if(before.members.begin(), before.members.end(),
                                      [&member](const TopLook::OfMember& one) { return one.name == member.name; });
    // One that didn't answer then says nothing of its rates since.
    const bool known = earlier != before.members.end() && HasFigures(*earlier);
    rows.push_back(RowOf(known ? &*earlier : nullptr, member, seconds));
    requests_per_s += rows.back().requests_per_s;
    hints += member.hints;
    for (const auto& [up_to, count] : rows.back().durations) durations[up_to] += count;
  }
  std::stable_sort(rows.begin(), rows.end(), [order](const TopRow& a, const TopRow& b) {
    if (order == TopOrder::kName) return a.member->name < b.member->name;
    return RankOf(a, order) > RankOf(b, order);
  });
  std::vector<std::string> lines = {
      absl::StrFormat("%.0f requests/s, p99 %s, %d hints, %d partitions moving", requests_per_s,
                      TimeText(P99Of(durations)), hints, now.partitions_moving),
      now.summary, "",
      absl::StrFormat("%-14s %-11s %9s %9s %7s %10s %8s %5s", "NAME", "STATE", "REQ/S", "p99", "CPU", "MEMORY", "HINTS",
                      "BUILD")};
  for (const TopRow& row : rows) lines.push_back(LineOf(row));
  if (!now.hot_keys.empty())
    lines.insert(lines.end(), {"", absl::StrFormat("%9s %-16s %s", "USES/S", "BUCKET", "HOT KEY")});
  for (const HotKey& hot : now.hot_keys) {
    lines.push_back(absl::StrFormat("%9.0f %-16s %s", hot.per_second, Escape(hot.bucket), Escape(hot.key)));
  }
  lines.insert(lines.end(), {"", kKeysLine});
  if (lines.size() > height) lines.resize(height);
  for (std::string& line : lines) line.resize(std::min(line.size(), width));
  return lines;
}

}  // namespace henge::cli
