// The repair of a segment: compares its records with the peer's and merges them in both directions.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/model/trees/leaf_diff.h"
#include "core/runtime/timer_await.h"
#include "replica/antientropy/round.h"

namespace henge {
namespace {

// Between the attempts, RecordRepair replaces a record that can't be read here, if all its owners answer.
constexpr int kPullAttempts = 4;
constexpr Duration kPullPause = std::chrono::milliseconds(500);
// Of a segment of a large partition.
constexpr size_t kLargeLeafRecords = 128;
constexpr int kLeafLooks = 20;
constexpr Duration kLeafLookPause = std::chrono::milliseconds(10);

std::pair<BucketId, std::string_view> PlaceOf(const LeafRecord& record) { return {record.bucket, record.key}; }

void CutAfter(std::vector<LeafRecord>* records, const LeafRecord& last) {
  std::erase_if(*records, [&last](const LeafRecord& record) { return PlaceOf(record) > PlaceOf(last); });
}

RecordKey KeyOf(LeafId leaf, const LeafRecord& record) { return {leaf.partition, record.bucket, record.key}; }

std::vector<RecordKey> KeysOf(LeafId leaf, const std::vector<LeafRecord>& first,
                              const std::vector<LeafRecord>& second) {
  std::vector<RecordKey> keys;
  keys.reserve(first.size() + second.size());
  for (const LeafRecord& record : first) keys.push_back(KeyOf(leaf, record));
  for (const LeafRecord& record : second) keys.push_back(KeyOf(leaf, record));
  return keys;
}

}  // namespace

// The differences in one part of a segment, up to the last key that both sides have listed.
struct Round::Window {
  LeafDiff diff;
  std::optional<RecordKey> end;  // where to go on; none at the end of the segment
  bool unreadable_here = false;  // then the other fields are empty
  // The peer can't list its records. `diff` then says that all of this node's differ.
  bool unreadable_there = false;
};

// Several nodes may see the same differences at about the same time. To share the repairs, each node starts at a random
// leaf, and the two sides of a pair go in opposite directions. Each skips what the other has taken (TakenLeaves).
void Round::OrderRepairs() {
  if (to_repair_.size() < 2) return;
  const auto first = static_cast<ptrdiff_t>(core_->env.random.Below(to_repair_.size()));
  std::rotate(to_repair_.begin(), to_repair_.begin() + first, to_repair_.end());
  if (peer_ < core_->place.self) std::reverse(to_repair_.begin(), to_repair_.end());
}

Task<void> Round::RepairAll() {
  OrderRepairs();
  core_->pace.Begin(core_->env.clock.Now());
  repair_until_ = core_->env.clock.Now() + core_->options.repair_time_max;
  co_await RunLanes();
  if (staged_.empty()) co_return;
  co_await EndTables();
  // The tables may have taken all the time, and the partitions' last differences are few.
  repair_until_ = core_->env.clock.Now() + core_->options.repair_time_max;
  co_await RunLanes();
}

Task<void> Round::RunLanes() {
  const size_t copies = std::min(to_copy_.size(), static_cast<size_t>(core_->options.copy_lanes));
  const size_t repairs = std::min(to_repair_.size(), static_cast<size_t>(core_->options.lanes));
  std::vector<Completion<bool>> lanes(std::max(copies, repairs));
  for (Completion<bool>& lane : lanes) {
    if (!core_->scope.Spawn(Lane(shared_from_this(), lane))) lane.Set(false);
  }
  for (Completion<bool>& lane : lanes) co_await lane;
}

Task<void> Round::Lane(std::shared_ptr<Round> round, Completion<bool> done) {
  // A copy may leave segments to be repaired.
  while (!round->to_copy_.empty() || !round->to_repair_.empty()) {
    if (!round->to_copy_.empty()) {
      co_await round->CopyNext();
    } else {
      co_await round->RepairNext();
    }
  }
  done.Set(true);
}

Task<void> Round::RepairNext() {
  const LeafId leaf = to_repair_.front();
  to_repair_.pop_front();
  const MonotonicTime now = core_->env.clock.Now();
  const bool taken = core_->taken.IsTaken(peer_, leaf, now);
  if (taken || now >= repair_until_ || IsLeft(leaf.partition)) {
    if (taken) ++core_->figures.leaves_left;
    open_.insert(leaf.partition);
    look_again_ = true;
    co_return;
  }
  if (large_.contains(leaf.partition) && !core_->recovery.IsRecovering(leaf.partition)) {
    const bool same = co_await PassesSameValue(leaf);
    if (same) co_return core_->watch.LeafIsEqual(peer_, leaf.partition, leaf.segment);
  }
  ++core_->figures.leaves_scanned;
  const LeafRepair repaired = co_await RepairLeaf(leaf);
  // A recovery is over even if the peer takes nothing: data must be able to move away from a full disk (P37).
  if (!repaired.here) open_.insert(leaf.partition);
  if (!repaired.here || !repaired.there) co_return;
  core_->pace.OnRepaired(core_->env.clock.Now());
  core_->watch.LeafIsEqual(peer_, leaf.partition, leaf.segment);
}

Task<bool> Round::PassesSameValue(LeafId leaf) {
  const std::vector<uint32_t> branch(1,
                                     leaf.partition.value() * uint32_t{kTreeBranches} + leaf.segment / kLeavesOfBranch);
  Hashes ours;
  Hashes theirs;
  for (int look = 0; look < kLeafLooks; ++look) {
    if (look > 0) co_await SleepUntil(core_->env.executor, core_->env.clock.Now() + kLeafLookPause);
    ours.push_back(core_->engine.ReadTree(leaf.partition).leaf(leaf.segment));
    const absl::StatusOr<TreeReply> reply = co_await Ask(TreeLevel::kLeaves, branch, kLeavesOfBranch);
    if (!reply.ok()) break;
    ours.push_back(core_->engine.ReadTree(leaf.partition).leaf(leaf.segment));
    theirs.push_back(reply->hashes[leaf.segment % kLeavesOfBranch]);
    if (std::ranges::find_first_of(ours, theirs) != ours.end()) co_return true;
  }
  co_return false;
}

Task<absl::StatusOr<Round::Window>> Round::ReadWindow(LeafId leaf, std::optional<RecordKey> after) {
  Completion<absl::StatusOr<StoreEngine::LeafPage>> scanned;
  core_->engine.ScanLeaf(
      leaf, after, kLeafPageBytes, core_->env.executor,
      [scanned](absl::StatusOr<StoreEngine::LeafPage> page) mutable { scanned.Set(std::move(page)); });
  absl::StatusOr<StoreEngine::LeafPage> ours = co_await scanned;
  Window window;
  window.unreadable_here = absl::IsDataLoss(ours.status());
  if (window.unreadable_here) co_return window;
  if (!ours.ok()) co_return std::move(ours).status();
  if (ours->records.size() >= kLargeLeafRecords) large_.insert(leaf.partition);
  absl::StatusOr<TreeReply> theirs = co_await AskRecords(leaf, after);
  if (absl::IsDataLoss(theirs.status())) {
    SayUnreadableThere(leaf.partition);
    window.unreadable_there = true;
    if (!ours->done && !ours->records.empty()) window.end = KeyOf(leaf, ours->records.back());
    window.diff.differing = std::move(ours->records);
    co_return window;
  }
  if (!theirs.ok()) co_return std::move(theirs).status();
  for (const auto& [records, done] :
       {std::pair(&ours->records, ours->done), std::pair(&theirs->records, theirs->done)}) {
    if (done) continue;
    if (records->empty()) co_return absl::DataLossError("a page of a leaf has no readable record");
    const RecordKey end = KeyOf(leaf, records->back());
    if (!window.end.has_value() || end < *window.end) window.end = end;
  }
  if (window.end.has_value()) {
    const LeafRecord last{window.end->bucket, window.end->key, 0};
    CutAfter(&ours->records, last);
    CutAfter(&theirs->records, last);
  }
  absl::StatusOr<LeafDiff> diff = CompareLeaf(ours->records, theirs->records);
  if (!diff.ok()) co_return std::move(diff).status();
  window.diff = *std::move(diff);
  co_return window;
}

Task<absl::StatusOr<TreeReply>> Round::AskRecords(LeafId leaf, std::optional<RecordKey> after) {
  TreeRequest request = Request(TreeLevel::kRecords);
  request.nodes = {leaf.partition.value() * uint32_t{kTreeLeaves} + leaf.segment};
  if (after.has_value()) {
    request.after_bucket = after->bucket;
    request.after_key = after->key;
  }
  absl::StatusOr<PeerReply> reply = co_await Call(std::move(request));
  if (!reply.ok()) co_return std::move(reply).status();
  auto* theirs = std::get_if<TreeReply>(&*reply);
  if (theirs == nullptr) co_return absl::InternalError("the peer answered about its trees with another kind of reply");
  co_return std::move(*theirs);
}

void Round::SayUnreadableThere(PartitionId partition) {
  if (!core_->recovery.IsRecovering(partition)) return;
  if (!core_->said.MaySay(absl::StrCat(peer_.value()), core_->env.clock.Now())) return;
  core_->env.tracer.Event(Severity::kWarning, "PeerDataUnreadable",
                          {{"peer", uint64_t{peer_.value()}}, {"partition", uint64_t{partition.value()}}});
}

// A write that a quorum of the old owners has acknowledged lies with another one of them, too. A node that has lost its
// own disk is one of them itself, and must not do without the peer.
Task<bool> Round::OldOwnersAgree(LeafId leaf) {
  const std::span<const MemberId> now = core_->ring->Owners(leaf.partition);
  const std::vector<MemberId> owners(now.begin(), now.end());
  const bool copies =
      core_->recovery.IsRecovering(leaf.partition) && !core_->ring->IsOwner(leaf.partition, core_->place.self);
  bool any = false;
  for (MemberId owner : owners) {
    if (!copies || owner == peer_) continue;
    const auto other = std::make_shared<Round>(core_, owner);
    const bool same = co_await other->HasSame(leaf);
    if (!same) co_return false;
    any = true;
  }
  co_return any;
}

Task<bool> Round::HasSame(LeafId leaf) {
  shared_ = core_->shared.With(peer_, core_->ring, core_->place.shards, core_->place.shard);
  // An ordinary scan, which a recovering replica refuses (P15).
  ScanRequest scan{.partition = leaf.partition, .epoch = core_->ring->Epoch(leaf.partition), .cursor = ""};
  scan.bytes_max = 1;
  const absl::StatusOr<PeerReply> whole = co_await Call(std::move(scan));
  const auto* page = whole.ok() ? std::get_if<ScanReply>(&*whole) : nullptr;
  if (page == nullptr || page->awaits != MemberId()) co_return false;
  std::vector<uint32_t> branches;
  branches.push_back(leaf.partition.value() * uint32_t{kTreeBranches} + leaf.segment / kLeavesOfBranch);
  const absl::StatusOr<TreeReply> theirs = co_await Ask(TreeLevel::kLeaves, std::move(branches), kLeavesOfBranch);
  if (!theirs.ok()) co_return false;
  const uint64_t ours = core_->engine.ReadTree(leaf.partition).leaf(leaf.segment);
  co_return theirs->hashes[leaf.segment % kLeavesOfBranch] == ours;
}

Task<bool> Round::PullListed(LeafId leaf) {
  bool whole = true;
  std::optional<RecordKey> after;
  for (;;) {
    absl::StatusOr<TreeReply> page = co_await AskRecords(leaf, after);
    if (!page.ok() || (page->records.empty() && !page->done)) co_return false;
    const absl::StatusOr<LeafDiff> listed = CompareLeaf({}, page->records);
    if (!listed.ok()) co_return false;
    for (const LeafRecord& record : listed->only_theirs) {
      const bool pulled = co_await PullPatiently(KeyOf(leaf, record));
      whole = whole && pulled;
    }
    if (page->done) co_return whole;
    after = KeyOf(leaf, page->records.back());
  }
}

Task<bool> Round::PullPatiently(RecordKey key) {
  for (int attempt = 0; attempt < kPullAttempts; ++attempt) {
    if (attempt > 0) co_await SleepUntil(core_->env.executor, core_->env.clock.Now() + kPullPause);
    const bool pulled = co_await Pull(key);
    if (pulled) co_return true;
  }
  co_return false;
}

// Merges the peer's records here first. The record that is sent back then holds both sides.
Task<Round::LeafRepair> Round::RepairLeaf(LeafId leaf) {
  LeafRepair repair;
  bool agreed = false;
  std::optional<RecordKey> after;
  for (;;) {
    absl::StatusOr<Window> window = co_await ReadWindow(leaf, after);
    if (!window.ok()) {
      repair.here = false;
      co_return repair;
    }
    if (window->unreadable_here) {
      const bool pulled = co_await PullListed(leaf);
      repair.here = pulled;
      co_return repair;
    }
    if (window->unreadable_there && !agreed) {
      agreed = co_await OldOwnersAgree(leaf);
      repair.here = repair.here && agreed;
      repair.there = false;
      if (!agreed) co_return repair;
    }
    co_await DeleteDropped(leaf, window->diff.only_ours);
    std::vector<RecordKey> to_pull = KeysOf(leaf, window->diff.differing, window->diff.only_theirs);
    std::vector<RecordKey> to_push = KeysOf(leaf, window->diff.differing, window->diff.only_ours);
    for (RecordKey& key : to_pull) {
      const bool pulled = co_await Pull(std::move(key));
      repair.here = repair.here && pulled;
    }
    for (RecordKey& key : to_push) {
      const bool pushed = co_await Push(std::move(key));
      repair.there = repair.there && pushed;
    }
    if (!window->end.has_value()) co_return repair;
    after = std::move(window->end);
  }
}

Round::Bucket Round::BucketOf(BucketId id, PartitionId partition) const {
  if (core_->ring->state().IsDropped(id, partition)) return Bucket::kDropped;
  return core_->ring->state().HasRecordsOf(id) ? Bucket::kKnown : Bucket::kUnknown;
}

Task<bool> Round::Pull(RecordKey key) {
  if (const Bucket bucket = BucketOf(key.bucket, key.partition); bucket != Bucket::kKnown)
    co_return bucket == Bucket::kDropped;
  ReadRequest request{.key = key, .epoch = core_->ring->Epoch(key.partition)};
  request.for_exchange = true;
  request.era = core_->replica.EraOf(key.partition);
  absl::StatusOr<PeerReply> reply = co_await Call(std::move(request));
  auto* read = reply.ok() ? std::get_if<ReadReply>(&*reply) : nullptr;
  if (read == nullptr) co_return false;
  if (!read->found) co_return true;
  co_await Pay(key.partition, read->object.size());
  MergeRequest merge{.key = key,
                     .epoch = core_->ring->Epoch(key.partition),
                     .object = std::move(read->object),
                     .cause = MergeCause::kExchange,
                     .era = read->era};
  Completion<absl::Status> merged;
  core_->replica.Merge(std::move(merge),
                       [merged](absl::StatusOr<MergeReply> done) mutable { merged.Set(std::move(done).status()); });
  const absl::Status status = co_await merged;
  if (status.ok()) ++core_->figures.repaired_here;
  co_return status.ok();
}

Task<bool> Round::Push(RecordKey key) {
  if (const Bucket bucket = BucketOf(key.bucket, key.partition); bucket != Bucket::kKnown)
    co_return bucket == Bucket::kDropped;
  Completion<absl::StatusOr<ReadReply>> answer;
  core_->replica.ReadStored(key, [answer](absl::StatusOr<ReadReply> read) mutable { answer.Set(std::move(read)); });
  absl::StatusOr<ReadReply> read = co_await answer;
  if (!read.ok()) co_return false;
  if (!read->found) co_return true;
  co_await Pay(key.partition, read->object.size());
  MergeRequest merge{.key = key,
                     .epoch = core_->ring->Epoch(key.partition),
                     .object = std::move(read->object),
                     .cause = MergeCause::kExchange,
                     .era = read->era};
  absl::StatusOr<PeerReply> merged = co_await Call(std::move(merge));
  if (merged.ok()) ++core_->figures.repaired_there;
  co_return merged.ok();
}

Task<void> Round::DeleteDropped(LeafId leaf, std::vector<LeafRecord> records) {
  for (const LeafRecord& record : records) {
    if (BucketOf(record.bucket, leaf.partition) != Bucket::kDropped) continue;
    Completion<bool> deleted;
    // A crash may undo the deletion. The next comparison then finds the record again.
    core_->replica.Erase(KeyOf(leaf, record), record.hash, Sync::kLater,
                         [deleted](absl::StatusOr<bool> gone) mutable { deleted.Set(gone.ok() && *gone); });
    co_await deleted;
  }
}

BackgroundBudget& Round::BudgetOf(PartitionId partition) const {
  // An owner needs its data soon, even if the partition is about to move: reads wait for its recovery (P15).
  if (!core_->ring->IsOwner(partition, core_->place.self)) return core_->budgets.moves;
  return core_->recovery.IsRecovering(partition) ? core_->budgets.rebuilds : core_->budgets.repairs;
}

Task<void> Round::Pay(PartitionId partition, size_t bytes, size_t price_min) {
  core_->figures.bytes_moved += bytes;
  const Duration wait = BudgetOf(partition).Take(std::max(bytes, price_min), core_->env.clock.Now());
  if (wait > Duration(0)) co_await SleepUntil(core_->env.executor, core_->env.clock.Now() + wait);
}

}  // namespace henge
