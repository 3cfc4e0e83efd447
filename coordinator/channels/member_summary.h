// What a member adds to the INFO of another one (docs/internals/FORMAT.md, "Channels"). Plain values.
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
  // From kLevelOfDetailedCounts on, it travels beside the summary.
  struct Expiries {
    std::vector<ExpiringKeys> of_keys = {};  // for each of `keys`; empty if the member has not told

    static auto Fields(auto& m) { return std::tie(m.of_keys); }
  };

  uint64_t clients = 0;
  uint64_t clients_max = 0;
  uint64_t blocked_clients = 0;
  uint64_t tracking_clients = 0;
  uint64_t subscribed_clients = 0;
  std::vector<Keys> keys = {};  // its copies, for each Redis database that it knows
  Expiries expiries = {};

  static auto Fields(auto& m) {
    return std::tie(m.clients, m.clients_max, m.blocked_clients, m.tracking_clients, m.subscribed_clients, m.keys);
  }
};

// Of the members that have answered.
using ClusterSummary = std::map<MemberId, MemberSummary>;

// The estimated number of a database's keys. None only if a majority of the owners of each tablet says that it is
// empty, since tools that copy a Redis skip each database that INFO leaves out.
std::optional<uint64_t> KeysOfDatabase(const ClusterSummary& summary, const Ring& ring, const Bucket& bucket);
// Returns those with an expiry among so many `keys` of the database, by their share in the members' copies.
ExpiringKeys ExpiringKeysOfDatabase(const ClusterSummary& summary, BucketId bucket, uint64_t keys);

}  // namespace henge
