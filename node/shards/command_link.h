// A CommandLink carries the calls of one shard's command dispatcher to the loops that serve them, and the replies back.
//
// The node owns one for each shard, and it is used on that shard's loop.
#pragma once

#include <vector>

#include "coordinator/dispatch/command_dispatcher.h"

namespace henge {

class Node;

class CommandLink : public CommandCluster {
 public:
  CommandLink(Node& node, int shard);

  CommandDispatcher& dispatcher() { return dispatcher_; }

  void SendJob(SequencedCallPtr call, MonotonicTime entered_at, JobDone done) override;
  void ReadRange(RangeQuery query, Coordinator::RangeDone done) override;
  void Coordinate(ClientRequest request, Coordinator::ReplyFn done) override;
  void Scan(ScanQuery query, ScanCoordinator::Done done) override;
  void CountKeys(BucketId bucket, KeyCensus::Done done) override;
  void AskCaches(CacheQuestion question, CacheCensus::Done done) override;
  void CreateDatabase(int number, absl::AnyInvocable<void(absl::Status)> done) override;
  void CreateFunctionBucket(absl::AnyInvocable<void(absl::Status)> done) override;
  void SwapForEmpty(BucketId bucket, absl::AnyInvocable<void(absl::StatusOr<bool>)> done) override;
  void ExchangeNumbers(const NumberExchange& sides, absl::AnyInvocable<void(absl::Status)> done) override;

 private:
  struct CrossingJob {
    SequencedCallPtr call;
    MonotonicTime entered_at;
    JobDone done;
  };
  // The jobs in transit to and from one other shard. The jobs of each direction are posted together, at the end of a
  // round of the sending loop.
  struct Crossing {
    std::vector<CrossingJob> outgoing;  // Jobs to send. Only this shard's loop uses them.
    std::vector<CrossingJob> ended;     // Completed jobs to return. Only the other shard's loop uses them.
  };

  // These two methods run on the loop of `shard`.
  void ServeCrossed(int shard, std::vector<CrossingJob> jobs);
  void ReturnSoon(int shard, CrossingJob job);
  // Wraps `done` in a callback that another loop may call. The callback runs `done` on this shard's loop.
  template <class Result>
  absl::AnyInvocable<void(Result)> Back(absl::AnyInvocable<void(Result)> done);

  Node& node_;
  const int shard_;
  std::vector<Crossing> crossings_;  // by shard
  CommandDispatcher dispatcher_;
};

}  // namespace henge
