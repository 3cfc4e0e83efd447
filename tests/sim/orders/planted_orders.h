// Plants bugs between a node and the clients of transactions, range operations and claims.
#pragma once

#include "tests/sim/cluster/planted_bug.h"
#include "tests/sim/cluster/sim_client.h"

namespace henge::sim {

// Returns whether only the clients of shops.h can show `bug`.
constexpr bool IsBugOfShops(PlantedBug bug) {
  return bug >= PlantedBug::kTornTransactions && bug <= PlantedBug::kForgottenClaims;
}

// Lets `serve` answer the request, as a node with `bug` would.
void ServeWithShopBug(PlantedBug bug, const SimClientServer::Handler& serve, ClientRequest request,
                      SimClientServer::ReplyFn reply);

}  // namespace henge::sim
