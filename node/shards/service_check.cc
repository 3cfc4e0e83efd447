#include "node/shards/service_check.h"

#include <algorithm>
#include <span>

#include "core/base/limits.h"

namespace henge {
namespace {

size_t Among(std::span<const MemberId> owners, const std::set<MemberId>& members) {
  return static_cast<size_t>(
      std::count_if(owners.begin(), owners.end(), [&](MemberId owner) { return members.contains(owner); }));
}

// The quorums of the bucket that asks for the fewest replicas; 0 = a majority.
struct Quorums {
  size_t read;
  size_t write;
  bool strict = true;  // no bucket lets fallbacks stand in
};

Quorums LeastQuorums(const ClusterState& state, size_t owners) {
  const size_t majority = owners / 2 + 1;
  Quorums least{majority, majority};
  for (const Bucket& bucket : state.buckets) {
    if (bucket.read_quorum > 0) least.read = std::min<size_t>(least.read, bucket.read_quorum);
    if (bucket.write_quorum > 0) least.write = std::min<size_t>(least.write, bucket.write_quorum);
    least.strict = least.strict && bucket.mode == BucketMode::kStrict;
  }
  return least;
}

}  // namespace

Service ServiceOf(const Ring& ring, const std::set<MemberId>& up, const std::set<MemberId>& whole) {
  Service service;
  size_t owners_each = 0;  // the lists differ in length while N changes
  Quorums least{};
  for (int p = 0; p < kPartitionCount && !(service.reads && service.writes); ++p) {
    const std::span<const MemberId> owners = ring.Owners(PartitionId(static_cast<uint16_t>(p)));
    if (p == 0 || owners.size() != owners_each) least = LeastQuorums(ring.state(), owners.size());
    owners_each = owners.size();
    service.writes = service.writes || (!least.strict && up.size() >= least.write);
    service.reads = service.reads || Among(owners, whole) >= least.read;
    service.writes = service.writes || Among(owners, up) >= least.write;
  }
  return service;
}

const absl::Status& ServiceWatch::Note(const absl::Status& door, const Service& service, bool recovering) {
  const bool serves = status_.ok() ? service.reads || service.writes : service.reads && service.writes;
  if (!door.ok()) {
    status_ = door;
  } else if (serves) {
    status_ = absl::OkStatus();
  } else if (recovering) {
    status_ = absl::UnavailableError(
        "this node has not compared its data with the other owners yet, and reaches too few of them to serve");
  } else {
    status_ = absl::UnavailableError(
        "this node reaches too few others for a quorum: start them, or check the network. If all have new addresses, "
        "restart this node with --peer-dial=NAME=HOST:PORT,...");
  }
  return status_;
}

}  // namespace henge
