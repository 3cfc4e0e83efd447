// Throughput and latency of a history over time. The code does no I/O.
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
  // The latencies of all calls that ended in this row's interval, including failed calls.
  double p50_ms = 0, p99_ms = 0, max_ms = 0;
};

struct FailedCall {
  double at_s = 0;  // When the call ended.
  double took_s = 0;
  bool write = false;
  std::string why;
};

// Summarizes the throughput and latency of one time interval. It ignores the reads after the load and the observations
// of watchers, which are not part of the load. The wait for a lock doesn't count as latency.
class RowBuilder {
 public:
  void Add(const Operation& operation);
  SecondRow Finish() &&;

 private:
  SecondRow row_;
  std::vector<Micros> latencies_;
};

struct Timeline {
  std::chrono::seconds step{1};  // The interval that each row covers. It grows only for histories of two hours or more.
  std::vector<SecondRow> rows;
};

// Returns the timeline of the operations that end at or after `from`.
Timeline TimelineOf(const History& history, Micros from);

}  // namespace henge::chaos
