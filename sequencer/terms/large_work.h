// Tells the other members that this node works on a large job or batch, and hears the same of them (T50).
//
// Owned by the SequencerCore, on its loop. Such work holds up a loop or a disk for longer than a sequencer may be
// silent. The holders of the partition will get the same bytes, so each passes the notice on in its own name. Nobody
// vouches for another member, and so one that has died is excused only for the time that it has asked for.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/model/messages/vote_message.h"
#include "core/model/ring/ring.h"
#include "core/runtime/environment.h"

namespace henge {

// Smaller work needs no notice. A batch of small jobs stays below it.
inline constexpr size_t kLargeWorkBytes = size_t{3} << 20;
// A step that follows a notice after this time finds it sent.
inline constexpr Duration kLargeWorkHeadStart = std::chrono::milliseconds(1);

class LargeWork {
 public:
  // `ring` is its owner's present one.
  LargeWork(MemberId self, ShardEnvironment environment, const RingPtr& ring)
      : self_(self), env_(environment), ring_(ring) {}

  // The notices are repeated while the result lives. Null if the work is small, or the cluster knows no notices.
  using Token = std::shared_ptr<void>;
  Token Begin(PartitionId partition, size_t bytes);
  // A smaller batch is making progress on a slow link. Those who wait for this node can't see that.
  void NoteSlowTransfer(PartitionId partition);
  // The object of a kAsk. With `for_holders`, the holders of its partition pass it on.
  static std::string NoticeOf(size_t bytes, bool for_holders);
  // False if the request is no such notice.
  bool TakeNotice(MemberId from, const VoteRequest& request);

  // `member` may be this node.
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
