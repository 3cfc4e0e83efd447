// Connects the caches of a node's shards with each other, and with the questions of the members.
#include <memory>
#include <utility>

#include "coordinator/census/cache_census.h"
#include "node/shards/node.h"
#include "sequencer/cache/cache_holder.h"

namespace henge {

void Node::StartCaches() {
  const auto memory = std::make_shared<CacheMemory>(options_.cache_bytes_max, shard_count());
  for (const std::unique_ptr<Shard>& shard : shards_) shard->HoldCaches(memory);
  const auto ask_shards = [this](const CacheQuestion& question) {
    std::vector<Completion<CacheContents>> answers(shards_.size());
    for (int i = 0; i < shard_count(); ++i) {
      executor(i).Post([this, i, question, answer = answers[i]]() mutable {
        control().Post([answer = std::move(answer), contents = shard(i).caches().Answer(question)]() mutable {
          answer.Set(std::move(contents));
        });
      });
    }
    return answers;
  };
  cache_census_ = std::make_unique<CacheCensus>(environment_.shards[0].clock, replicas(), ask_shards);
  control_plane_.Register(ControlKind::kCaches, *cache_census_);
}

}  // namespace henge
