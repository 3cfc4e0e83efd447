// One client of the shop's workloads. Its calls are coroutines, which go on in events of the scheduler.
//
// It reports the failures that no fault explains. It also spoils its own connections now and then, since faults at
// random times seldom lose just the reply to a write, or hold up just its request.
#pragma once

#include <optional>
#include <string>

#include "core/model/messages/range_message.h"
#include "core/runtime/task.h"
#include "tests/sim/cluster/command_client.h"
#include "tests/sim/cluster/retrying_client.h"
#include "tests/sim/orders/shop_place.h"

namespace henge::sim {

class ShopClient {
 public:
  using Result = RetryingClient::Result;

  // `place` must outlive the client. `number` tells the clients of a run apart.
  ShopClient(const ShopPlace& place, uint64_t seed, int number);

  const ShopPlace& place() const { return place_; }
  SimRandom& random() { return random_; }
  Task<void> Sleep(Duration time);
  // Sleeps for about `factor` times the usual time between two steps of a client.
  Task<void> Think(int factor = 1) { return Sleep(random_.Exponential(factor * place_.think_time_mean)); }

  // Sends `request` as an SDK does. With the chance `mishaps`, the first attempt or its reply is lost or late.
  Task<Result> Call(ClientRequest request, double mishaps = 0);
  // These two enter a random node directly, so that the side of a network partition without a majority gets them too.
  Task<RangeResult> ReadPage(RangeQuery query);
  Task<CommandEnd> RunCommands(CommandRequest request);

  // Repeats `attempt` until it yields true. Reports a violation if that takes too long for a cluster without faults.
  Task<void> Insist(std::string what, std::function<Task<bool>()> attempt);

 private:
  // Returns the longest time for which the mishap holds the call up.
  Duration CauseMishap(const ClientRequest& request);
  SimNode& AnyNode() { return *place_.nodes[random_.Below(place_.nodes.size())]; }
  // Logs the end of a call, and judges its failure. `is_verdict` tells that the failure is an answer like any other.
  void NoteEnd(const std::string& what, const absl::Status& status, bool is_verdict);

  const ShopPlace& place_;
  const HostId host_;
  SimRandom random_;
  RetryingClient client_;
  uint64_t next_id_;
};

}  // namespace henge::sim
