// Throughput and latency of a history over time. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "tools/chaos/history/history.h"

namespace henge::chaos {

struct SecondRow {
  uint64_t ok = 0;
  uint64_t failed_reads = 0;
  uint64_t failed_writes = 0;
  double p50_ms = 0, p99_ms = 0, max_ms = 0;  // of all calls that ended in it, failed ones too
};

struct FailedCall {
  double at_s = 0;  // when it ended
  double took_s = 0;
  bool write = false;
  std::string why;
};

// Sums up the operations of one stretch of time. Final reads and what watchers see are no load, and don't count. The
// wait for a lock is no latency.
class RowBuilder {
 public:
  void Add(const Operation& operation);
  SecondRow Finish() &&;

 private:
  SecondRow row_;
  std::vector<Micros> latencies_;
};

struct Timeline {
  std::chrono::seconds step{1};  // of each row; more only beyond two hours
  std::vector<SecondRow> rows;
};

// Of the operations that end from `from` on.
Timeline TimelineOf(const History& history, Micros from);

}  // namespace henge::chaos
