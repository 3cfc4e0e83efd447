#include "replica/moving/former_records.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/backoff.h"
#include "core/model/trees/merkle.h"
#include "core/runtime/timer_await.h"
#include "replica/antientropy/taken_leaves.h"
#include "replica/hints/leaf_call.h"

namespace henge {
namespace {

SegmentSet SegmentsWithRecords(const PartitionTree& tree) {
  SegmentSet segments;
  for (size_t segment = 0; segment < segments.size(); ++segment) {
    segments[segment] = tree.leaf(static_cast<uint8_t>(segment)) != 0;
  }
  return segments;
}

}  // namespace

// The answers of the holders about some segments, in ascending order.
struct FormerRecords::Told {
  std::vector<std::optional<uint64_t>> hashes;  // none for a segment in which they differ
  std::set<MemberId> away;                      // holders that can't be reached: the hashes are those of the others
};

// Records that are given up at the same time.
struct FormerRecords::Batch {
  size_t open = 1;           // one for the caller, until it has begun them all
  std::optional<Sync> sync;  // of the deletions; none if there are none
  bool whole = true;
  Completion<bool> done;

  void End(bool gone) {
    whole = whole && gone;
    if (--open == 0) done.Set(whole);
  }
};

FormerRecords::FormerRecords(FormerRecordsOptions options, AntiEntropyPlace place, ShardEnvironment environment,
                             StoreEngine& engine, Replica& replica, BackgroundBudget& budget, RingPtr ring)
    : options_(options),
      place_(place),
      env_(environment),
      engine_(engine),
      replica_(replica),
      budget_(budget),
      ring_(std::move(ring)) {}

void FormerRecords::Stop() {
  stopped_ = true;
  if (timer_.has_value()) env_.executor.Cancel(*std::exchange(timer_, std::nullopt));
}

void FormerRecords::UpdateRing(RingPtr ring) {
  ring_ = std::move(ring);
  backoff_ = Duration{0};
  Consider();
}

std::vector<MemberId> FormerRecords::Holders(PartitionId partition) const {
  if (ring_->Holds(partition, place_.self)) return {};
  const std::span<const MemberId> owners = ring_->Owners(partition);
  std::vector<MemberId> holders(owners.begin(), owners.end());
  for (MemberId other : ring_->Others(partition)) {
    if (!ring_->IsOwner(partition, other)) holders.push_back(other);
  }
  return holders;
}

std::vector<PartitionId> FormerRecords::ToGiveUp() const {
  std::vector<PartitionId> partitions;
  for (uint32_t p = place_.shard; p < kPartitionCount; p += place_.shards) {
    const PartitionId partition(static_cast<uint16_t>(p));
    if (!ring_->Holds(partition, place_.self) && engine_.ReadRoot(partition) != 0) partitions.push_back(partition);
  }
  return partitions;
}

void FormerRecords::Consider() {
  if (stopped_ || running_ || ToGiveUp().empty()) return;
  if (timer_.has_value()) env_.executor.Cancel(*std::exchange(timer_, std::nullopt));
  running_ = true;
  tasks_.Spawn(Pass());
}

Task<void> FormerRecords::Pass() {
  const std::vector<PartitionId> all = ToGiveUp();
  const auto partitions = std::make_shared<std::deque<PartitionId>>(all.begin(), all.end());
  std::vector<Completion<bool>> lanes(std::min(all.size(), options_.partitions_at_once));
  for (Completion<bool>& lane : lanes) {
    if (!tasks_.Spawn(GiveUpPartitions(partitions, lane))) lane.Set(false);
  }
  for (Completion<bool>& lane : lanes) co_await lane;
  running_ = false;
  if (stopped_ || ToGiveUp().empty()) co_return;
  backoff_ = NextBackoff(backoff_, options_.backoff_max, options_.backoff_min);
  timer_ = env_.executor.RunAt(env_.clock.Now() + backoff_, [this] {
    timer_.reset();
    Consider();
  });
}

Task<void> FormerRecords::GiveUpPartitions(std::shared_ptr<std::deque<PartitionId>> partitions, Completion<bool> done) {
  while (!partitions->empty() && !stopped_) {
    const PartitionId partition = partitions->front();
    partitions->pop_front();
    const bool gone = co_await GiveUp(partition);
    if (!gone) continue;
    env_.tracer.Event(Severity::kDebug, "PartitionGivenUp", {{"partition", uint64_t{partition.value()}}});
  }
  done.Set(true);
}

Task<bool> FormerRecords::GiveUp(PartitionId partition) {
  const PartitionTree tree = engine_.ReadTree(partition);
  const SegmentSet segments = SegmentsWithRecords(tree);
  const Told told = co_await AskHolders(partition, segments);
  if (OthersHaveAll(partition, tree.root(), told.away)) co_return false;
  sent_[partition] = {
      .root = tree.root(), .epoch = ring_->Epoch(partition), .at = env_.clock.Now(), .missed_by = told.away};
  const auto giving = std::make_shared<Segments>();
  giving->epoch = ring_->Epoch(partition);
  size_t at = 0;
  for (size_t segment = 0; segment < segments.size(); ++segment) {
    if (!segments[segment]) continue;
    const LeafId leaf{partition, static_cast<uint8_t>(segment)};
    const std::optional<uint64_t>& hash = told.hashes[at++];
    if (told.away.empty()) {
      giving->left.push_back({leaf, hash});
    } else if (hash == tree.leaf(leaf.segment)) {
      giving->whole = false;  // the others have all of it already, and it can't be deleted yet
    } else {
      giving->left.push_back({leaf, std::nullopt});
    }
  }
  if (told.away.empty() && replica_.MayDrop(partition)) {
    const std::optional<bool> dropped = co_await DropWhole(partition, giving);
    if (dropped.value_or(false)) sent_.erase(partition);
    if (dropped.has_value()) co_return *dropped && !stopped_;
  }
  // The last segment waits until the others are gone, and its deletions are synced. This sync makes all earlier ones
  // durable. So if this node reports the partition as empty, a crash brings nothing back.
  const auto last = std::make_shared<Segments>();
  last->epoch = giving->epoch;
  last->sync = Sync::kNow;
  if (!giving->left.empty()) {
    last->left.push_back(giving->left.back());
    giving->left.pop_back();
  }
  if (told.away.empty()) co_await DeleteEqual(partition, giving);
  co_await GiveUpAll(giving);
  co_await GiveUpAll(last);
  const bool whole = giving->whole && last->whole;
  if (whole) sent_.erase(partition);
  co_return whole && !stopped_;
}

Task<bool> FormerRecords::GiveUpRecords(PartitionId partition, LayoutEpoch epoch, Records records, bool all_have_them,
                                        std::optional<Sync> sync) {
  bool whole = true;
  for (size_t begin = 0; begin < records.size() && !stopped_; begin += options_.records_at_once) {
    const size_t end = std::min(begin + options_.records_at_once, records.size());
    co_await Pay((end - begin) * kDeletionPriceBytes);
    if (records_in_flight_ >= options_.records_in_flight_max) {
      const Completion<bool> room = awaiting_room_.emplace_back();
      co_await room;
    }
    if (stopped_ || ring_->Epoch(partition) != epoch) co_return false;
    records_in_flight_ += end - begin;
    auto batch = std::make_shared<Batch>();
    batch->sync = sync;
    for (size_t i = begin; i < end; ++i) {
      LeafRecord& record = records[i];
      RecordKey key{partition, record.bucket, std::move(record.key)};
      ++batch->open;
      // Nobody reads the records of a dropped bucket any more (P34).
      if (all_have_them || ring_->state().IsDropped(record.bucket, partition)) {
        Delete(std::move(key), record.hash, batch);
      } else {
        Send(std::move(key), record.hash, batch);
      }
    }
    batch->End(true);
    const bool gone = co_await batch->done;
    EndFlight(end - begin);
    whole = whole && gone;
  }
  co_return whole && !stopped_;
}

void FormerRecords::EndFlight(size_t records) {
  records_in_flight_ -= records;
  while (!awaiting_room_.empty() && records_in_flight_ < options_.records_in_flight_max) {
    Completion<bool> next = std::move(awaiting_room_.front());
    awaiting_room_.pop_front();
    next.Set(true);
  }
}

Task<void> FormerRecords::Pay(uint64_t bytes) {
  const Duration wait = budget_.Take(bytes, env_.clock.Now());
  if (wait > Duration{0}) co_await SleepUntil(env_.executor, env_.clock.Now() + wait);
}

Task<void> FormerRecords::GiveUpAll(std::shared_ptr<Segments> segments) {
  std::vector<Completion<bool>> lanes(std::min(segments->left.size(), options_.segments_at_once));
  for (Completion<bool>& lane : lanes) {
    if (!tasks_.Spawn(GiveUpSegments(segments, lane))) lane.Set(false);
  }
  for (Completion<bool>& lane : lanes) co_await lane;
}

bool FormerRecords::OthersHaveAll(PartitionId partition, uint64_t root, const std::set<MemberId>& away) const {
  const auto found = sent_.find(partition);
  if (away.empty() || found == sent_.end()) return false;
  const Sent& sent = found->second;
  return sent.root == root && sent.epoch == ring_->Epoch(partition) &&
         env_.clock.Now() < sent.at + options_.repeat_time &&
         std::includes(away.begin(), away.end(), sent.missed_by.begin(), sent.missed_by.end());
}

Task<void> FormerRecords::GiveUpSegments(std::shared_ptr<Segments> segments, Completion<bool> done) {
  while (!segments->left.empty() && !stopped_) {
    const auto [leaf, hash] = segments->left.front();
    if (ring_->Epoch(leaf.partition) != segments->epoch) {
      segments->whole = false;
      break;
    }
    segments->left.pop_front();
    const bool gone = co_await GiveUpSegment(leaf, hash, segments->sync);
    segments->whole = segments->whole && gone;
  }
  done.Set(true);
}

Task<bool> FormerRecords::GiveUpSegment(LeafId leaf, std::optional<uint64_t> hash_of_holders, Sync sync) {
  const LayoutEpoch epoch = ring_->Epoch(leaf.partition);
  const uint64_t before = engine_.ReadTree(leaf.partition).leaf(leaf.segment);
  absl::StatusOr<Records> records = co_await List(leaf);
  if (ring_->Epoch(leaf.partition) != epoch) co_return false;
  const bool nothing_readable = records.ok() ? records->empty() : absl::IsDataLoss(records.status());
  if (nothing_readable) {
    const bool dropped = co_await Drop(leaf, before, hash_of_holders);
    co_return dropped;
  }
  if (!records.ok()) {
    sent_.erase(leaf.partition);
    co_return false;
  }
  uint64_t hash = 0;
  for (const LeafRecord& record : *records) hash ^= record.hash;
  const bool gone = co_await GiveUpRecords(leaf.partition, epoch, *std::move(records), hash_of_holders == hash, sync);
  co_return gone;
}

// Before reads counted from them, the holders have compared their copies with this one. Where this one can't be read,
// they have compared them with those of all other owners. They have taken all writes since. Nobody can get more from
// it.
Task<bool> FormerRecords::Drop(LeafId leaf, uint64_t hash, std::optional<uint64_t> hash_of_holders) {
  if (hash == 0) co_return true;
  if (!hash_of_holders.has_value() || Holders(leaf.partition).empty()) co_return false;
  Completion<absl::StatusOr<bool>> done;
  replica_.DropLeaf(leaf, hash, [done](absl::StatusOr<bool> dropped) mutable { done.Set(std::move(dropped)); });
  const absl::StatusOr<bool> dropped = co_await done;
  if (!dropped.ok() || !*dropped) co_return false;
  ++figures_.unreadable;
  env_.tracer.Event(Severity::kWarning, "UnreadableSegmentDeleted",
                    {{"partition", uint64_t{leaf.partition.value()}}, {"segment", uint64_t{leaf.segment}}});
  co_return true;
}

Task<absl::StatusOr<FormerRecords::Records>> FormerRecords::List(LeafId leaf) {
  Records records;
  std::optional<RecordKey> after;
  size_t bytes_max = kLeafPageBytes;
  for (;;) {
    Completion<absl::StatusOr<StoreEngine::LeafPage>> read;
    engine_.ScanLeaf(leaf, after, bytes_max, env_.executor,
                     [read](absl::StatusOr<StoreEngine::LeafPage> page) mutable { read.Set(std::move(page)); });
    absl::StatusOr<StoreEngine::LeafPage> page = co_await read;
    const bool broken = page.ok() ? page->records.empty() && !page->done : absl::IsDataLoss(page.status());
    if (broken && bytes_max > 1) {
      bytes_max = 1;  // what lies before the broken block can still be sent
      continue;
    }
    if (broken && !records.empty()) co_return records;
    if (broken) co_return absl::DataLossError("nothing in the segment can be read");
    if (!page.ok()) co_return std::move(page).status();
    std::move(page->records.begin(), page->records.end(), std::back_inserter(records));
    if (page->done) co_return records;
    after = RecordKey{leaf.partition, records.back().bucket, records.back().key};
  }
}

Task<FormerRecords::Told> FormerRecords::AskHolders(PartitionId partition, SegmentSet segments) {
  const RingPtr ring = ring_;
  LeafAsk ask{.parameters = {}, .partition = partition, .segments = segments};
  ask.parameters.cluster = ring->cluster();
  ask.parameters.epoch = ring->Epoch(partition);
  const std::vector<std::optional<uint64_t>> unknown(segments.count());
  Told told{.hashes = unknown};
  bool first = true;
  const auto answers = AskLeavesOfAll(env_, Holders(partition), ask, options_.call_timeout);
  for (const auto& [holder, answer] : answers) {
    const absl::StatusOr<std::vector<uint64_t>> hashes = co_await answer;
    if (absl::IsUnavailable(hashes.status()) || absl::IsDeadlineExceeded(hashes.status())) {
      told.away.insert(holder);
      continue;
    }
    // Without an answer nothing is proved, and the records are sent.
    if (!hashes.ok()) co_return Told{.hashes = unknown};
    for (size_t i = 0; i < told.hashes.size(); ++i) {
      if (first) {
        told.hashes[i] = (*hashes)[i];
      } else if (told.hashes[i] != (*hashes)[i]) {
        told.hashes[i].reset();
      }
    }
    first = false;
  }
  if (ring_->Epoch(partition) != ask.parameters.epoch) told.hashes = unknown;
  co_return told;
}

// Merges the record into all holders, and deletes it here once each of them has it durably.
void FormerRecords::Send(RecordKey key, uint64_t hash, std::shared_ptr<Batch> batch) {
  RecordKey wanted = key;
  replica_.ReadStored(std::move(wanted), [this, alive = std::weak_ptr<bool>(alive_), key = std::move(key), hash,
                                          batch = std::move(batch)](absl::StatusOr<ReadReply> read) mutable {
    if (alive.expired()) return;
    const std::vector<MemberId> holders = Holders(key.partition);
    if (!read.ok() || !read->found || holders.empty()) {
      sent_.erase(key.partition);
      return batch->End(false);
    }
    struct Sending {
      size_t missing;
      bool failed = false;
    };
    auto sending = std::make_shared<Sending>(Sending{holders.size()});
    budget_.Take(read->object.size() * holders.size(), env_.clock.Now());
    for (MemberId holder : holders) {
      MergeRequest merge{.key = key,
                         .epoch = ring_->Epoch(key.partition),
                         .object = read->object,
                         .cause = MergeCause::kExchange,
                         .era = read->era};
      env_.transport.Call(holder, std::move(merge), env_.clock.Now() + options_.call_timeout,
                          [this, alive, sending, key, hash, batch, holder](const absl::StatusOr<PeerReply>& reply) {
                            if (alive.expired()) return;
                            const auto sent = sent_.find(key.partition);
                            if (!reply.ok() && sent != sent_.end()) sent->second.missed_by.insert(holder);
                            sending->failed = sending->failed || !reply.ok();
                            if (--sending->missing > 0) return;
                            if (sending->failed) return batch->End(false);
                            ++figures_.sent;
                            Delete(key, hash, batch);
                          });
    }
  });
}

void FormerRecords::Delete(RecordKey key, uint64_t hash, std::shared_ptr<Batch> batch) {
  // The partition may have come back since.
  if (Holders(key.partition).empty()) return batch->End(false);
  if (!batch->sync.has_value()) return batch->End(true);
  const Sync sync = *batch->sync;
  replica_.Erase(std::move(key), hash, sync,
                 [this, alive = std::weak_ptr<bool>(alive_), batch = std::move(batch)](absl::StatusOr<bool> erased) {
                   if (alive.expired()) return;
                   const bool gone = erased.ok() && *erased;
                   figures_.deleted += gone ? 1 : 0;
                   batch->End(gone);
                 });
}

}  // namespace henge
