// The hints of one shard: those in the hint store, and an overlay of hints that are not yet durable (P5).
//
// Loop-affine; owned by the keeper. While an operation on a key is in flight, the shelf keeps the key's hints for all
// targets in memory, and a load returns those. Operations on one key therefore run in order. None starts from a value
// that a later commit has replaced. The loads of one turn are one read, and its writes one commit.
//
// Callbacks run at a turn's end or later, never inside the call; only AwaitDurable() may call back at once. None runs
// after the shelf's end. After a failure of the store, every call answers the store's sticky error.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/node_hash_map.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "core/base/time.h"
#include "core/model/versions/object.h"
#include "core/runtime/executor.h"
#include "replica/hints/hint_figures.h"
#include "storage/hints/hint_store.h"

namespace henge {

// A leaving member waits so long for hints that it can't read, because a disk may come back.
inline constexpr Duration kUnreadablePatience = std::chrono::minutes(10);

class HintShelf {
 public:
  struct Batch;

  // The hint of one key for one target.
  struct Kept {
    Object object;
    uint64_t digest = 0;  // of its canonical bytes
    uint64_t bytes = 0;   // HintBytes
    uint32_t needed = 1;
    Era era;  // the oldest era of what was merged into it (P21)
    int64_t stored_at_ms = 0;
    bool removing = false;         // its removal is in flight: an equal hint must be written anew (P11)
    std::shared_ptr<Batch> batch;  // the batch that makes it durable; null after that
    uint64_t sequence = 0;
    bool durable() const { return batch == nullptr; }
  };
  using Targets = std::map<MemberId, Kept>;

  struct Pending {
    uint64_t count = 0;
    uint64_t bytes = 0;
    int64_t oldest_ms = 0;    // no hint is older; exact after a pass over all of them
    int64_t in_pass_ms = 0;   // the oldest that came since the pass began
    MemberId awaited;         // as of the last pass; see PendingHints
    SegmentSet grown;         // with hints that took a further write since the last TakeGrown()
    uint64_t unreadable = 0;  // hints that the last pass could not read, as the disk is damaged
    MonotonicTime unreadable_since{};
    bool given_up = false;  // no other hints are left, and kUnreadablePatience is over
  };

  // The findings of a pass over all hints for one target.
  struct Pass {
    uint64_t unread = 0;                      // hints that no page has shown, or that can't be removed
    int64_t oldest_left_ms = 0;               // when the oldest remaining hint was stored; 0 if none remains
    MemberId awaited;                         // see PendingHints
    std::optional<HintStore::Damage> damage;  // the first that a page has met
  };

  HintShelf(HintStore& store, Executor& loop, int shard, int shards);
  ~HintShelf();
  HintShelf(const HintShelf&) = delete;
  HintShelf& operator=(const HintShelf&) = delete;

  // Loads the newest hints for `key`, durable or not. `done` may call Put only before it returns. DATA_LOSS if one of
  // the hints is damaged. The node sets it aside, so the next load succeeds without it. Only a hint in a damaged block
  // of the disk stays: then the next load fails, too.
  using LoadFn = absl::AnyInvocable<void(absl::StatusOr<const Targets*>)>;
  void Load(RecordKey key, LoadFn done);

  // Replaces the hint under `key`. Only within the callback of a load of `key.record`.
  using DurableFn = absl::AnyInvocable<void(absl::Status)>;
  struct Write {
    Object object;
    std::string encoded;
    uint32_t needed = 1;
    Era era;
    int64_t now_ms = 0;
    bool renewed = false;  // `era` replaces that of the stored hint, whose content is not kept
  };
  void Put(const HintKey& key, Write write, DurableFn durable);

  // Runs `durable` once the present hint under `key` is durable; at once if it is. Like Put, only within a load.
  void AwaitDurable(const HintKey& key, DurableFn durable);

  // Removes the hint if it is durable and still has this digest (P16). `done` learns whether it was removed.
  using RemoveFn = absl::AnyInvocable<void(absl::StatusOr<bool>)>;
  void Remove(HintKey key, uint64_t digest, RemoveFn done);

  // As Remove, but also sets the dirty mark of the record's segment in the same commit (P17). `proved` owners hold the
  // record. If the hint needs more by now, it stays.
  void Mark(HintKey key, uint64_t digest, uint32_t proved, int64_t now_ms, RemoveFn done);
  // The durable dirty marks, by partition.
  const std::map<PartitionId, MarkedPartition>& marks() const { return marks_; }
  // Begins a comparison of the partition's owners. Marks that are set after this call stay when the comparison ends
  // (P18). One comparison at a time.
  void BeginExchange(PartitionId partition) { exchange_ = {partition, {}}; }
  // Clears the marks of the segments in `equal`, where all owners hold the same, except those set since
  // BeginExchange().
  void EndExchange(const SegmentSet& equal, RemoveFn done);

  // The durable hints for `key`, by target.
  using ReadFn = absl::AnyInvocable<void(absl::StatusOr<std::vector<std::pair<MemberId, StoredHint>>>)>;
  void ReadDurable(const RecordKey& key, ReadFn done);

  // A page of this shard's hints for `target`. Damaged ones are set aside.
  void ReadPage(MemberId target, std::string cursor, size_t bytes_max, size_t items_max, HintStore::PageDone done);

  // The first durable hints of `range`, for all targets. Damaged ones are left out.
  void ReadRange(PartitionId partition, const RecordRange& range, size_t bytes_max, HintStore::PageDone done);

  // Call these before and after a pass over all hints for `target`. EndPass returns whether more hints than before
  // can't be read.
  Pass BeginPass(MemberId target);
  bool EndPass(MemberId target, const Pass& pass, MonotonicTime now);
  // The segments in which hints for `target` took a further write since the last call. Such a hint keeps its age.
  SegmentSet TakeGrown(MemberId target);

  // Whether there is no hint, none on its way to the store, and no dirty mark. Hints that were given up don't count, so
  // that a member can leave without them (P19).
  bool empty() const;
  // Whether there is a hint or a dirty mark of the partition, or a hint on its way to the store. Hints that were given
  // up count, because they could come back after a reaping.
  bool HoldsAny(PartitionId partition) const { return HintTarget(partition).has_value() || marks_.contains(partition); }
  // One of the members for which there are hints of the partition; none if there are no hints.
  std::optional<MemberId> HintTarget(PartitionId partition) const;

  // Targets with durable hints, and how many.
  const std::map<MemberId, Pending>& pending() const { return pending_; }
  // The bytes that the store will hold when all changes in flight are durable.
  int64_t projected_bytes() const { return projected_bytes_; }
  // HintKeeper, HintDelivery and HintMarks use these metrics too.
  HintFigures& figures() { return figures_; }
  absl::Status health() const { return store_.health(); }
  DiskClass disk_class() const { return store_.disk_class(); }

 private:
  struct KeyState {
    Targets targets;
    bool loaded = false;
    bool queued = false;    // a load is in flight
    bool poisoned = false;  // a put failed: memory no longer agrees with the store
    int commits_under_way = 0;
    std::vector<LoadFn> waiting;
  };
  using States = absl::node_hash_map<RecordKey, KeyState>;

  void FlushLoads();
  void OnLoaded(const std::vector<HintKey>& keys, std::vector<HintStore::ReadResult> results,
                std::vector<RecordKey> loaded);
  void Serve(const RecordKey& key, absl::Status status);
  void DropIfIdle(const RecordKey& key);
  void SetAside(HintKey key);
  // kRemove or kMark.
  void TakeAway(HintChange change, RemoveFn done);
  Batch& OpenBatch();
  void FlushCommit();
  void OnCommitted(Batch& batch, absl::StatusOr<std::vector<HintEffect>> effects);
  void Account(const HintKey& key, const HintEffect& effect, int64_t expected_bytes, int64_t stored_at_ms);
  void NoteGrown(const HintKey& key);
  void CountHeld(PartitionId partition, MemberId target, int64_t more);
  void SettleMark(const HintKey& key, int64_t now_ms);
  void SettleUnmark(PartitionId partition, const SegmentSet& segments);
  void Settle(const HintKey& key, uint64_t sequence, HintChange::Kind kind, const absl::Status& status,
              bool took_effect);

  HintStore& store_;
  Executor& loop_;
  const int shard_;
  const int shards_;
  States states_;
  std::vector<RecordKey> to_serve_;  // of this turn, in order
  std::shared_ptr<Batch> batch_;     // of this turn
  std::map<MemberId, Pending> pending_;
  std::map<MemberId, int> puts_under_way_;
  // Durable hints, and puts under way; none is 0.
  std::map<std::pair<PartitionId, MemberId>, int64_t> held_;
  std::map<PartitionId, MarkedPartition> marks_;
  struct Exchange {
    PartitionId partition;
    SegmentSet fresh;  // marked since the comparison began
  } exchange_;
  int64_t projected_bytes_ = 0;
  uint64_t last_sequence_ = 0;
  HintFigures figures_;
  std::shared_ptr<bool> alive_;  // late answers of the store find it expired
};

}  // namespace henge
