// Passes the steps of rounds from peers to the shards, and compares this node's eras with those of the peers.
//
// Owned by the node; control loop only. A disk can only be replaced by an old copy while no process uses it. So after
// each start the node asks every other member once for its eras (P24). It asks again when a message shows that it has
// missed a round. Reads wait for such a comparison (replica/model/copy_doubts.h), so it ends without the members
// that don't answer soon. These are asked on until they do.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/model/ring/ring.h"
#include "core/runtime/control_plane.h"
#include "core/runtime/environment.h"
#include "replica/reaping/era_note.h"
#include "replica/reaping/reap_member.h"
#include "replica/reaping/reap_message.h"

namespace henge {

class ReapService : public ControlService {
 public:
  // These functions pass a call, or what was learned from a peer, to the loop of the partition's shard. Replies come
  // back on the control loop.
  struct Shards {
    std::function<void(ReapRequest, ReapMember::ReplyFn)> serve;
    std::function<void(PartitionId, absl::AnyInvocable<void(ReapOutlook)>)> look;
    std::function<void(ReapMember::Learned)> learn;
    std::function<void()> compared;  // after `learn` for all that the comparison has found
  };
  ReapService(MemberId self, ShardEnvironment environment, EraNote& note, Shards shards, RingPtr ring);
  ~ReapService() override {
    Stop();
    Cancel(&ending_);
  }

  void Serve(MemberId from, std::string body, MonotonicTime deadline, ReplyFn reply) override;

  // Compares eras with all other members: the first time at once, later soon.
  void Compare();
  void UpdateRing(RingPtr ring) { ring_ = std::move(ring); }
  // Asks nobody any more. A comparison that is under way still ends.
  void Stop();

 private:
  // Asks the members of unheard_ after `pause`, or sooner if that was planned.
  void AskAfter(Duration pause);
  void AskAll();
  void OnEras(MemberId from, const absl::StatusOr<PeerReply>& reply);
  void LearnFrom(MemberId from, const std::vector<PartitionEras>& theirs);
  void EndComparisonBy(MonotonicTime when);
  void EndComparison();

  struct Timer {
    TimerId id;
    MonotonicTime due;
  };
  // Sets `timer` to run `then` at `when`, unless it is set to run sooner.
  void RunBy(std::optional<Timer>* timer, MonotonicTime when, void (ReapService::*then)());
  void Cancel(std::optional<Timer>* timer);

  const MemberId self_;
  ShardEnvironment env_;
  EraNote& note_;
  const Shards shards_;
  RingPtr ring_;
  std::set<MemberId> unheard_;  // members to ask, or to ask again
  std::set<MemberId> awaited_;  // by the comparison that is under way
  Duration pause_{0};           // before a member that has not answered is asked again
  std::optional<Timer> asking_;
  std::optional<Timer> ending_;  // set while a comparison is under way
  bool first_ = true;
  bool stopped_ = false;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace henge
