// Publishes the messages of jobs once their batch is committed, and makes jobs wait for room for them (T67).
//
// A batch may take effect although its sequencer has stopped waiting for it, for example when the owners are short of
// CPU time. The replicas then publish the messages that they have kept (T65).
//
// They keep none below kLevelOfKeptMessages, or without a majority. The keys that such a batch expired are gone, and
// nothing would ever publish their `expired` events. So a batch with such events carries a *receipt*: a tombstone with
// a random key. If a read in a later term finds the receipt, the batch has taken effect, and the events are published.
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
#include "sequencer/typed/typed_job.h"

namespace henge {

class BatchEvents {
 public:
  // Routes a request to the current sequencer of its partition.
  using Route = std::function<Task<void>(SequencedCallPtr)>;

  explicit BatchEvents(SequencerCore& core) : core_(core) {}
  // Must be called before the first job.
  void UseRoute(Route route) { route_ = std::move(route); }

  // Returns whether `run` has published messages for which there is no room. The job must then await room.
  bool LacksRoom(TypedJob* job, const JobKeyspace& run) const;
  // Returns OK once there is room, or else an error that tells the client's node to send the job again.
  Task<absl::Status> AwaitRoom(TypedJob* job);
  // Publishes `messages` once the open batch commits. The changes of `run` must already be in that batch.
  void Add(Tenure& tenure, const JobKeyspace& run, std::vector<ChannelMessage> messages);

 private:
  using BatchName = std::pair<uint64_t, uint64_t>;  // The id of the Tenure that made the batch, and the batch's number.
  struct Expiries {
    // The request that reads the batch's receipt: a tombstone that exists only if the batch took effect.
    SequencedRequest question;
    RequestAges::Token age;  // Keeps tombstone collection from erasing that tombstone meanwhile (P21).
    bool alone = false;
    std::vector<ChannelMessage> events = {};
  };

  Expiries& ExpiriesOf(Tenure& tenure, const LoadedKey& written);
  Task<void> PublishOnCommit(StatusCompletion committed, MessageRun messages);
  Task<void> PublishIfGivenUp(StatusCompletion committed, BatchName name);
  Task<bool> FindReceipt(SequencedRequest question);

  SequencerCore& core_;
  Route route_;
  std::map<BatchName, Expiries> expiries_;  // Has entries only for batches that have not ended.
  TaskScope tasks_;  // Declared last, so that its coroutines are destroyed before the members they use.
};

}  // namespace henge
