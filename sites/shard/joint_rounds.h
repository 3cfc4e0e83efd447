// JointRounds leads the rounds in which all sites erase the same tombstones together. This node leads in the partitions
// of which it is the first owner, if its site is the oldest (S16, S18).
//
// Owned by the SiteShard; runs on its loop. A step begins when all sites have finished the previous step.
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
  // All arguments must outlive this object.
  JointRounds(ShardCore& core, JournalKeeper& keeper, JointPart& own) : core_(core), keeper_(keeper), own_(own) {}

  bool AreAllSitesReady() const override;
  bool MayBegin() const override;
  Task<JointEnd> Lead(PartitionId partition, std::vector<ReapRecord> records) override;
  void ShipAgain(const RecordKey& key, size_t bytes) override { keeper_.OfferAgain(key, bytes); }

  // Returns why a round has recently ended early, or an empty string.
  std::string WaitsFor() const;

 private:
  using Reply = JointCall::Reply;

  bool ReachesAllSites() const;
  // Asks all `sites` to prove that their owners hold the call's records, and raises the call's round number until all
  // sites accept the number. Returns the indexes of the records that all sites hold, or nullopt after a failure.
  Task<std::optional<std::vector<uint32_t>>> Prove(std::vector<SiteId> sites, JointCall* call);
  // Runs one step at all `sites` concurrently, and returns their replies in the same order.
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
