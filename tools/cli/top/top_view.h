// The view of `henge top`: rates between two looks at the cluster, as lines of text. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/model/ring/ring.h"
#include "sequencer/model/cache/hot_keys.h"
#include "tools/cli/common/cluster_view.h"

namespace henge::cli {

// The answers of the members at one time.
struct TopLook {
  struct OfMember {
    std::string name;
    std::string state;  // "unreachable" or "alive" if it didn't answer; all numbers are then 0
    uint64_t requests = 0;
    std::map<double, uint64_t> durations;  // requests by the upper bound of their time, in seconds
    double cpu_seconds = 0;
    uint64_t memory_bytes = 0;
    uint64_t hints = 0;
    uint64_t recovering = 0;  // partitions whose data it is still getting or comparing
  };
  std::chrono::steady_clock::time_point at;
  std::vector<OfMember> members;
  std::string summary;
  size_t partitions_moving = 0;
  std::vector<HotKey> hot_keys = {};  // the hottest first
};
TopLook LookOf(const Ring& ring, const std::vector<MemberAnswer>& answers, std::chrono::steady_clock::time_point at);

enum class TopOrder : uint8_t { kName, kRequests, kLatency, kCpu, kMemory, kHints };
// The order for which a key stands.
std::optional<TopOrder> OrderOfKey(char key);

// The first line has the sums. No line is longer than `width`, and there are at most `height`. Sorted by `order`, the
// greatest first, or by name.
std::vector<std::string> TopLines(const TopLook& before, const TopLook& now, TopOrder order, size_t width,
                                  size_t height);

}  // namespace henge::cli
