// A shard's part in the links between sites: its journal, its shipments and walks, the records that arrive, and joint
// rounds (docs/internals/design/0090-sites.md).
//
// Owned by the shard; runs on its loop. It does nothing in a cluster that is no site. Each `done` runs once, perhaps
// inside the call.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "core/base/figures.h"
#include "core/model/ring/ring.h"
#include "core/runtime/environment.h"
#include "core/runtime/local_sequencer.h"
#include "membership/model/gossip/liveness.h"
#include "sites/model/journal_notes.h"
#include "sites/model/member_message.h"
#include "sites/site_calls.h"
#include "sites/site_options.h"

namespace henge {

class BackgroundBudget;
class Reaper;
class ReapMember;
class Recovery;
class Replica;
class StoreEngine;
struct ReapBooks;

// Blocks; for the start of the process. Stores the journal anew for so many shards, and returns their parts.
absl::StatusOr<std::vector<StoredJournal>> LoadJournal(StoreEngine& engine, uint32_t shards);

// What the node gives each shard.
struct SiteShardStart {
  SiteOptions options;
  SiteLinks* links = nullptr;
  StoredJournal stored;
  // Another site has this joint floor, and this node's stamp lies below it (S19).
  std::function<void(FloorOfPartition)> behind;
  // Shipments to this address of a site keep failing (S35).
  std::function<void(SiteId, std::string)> stalled = {};
};

// The other parts of the shard. They outlive it.
struct SiteShardParts {
  MemberId self;
  uint32_t shard = 0;
  uint32_t shards = 1;
  ShardEnvironment env;
  StoreEngine& engine;
  Replica& replica;
  const Recovery& recovery;
  ReapBooks& books;
  Reaper& reaper;
  ReapMember& reap_member;
  BackgroundBudget& budget;
  // These are Sequencer::AwaitAllApplied and Sequencer::EndTenure.
  std::function<void(MonotonicTime, absl::AnyInvocable<void(std::vector<PartitionId>)>)> await_applied;
  std::function<void(PartitionId)> end_tenure;
  std::function<std::vector<MemberId>()> hint_targets;
  LocalSequencer& sequencer;
  // These are Sequencer::CountGaps and Sequencer::AwaitApplied.
  std::function<uint64_t(PartitionId)> count_gaps;
  std::function<void(PartitionId, MonotonicTime, absl::AnyInvocable<void(bool)>)> await_partition;
};

class SiteShard {
 public:
  template <class Result>
  using Done = absl::AnyInvocable<void(Result)>;

  // Before the loop runs.
  SiteShard(SiteShardParts parts, SiteShardStart start, RingPtr ring);
  ~SiteShard();
  SiteShard(const SiteShard&) = delete;
  SiteShard& operator=(const SiteShard&) = delete;

  // Before any write of this shard.
  void Start();
  // It ships nothing more, but keeps its journal and takes records.
  void Stop();
  void UpdateRing(RingPtr ring);
  void UpdateLiveness(LivenessPtr liveness);
  void UpdateLinks(std::vector<LinkView> links);
  // This node may have lost records of these partitions, and copies them.
  void NoteRecovering(const std::vector<PartitionId>& partitions);

  // The calls of members (sites/model/member_message.h), for the partitions of this shard.
  void Take(Delivery delivery, Done<Shipment::Reply> done);
  void Take(const MissedParcels& missed);
  void Take(MemberId from, const Receipt& receipt);
  void Take(MemberId from, const StagingNews& news);
  void Take(const CheckCall& check);
  void Take(JointCall call, Done<JointCall::Reply> done);
  // The call has this shard's ticket or none, and so has the reply.
  void Take(BarrierCall call, Done<BarrierCall::Reply> done);
  RootCall::Reply Take(const RootCall& call) const;
  // From another site. It goes to the partition's sequencer, which may be on another member.
  void Take(CutPart part, Done<CutPart::End> done);
  std::vector<MemberId> HintTargets() const;
  MemberBacklog Report();

  void AddMetrics(FigureList* list);

 private:
  struct Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace henge
