#include "node/shards/command_link.h"

#include <utility>

#include "core/model/ring/slot.h"
#include "node/shards/node.h"

namespace henge {

CommandLink::CommandLink(Node& node, int shard)
    : node_(node),
      shard_(shard),
      dispatcher_(node.options_.coordinator, node.environment_.shards[shard], *this, node.ring()) {}

template <class Result>
absl::AnyInvocable<void(Result)> CommandLink::Back(absl::AnyInvocable<void(Result)> done) {
  return [&loop = node_.executor(shard_), done = std::move(done)](Result result) mutable {
    loop.Post([done = std::move(done), result = std::move(result)]() mutable { done(std::move(result)); });
  };
}

void CommandLink::SendJob(ClientRequest request, Duration waited, Coordinator::ReplyFn reply) {
  const int index = node_.ShardOfPartition(PartitionOf(request.key));
  Shard& shard = node_.shard(index);
  const MonotonicTime entered_at = node_.shard(shard_).now() - waited;
  if (index == shard_) return shard.Coordinate(std::move(request), entered_at, std::move(reply));
  node_.executor(index).Post(
      [&shard, entered_at, request = std::move(request), back = Back(std::move(reply))]() mutable {
        shard.Coordinate(std::move(request), entered_at, std::move(back));
      });
}

void CommandLink::Scan(ScanQuery query, ScanCoordinator::Done done) {
  node_.control().Post([this, query = std::move(query), back = Back(std::move(done))]() mutable {
    node_.scans_->Run(std::move(query), std::move(back));
  });
}

void CommandLink::CountKeys(BucketId bucket, KeyCensus::Done done) {
  node_.control().Post([this, bucket, back = Back(std::move(done))]() mutable {
    node_.census_->Count(node_.ring(), node_.gossip().liveness(), bucket, std::move(back));
  });
}

void CommandLink::AskCaches(CacheQuestion question, CacheCensus::Done done) {
  node_.control().Post([this, question, back = Back(std::move(done))]() mutable {
    node_.cache_census_->Ask(*node_.ring(), *node_.gossip().liveness(), question, std::move(back));
  });
}

// The control loop posts a new ring to all shards before it posts this answer.
void CommandLink::CreateDatabase(int number, absl::AnyInvocable<void(absl::Status)> done) {
  node_.control().Post(
      [this, number, back = Back(std::move(done))]() mutable { node_.ProposeDatabase(number, std::move(back)); });
}

}  // namespace henge
