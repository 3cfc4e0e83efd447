// How the shards and the control loop of a node work together in reaping.
#include <algorithm>
#include <memory>
#include <utility>

#include "node/shards/node.h"

namespace henge {

ReapingStart Node::ReapingOfShard(int shard) {
  ReapingStart start{.options = options_.reaping, .eras = era_note_->eras()};
  start.store = [this, shard](PartitionId partition, PartitionEras eras, Closure written) {
    control().Post([this, shard, partition, eras, written = std::move(written)]() mutable {
      era_note_->Set(partition, eras, [this, shard, written = std::move(written)]() mutable {
        executor(shard).Post(std::move(written));
      });
    });
  };
  start.in_doubt = true;
  start.behind = [this](PartitionId) { control().Post([this] { reaping_->Compare(); }); };
  return start;
}

ReapService::Shards Node::ShardsForReaping() {
  ReapService::Shards shards;
  shards.serve = [this](ReapRequest request, ReapMember::ReplyFn reply) {
    const int index = ShardOfPartition(request.partition);
    auto back = [this, reply = std::move(reply)](ReapReply answer) mutable {
      control().Post([reply = std::move(reply), answer = std::move(answer)]() mutable { reply(std::move(answer)); });
    };
    executor(index).Post([this, index, request = std::move(request), back = std::move(back)]() mutable {
      shards_[index]->reaping().Serve(std::move(request), std::move(back));
    });
  };
  shards.look = [this](PartitionId partition, absl::AnyInvocable<void(ReapOutlook)> reply) {
    const int index = ShardOfPartition(partition);
    executor(index).Post([this, index, partition, reply = std::move(reply)]() mutable {
      control().Post([reply = std::move(reply), outlook = shards_[index]->reaper().OutlookOf(partition)]() mutable {
        reply(outlook);
      });
    });
  };
  shards.learn = [this](ReapMember::Learned learned) {
    std::vector<ReapMember::Learned> of_shard(static_cast<size_t>(shard_count()));
    for (const auto& one : learned) of_shard[static_cast<size_t>(ShardOfPartition(one.first))].push_back(one);
    for (int i = 0; i < shard_count(); ++i) {
      executor(i).Post([this, i, mine = std::move(of_shard[static_cast<size_t>(i)])]() mutable {
        shards_[i]->reaping().Learn(std::move(mine));
      });
    }
  };
  shards.compared = [this] {
    for (int i = 0; i < shard_count(); ++i) {
      executor(i).Post([this, i] {
        shards_[i]->NoteErasCompared();
        control().Post([this] { shards_compared_ = std::min(shards_compared_ + 1, shard_count()); });
      });
    }
  };
  return shards;
}

void Node::HoldReaping(MonotonicTime until, Closure held) {
  control().Post([this, until, held = std::move(held)]() mutable {
    struct Holding {
      int open;
      Closure held;
    };
    const auto holding = std::make_shared<Holding>(Holding{shard_count(), std::move(held)});
    for (int i = 0; i < shard_count(); ++i) {
      executor(i).Post([this, i, until, holding] {
        shards_[i]->reaping().Hold(until);
        control().Post([holding] {
          if (--holding->open == 0 && holding->held) holding->held();
        });
      });
    }
  });
}

}  // namespace henge
