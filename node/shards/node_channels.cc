// Connects pub/sub with the other members, and with the key events and scripts of this node's sequencers.
#include <utility>

#include "node/shards/node.h"

namespace henge {

void Node::StartChannels() {
  const auto is_dead = [this](MemberId member) { return gossip_->liveness()->Of(member) == Liveness::kDead; };
  channels_ = std::make_unique<ChannelHub>(self(), environment_.shards[0], ring(), is_dead);
  control_plane_.Register(ControlKind::kChannels, *channels_);
  for (const std::unique_ptr<Shard>& shard : shards_) {
    shard->OnPublish([this](std::vector<ChannelMessage> messages) {
      control().Post([this, messages = std::move(messages)]() mutable { channels_->Publish(std::move(messages)); });
    });
  }
}

}  // namespace henge
