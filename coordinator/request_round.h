// The common base of ReadRound, WriteRound and ForwardRound. It keeps the attempts and one timer, and decides when to
// ask another replica instead of a late one.
//
// If the quorum of a round is out of reach, the round either fails early or *persists*. It persists if the client can't
// ask another node, or if another node would hardly reach more owners. It then asks the replicas again, with pauses,
// until it has its quorum or reaches its deadline. A replica that was believed silent, dead or recovering counts again
// as soon as it answers.
//
// Loop-affine. A round derives from this and from enable_shared_from_this; its callbacks keep it alive.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "coordinator/coordinator_core.h"
#include "core/model/messages/messages.h"
#include "core/model/quorum/attempt_book.h"
#include "core/model/quorum/tally.h"

namespace henge {

class RequestRound {
 protected:
  using Work = ReplicaHealth::Work;
  using State = Attempt::State;

  struct Terms {
    bool strict = false;   // a sloppy round may go on with fallbacks
    bool patient = false;  // the client asks no other node
    MonotonicTime deadline;
    Work work;  // whose latencies count
  };
  RequestRound(CorePtr core, RecordKey key, Terms terms);
  ~RequestRound() = default;

  // Runs OnDue of `self`, which is this round, at `when`. Replaces an earlier timer.
  template <typename Self>
  void SetTimer(std::shared_ptr<Self> self, MonotonicTime when);
  // As SetTimer, unless the timer runs before `when`.
  template <typename Self>
  void WakeBy(std::shared_ptr<Self> self, MonotonicTime when) {
    if (!timer_.has_value() || when < timer_at_) SetTimer(std::move(self), when);
  }
  void CancelTimer();

  // The rule that chooses the first one of several equally good owners.
  enum class Spread : uint8_t {
    kByNode,       // the same one for all requests of a turn of this node, so that they share frames
    kByPartition,  // another one for each partition
  };
  // The other owners of the key, in the order in which to ask them.
  absl::InlinedVector<MemberId, 4> OtherOwners(Spread spread) const;
  // Counts a strike for the late replica if its time has just passed. Returns whether `next` may be asked in its place
  // now. Also returns true if no replica is left (`next` is none). If the budget is used up, the attempt counts as late
  // again after another delay.
  bool MayJoin(const AttemptBook::Late& late, MemberId next, ShareBudget& budget);
  // Whether any replica that this round may ask, or has asked, answers in time.
  bool InTouch() const;
  // Call it once all replicas were asked. Replicas that can't be reached count as failed in `tally`, if there is one,
  // after they had their time.
  void LeaveOutOfReach(NodeTally* tally);
  // For a sloppy round that could end without the replicas that are missing (P54). Returns whether it waits for them
  // still; if so, call WakeBy(NextWake()). Each one gets its usual time and at least `patience`, unless it has been
  // silent for that long already.
  bool AwaitsMissing(Duration patience);
  // Whether the round persists although a quorum of `needed` is out of reach now. If so, call WakeBy(NextWake()).
  bool Persists(int needed);
  // Whether the replica itself has sent this error, so that it is alive. Otherwise the error comes from the connection.
  static bool ShowsItself(const absl::Status& error) {
    return !absl::IsUnavailable(error) && !absl::IsDeadlineExceeded(error) && !absl::IsResourceExhausted(error);
  }
  // Takes one of the limited places for rounds that ask again. A round that gets none ends early.
  bool MayRepeat();
  // Whether the round has such a place. From then on NextWake says when to ask again.
  bool Repeats() const { return place_.has_value() && place_->admitted(); }
  // The next attempt to send again. Once all replicas were asked, call it on each wake until it returns none.
  std::optional<size_t> NextToRepeat();
  // The round has ended, and frees its place for another one.
  void CeaseToRepeat() { place_.reset(); }
  // When to check the attempts again: at the latest at the deadline.
  MonotonicTime NextWake() const;

  CorePtr core_;
  RecordKey key_;
  LayoutEpoch epoch_;
  Era era_;  // of the record that the round spreads: the oldest of its parts (P21)
  MonotonicTime deadline_;
  const Work work_;
  const bool sloppy_;
  const bool patient_;
  bool finished_ = false;
  // No owner has answered, and fallbacks answer in their place (P14). So the round waits for an owner only for its
  // usual time.
  bool hurried_ = false;
  bool blames_late_ = true;    // a late answer is a strike; else a probe judges the replica
  bool own_is_final_ = false;  // this node's own attempt is not repeated, because that would not help
  size_t repeated_bytes_ = 0;  // of one attempt
  AttemptBook book_;
  std::optional<TimerId> timer_;
  MonotonicTime timer_at_;
  MonotonicTime missing_until_ = AttemptBook::kNever;  // when AwaitsMissing ends; kNever while it doesn't wait

 private:
  std::optional<Duration> PatienceBeforeLeaving(const Attempt& attempt) const;
  std::optional<Duration> PauseBefore(const Attempt& attempt) const;
  // Whether a failed attempt may succeed later. The replica may then be back, have recovered, have space, or know the
  // same layout.
  bool MayPass(const Attempt& failed) const;
  bool MayPersist() const;
  MonotonicTime AwaitedUntil(const Attempt& attempt, Duration patience, MonotonicTime now) const;

  std::optional<Admission::Ticket> place_;
  const RequestAges::Token age_;
};

template <typename Self>
void RequestRound::SetTimer(std::shared_ptr<Self> self, MonotonicTime when) {
  CancelTimer();
  timer_at_ = when;
  timer_ = core_->env.executor.RunAt(when, [self = std::move(self)] {
    const RequestRound& round = *self;
    self->timer_.reset();
    if (round.core_->stopped()) return;
    if (round.core_->env.clock.Now() - round.timer_at_ < round.core_->options.hedge_delay_min) {
      self->OnDue();
    } else {
      // After a pause of the loop, first handle the answers that arrived during the pause (H46).
      round.core_->env.executor.Post([self] { self->OnDue(); });
    }
  });
}

}  // namespace henge
