// Groups the requests from one read of a connection by shard, so that each shard is woken only once.
//
// The thread that reads the connection owns it. `Call` must have a member `pass`, which holds the authorized request,
// besides whatever its front end needs for the reply.
#pragma once

#include <cstddef>
#include <utility>
#include <vector>

#include "core/model/ring/slot.h"
#include "node/shards/node.h"

namespace henge {

template <class Call>
class ShardBatch {
 public:
  // `expected` estimates how many calls will be added.
  ShardBatch(Node& node, size_t expected)
      : node_(node), expected_(expected), by_shard_(static_cast<size_t>(node.shard_count())) {}

  // Adds `call`, and returns the shard that will serve it.
  int Add(Call&& call) {
    const int shard = node_.ShardOfPartition(PartitionOf(call.pass.request().key));
    std::vector<Call>& calls = by_shard_[static_cast<size_t>(shard)];
    if (calls.empty()) calls.reserve(expected_);
    calls.push_back(std::move(call));
    return shard;
  }

  // Runs a copy of `serve(shard, calls)` on the loop of each shard that has calls. The calls keep the order in which
  // they were added, and the batch is empty afterwards. `serve` may run before this function returns, so the caller
  // must hold no lock.
  template <class Serve>
  void HandOver(const Serve& serve) {
    for (int shard = 0; shard < node_.shard_count(); ++shard) {
      std::vector<Call> calls = std::exchange(by_shard_[static_cast<size_t>(shard)], {});
      const size_t count = calls.size();
      if (count == 0) continue;
      node_.executor(shard).PostAndHelp(
          count, [serve, shard, calls = std::move(calls)]() mutable { serve(shard, std::move(calls)); });
    }
  }

 private:
  Node& node_;
  const size_t expected_;
  std::vector<std::vector<Call>> by_shard_;
};

}  // namespace henge
