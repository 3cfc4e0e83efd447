// SiteShard does one shard's work for the links between sites. It keeps the journal of changes, ships records, compares
// segments, merges arriving records, and collects tombstones together with the other sites
// (docs/internals/design/0090-sites.md).
//
// Owned by the shard; runs on its loop. It does nothing in a cluster that is not a site. Each `done` runs exactly once,
// perhaps inside the call.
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
class Journal;
class Reaper;
class ReapMember;
class Recovery;
class Replica;
class StoreEngine;
struct ReapBooks;

// Reads the stored journal, rewrites it for `shards` shards, and returns each shard's part. It blocks, so call it only
// at the start of the process.
absl::StatusOr<std::vector<StoredJournal>> LoadJournal(StoreEngine& engine, uint32_t shards);

// The options and callbacks that the node passes to each SiteShard.
struct SiteShardStart {
  SiteOptions options;
  SiteLinks* links = nullptr;
  StoredJournal stored;
  // Called when another site reports a round of tombstone collection that this node has forgotten, which suggests an
  // outdated disk (S19).
  std::function<void(FloorOfPartition)> behind;
  // Called when shipments to an address of a site keep failing (S35).
  std::function<void(SiteId, std::string)> stalled = {};
};

// The SiteShard's dependencies within its shard. They outlive it.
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
  // These two call Sequencer::AwaitAllApplied and Sequencer::EndTenure.
  std::function<void(MonotonicTime, absl::AnyInvocable<void(std::vector<PartitionId>)>)> await_applied;
  std::function<void(PartitionId)> end_tenure;
  std::function<std::vector<MemberId>()> hint_targets;
  LocalSequencer& sequencer;
  // These two call Sequencer::CountGaps and Sequencer::AwaitApplied.
  std::function<uint64_t(PartitionId)> count_gaps;
  std::function<void(PartitionId, MonotonicTime, absl::AnyInvocable<void(bool)>)> await_partition;
};

class SiteShard {
 public:
  template <class Result>
  using Done = absl::AnyInvocable<void(Result)>;

  // Must be constructed before the loop runs.
  SiteShard(SiteShardParts parts, SiteShardStart start, RingPtr ring);
  ~SiteShard();
  SiteShard(const SiteShard&) = delete;
  SiteShard& operator=(const SiteShard&) = delete;

  // Starts the journal. Call it before any write of this shard.
  void Start();
  // Stops shipping. The shard still keeps its journal and accepts arriving records.
  void Stop();
  void UpdateRing(RingPtr ring);
  void UpdateLiveness(LivenessPtr liveness);
  void UpdateLinks(std::vector<LinkView> links);
  // Notes that this node may have lost records of `partitions`, and is copying them from other owners.
  void NoteRecovering(const std::vector<PartitionId>& partitions);

  // The overloads of Take() serve the calls of members (sites/model/member_message.h) for the partitions of this shard.
  void Take(Delivery delivery, Done<Shipment::Reply> done);
  void Take(const MissedParcels& missed);
  void Take(MemberId from, const Receipt& receipt);
  void Take(MemberId from, const StagingNews& news);
  void Take(const CheckCall& check);
  void Take(JointCall call, Done<JointCall::Reply> done);
  // Waits until this shard has shipped its earlier writes to the call's site. The call and the reply each hold at most
  // one ticket (journal position): this shard's.
  void Take(BarrierCall call, Done<BarrierCall::Reply> done);
  RootCall::Reply Take(const RootCall& call) const;
  // Passes one part of another site's cut (a consistent set of changes) to the partition's sequencer, which may be on
  // another member.
  void Take(CutPart part, Done<CutPart::End> done);
  std::vector<MemberId> HintTargets() const;
  MemberBacklog Report();

  void AddMetrics(FigureList* list);
  const Journal& journal() const;

 private:
  struct Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace henge
