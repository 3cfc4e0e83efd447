#include "node/frontend/grpc/orders/upgrade_calls.h"

#include <chrono>
#include <utility>

#include "core/model/ring/databases.h"
#include "core/model/ring/replica_count.h"
#include "core/model/ring/shared_buckets.h"
#include "core/model/tablets/tablet_choice.h"
#include "node/rpc/status_convert.h"
#include "node/shards/node.h"
#include "sequencer/model/swaps/swap_changes.h"

namespace henge {
namespace {

UpgradeDriver::Order UpgradeOrderOf(v1::UpgradeAction action) {
  switch (action) {
    case v1::UPGRADE_ACTION_HOLD:
      return UpgradeDriver::Order::kHold;
    case v1::UPGRADE_ACTION_RESUME:
      return UpgradeDriver::Order::kResume;
    case v1::UPGRADE_ACTION_FINISH:
      return UpgradeDriver::Order::kFinish;
    default:
      return UpgradeDriver::Order::kLook;
  }
}

}  // namespace

void OrderUpgradeOf(Node& node, const v1::UpgradeRequest& request, v1::UpgradeReply* reply, Closure done) {
  node.OrderUpgrade(UpgradeOrderOf(request.action()),
                    [reply, done = std::move(done)](const absl::StatusOr<UpgradeProgress>& progress) mutable {
                      if (progress.ok()) {
                        ProgressToProto(*progress, reply->mutable_progress());
                      } else {
                        reply->set_code(static_cast<uint32_t>(progress.status().code()));
                        reply->set_message(MessageToWire(progress.status()));
                      }
                      done();
                    });
}

void ProgressToProto(const UpgradeProgress& progress, v1::UpgradeProgress* out) {
  out->set_release(ReleaseOf(progress.level));
  if (progress.next != ReleaseLevel()) out->set_next(ReleaseOf(progress.next));
  for (const std::string& hold : progress.holds) out->add_held_by(hold);
  if (progress.left.has_value()) {
    out->set_left_ms(
        static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(*progress.left).count()));
  }
}

std::string EncodeForClients(ClusterState state, const v1::ClusterStateRequest& request) {
  state = WithoutSites(WithoutSwaps(std::move(state)));
  state.level = kLevelFirst;
  if (request.knows_replica_changes()) return state.Encode();
  state = WithoutReplicaChanges(std::move(state));
  if (request.knows_tablets()) return state.Encode();
  state = WithoutTablets(std::move(state));
  if (request.knows_caches()) return state.Encode();
  for (Bucket& bucket : state.buckets) bucket.cache.reset();
  if (request.knows_typed()) return state.Encode();
  state = WithoutTypes(std::move(state));
  for (Bucket& bucket : state.buckets) {
    if (bucket.linearizable() && !request.knows_linearizable()) bucket.conflict = ConflictPolicy::kLastWriterWins;
  }
  return state.Encode();
}

}  // namespace henge
