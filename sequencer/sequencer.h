// The sequencer of one shard. It puts the commands of linearizable buckets in one order for each key, and votes on the
// terms of other nodes (docs/design/0060-linearizable-keys.md).
//
// Owned by the shard; runs on its loop. It does nothing until such a bucket is used. It must outlive the tasks that
// await Serve().
#pragma once

#include <memory>

#include "core/model/membership/liveness.h"
#include "core/runtime/local_sequencer.h"
#include "sequencer/sequencer_metrics.h"
#include "sequencer/voter.h"

namespace henge {

class Sequencer final : public LocalSequencer {
 public:
  Sequencer(const VoterPlace& place, ShardEnvironment environment, RingPtr ring);
  ~Sequencer() override;
  Sequencer(const Sequencer&) = delete;
  Sequencer& operator=(const Sequencer&) = delete;

  Task<ClientReply> Serve(SequencedRequest request) override;
  // Serves the call of a peer.
  void Vote(MemberId from, VoteRequest request, MonotonicTime deadline, PeerHandler::ReplyFn reply);

  void UpdateRing(RingPtr ring);
  // Runs `settled` once all rounds that have begun by now have ended (P25), perhaps inside this call.
  void AfterRounds(Closure settled);
  void UpdateLiveness(LivenessPtr liveness);
  // The replica has written or erased a record, durably.
  void OnChanged(const RecordKey& key, bool erased);
  // Ends the waits for locks, and begins no further attempt.
  void Drain();

  const SequencerMetrics& metrics() const;

 private:
  struct Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace henge
