// The counters of the Redis port, for the node's metrics and for INFO.
//
// The port owns them. Each loop writes its own set of counters, and any thread may read the sums.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/figures.h"
#include "core/base/time.h"

namespace henge {

// Bounds the distinct error codes counted, because scripts can invent codes. Further codes count only in the total.
inline constexpr size_t kErrorCodesMax = 128;

struct RespFigures : FigureSet {
  Gauge connections{this, "henge_resp_connections", "Open connections of the Redis port."};
  Gauge blocked{this, "henge_resp_blocked_clients", "Connections of the Redis port that wait in a blocking command."};
  Counter accepted{this, "henge_resp_connections_total", "Connections that the Redis port has taken."};
  Counter evicted{this, "henge_resp_evicted_total",
                  "Connections of the Redis port that were closed because they held too much memory."};
  Counter broken{this, "henge_resp_protocol_errors_total",
                 "Connections of the Redis port that were closed for an error of RESP or TLS."};
  Counter commands{this, "henge_resp_commands_total", "Commands that the Redis port has answered."};
  Counter errors{this, "henge_resp_error_replies_total", "Error replies of the Redis port."};
  Counter not_exclusive{this, "henge_resp_not_exclusive_total",
                        "Replies of the Redis port from batches that an owner served without a majority."};
  Counter plain_slot_maps{this, "henge_resp_plain_slot_maps_total",
                          "Slot maps that have sent a cluster client to several ports that each answer for all keys."};
  Counter received{this, "henge_resp_received_bytes_total", "Bytes that the Redis port has read."};
  Counter sent{this, "henge_resp_sent_bytes_total", "Bytes that the Redis port has written."};
  Histogram batch_time{this, "henge_resp_batch_duration_seconds",
                       "Time to answer the key commands that one connection has sent together."};
};

struct CommandTally {
  FigureCell calls;
  FigureCell microseconds;
  FigureCell rejected;
  FigureCell failed;
};

struct PortTally {
  RespFigures figures;
  std::vector<CommandTally> commands;  // by KnownCommand::index
};

// Rates per second, averaged over the last one or two seconds.
struct PortRates {
  double commands = 0;
  double received_bytes = 0;
  double sent_bytes = 0;
};

class PortStats {
 public:
  PortStats(size_t threads, size_t commands)
      : at_reset_{{}, std::vector<CommandTally>(commands)}, tallies_(threads, at_reset_) {}

  PortTally& OfThread(size_t thread) { return tallies_[thread]; }
  // Counts an error reply under its code. `reply` must begin with '-'.
  void NoteError(std::string_view reply);

  PortTally Sum() const;
  // The counters for INFO, which shows `now` minus `at_reset`. CONFIG RESETSTAT only sets `at_reset`, and so doesn't
  // affect the node's metrics.
  struct Report {
    PortTally at_reset;
    PortTally now;
    std::map<std::string, uint64_t> errors;  // The error replies since the reset, by code.
  };
  Report Read() const;
  void Reset();

  // TakeSample() must run at this interval, because Rates() compares the current counts with the oldest sample.
  static constexpr Duration kSampleInterval = std::chrono::milliseconds(500);
  void TakeSample(MonotonicTime now);
  PortRates Rates(MonotonicTime now) const;

 private:
  struct Sample {
    MonotonicTime time;
    uint64_t commands = 0;
    uint64_t received_bytes = 0;
    uint64_t sent_bytes = 0;
  };
  Sample SampleAt(MonotonicTime now) const;

  mutable std::mutex mutex_;
  PortTally at_reset_;                      // protected by mutex_
  std::map<std::string, uint64_t> errors_;  // protected by mutex_
  std::deque<Sample> samples_;              // protected by mutex_; oldest first
  std::vector<PortTally> tallies_;
};

}  // namespace henge
