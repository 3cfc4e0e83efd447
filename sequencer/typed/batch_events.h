// Publishes the messages of jobs once their batch is committed.
//
// A batch may count though its sequencer has given it up, as when the owners are short of CPU time. Its keys have then
// expired, and no later use has that event again. So a batch with such events also carries a *receipt*: a tombstone
// with a random name. If a later term finds it, the batch counts.
//
// Owned by the TypedSequencer, on its loop.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "sequencer/typed/job_keyspace.h"

namespace henge {

class BatchEvents {
 public:
  // Brings a request to the present sequencer of its partition.
  using Route = std::function<Task<void>(SequencedCallPtr)>;

  explicit BatchEvents(SequencerCore& core) : core_(core) {}
  // Before the first job.
  void UseRoute(Route route) { route_ = std::move(route); }

  // The changes of `run` are in the open batch.
  void Add(Tenure& tenure, const JobKeyspace& run, std::vector<ChannelMessage> messages);

 private:
  using BatchName = std::pair<uint64_t, uint64_t>;  // its tenure and its number
  struct Expiries {
    SequencedRequest question;  // reads the receipt
    RequestAges::Token age;     // no round of reaping erases the receipt meanwhile (P21)
    bool alone = false;
    std::vector<ChannelMessage> events = {};
  };

  Expiries& ExpiriesOf(Tenure& tenure, const LoadedKey& written);
  Task<void> PublishOnCommit(StatusCompletion committed, std::vector<ChannelMessage> messages);
  Task<void> PublishIfGivenUp(StatusCompletion committed, BatchName name);
  Task<bool> FindReceipt(SequencedRequest question);

  SequencerCore& core_;
  Route route_;
  std::map<BatchName, Expiries> expiries_;  // of the batches that have yet to end
  TaskScope tasks_;                         // last: its frames go before what they refer to
};

}  // namespace henge
