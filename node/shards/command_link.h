// Carries the calls of one shard's command dispatcher to the loops that serve them, and their answers back.
//
// Owned by the node; used on that shard's loop.
#pragma once

#include "coordinator/commands/command_dispatcher.h"

namespace henge {

class Node;

class CommandLink : public CommandCluster {
 public:
  CommandLink(Node& node, int shard);

  CommandDispatcher& dispatcher() { return dispatcher_; }

  void SendJob(ClientRequest request, Duration waited, Coordinator::ReplyFn reply) override;
  void Scan(ScanQuery query, ScanCoordinator::Done done) override;
  void CountKeys(BucketId bucket, KeyCensus::Done done) override;
  void AskCaches(CacheQuestion question, CacheCensus::Done done) override;
  void CreateDatabase(int number, absl::AnyInvocable<void(absl::Status)> done) override;

 private:
  // A callback for another loop, which runs `done` on this one.
  template <class Result>
  absl::AnyInvocable<void(Result)> Back(absl::AnyInvocable<void(Result)> done);

  Node& node_;
  const int shard_;
  CommandDispatcher dispatcher_;
};

}  // namespace henge
