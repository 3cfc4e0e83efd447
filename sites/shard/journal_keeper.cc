#include "sites/shard/journal_keeper.h"

#include <bit>
#include <utility>

#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "core/model/ring/slot.h"
#include "core/model/trees/recovery.h"

namespace henge {
namespace {

// A journal entry that has waited this long absorbs the later changes of its record, which then need no new entries.
constexpr Duration kMergeEntriesAfter = std::chrono::seconds(2);

// Returns whether the record has siblings and is so large that the other sites should be asked whether they have it
// before it is sent. Sending a smaller record costs less than that round trip.
bool IsLargeMerge(std::string_view record) {
  constexpr size_t kOfferedMergeBytes = size_t{64} << 10;
  return record.size() > kOfferedMergeBytes && Object::Decode(record).value_or(Object()).siblings().size() > 1;
}

}  // namespace

absl::StatusOr<std::vector<StoredJournal>> LoadJournal(StoreEngine& engine, uint32_t shards) {
  HENGE_ASSIGN_OR_RETURN(auto notes, engine.ReadNotes(kJournalNotes));
  if (notes.empty()) return std::vector<StoredJournal>(shards);
  std::vector<StoredJournal> divided = DivideJournal(notes, shards);
  NoteChanges changes;
  for (auto& [name, bytes] : notes) changes.removed.push_back(std::move(name));
  for (uint32_t shard = 0; shard < shards; ++shard) {
    const auto& [row, ledger] = divided[shard];
    changes.written.emplace_back(LedgerName(shard), EncodeFields(ledger));
    if (!row.entries.empty()) changes.written.emplace_back(RowName(shard, row.entries.size()), EncodeFields(row));
  }
  HENGE_RETURN_IF_ERROR(engine.WriteNotes(changes));
  return divided;
}

// The stored journal doesn't say which sites have got its entries, so every entry counts as needed by all sites again.
JournalKeeper::JournalKeeper(ShardCore& core, StoredJournal stored)
    : core_(core),
      causes_(std::move(stored.ledger.causes)),
      checked_at_ms_(stored.ledger.checked_at_ms),
      has_ledger_(stored.ledger.shards > 0),
      is_ledger_stale_(has_ledger_) {
  FollowSites();
  for (const PartitionId partition : stored.ledger.owned) owned_.set(partition.value());
  for (JournalRow::Entry& entry : stored.row.entries) {
    const PartitionId partition = PartitionOf(entry.key);
    const Journal::Lanes open = core_.ring->IsOwner(partition, core_.self) ? lanes_ : 0;
    core_.journal.Add({.key = {partition, entry.bucket, std::move(entry.key)},
                       .bytes = entry.bytes,
                       .at = core_.now(),
                       .open = open,
                       .typed = IsTypedShare(core_.ring->state(), entry.bucket)},
                      /*before=*/0, MonotonicTime::min());
  }
  if (!stored.row.entries.empty()) rows_.push_back(stored.row.entries.size());
  for (const JournalLedger::Mark& mark : stored.ledger.marks) {
    const FeedPtr feed = core_.FeedOf(mark.site);
    if (feed != nullptr) feed->MarksOf(mark.kind).Add(mark.partition, {UnpackSegments(mark.segments), 0, core_.now()});
  }
  // The stored entries may exceed the journal's memory limit, since entries are deleted from the disk later than from
  // memory.
  Trim();
}

// ---- Entries ----

void JournalKeeper::OnCommit(std::span<CommitItem> items) {
  if (lanes_ == 0) return;
  const MonotonicTime now = core_.now();
  const ClusterState& state = core_.ring->state();
  JournalRow row;
  for (CommitItem& item : items) {
    if (item.erase || !owned_[item.key.partition.value()]) continue;
    const Bucket* const bucket = state.FindShared(item.key.bucket);
    if (bucket == nullptr || bucket->tablets.IsFormer(item.key.partition)) continue;
    const bool is_cut = bucket->typed && state.sites.uses_cuts();
    // Records from another site normally get no journal entry. But if this site is the bucket's only writer, its writes
    // build on the late writes of the site that had this role before. So it passes those on to third sites together
    // with its own (S39).
    const bool passes_on = is_cut && bucket->role == SiteRole::kOnlyWriter && core_.feeds.size() > 1;
    if (item.arrived && !passes_on) continue;
    item.read_soon = !is_cut && core_.ShipperOf(item.key.partition) == core_.self;
    const auto bytes = static_cast<uint32_t>(item.record.object.size());
    const bool is_new =
        core_.journal.Add({.key = item.key,
                           .hash = item.hash,
                           .bytes = bytes,
                           .at = now,
                           .open = lanes_,
                           .typed = bucket->typed,
                           .is_large_merge = IsLargeMerge(item.record.object)},
                          item.follows_erase ? 0 : item.hash ^ item.leaf_delta, now - kMergeEntriesAfter);
    if (is_new) row.entries.push_back({item.key.bucket, item.key.key, bytes});
  }
  if (row.entries.empty()) return;
  const auto notes = std::make_shared<NoteChanges>();
  notes->written.emplace_back(RowName(core_.shard, rows_.emplace_back(core_.journal.end() - 1)), EncodeFields(row));
  items.front().notes = notes;
  Trim();
  core_.on_changes();
}

void JournalKeeper::OfferAgain(const RecordKey& key, size_t bytes) {
  // Sending a record again is optional, so it uses only the first half of the journal's memory, and never pushes out
  // the entry of a write.
  if (lanes_ == 0 || !owned_[key.partition.value()] || core_.journal.bytes() > bytes_max() / 2) return;
  core_.journal.Add({.key = key,
                     .bytes = static_cast<uint32_t>(bytes),
                     .at = core_.now(),
                     .open = lanes_,
                     .typed = IsTypedShare(core_.ring->state(), key.bucket)},
                    /*before=*/0, MonotonicTime::min());
  core_.on_work();
}

void JournalKeeper::Trim() {
  core_.journal.Trim(bytes_max(), [this](uint64_t number, const Journal::Entry& entry) {
    Marks::Mark mark{{}, number, entry.at};
    mark.segments.set(SegmentOf(entry.key.bucket, entry.key.key));
    for (const auto& [site, feed] : core_.feeds) {
      if ((entry.open & feed->bit()) == 0) continue;
      if (entry.typed && core_.sites().uses_cuts()) {
        MarkForCut(*feed, entry.key.partition, mark);
      } else {
        feed->MarksOf(MarkKind::kOwn).Add(entry.key.partition, mark);
      }
    }
    ++core_.metrics.overflows;
    is_ledger_stale_ = true;
  });
}

// ---- Marks ----

void JournalKeeper::FollowRing() {
  FollowSites();
  // A mark notes segments that another site may lack. Marks loaded from disk, or made before the sites sent typed
  // records as consistent snapshots (cuts), don't say whether those records are typed. So each such mark is also copied
  // to the marks for cuts.
  if (!std::exchange(has_cut_marks_, core_.sites().uses_cuts())) {
    for (const auto& [site, feed] : core_.feeds) {
      for (const auto& [partition, segments] : feed->MarksOf(MarkKind::kOwn).All())
        MarkForCut(*feed, partition, {segments, 0, core_.now()});
    }
  }
  if (core_.feeds.empty() && !has_ledger_) return;
  const bool owners_differ = FollowOwners();
  if (!FollowCauses() && !owners_differ) return;
  is_ledger_stale_ = true;
  Store();
  core_.on_work();
}

void JournalKeeper::FollowSites() {
  const SiteState& sites = core_.sites();
  const auto is_linked = [&sites](SiteId id) {
    const Site* const site = sites.map.Find(id);
    return site != nullptr && id != sites.self && site->is_linked() && !sites.own().behind;
  };
  std::erase_if(core_.feeds, [&](const auto& one) {
    Feed& feed = *one.second;
    if (is_linked(feed.site)) return false;
    feed.is_gone = true;
    core_.journal.EndIf(feed.bit(), [](const Journal::Entry&) { return true; });
    // No journal entry may wait for a site that was removed (S20).
    HENGE_CHECK(core_.journal.CountOpen(feed.lane) == 0);
    lanes_ &= ~feed.bit();
    return true;
  });
  for (const Site& site : sites.map.sites) {
    if (!is_linked(site.id) || core_.feeds.contains(site.id)) continue;
    const auto feed = std::make_shared<Feed>(core_, site, static_cast<size_t>(std::countr_one(lanes_)));
    core_.feeds.emplace(site.id, feed);
    lanes_ |= feed->bit();
  }
}

bool JournalKeeper::FollowOwners() {
  Partitions owned;
  for (uint32_t p = core_.shard; p < kPartitionCount && !core_.feeds.empty(); p += core_.shards) {
    owned[p] = core_.ring->IsOwner(PartitionId(static_cast<uint16_t>(p)), core_.self);
  }
  const Partitions before = std::exchange(owned_, owned);
  if (const Partitions lost = before & ~owned; lost.any()) {
    life_ = 0;
    core_.journal.EndIf(lanes_, [&lost](const Journal::Entry& entry) { return lost[entry.key.partition.value()]; });
    for (const auto& [site, feed] : core_.feeds) {
      for (size_t p = 0; p < lost.size(); ++p) {
        if (!lost[p]) continue;
        for (Marks& marks : feed->marks) marks.Drop(PartitionId(static_cast<uint16_t>(p)));
        feed->cut_marks.Drop(PartitionId(static_cast<uint16_t>(p)));
      }
    }
  }
  Mark(SiteId(), MarkKind::kOwn, WithSharedRecords(owned & ~before));
  return before != owned;
}

bool JournalKeeper::FollowCauses() {
  std::vector<uint64_t> heeded;
  for (const MarkCause& cause : core_.feeds.empty() ? std::vector<MarkCause>() : MarkCausesOf(core_.sites())) {
    heeded.push_back(cause.id);
    if (!std::ranges::binary_search(causes_, cause.id))
      Mark(cause.site, cause.kind, WithSharedRecords(owned_, cause.share));
  }
  return std::exchange(causes_, heeded) != heeded;
}

// A recovery copies whole tables into the store, which makes no journal entries. So the partitions are first scheduled
// for a full comparison with the other sites.
void JournalKeeper::NoteRecovering(const std::vector<PartitionId>& partitions) {
  if (core_.feeds.empty()) return;
  std::vector<PartitionId> owned;
  std::ranges::copy_if(partitions, std::back_inserter(owned), [this](PartitionId p) { return owned_[p.value()]; });
  if (owned.empty()) return;
  life_ = 0;
  Mark(SiteId(), MarkKind::kOwn, owned);
  Store();
  core_.on_work();
}

void JournalKeeper::BeginCheck(SiteId site) {
  std::vector<PartitionId> shipped = WithSharedRecords(owned_);
  std::erase_if(shipped, [this](PartitionId partition) { return core_.ShipperOf(partition) != core_.self; });
  Mark(site, MarkKind::kCheck, shipped);
  core_.on_work();
}

void JournalKeeper::CheckIfDue() {
  if (core_.feeds.empty()) return;
  const int64_t interval_ms =
      std::chrono::duration_cast<std::chrono::milliseconds>(core_.options.check_interval).count();
  if (interval_ms == 0 || std::abs(WallMs() - checked_at_ms_) < interval_ms) return;
  // The first periodic comparison is skipped, because a new journal has just scheduled all records for comparison.
  if (std::exchange(checked_at_ms_, WallMs()) != 0) BeginCheck(SiteId());
  is_ledger_stale_ = true;
  core_.on_work();
}

std::vector<PartitionId> JournalKeeper::WithSharedRecords(const Partitions& among, ShareId only) const {
  Partitions used;
  for (const Bucket& bucket : core_.ring->state().buckets) {
    if (!bucket.shared() || (only != ShareId() && bucket.share != only)) continue;
    if (bucket.tablets.is_per_slot()) used.set();
    for (const Tablet& tablet : bucket.tablets.listed()) used.set(tablet.partition.value());
  }
  used &= among;
  std::vector<PartitionId> partitions;
  for (uint32_t p = core_.shard; p < kPartitionCount; p += core_.shards) {
    const PartitionId partition(static_cast<uint16_t>(p));
    if (used[p] && (core_.engine.ReadNewestRoot(partition) != 0 || core_.recovery.IsRecovering(partition))) {
      partitions.push_back(partition);
    }
  }
  return partitions;
}

void JournalKeeper::Mark(SiteId site, MarkKind kind, const std::vector<PartitionId>& partitions) {
  const Marks::Mark mark{MarkedSegments().set(), core_.journal.end() - 1, core_.now()};
  for (const auto& [id, feed] : core_.feeds) {
    if (site != SiteId() && site != id) continue;
    for (const PartitionId partition : partitions) {
      feed->MarksOf(kind).Add(partition, mark);
      if (kind == MarkKind::kOwn) MarkForCut(*feed, partition, mark);
    }
  }
  is_ledger_stale_ = is_ledger_stale_ || !partitions.empty();
}

void JournalKeeper::MarkForCut(Feed& feed, PartitionId partition, const Marks::Mark& mark) const {
  if (!core_.sites().uses_cuts() || FindTypedShareIn(core_.ring->state(), partition) == nullptr) return;
  feed.cut_marks.Add(partition, mark);
  feed.newly_marked.insert(partition);
}

// ---- The store ----

JournalLedger JournalKeeper::Ledger() const {
  JournalLedger ledger{
      .shards = core_.shards, .causes = causes_, .checked_at_ms = std::max<int64_t>(checked_at_ms_, 0)};
  for (uint32_t p = core_.shard; p < kPartitionCount; p += core_.shards) {
    if (owned_[p]) ledger.owned.emplace_back(static_cast<uint16_t>(p));
  }
  for (const auto& [site, feed] : core_.feeds) {
    for (const auto& [partition, segments] : feed->cut_marks.All()) {
      ledger.marks.push_back({site, MarkKind::kOwn, partition, PackSegments(segments)});
    }
    for (size_t kind = 0; kind < kMarkKinds; ++kind) {
      for (const auto& [partition, segments] : feed->marks[kind].All()) {
        ledger.marks.push_back({site, static_cast<MarkKind>(kind), partition, PackSegments(segments)});
      }
    }
  }
  return ledger;
}

// When journal entries overflow, marks (segments to compare with another site) replace them. One write deletes the
// stored entries and stores those marks, so a crash can't lose both. The write needs no sync: a crash that undoes it
// also undoes all later writes.
void JournalKeeper::Store() {
  Trim();
  NoteChanges changes;
  for (; !rows_.empty() && rows_.front() < core_.journal.first(); rows_.pop_front()) {
    changes.removed.push_back(RowName(core_.shard, rows_.front()));
  }
  if (std::exchange(is_ledger_stale_, false)) {
    has_ledger_ = !core_.feeds.empty();
    changes.removed.push_back(LedgerName(core_.shard));
    if (has_ledger_) changes.written.emplace_back(LedgerName(core_.shard), EncodeFields(Ledger()));
  }
  if (changes.removed.empty()) return;
  // After an error the store has failed, and the node stops (P36).
  core_.engine.CommitNotes(std::move(changes), Sync::kLater, core_.env.executor, [](const absl::Status&) {});
}

}  // namespace henge
