#include "sequencer/entries/holder/entry_holder.h"

#include <algorithm>
#include <iterator>

#include "core/base/check.h"
#include "core/base/invariant.h"
#include "core/base/status_macros.h"
#include "core/model/messages/ballots.h"
#include "sites/model/staged_cuts.h"

namespace henge {
namespace {

size_t WindowPositionOf(const RecordKey& record) { return record.key.back() == '0' ? 0 : 1; }

}  // namespace

void EntryHolder::NotifyListeners(PartitionId partition) {
  for (const std::function<void(PartitionId)>& listener : listeners_) listener(partition);
}

void EntryHolder::OnWrite(const RecordKey& key, const Object& record) {
  Partition& known = partitions_[key.partition];
  known.stored[WindowPositionOf(key)].reset();
  if (record.empty()) {
    // An entry record is erased only when this node gives up or discards the partition. The applied batches go too, so
    // forget them.
    known.window.headers[WindowPositionOf(key)] = {};
    known.applied = 0;
    known.unbroken_until = 0;
    known.unbroken_since.reset();
    known.held.clear();
    ++known.erasures;
    ++known.gaps;
  } else {
    known.window.Merge(EntryHeader::Of(record));
    DropUnneeded(key.partition);
  }
  NotifyListeners(key.partition);
}

void EntryHolder::OnStagedList(PartitionId partition, const Object& record) {
  const bool applies = std::ranges::any_of(StagedCutsIn(record), &StagedCut::is_due);
  const bool has_applied = std::exchange(partitions_[partition].applies_cut, applies);
  BatchSpan* const span = FollowedSpan(partition);
  if (span != nullptr && (applies || has_applied)) span->needs = BatchSpan::kUnordered;
}

void EntryHolder::Load(PartitionId partition, Done done) {
  if (partitions_[partition].loaded) return done(absl::OkStatus());
  const bool has_records = place_.batches.Root(partition) != 0;
  LoadFrom(partition, has_records ? 0 : kEntryWindowSize, std::move(done));
}

void EntryHolder::LoadFrom(PartitionId partition, size_t position, Done done) {
  Partition& known = partitions_[partition];
  if (position == kEntryWindowSize) {
    known.loaded = true;
    NotifyListeners(partition);
    return done(absl::OkStatus());
  }
  auto loaded = [this, &known, partition, position, erasures = known.erasures,
                 done = std::move(done)](const absl::StatusOr<ReadReply>& read) mutable {
    if (!read.ok()) return done(read.status());
    if (known.erasures != erasures) return LoadFrom(partition, position, std::move(done));
    if (read->found) {
      const absl::StatusOr<Entry> entry = Entry::FromRecord(read->object);
      if (!entry.ok()) return done(entry.status());
      known.window.Merge(entry->header);
    }
    LoadFrom(partition, position + 1, std::move(done));
  };
  place_.local.ReadStored(EntryRecordKey(partition, position), std::move(loaded));
}

// Two cases count. This store has applied this batch or a later one, and a later one is applied only after a majority
// has applied all earlier ones. Or the batch is from before the oldest round of tombstone collection that is still
// accepted (`floor`), which rises only once no older batch is pending.
bool EntryHolder::IsSettled(PartitionId partition, const BatchName& batch) {
  return batch.id <= partitions_[partition].applied || batch.era < place_.reaping.eras.Of(partition).floor;
}

uint64_t EntryHolder::OldestPending(PartitionId partition) {
  const Partition& known = partitions_[partition];
  uint64_t oldest = 0;
  const auto consider = [&](const BatchName& batch) {
    if (!IsSettled(partition, batch) && (oldest == 0 || batch.id < oldest)) oldest = batch.id;
  };
  const EntryHeader& newest = known.window.newest();
  consider(newest.batch);
  if (known.window.Find(newest.previous) != nullptr) consider(newest.previous);
  for (const std::shared_ptr<Held>& held : known.held) {
    if (held->writes > 0) consider(held->name);
  }
  return oldest;
}

EntryReport EntryHolder::Report(PartitionId partition, std::string recall) {
  const Partition& known = partitions_[partition];
  const MonotonicTime now = clock_.Now();
  return {known.window, Closed(partition), std::move(recall), known.unbroken_until,
          now - known.unbroken_since.value_or(now)};
}

void EntryHolder::NoteKnown(PartitionId partition, uint64_t index) {
  Partition& known = partitions_[partition];
  if (index > known.unbroken_until || !known.unbroken_since.has_value()) {
    known.unbroken_since = clock_.Now();
    ++known.gaps;
  }
  known.unbroken_until = std::max(known.unbroken_until, index + 1);
  if (BatchSpan* const span = FollowedSpan(partition)) {
    uint64_t& next = followed_[partition.value()].next;
    if (index > next) span->needs = std::max(span->needs, index);
    next = std::max(next, index + 1);
  }
}

// Tracking starts at the newest entry. The entries before it are committed, so the store copies of any majority will
// include their batches.
void EntryHolder::FollowBatches(MonotonicTime until) {
  follows_until_ = until;
  followed_ = std::vector<Followed>(clock_.Now() < until ? kPartitionCount : 0);
  for (size_t p = 0; p < followed_.size(); ++p) {
    const Partition* const known = partitions_.Find(PartitionId(static_cast<uint16_t>(p)));
    if (known == nullptr) continue;
    followed_[p].span.has = followed_[p].next = std::max(known->window.newest().index, known->unbroken_until);
    if (known->applies_cut) followed_[p].span.needs = BatchSpan::kUnordered;
  }
}

BatchSpan* EntryHolder::FollowedSpan(PartitionId partition) {
  return followed_.empty() || clock_.Now() >= follows_until_ ? nullptr : &followed_[partition.value()].span;
}

std::vector<BatchSpan> EntryHolder::Spans() {
  std::vector<BatchSpan> spans(clock_.Now() < follows_until_ ? followed_.size() : 0);
  for (size_t p = 0; p < spans.size(); ++p) {
    spans[p] = followed_[p].span;
    // If the newest entry is more than one ahead of the applied batches, later entries have overwritten a batch before
    // this store applied it. That batch counts as missed too.
    const Partition* const known = partitions_.Find(PartitionId(static_cast<uint16_t>(p)));
    const uint64_t newest = known == nullptr ? 0 : known->window.newest().index;
    if (newest > followed_[p].next + 1) spans[p].needs = std::max(spans[p].needs, newest - 1);
  }
  return spans;
}

// The value is not stored. Before a restart, this node may have promised to refuse the batches of any era (round of
// tombstone collection) before the present one, so the value starts at the present era.
Era EntryHolder::Closed(PartitionId partition) {
  std::optional<Era>& closed = partitions_[partition].closed;
  if (!closed.has_value()) closed = place_.reaping.eras.Now(partition);
  return *closed;
}

bool EntryHolder::Close(PartitionId partition, Era era) {
  Partition& known = partitions_[partition];
  if (!known.loaded || !known.window.newest().IsSettledBefore(era)) return false;
  known.closed = std::max(Closed(partition), era);
  return true;
}

std::shared_ptr<EntryHolder::Held> EntryHolder::FindHeld(PartitionId partition, const BatchName& batch) {
  const std::vector<std::shared_ptr<Held>>& held = partitions_[partition].held;
  const auto found = std::ranges::find(held, batch, &Held::name);
  return found == held.end() ? nullptr : *found;
}

std::shared_ptr<EntryHolder::Held> EntryHolder::Hold(PartitionId partition, Entry entry) {
  if (IsSettled(partition, entry.header.batch)) return nullptr;
  if (std::shared_ptr<Held> held = FindHeld(partition, entry.header.batch); held != nullptr) return held;
  return partitions_[partition].held.emplace_back(std::make_shared<Held>(Held{
      .name = entry.header.batch, .index = entry.header.index, .body = std::move(entry.body), .since = clock_.Now()}));
}

void EntryHolder::DropUnneeded(PartitionId partition) {
  Partition& known = partitions_[partition];
  const EntryHeader& newest = known.window.newest();
  std::erase_if(known.held, [&](const std::shared_ptr<Held>& held) {
    const bool replaced = held->name.id < newest.ballot && held->name != newest.batch && held->name != newest.previous;
    return held->writes == 0 && (replaced || IsSettled(partition, held->name));
  });
}

// An entry replaces the stored one only if its ballot is greater. An entry's record never expires, hence
// KeyKind::Lasting().
std::optional<Overwrite> EntryHolder::OverwriteOfEntryRecord(PartitionId partition, const EntryHeader& header) {
  const Partition& known = partitions_[partition];
  const std::optional<RecordSummary>& stored = known.stored[header.position()];
  if (!stored.has_value() || header.ballot <= known.window.headers[header.position()].ballot) return std::nullopt;
  return Overwrite{*stored, {.kind = KeyKind::Lasting()}};
}

std::vector<std::optional<Overwrite>> EntryHolder::OverwritesOfPrevious(PartitionId partition, Offer* offer) const {
  std::optional<BatchBase>& base = offer->message.previous_base;
  if (!base.has_value() || place_.batches.NewestRoot(partition) != base->root) return {};
  if (!offer->own && loaded_keys_.has_keys(partition)) return {};
  return std::move(base->records);
}

void EntryHolder::Take(const Place& place, Offer offer, absl::AnyInvocable<void(absl::StatusOr<bool>)> done) {
  const PartitionId partition = place.partition;
  const EntryHeader header = offer.message.entry.header;
  const bool needs_previous = !IsSettled(partition, header.previous);
  std::shared_ptr<Held> previous = needs_previous ? FindHeld(partition, header.previous) : nullptr;
  const bool complete = !needs_previous || previous != nullptr;

  BatchReplica::Merges merges{.stores = offer.message.stores, .own = offer.own};
  merges.records.push_back({EntryRecordKey(partition, header.position()), offer.message.entry.ToRecord(partition)});
  merges.overwrites.push_back(OverwriteOfEntryRecord(partition, header));
  merges.written = [this, own = offer.own, term = TermOf(header.previous.id)](
                       const RecordKey& key, const std::optional<RecordSummary>& stored) {
    if (IsSlot(key.bucket, key.key)) {
      partitions_[key.partition].stored[WindowPositionOf(key)] = stored;
    } else if (own) {
      loaded_keys_.written(term, key, stored);
    }
  };
  merges.admit = [this, partition, header, admit = std::move(offer.admit)]() mutable {
    if (!header.opens && !header.batch.empty() && header.batch.era < Closed(partition)) {
      return absl::OutOfRangeError("stale era: a round of reaping has begun since the batch was made");
    }
    HENGE_RETURN_IF_ERROR(admit());
    partitions_[partition].window.Merge(header);
    // An empty `previous` means that the entry before had no batch, and so no job results that the log could lack. The
    // first entry of a term is an exception: it also omits a previous batch that a majority has applied.
    if (!header.opens && header.previous.empty() && header.index > 0) NoteKnown(partition, header.index - 1);
    NotifyListeners(partition);
    return absl::OkStatus();
  };
  if (previous != nullptr) {
    absl::Status added = AddBatch(partition, *previous, OverwritesOfPrevious(partition, &offer), &merges);
    if (!added.ok()) return done(std::move(added));
  }
  // Keep the batch in memory before the write begins. If the other replicas are faster, the next entry, which applies
  // this batch, may arrive before the write ends.
  const std::shared_ptr<Held> held = Hold(partition, std::move(offer.message.entry));
  Write(place, std::move(merges), std::move(previous),
        [this, partition, header, held, complete, done = std::move(done)](absl::Status stored) mutable {
          BatchSpan* const span = FollowedSpan(partition);
          if (span != nullptr && stored.ok() && !header.opens && header.previous.empty())
            span->has = std::max(span->has, header.index);
          if (stored.ok()) return done(complete);
          // The write failed, so forget the batch. Otherwise the next entry would apply a batch that the disk has
          // refused.
          if (held != nullptr && held->writes == 0) std::erase(partitions_[partition].held, held);
          done(std::move(stored));
        });
}

void EntryHolder::Settle(const Place& place, EntryMessage message, Done done) {
  // A batch that is already stored as a pending entry has passed the check for disk space, so a nearly full disk must
  // not refuse it now.
  const bool stores = message.stores && Window(place.partition).Find(message.entry.header.batch) == nullptr;
  if (absl::Status admitted = place_.local.AdmitWrite(/*tombstone=*/!stores); !admitted.ok()) {
    return done(std::move(admitted));
  }
  std::shared_ptr<Held> held = Hold(place.partition, std::move(message.entry));
  if (held == nullptr) return done(absl::OkStatus());
  BatchReplica::Merges merges{.stores = stores, .admit = [] { return absl::OkStatus(); }};
  if (absl::Status added = AddBatch(place.partition, *held, {}, &merges); !added.ok()) return done(std::move(added));
  Write(place, std::move(merges), std::move(held), std::move(done));
}

absl::Status EntryHolder::AddBatch(PartitionId partition, const Held& committed,
                                   std::vector<std::optional<Overwrite>> overwrites, BatchReplica::Merges* merges) {
  // Applying an old batch again could bring an erased key back (T44).
  HENGE_CHECK(!IsSettled(partition, committed.name));
  HENGE_ASSIGN_OR_RETURN(RecordBatch batch, RecordBatch::Decode(committed.body, partition));
  if (overwrites.size() != batch.records.size()) overwrites.assign(batch.records.size(), std::nullopt);
  std::ranges::move(merges->records, std::back_inserter(batch.records));
  std::ranges::move(merges->overwrites, std::back_inserter(overwrites));
  merges->records = std::move(batch.records);
  merges->overwrites = std::move(overwrites);
  merges->arrived = batch.arrived;
  // Records from other sites were not created by the sequencer, so `written` must not report them to it. It still
  // reports the record that stores the entry itself.
  if (batch.arrived && merges->written) {
    merges->written = [written = std::move(merges->written)](const RecordKey& key,
                                                             const std::optional<RecordSummary>& stored) mutable {
      if (IsSlot(key.bucket, key.key)) written(key, stored);
    };
  }
  merges->admit = [this, partition, era = committed.name.era, index = committed.index, since = committed.since,
                   results = std::move(batch.results), published = std::move(batch.published),
                   admit = std::move(merges->admit)]() mutable {
    if (era < place_.reaping.eras.Of(partition).floor) {
      return absl::OutOfRangeError("stale era: deleted records may have been erased since the batch was made");
    }
    HENGE_RETURN_IF_ERROR(admit());
    log_.NoteCommitted(std::move(results), clock_.Now());
    KeepMessages(std::move(published), clock_.Now() - since);
    NoteKnown(partition, index);
    return absl::OkStatus();
  };
  return absl::OkStatus();
}

void EntryHolder::Write(const Place& place, BatchReplica::Merges merges, std::shared_ptr<Held> committed, Done done) {
  const PartitionId partition = place.partition;
  if (committed != nullptr) ++committed->writes;
  auto written = [this, partition, committed, erasures = partitions_[partition].erasures,
                  done = std::move(done)](absl::Status stored) mutable {
    Partition& known = partitions_[partition];
    if (committed != nullptr) {
      HENGE_CHECK(committed->writes > 0);
      --committed->writes;
      BatchSpan* const span = FollowedSpan(partition);
      if (span != nullptr && stored.ok()) span->has = std::max(span->has, committed->index + 1);
      if (stored.ok() && known.erasures == erasures) known.applied = std::max(known.applied, committed->name.id);
    }
    DropUnneeded(partition);
    NotifyListeners(partition);
    done(std::move(stored));
  };
  merges.urgent = true;  // A partition has one entry in flight (T5).
  place_.batches.MergeAll(place, std::move(merges), std::move(written));
}

absl::Status EntryHolder::CheckInvariants(PartitionId partition) const {
  HENGE_INVARIANT(followed_.empty() || followed_.size() == kPartitionCount);
  const Partition* const known = partitions_.Find(partition);
  if (known == nullptr) return absl::OkStatus();
  for (size_t position = 0; position < kEntryWindowSize; ++position) {
    const EntryHeader& header = known->window.headers[position];
    if (header.ballot == 0) continue;
    HENGE_INVARIANT(header.position() == position);
    HENGE_INVARIANT(header.batch.id <= header.ballot && header.previous.id < header.ballot);
    HENGE_INVARIANT(header.batch.empty() || header.previous.id < header.batch.id);
  }
  HENGE_INVARIANT((known->unbroken_until != 0) == known->unbroken_since.has_value());
  for (const std::shared_ptr<Held>& held : known->held) {
    HENGE_INVARIANT(!held->name.empty() && held->writes >= 0);
    HENGE_INVARIANT(held->writes > 0 || held->name.id > known->applied);
    HENGE_INVARIANT(std::ranges::count(known->held, held->name, &Held::name) == 1);
  }
  return absl::OkStatus();
}

}  // namespace henge
