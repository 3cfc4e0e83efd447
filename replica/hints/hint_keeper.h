// Stores and reads the hints of one shard, for the coordinators of this node and of others (P10, P12, P16, P17).
//
// Loop-affine, owned by the shard. A hint is a fallback's only copy of a write. It is merged into the stored hint, and
// is durable before its ack. A removal first compares the hint, so a hint that has changed stays (hint_delivery.h). A
// node keeps hints only for partitions that it does not own.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "core/model/ring/ring.h"
#include "core/model/versions/mint.h"
#include "core/runtime/environment.h"
#include "core/runtime/local_hints.h"
#include "core/runtime/repeat_guard.h"
#include "replica/hints/hint_shelf.h"
#include "replica/hints/last_mints.h"
#include "replica/model/reap_books.h"
#include "replica/stamp_source.h"
#include "storage/hints/hint_store.h"

namespace henge {

// Time limit of a read of the hint store. After that the read fails, and the next round tries again.
inline constexpr Duration kStorePatience = std::chrono::seconds(60);

struct HintKeeperOptions {
  MemberId self;
  StoreId store;  // the store id of its versions
  int shard = 0;
  int shards = 1;
  uint64_t bytes_max = uint64_t{1} << 30;  // of this shard's hints
};

class HintKeeper : public LocalHints {
 public:
  // All references outlive the keeper. Draws a lifetime from `environment.random`.
  HintKeeper(HintKeeperOptions options, ShardEnvironment environment, HintStore& store, StampSource& stamps,
             RingPtr ring);
  ~HintKeeper() override;

  void UpdateRing(RingPtr ring);
  // From now on the keeper uses the eras of `books`, which outlives it. `behind` is as in Replica::HeedReaping.
  void HeedReaping(ReapBooks* books, std::function<void(PartitionId)> behind) {
    reaping_ = books;
    behind_ = std::move(behind);
  }
  // `listener` runs whenever a hint has become durable, with its target.
  void OnKept(std::function<void(MemberId)> listener) { on_kept_ = std::move(listener); }
  // `listener` runs whenever a hint is refused because the store is full.
  void OnFull(std::function<void()> listener) { on_full_ = std::move(listener); }

  // LocalHints. ABORTED or FAILED_PRECONDITION if the fence refuses the request.
  void Store(HintRequest request, StoreFn done) override;
  void Read(RecordKey key, ReadFn done) override;
  void Mint(MintCommand command, MemberId target, uint32_t needed, LocalReplica::MintedFn minted,
            LocalReplica::DurableFn durable) override;
  bool HasMinted(const RecordKey& key, const Dot& dot) const override { return last_mints_.Covers(key, dot); }

  // Serves a peer's HintRequest, or its ReadRequest with `from_hints`.
  void HandlePeer(MemberId from, PeerRequest request, MonotonicTime deadline, PeerHandler::ReplyFn reply);

  // Serves a ScanRequest with `from_hints` (P57).
  void ServeRange(ScanRequest request, PeerHandler::ReplyFn reply);

  // To be called when all owners refuse the hint because it is older than a round of reaping. If this node's own era
  // shows the same, its disk is an old copy (P24). Then the hint keeps only versions that this process has minted, and
  // is removed if there are none. Otherwise the hint stays, and the result is UNAVAILABLE.
  void Renew(HintKey key, HintShelf::RemoveFn done);

  HintShelf& shelf() { return shelf_; }
  // Of the keeper, the delivery and the dirty marks.
  HintFigures figures();

 private:
  void StoreFor(MemberId from, HintRequest request, StoreFn done);
  // Refuses the hint unless this node may keep it for `target` (P33, P34). `from` is the node that asks.
  absl::Status Fence(MemberId from, const RecordKey& key, MemberId target);
  // Whether this node has left the cluster, or is leaving and owns nothing any more. It then accepts no new hints
  // (P19).
  bool IsGone() const;
  absl::Status RefuseStranger(MemberId from, MemberId target);
  absl::Status CheckRoom(int64_t growth);
  void MergeInto(const HintShelf::Targets& targets, MemberId from, HintRequest request, Object incoming, StoreFn done);
  void ReadFresh(const RecordKey& key, ReadFn done);
  void MintNow(MintCommand command, MemberId target, uint32_t needed, const HintShelf::Targets& targets,
               LocalReplica::MintedFn minted, LocalReplica::DurableFn durable);
  absl::Status CheckMint(const MintCommand& command, MemberId target, const Object& base,
                         const HintShelf::Targets& targets);
  bool AwaitStamp(MintCommand* command, MemberId target, uint32_t needed, const Object& base,
                  LocalReplica::MintedFn* minted, LocalReplica::DurableFn* durable);
  // OUT_OF_RANGE if the hint may contain versions that were erased since. UNAVAILABLE if this node must first learn of
  // newer rounds (P21).
  absl::Status CheckAge(PartitionId partition, Era era);
  Era EraOf(PartitionId partition) const { return reaping_ == nullptr ? Era() : reaping_->eras.Now(partition); }
  // The oldest of the present era and those of the hints.
  Era OldestEra(PartitionId partition, const HintShelf::Targets& targets) const;
  void Keep(const HintKey& key, HintShelf::Write write, HintShelf::DurableFn durable);
  void CloseLifetime(Lifetime lifetime, const char* why);
  Object MergeOf(const RecordKey& key, const HintShelf::Targets& targets) const;
  int64_t WallMs() const { return env_.clock.WallNow().time_since_epoch().count(); }

  const HintKeeperOptions options_;
  ShardEnvironment env_;
  StampSource& stamps_;
  RingPtr ring_;
  bool gone_ = false;  // IsGone() in `ring_`
  Minter minter_;
  std::vector<Lifetime> lifetimes_;  // all of this process
  LastMints last_mints_;
  ReapBooks* reaping_ = nullptr;
  std::function<void(PartitionId)> behind_;
  std::function<void(MemberId)> on_kept_;
  std::function<void()> on_full_;
  RepeatGuard full_said_;
  RepeatGuard stranger_said_;
  HintShelf shelf_;
  std::shared_ptr<bool> alive_;
};

}  // namespace henge
