// How many keys of some set have an expiry, and how long they have left. A plain value.
#pragma once

#include <cstdint>
#include <tuple>

namespace henge {

struct ExpiringKeys {
  uint64_t count = 0;
  uint64_t average_ttl_ms = 0;  // estimated

  void Add(const ExpiringKeys& other) {
    if (other.count == 0) return;
    const auto time_of = [](const ExpiringKeys& keys) {
      return static_cast<double>(keys.count) * static_cast<double>(keys.average_ttl_ms);
    };
    const double average =
        (time_of(*this) + time_of(other)) / (static_cast<double>(count) + static_cast<double>(other.count));
    count += other.count;
    average_ttl_ms = average < static_cast<double>(INT64_MAX) ? static_cast<uint64_t>(average) : INT64_MAX;
  }
  static auto Fields(auto& m) { return std::tie(m.count, m.average_ttl_ms); }
};

}  // namespace henge
