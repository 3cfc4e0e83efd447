// Carries the calls of one shard's command dispatcher to the loops that serve them, and their answers back.
//
// Owned by the node; used on that shard's loop.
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
  // The jobs of one turn cross to another shard together, and those that end in one turn there come back together.
  struct Crossing {
    std::vector<CrossingJob> outgoing;  // of this shard's loop
    std::vector<CrossingJob> ended;     // of the other one's
  };

  // Both run on the loop of `shard`.
  void ServeCrossed(int shard, std::vector<CrossingJob> jobs);
  void ReturnSoon(int shard, CrossingJob job);
  // A callback for another loop, which runs `done` on this one.
  template <class Result>
  absl::AnyInvocable<void(Result)> Back(absl::AnyInvocable<void(Result)> done);

  Node& node_;
  const int shard_;
  std::vector<Crossing> crossings_;  // by shard
  CommandDispatcher dispatcher_;
};

}  // namespace henge
