// A cluster as the autoscaler sees and changes it, through the admin calls of its nodes.
//
// Nodes come and go while the autoscaler runs. So it asks those that answered last before the ones that it was given.
//
// A claim is an empty bucket with a name from NewClaim(). Every release agrees on buckets, and numbers them in order.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "core/model/ring/cluster_state.h"
#include "henge/admin.h"
#include "tools/autoscale/autoscaler.h"

namespace henge::cli {

// A random name for the claim of one process.
std::string NewClaim();

// As ClusterLook::staged, for a state in which nothing moves.
bool HasStagedChange(const ClusterState& state);

class AutoscaleCluster {
 public:
  AutoscaleCluster(std::string endpoints, AdminOptions options)
      : given_(std::move(endpoints)), options_(std::move(options)) {}

  // `ending`: Autoscaler::ending(). ABORTED if the cluster state changed meanwhile: look again. FAILED_PRECONDITION if
  // a node of another cluster than in the first look has answered.
  absl::StatusOr<autoscale::ClusterLook> Look(const autoscale::Change* ending);
  // Does a step that changes the cluster. Returns the version of the cluster state that holds the change.
  absl::StatusOr<uint64_t> Order(const autoscale::Step& step);

  // Of the last look: the id that the cluster had at its first start, and the peer addresses of the nodes that
  // answered. The addresses are separated by commas, for a node that is to join.
  uint64_t origin() const { return origin_; }
  const std::string& seeds() const { return seeds_; }

 private:
  std::string Endpoints() const { return known_.empty() ? given_ : known_ + "," + given_; }

  const std::string given_;
  const AdminOptions options_;
  std::string known_;
  std::string seeds_;
  uint64_t origin_ = 0;
};

}  // namespace henge::cli
