#include "sites/shard/cut_sender.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/model/ring/stored_key.h"
#include "core/runtime/timer_await.h"

namespace henge {
namespace {

constexpr size_t kCutsOfPartitionMax = 8;
// Maximum number of cuts (consistent transfers of one partition's changes) in flight. Each is a job at the other site,
// and may need an election there.
constexpr size_t kCutsUnderWayMax = 1024;
// Limits the total size of the large cuts in flight, in units of a full part. A cut is large if it has several parts,
// or sends digests first. Each counts with its size, but at most as one part.
constexpr size_t kLargeCutsMax = 4;
// The other site may already have some records of a cut. If the cut also has new changes, up to this many bytes of such
// records are sent without first asking by digests.
constexpr size_t kUnofferedBytesMax = size_t{64} << 10;
// When the first owner's shipping is overdue, the other owners take over in their order. Each waits this much longer
// than the one before, so that it hears if that one has taken over.
constexpr Duration kCutTakeOverPause = std::chrono::milliseconds(750);
// After this many consecutive failures, this owner stops telling the other owners that it is about to ship the changes,
// so that they take over.
constexpr int kCutFailuresExcused = 3;
// While this owner catches up by comparing marked segments, the other owners postpone their own comparisons, but for at
// most this many of its rounds. Rounds normally get shorter. But if the journal overflows in each round, they never
// end, and the recovery point advances only if the other owners get to finish their comparisons too.
constexpr int kCatchUpRoundsMax = 3;

void TellIncluded(std::vector<Completion<bool>> waiting, bool is_applied, Executor& loop) {
  if (waiting.empty()) return;
  loop.Post([waiting = std::move(waiting), is_applied]() mutable {
    for (Completion<bool>& one : waiting) one.Set(is_applied);
  });
}

}  // namespace

Completion<bool> CutSender::Include(std::vector<RecordKey> keys) {
  HENGE_CHECK(!keys.empty());
  Backlog& backlog = partitions_[keys.front().partition].backlog;
  for (RecordKey& key : keys) {
    // A collection's page is always shipped with the key's main record, which says how many pages exist (S8).
    if (const std::optional<PageName> name = ParsePageKey(key); name.has_value() && name->page != 0)
      backlog.included.push_back(name->head);
    backlog.included.push_back(std::move(key));
  }
  core_.on_work();
  return backlog.waiting.emplace_back();
}

bool CutSender::Close() {
  for (auto& [id, partition] : partitions_)
    TellIncluded(std::exchange(partition.backlog, {}).waiting, false, core_.env.executor);
  return running_ == 0 && calls_.is_idle() && parts_.is_idle();
}

void CutSender::TakeNews() {
  Journal& journal = core_.journal;
  for (next_entry_ = std::max(next_entry_, journal.OldestOpen(feed_->lane)); next_entry_ < journal.end();
       ++next_entry_) {
    const Journal::Entry& entry = *journal.Find(next_entry_);
    if (entry.typed && (entry.open & feed_->bit()) != 0)
      partitions_[entry.key.partition].backlog.entries.push_back(next_entry_);
  }
  for (const PartitionId id : std::exchange(feed_->newly_marked, {})) partitions_.try_emplace(id);
}

std::optional<MonotonicTime> CutSender::OldestOf(PartitionId id, Partition& partition) {
  Backlog& backlog = partition.backlog;
  if (!core_.ring->IsOwner(id, core_.self)) TellIncluded(std::exchange(backlog, {}).waiting, false, core_.env.executor);
  std::optional<MonotonicTime> oldest;
  if (!backlog.waiting.empty()) oldest = core_.now();
  for (; backlog.first_open < backlog.entries.size(); ++backlog.first_open) {
    const Journal::Entry* const entry = core_.journal.Find(backlog.entries[backlog.first_open]);
    if (entry == nullptr || (entry->open & feed_->bit()) == 0) continue;
    oldest = entry->at;
    break;
  }
  if (2 * backlog.first_open > backlog.entries.size()) {
    const auto ended = static_cast<ptrdiff_t>(std::exchange(backlog.first_open, 0));
    backlog.entries.erase(backlog.entries.begin(), backlog.entries.begin() + ended);
  }
  const Marks::Mark* const mark = feed_->cut_marks.Waiting(id);
  return mark == nullptr ? oldest : std::min(mark->at, oldest.value_or(mark->at));
}

bool CutSender::IsOwnTurn(PartitionId id, Partition& partition, MonotonicTime oldest) {
  if (core_.ShipperOf(id) == core_.self || !partition.backlog.waiting.empty()) return true;
  const MonotonicTime now = core_.now();
  const bool is_marked = feed_->cut_marks.Waiting(id) != nullptr;
  bool is_due = oldest < shipper_.OverdueBefore(*feed_);
  int ahead = is_marked ? 1 : -1;
  for (const MemberId owner : core_.ring->Owners(id)) {
    if (owner == core_.self) break;
    if (core_.IsAlive(owner)) ++ahead;
    const auto told = feed_->others.find(owner);
    if (is_marked && told != feed_->others.end() && now < told->second.walks_until) is_due = false;
  }
  partition.due_since = is_due ? partition.due_since.value_or(now) : std::optional<MonotonicTime>();
  return partition.due_since.has_value() && now >= *partition.due_since + ahead * kCutTakeOverPause;
}

void CutSender::NoteWalk() {
  if (rounds_ > kCatchUpRoundsMax) return;
  feed_->walked_until = core_.now() + kCutTakeOverPause;
  if (rounds_ > 0 && feed_->cuts_since <= round_began_) return;
  ++rounds_;
  round_began_ = core_.now();
}

void CutSender::Send() {
  const MonotonicTime now = core_.now();
  if (running_ >= kBusyCalls && now < feed_->cuts_from) return;
  TakeNews();
  feed_->cuts_since = MonotonicTime::max();
  std::vector<std::pair<MonotonicTime, PartitionId>> due;
  bool walks = false;
  for (auto at = partitions_.begin(); at != partitions_.end();) {
    auto& [id, partition] = *at;
    const std::optional<MonotonicTime> oldest = OldestOf(id, partition);
    const bool may_cut = oldest.has_value() && IsOwnTurn(id, partition, *oldest) && copies_.MayCut(id);
    if (may_cut && now >= partition.retry_at) due.emplace_back(*oldest, id);
    if (may_cut && partition.failures <= kCutFailuresExcused) feed_->cuts_since = std::min(feed_->cuts_since, *oldest);
    if (!partition.running.empty()) feed_->cuts_since = std::min(feed_->cuts_since, partition.running.front());
    if (!partition.running.empty() && feed_->cut_marks.Walked(id).any()) walks = true;
    at = oldest.has_value() || !partition.running.empty() ? std::next(at) : partitions_.erase(at);
  }
  if (walks) NoteWalk();
  std::ranges::sort(due);
  std::vector<Cut> cuts;
  for (const auto& [oldest, id] : due) {
    if (running_ == kCutsUnderWayMax) break;
    std::optional<Cut> cut = Plan(id, partitions_.at(id));
    if (!cut.has_value()) continue;
    cut->oldest = oldest;
    Begin(partitions_.at(id), cuts.emplace_back(*std::move(cut)));
  }
  if (cuts.empty()) return;
  feed_->cuts_from = now + std::min(kBusyPauseMax, feed_->link.round_trip / 4);
  tasks_.Spawn(Start(std::move(cuts)));
}

// Returns true if the cut would pass on another site's writes to a bucket that this site may only read. The cut must
// then compare the whole partition, because the journal doesn't say which of these writes the receiver lacks. Even the
// bucket's home site may lack some, if it became the home by force (S39).
bool CutSender::RelaysAsStandby(PartitionId id, const Backlog& backlog) const {
  const SiteMap& map = core_.sites().map;
  return std::ranges::any_of(core_.ring->state().buckets, [&](const Bucket& bucket) {
    if (bucket.role != SiteRole::kReader && bucket.role != SiteRole::kLoading) return false;
    const ShareHome home = map.HomeOf(*map.Find(bucket.share));
    if (!SharesTypedKeysIn(bucket, id) || !home.only_writer || map.sites.size() <= 2 || home.site == core_.sites().self)
      return false;
    const auto is_of_bucket = [&](uint64_t number) {
      const Journal::Entry* const entry = core_.journal.Find(number);
      return entry != nullptr && ListedBucketOf(entry->key.bucket) == bucket.id;
    };
    return feed_->cut_marks.Waiting(id) != nullptr || !backlog.included.empty() ||
           std::ranges::any_of(backlog.entries, is_of_bucket);
  });
}

std::optional<CutSender::Cut> CutSender::Plan(PartitionId id, Partition& partition) {
  const size_t part_bytes = core_.options.cut_part_bytes;
  const bool follows = !partition.running.empty();
  const bool has_large_capacity = !follows && other_bytes_ < kLargeCutsMax * part_bytes;
  if (follows && (partition.last_cut == 0 || partition.running.size() == kCutsOfPartitionMax)) return std::nullopt;
  if (small_bytes_ >= 2 * feed_->pipe.window_bytes()) return std::nullopt;
  const Marks::Mark* const mark = feed_->cut_marks.Waiting(id);
  Cut cut{.plan = {.header = {.site = core_.sites().self, .sender = core_.self, .parcel = {id, core_.StampOf(id)}}}};
  if (mark != nullptr) cut.plan.segments = mark->segments;
  if (RelaysAsStandby(id, partition.backlog)) cut.plan.segments.set();
  cut.plan.offers = cut.plan.segments.any() || partition.failures > 0 || core_.ShipperOf(id) != core_.self ||
                    !partition.backlog.included.empty();
  if (cut.plan.offers && !has_large_capacity) return std::nullopt;
  const std::vector<uint64_t>& entries = partition.backlog.entries;
  size_t doubtful_bytes = 0;
  for (const uint64_t number : entries) {
    const Journal::Entry* const entry = core_.journal.Find(number);
    if (entry == nullptr || (entry->open & feed_->bit()) == 0) continue;
    // This journal entry is in flight in a plain shipment, begun before the sites switched to cuts. The cut waits for
    // that shipment, unless an Include() is pending: the shipment may then be waiting for this very cut.
    if ((entry->busy & feed_->bit()) != 0 && partition.backlog.waiting.empty()) return std::nullopt;
    if (entry->is_large_merge) cut.plan.offers = true;
    // If the key has an earlier unshipped journal entry, it is in the cut already. So a hot key is read only once.
    const Journal::Entry* const previous = core_.journal.Find(entry->previous);
    if (previous != nullptr && (previous->open & ~previous->busy & feed_->bit()) != 0) continue;
    const size_t bytes = kRecordOverheadBytes + entry->key.key.size() + entry->bytes;
    cut.bytes += bytes;
    doubtful_bytes += entry->hash == 0 ? bytes : 0;
    if (cut.bytes > part_bytes && !has_large_capacity) return std::nullopt;
    cut.plan.keys.push_back(entry->key);
  }
  cut.plan.offers = cut.plan.offers || doubtful_bytes == cut.bytes || doubtful_bytes > kUnofferedBytesMax;
  cut.is_small = !cut.plan.offers && cut.bytes <= part_bytes;
  if (!cut.is_small && !has_large_capacity) return std::nullopt;
  if (cut.plan.segments.any()) cut.bytes += core_.engine.EstimateBytes(id);
  cut.bytes = std::min(cut.bytes, part_bytes);
  return cut;
}

void CutSender::Begin(Partition& partition, Cut& cut) {
  // A cut that leaves before the previous cut is answered must carry that cut's id, so that the other site applies them
  // in order (S30).
  HENGE_CHECK(partition.running.empty() || (cut.is_small && partition.last_cut != 0));
  CutPart& header = cut.plan.header;
  header.cut = core_.env.random.Next64() | 1;
  header.after = partition.running.empty() ? 0 : partition.last_cut;
  partition.last_cut = cut.is_small ? header.cut : 0;
  partition.running.push_back(cut.oldest);
  cut.backlog = std::exchange(partition.backlog, {});
  std::ranges::move(cut.backlog.included, std::back_inserter(cut.plan.keys));
  for (const uint64_t number : cut.backlog.entries) {
    if (Journal::Entry* const entry = core_.journal.Find(number); entry != nullptr)
      entry->busy |= entry->open & feed_->bit();
  }
  if (cut.plan.segments.any()) feed_->cut_marks.BeginWalk(header.parcel.partition);
  ++running_;
  (cut.is_small ? small_bytes_ : other_bytes_) += cut.bytes;
}

// Takes one snapshot of the store for all `cuts`. The snapshot shows exactly the batches that the store has received,
// and each of them already has journal entries or marked segments. So the cuts omit no change that the snapshot shows.
Task<void> CutSender::Start(std::vector<Cut> cuts) {
  Completion<StoreEngine::Snapshot> taking;
  core_.engine.TakeSnapshot(core_.env.executor,
                            [taking](StoreEngine::Snapshot taken) mutable { taking.Set(std::move(taken)); });
  const StoreEngine::Snapshot snapshot = co_await taking;
  for (Cut& cut : cuts) tasks_.Spawn(Run(snapshot, std::move(cut)));
}

Task<void> CutSender::Run(StoreEngine::Snapshot snapshot, Cut cut) {
  const PartitionId id = cut.plan.header.parcel.partition;
  const MarkedSegments segments = cut.plan.segments;
  Task<bool> transferring =
      TransferCut(&core_, feed_.get(), &calls_, &parts_, std::move(snapshot), std::move(cut.plan));
  const bool is_applied = co_await transferring;
  HENGE_CHECK(running_ > 0);
  --running_;
  (cut.is_small ? small_bytes_ : other_bytes_) -= cut.bytes;
  TellIncluded(std::move(cut.backlog.waiting), is_applied, core_.env.executor);
  if (feed_->is_gone) co_return;
  Partition& partition = partitions_.at(id);
  partition.running.erase(std::ranges::find(partition.running, cut.oldest));
  if (is_applied && !cut.is_small) partition.failures = 0;
  if (!is_applied) {
    // Small cuts are pipelined, and those sent after a failed cut fail too. The whole chain counts as one failure.
    if (std::exchange(partition.last_cut, 0) != 0 || !cut.is_small) ++partition.failures;
    partition.retry_at = core_.now() + kPauseAfterFailure;
  }
  if (segments.any()) {
    if (is_applied) feed_->cut_marks.End(id, segments);
    feed_->cut_marks.EndWalk(id);
    if (feed_->cut_marks.empty()) rounds_ = 0;
    keeper_.NoteWalked();
  }
  EndEntries(id, cut.backlog.entries, is_applied);
  if (!std::exchange(tells_, true)) tasks_.Spawn(TellSoon());
}

void CutSender::EndEntries(PartitionId id, const std::vector<uint64_t>& entries, bool is_applied) {
  for (const uint64_t number : entries) {
    Journal::Entry* const entry = core_.journal.Find(number);
    if (entry == nullptr) continue;
    entry->busy &= ~feed_->bit();
    if (!is_applied || (entry->open & feed_->bit()) == 0) continue;
    if (entry->hash != 0) shipped_.push_back({id, entry->hash});
    core_.journal.End(number, feed_->bit());
  }
  if (is_applied) return;
  Backlog& backlog = partitions_.at(id).backlog;
  backlog.entries.insert(backlog.entries.end(), entries.begin(), entries.end());
  std::ranges::sort(backlog.entries);
  backlog.first_open = 0;
}

// Tells the other owners which records were shipped, after yielding to the loop. One answer from the other site ends
// the cuts of many partitions, and the yield lets them share one message.
Task<void> CutSender::TellSoon() {
  co_await SleepUntil(core_.env.executor, core_.now() + Duration{1});
  tells_ = false;
  if (running_ == 0 && core_.journal.CountOpen(feed_->lane) == 0) feed_->cuts_since = MonotonicTime::max();
  shipper_.TellOwners(*feed_, std::exchange(shipped_, {}));
  core_.on_progress();
}

}  // namespace henge
