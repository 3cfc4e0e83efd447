// Tells the other members that this node is working on a large job or batch, and receives their notices in turn (T50).
//
// Owned by the SequencerCore, on its loop. Large work can block a loop or a disk for so long that the others would
// replace the silent sequencer. The partition's replicas will get the same bytes, so each of them repeats the notice
// about itself. A notice covers only its sender, so the others wait for a dead member no longer than that member itself
// has asked.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/model/messages/vote_message.h"
#include "core/model/ring/ring.h"
#include "core/runtime/environment.h"

namespace henge {

// Work below this size needs no notice. A batch of small jobs stays below it.
inline constexpr size_t kLargeWorkBytes = size_t{3} << 20;
// Large work waits this long after its notice, so that the notice is sent before the work holds up the loop.
inline constexpr Duration kLargeWorkHeadStart = std::chrono::milliseconds(1);

class LargeWork {
 public:
  // `ring` refers to the owner's pointer to the current ring.
  LargeWork(MemberId self, ShardEnvironment environment, const RingPtr& ring)
      : self_(self), env_(environment), ring_(ring) {}

  // Begin() announces the work, and repeats the notice while the token lives. The token is null if the work is small,
  // or if the cluster version has no notices.
  using Token = std::shared_ptr<void>;
  Token Begin(PartitionId partition, size_t bytes);
  // Announces that a batch below kLargeWorkBytes is still crossing a slow link. The nodes that wait for this node can't
  // see that progress, and would think that it has failed.
  void NoteSlowTransfer(PartitionId partition);
  // Encodes a busy notice as the payload of a VoteKind::kAsk request. If `for_holders` is true, the partition's
  // replicas repeat the notice.
  static std::string NoticeOf(size_t bytes, bool for_holders);
  // Records `request` and returns true if it is a busy notice.
  bool TakeNotice(MemberId from, const VoteRequest& request);

  // Returns whether `member`, which may be this node, has announced large work that is still going on.
  bool IsBusy(MemberId member) const {
    return env_.clock.Now() < (member == self_ ? own_until_ : env_.transport.BusyUntil(member));
  }

 private:
  struct Work {
    PartitionId partition;
    size_t bytes = 0;
  };

  void RepeatLater();
  void Announce(const Work& work, bool for_holders);

  const MemberId self_;
  ShardEnvironment env_;
  const RingPtr& ring_;
  std::vector<std::weak_ptr<Work>> works_;
  MonotonicTime own_until_ = MonotonicTime::min();
};

}  // namespace henge
