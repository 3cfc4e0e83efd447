// Connects pub/sub with the other members, and with the key events and scripts of this node's sequencers.
#include <algorithm>
#include <functional>
#include <memory>
#include <utility>

#include "core/base/check.h"
#include "node/shards/node.h"
#include "sequencer/cache/cache_holder.h"

namespace henge {
namespace {

// The running total of the keys that this node stores for all Redis databases. The shards' counts are added to it on
// the control loop.
struct DatabaseCount {
  RingPtr ring;
  int missing_shards = 0;
  absl::AnyInvocable<void(MemberSummary)> done;
  std::map<BucketId, BucketKeys> sums = {};

  void Add(const std::vector<BucketKeys>& counted) {
    for (const BucketKeys& keys : counted) {
      sums[keys.bucket].live += keys.live;
      sums[keys.bucket].expiring.Add(keys.expiring);
    }
  }
  void Finish() {
    MemberSummary summary;
    for (const Bucket& bucket : ring->state().buckets) {
      if (!bucket.redis_db.has_value()) continue;
      summary.keys.push_back({bucket.id, sums[bucket.id].live});
      summary.expiries.of_keys.push_back(sums[bucket.id].expiring);
    }
    std::exchange(done, nullptr)(std::move(summary));
  }
};

std::vector<BucketKeys> CountCachedKeys(Shard& shard, const ClusterState& state) {
  std::vector<BucketKeys> all;
  for (const Bucket& bucket : state.buckets) {
    const HeldCache* const cache = bucket.redis_db.has_value() ? shard.caches().Of(bucket.id) : nullptr;
    if (cache == nullptr) continue;
    all.push_back({.bucket = bucket.id,
                   .live = cache->table.listed_size(),
                   .expiring = cache->table.CountExpiring(shard.caches().now())});
  }
  return all;
}

// Counts this node's keys in the Redis databases. It first waits briefly for the replicated batches of writes that are
// not applied to the store yet, because the count would miss those acknowledged writes.
void CountDatabases(Node* node, const NodeEnvironment* environment, absl::AnyInvocable<void(MemberSummary)> done) {
  const auto count = std::make_shared<DatabaseCount>(DatabaseCount{node->ring(), node->shard_count(), std::move(done)});
  const auto add = [count, environment](const std::vector<BucketKeys>& cached) {
    HENGE_CHECK(count->missing_shards > 0);
    count->Add(cached);
    if (--count->missing_shards > 0) return;
    const int64_t now_ms = environment->shards[0].clock.WallNow().time_since_epoch().count();
    count->Add(CountListedKeys(environment->engine, count->ring->state(), now_ms));
    count->Finish();
  };
  const MonotonicTime deadline = environment->shards[0].clock.Now() + kSummaryTimeout / 2;
  for (int i = 0; i < node->shard_count(); ++i) {
    const auto applied = [node, i, add, ring = count->ring](const std::vector<PartitionId>& /*pending*/) {
      node->executor(0).Post([add, cached = CountCachedKeys(node->shard(i), ring->state())] { add(cached); });
    };
    node->executor(i).Post(
        [node, i, deadline, applied] { node->shard(i).sequencer().AwaitAllApplied(deadline, applied); });
  }
}

}  // namespace

void Node::StartChannels() {
  const auto is_dead = [this](MemberId member) { return gossip_->liveness()->Of(member) == Liveness::kDead; };
  channels_ =
      std::make_unique<ChannelHub>(self(), environment_.shards[0], ring(), is_dead, options_.subscription_bytes_max);
  control_plane_.Register(ControlKind::kChannels, *channels_);
  channels_->questions().CountKeysWith(std::bind_front(&CountDatabases, this, &environment_));
  const auto publish = [this](MessageRun run) {
    control().Post([this, run = std::move(run)]() mutable { channels_->PublishCommitted(std::move(run)); });
  };
  const auto keep = [this](MessageRun run, Duration held_for) {
    control().Post(
        [this, run = std::move(run), held_for]() mutable { channels_->relay().Keep(std::move(run), held_for); });
  };
  const MessageOutlet outlet{publish, keep, std::bind_front(&ChannelHub::HasRoomFor, channels_.get())};
  for (const std::unique_ptr<Shard>& shard : shards_) {
    shard->sequencer().CountSubscribersWith([this] { return channels_->directory().latest(); });
    shard->SendMessagesTo(outlet);
  }
}

}  // namespace henge
