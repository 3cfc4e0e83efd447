// Leads the joint rounds of reaping, in the partitions whose first owner at the first site is this node (S16, S18).
//
// Owned by the SiteShard, on its loop. A step begins when all sites have ended the one before.
#pragma once

#include <string>
#include <vector>

#include "replica/reaping/joint_leader.h"
#include "sites/shard/joint_part.h"
#include "sites/shard/journal_keeper.h"
#include "sites/shard/shard_core.h"

namespace henge {

class JointRounds final : public JointLeader {
 public:
  // All outlive it.
  JointRounds(ShardCore& core, JournalKeeper& keeper, JointPart& own) : core_(core), keeper_(keeper), own_(own) {}

  bool ReachesAllSites() const override;
  bool MayBegin() const override;
  Task<JointEnd> Lead(PartitionId partition, std::vector<ReapRecord> records) override;
  void ShipAgain(const RecordKey& key, size_t bytes) override { keeper_.OfferAgain(key, bytes); }

  // What has ended a round early, if that was lately.
  std::string WaitsFor() const;

 private:
  using Reply = JointCall::Reply;

  // Raises the call's round until all sites take it. Returns the records that all have proved; none after a failure.
  Task<std::optional<std::vector<uint32_t>>> Prove(std::vector<SiteId> sites, JointCall* call);
  // The sites work at the same time. Their answers are in the same order.
  Task<std::vector<Reply>> Step(std::vector<SiteId> sites, JointCall call);
  Task<void> StepAt(SiteId site, JointCall call, Completion<Reply> end);
  Task<Reply> Ask(SiteId site, const JointCall* call);
  bool AreDone(const std::vector<Reply>& replies);

  ShardCore& core_;
  JournalKeeper& keeper_;
  JointPart& own_;
  std::string failure_;
  MonotonicTime failed_at_;
  TaskScope tasks_;
};

}  // namespace henge
