// Connects three services of a node with its shards: watches, range reads, and the signals that tell other nodes of
// changed keys.
#include <utility>

#include "core/model/messages/range_message.h"
#include "core/model/ring/slot.h"
#include "node/shards/node.h"

namespace henge {

void Node::StartWatches() {
  const ShardEnvironment& home = environment_.shards[0];
  signals_ = std::make_unique<SignalService>(home, watched_);
  control_plane_.Register(ControlKind::kSignals, *signals_);
  for (const std::unique_ptr<Shard>& shard : shards_) {
    shard->SignalChanges(&watched_, [this](std::vector<RecordKey> keys) {
      control().Post([this, keys = std::move(keys)] { signals_->OnChanged(keys); });
    });
  }
  const auto get = [this](ClientRequest request, Coordinator::ReplyFn reply) {
    const int index = ShardOfPartition(PartitionOf(request.key));
    auto back = [this, reply = std::move(reply)](ClientReply read) mutable {
      control().Post([reply = std::move(reply), read = std::move(read)]() mutable { reply(std::move(read)); });
    };
    executor(index).Post([this, index, request = std::move(request), back = std::move(back)]() mutable {
      shard(index).ReadForWatch(std::move(request), std::move(back));
    });
  };
  const auto scan = [this](ScanQuery query, ScanCoordinator::Done done) {
    control().Post([this, query = std::move(query), done = std::move(done)]() mutable {
      scans_->Run(std::move(query), std::move(done));
    });
  };
  watches_ = std::make_unique<WatchHub>(options_.watches, WatchSources{home, replicas(), get, scan}, ring());
}

absl::StatusOr<WatcherId> Node::OpenWatch(const Pass<WatchQuery>& pass, std::function<void()> wake) {
  return watches_->Open(pass.request(), std::move(wake));
}

void Node::Range(Pass<RangeQuery>&& pass, Coordinator::RangeDone done) {
  const int index = ShardOfPartition(PartitionOf(pass.request().prefix));
  executor(index).Post([this, index, pass = std::move(pass), done = std::move(done)]() mutable {
    shards_[index]->HandleRange(std::move(pass), std::move(done));
  });
}

}  // namespace henge
