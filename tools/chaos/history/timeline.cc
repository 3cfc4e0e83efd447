#include "tools/chaos/history/timeline.h"

#include <algorithm>
#include <utility>

namespace henge::chaos {
namespace {

constexpr int64_t kTimelineRowsMax = 7200;

bool IsLoad(const Operation& operation) { return !operation.is_final && operation.verb != Verb::kSee; }

}  // namespace

void RowBuilder::Add(const Operation& operation) {
  if (!IsLoad(operation)) return;
  ++(operation.served() ? row_.ok : operation.reads() ? row_.failed_reads : row_.failed_writes);
  if (operation.verb != Verb::kAcquire) latencies_.push_back(operation.end - operation.start);
}

SecondRow RowBuilder::Finish() && {
  if (latencies_.empty()) return row_;
  std::ranges::sort(latencies_);
  const auto percentile = [this](size_t percent) {
    return 1000 * InSeconds(latencies_[std::min(latencies_.size() - 1, latencies_.size() * percent / 100)]);
  };
  row_.p50_ms = percentile(50);
  row_.p99_ms = percentile(99);
  row_.max_ms = percentile(100);
  return row_;
}

Timeline TimelineOf(const History& history, Micros from) {
  Micros last = from;
  for (const Operation& operation : history.operations) {
    if (IsLoad(operation)) last = std::max(last, operation.end);
  }
  Timeline timeline;
  timeline.step += std::chrono::floor<std::chrono::seconds>((last - from) / kTimelineRowsMax);
  std::vector<RowBuilder> builders((last - from) / timeline.step + 1);
  for (const Operation& operation : history.operations) {
    if (operation.end >= from && operation.end <= last) builders[(operation.end - from) / timeline.step].Add(operation);
  }
  for (RowBuilder& builder : builders) timeline.rows.push_back(std::move(builder).Finish());
  return timeline;
}

}  // namespace henge::chaos
