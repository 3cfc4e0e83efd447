// The data for a report about a node, besides its status (henge/admin.h): its settings, its machine, the end of its
// log.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "henge/admin.h"

namespace henge {
inline namespace v0 {

struct DiagnosisOptions {
  uint32_t log_bytes_max = 0;  // of the end of the log
  bool time_disk = false;      // the node writes a few blocks beside its data, to measure how long its disk takes
};

struct NodeDiagnosis {
  struct Setting {
    std::string name;
    std::string value;  // without secrets; "auto": the node derives it from its machine
    bool own = false;   // members differ in it by nature, as in their addresses
  };
  struct Certificate {
    std::string port;          // client, peer, site
    int64_t expires_at_s = 0;  // Unix time; 0: the file can't be read
  };
  std::vector<Setting> settings;
  std::vector<std::string> log;  // the oldest line first; without keys and values
  // By how much the node's clock is ahead of the one of this machine; below 0: behind. Off by half a round trip at
  // most.
  std::chrono::milliseconds clock_ahead{0};
  std::chrono::milliseconds round_trip{0};
  uint64_t memory_bytes = 0;  // that the process may use
  uint64_t disk_bytes = 0;    // size of the disk with the data; 0: unknown
  uint64_t disk_free_bytes = 0;
  std::chrono::microseconds disk_sync{0};  // median time of a small synced write; 0: not measured
  std::vector<Certificate> certificates;   // of ports with encryption
  // Why the node would refuse to start again now, or could not reach the others then. Empty: it could restart.
  std::vector<std::string> restart_problems;
};

// Needs the role of an administrator where the cluster has an access file. Blocks, as all of henge/admin.h.
// UNIMPLEMENTED: the node runs an earlier version.
absl::StatusOr<NodeDiagnosis> DiagnoseNode(std::string_view endpoint, const DiagnosisOptions& wanted,
                                           const AdminOptions& options);

}  // namespace v0
}  // namespace henge
