// The request with which the SDK asks for the cluster state.
#pragma once

#include "henge/v1/admin.pb.h"

namespace henge::sdk {

inline v1::ClusterStateRequest StateRequest() {
  v1::ClusterStateRequest request;
  request.set_knows_linearizable(true);
  request.set_knows_typed(true);
  request.set_knows_caches(true);
  request.set_knows_tablets(true);
  request.set_knows_replica_changes(true);
  return request;
}

}  // namespace henge::sdk
