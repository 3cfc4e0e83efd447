#include "node/shards/command_link.h"

#include <utility>

#include "core/base/check.h"
#include "core/model/messages/range_message.h"
#include "core/model/ring/slot.h"
#include "node/shards/node.h"

namespace henge {

CommandLink::CommandLink(Node& node, int shard)
    : node_(node),
      shard_(shard),
      crossings_(static_cast<size_t>(node.shard_count())),
      dispatcher_(node.options_.coordinator, node.environment_.shards[shard], *this, node.ring()) {}

template <class Result>
absl::AnyInvocable<void(Result)> CommandLink::Back(absl::AnyInvocable<void(Result)> done) {
  return [&loop = node_.executor(shard_), done = std::move(done)](Result result) mutable {
    loop.Post([done = std::move(done), result = std::move(result)]() mutable { done(std::move(result)); });
  };
}

void CommandLink::SendJob(SequencedCallPtr call, MonotonicTime entered_at, JobDone done) {
  const int index = crossings_.size() == 1 ? shard_ : node_.ShardOfPartition(PartitionOf(call->request.key));
  if (index == shard_) return node_.shard(index).CoordinateJob(std::move(call), entered_at, std::move(done));
  std::vector<CrossingJob>& outgoing = crossings_[index].outgoing;
  outgoing.push_back({std::move(call), entered_at, std::move(done)});
  if (outgoing.size() > 1) return;
  node_.executor(shard_).AtTurnEnd(TurnPhase::kRead, [this, index] {
    node_.executor(index).Post([this, index, jobs = std::exchange(crossings_[index].outgoing, {})]() mutable {
      ServeCrossed(index, std::move(jobs));
    });
  });
}

void CommandLink::ServeCrossed(int shard, std::vector<CrossingJob> jobs) {
  HENGE_CHECK(shard != shard_);
  for (CrossingJob& job : jobs) {
    SequencedCallPtr call = job.call;
    const MonotonicTime entered_at = job.entered_at;
    node_.shard(shard).CoordinateJob(
        std::move(call), entered_at,
        [this, shard, job = std::move(job)](const SequencedCall&) mutable { ReturnSoon(shard, std::move(job)); });
  }
}

void CommandLink::ReturnSoon(int shard, CrossingJob job) {
  std::vector<CrossingJob>& ended = crossings_[shard].ended;
  ended.push_back(std::move(job));
  if (ended.size() > 1) return;
  node_.executor(shard).AtTurnEnd(TurnPhase::kSend, [this, shard] {
    node_.executor(shard_).Post([jobs = std::exchange(crossings_[shard].ended, {})]() mutable {
      for (CrossingJob& one : jobs) one.done(*one.call);
    });
  });
}

// The node gives a client's request to the shard of its key, and all keys of a range have the hash tag of its prefix.
void CommandLink::ReadRange(RangeQuery query, Coordinator::RangeDone done) {
  HENGE_CHECK(node_.ShardOfPartition(PartitionOf(query.prefix)) == shard_);
  node_.shard(shard_).CoordinateRange(std::move(query), std::move(done));
}

void CommandLink::Coordinate(ClientRequest request, Coordinator::ReplyFn done) {
  HENGE_CHECK(node_.ShardOfPartition(PartitionOf(request.key)) == shard_);
  Shard& shard = node_.shard(shard_);
  shard.Coordinate(std::move(request), shard.now(), std::move(done), /*outlet=*/nullptr);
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

// When `done` runs, the shard knows the new database, because the control loop posts the new ring before the reply.
void CommandLink::CreateDatabase(int number, absl::AnyInvocable<void(absl::Status)> done) {
  node_.control().Post(
      [this, number, back = Back(std::move(done))]() mutable { node_.ProposeDatabase(number, std::move(back)); });
}

void CommandLink::CreateFunctionBucket(absl::AnyInvocable<void(absl::Status)> done) {
  node_.control().Post(
      [this, back = Back(std::move(done))]() mutable { node_.ProposeFunctionBucket(std::move(back)); });
}

void CommandLink::SwapForEmpty(BucketId bucket, absl::AnyInvocable<void(absl::StatusOr<bool>)> done) {
  node_.control().Post(
      [this, bucket, back = Back(std::move(done))]() mutable { node_.swaps_->Flush(bucket, std::move(back)); });
}

void CommandLink::ExchangeNumbers(const NumberExchange& sides, absl::AnyInvocable<void(absl::Status)> done) {
  node_.control().Post(
      [this, sides, back = Back(std::move(done))]() mutable { node_.swaps_->Exchange(sides, std::move(back)); });
}

}  // namespace henge
