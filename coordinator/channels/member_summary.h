// The counts that one member contributes to another member's INFO (docs/internals/FORMAT.md, "Channels"). All are plain
// values.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <tuple>
#include <vector>

#include "core/model/ring/ring.h"
#include "core/model/versions/expiring_keys.h"

namespace henge {

struct MemberSummary {
  struct Keys {
    BucketId bucket;
    uint64_t live = 0;

    static auto Fields(auto& m) { return std::tie(m.bucket, m.live); }
  };
  // The counts of expiring keys. They are encoded separately from the summary, from kLevelOfDetailedCounts on.
  struct Expiries {
    std::vector<ExpiringKeys> of_keys = {};  // Parallel to `keys`. Empty if the member has not sent them.

    static auto Fields(auto& m) { return std::tie(m.of_keys); }
  };

  uint64_t clients = 0;
  uint64_t clients_max = 0;
  uint64_t blocked_clients = 0;
  uint64_t tracking_clients = 0;
  uint64_t subscribed_clients = 0;
  // The number of keys that the member itself stores, for each Redis database that it knows.
  std::vector<Keys> keys = {};
  Expiries expiries = {};

  static auto Fields(auto& m) {
    return std::tie(m.clients, m.clients_max, m.blocked_clients, m.tracking_clients, m.subscribed_clients, m.keys);
  }
};

// The summary of each member that has answered.
using ClusterSummary = std::map<MemberId, MemberSummary>;

// Estimates the number of a database's keys. Returns nullopt, which omits the database from INFO, only if a majority of
// the owners of each tablet reports no keys. Tools that copy a Redis skip each database that INFO omits, so a database
// that may have keys is reported with 0 keys instead.
std::optional<uint64_t> KeysOfDatabase(const ClusterSummary& summary, const Ring& ring, const Bucket& bucket);
// Estimates how many of the database's `keys` have an expiry, from the fraction of expiring keys that the members
// report.
ExpiringKeys ExpiringKeysOfDatabase(const ClusterSummary& summary, BucketId bucket, uint64_t keys);

}  // namespace henge
