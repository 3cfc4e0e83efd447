// Tells one shard's sequencer which peers are silent (T6). Safety doesn't depend on it.
//
// A value on the shard's loop. Ordinary requests reveal that a peer is late, so no heartbeats are needed.
#pragma once

#include <chrono>
#include <memory>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/runtime/transport.h"
#include "membership/model/gossip/liveness.h"

namespace henge {

class PeerReach {
 public:
  // After this long without an answer, another owner replaces a sequencer.
  static constexpr Duration kSilence = std::chrono::milliseconds(400);

  explicit PeerReach(const Transport& transport) : transport_(transport) {}

  void UpdateLiveness(LivenessPtr liveness) {
    liveness_ = std::move(liveness);
    back_.clear();
  }

  // Notes that `peer` has not yet answered a call that was sent at `sent`.
  void NoteLate(MemberId peer, MonotonicTime sent, MonotonicTime now) {
    if (now < transport_.BusyUntil(peer)) return;
    Lateness& late = late_[peer];
    if (now - late.noted >= kLateFor) late.since = sent;
    late.noted = now;
    back_.erase(peer);
  }
  void NoteAnswer(MemberId peer) {
    if (!late_.empty()) late_.erase(peer);
    if (liveness_->Of(peer) == Liveness::kDead) back_.insert(peer);
  }

  // Returns whether `peer` is unreachable, or has been late for at least `span`.
  bool IsSilent(MemberId peer, Duration span, MonotonicTime now) const {
    if (!transport_.IsConnected(peer)) return true;
    const bool is_dead = liveness_->Of(peer) == Liveness::kDead && !back_.contains(peer);
    const auto late = late_.find(peer);
    const bool is_late =
        late != late_.end() && now - late->second.noted < kLateFor && late->second.noted - late->second.since >= span;
    return (is_dead || is_late) && now >= transport_.BusyUntil(peer);
  }

 private:
  // A peer stops counting as late once it has been sent no request for this long. If the peer is dead, gossip detects
  // that sooner.
  static constexpr Duration kLateFor = std::chrono::seconds(10);

  struct Lateness {
    MonotonicTime since;
    MonotonicTime noted{-kLateFor};
  };

  const Transport& transport_;
  LivenessPtr liveness_ = std::make_shared<const LivenessSnapshot>();
  absl::flat_hash_map<MemberId, Lateness> late_;
  absl::flat_hash_set<MemberId> back_;  // The peers that have answered although gossip still calls them dead.
};

}  // namespace henge
