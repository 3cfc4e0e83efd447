// Connects the caches of a node's shards to their shared memory limit, and to the members' queries about caches.
#include <memory>
#include <utility>

#include "coordinator/census/cache_census.h"
#include "coordinator/own_commands/cache_refill.h"
#include "node/shards/command_link.h"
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
  CommandLink& link = *command_links_.front();
  cache_refill_ = std::make_unique<CacheRefill>(CacheRefill::Parts{
      self(), environment_.shards[0], link, link.dispatcher(), [this](MemberId member) { return IsAlive(member); }});
}

bool Node::IsCopyingCaches() const { return cache_refill_->IsCopying(); }

}  // namespace henge
