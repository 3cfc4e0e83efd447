// The methods of Reaper that find the records to erase or merge in buckets that several sites share. Only the first of
// the sites leads the reaping of such buckets (S18).
#include <algorithm>

#include "core/base/check.h"
#include "core/model/messages/messages.h"
#include "core/model/ring/slot.h"
#include "core/model/ring/stored_key.h"
#include "replica/model/reapable.h"
#include "replica/reaping/reaper.h"

namespace henge {
namespace {

int64_t WholeMs(Duration time) { return std::chrono::duration_cast<std::chrono::milliseconds>(time).count(); }

}  // namespace

// Only the first of the sites asks its sequencer to merge a record's siblings. Any other site looks at the record again
// later, in case it has become the first site by then.
void Reaper::ConsiderSiblings(const RecordKey& key, const StoredRecord& stored, Found* found) {
  const int64_t now_ms = env_.clock.WallNow().time_since_epoch().count();
  const bool joins = ring_->state().sites.is_first();
  const int64_t pause_ms = WholeMs(joins ? options_.join_after : options_.remind_after);
  books_.places.Note(ReapPlaces::Place{key.partition, SegmentOf(key.bucket, key.key), now_ms + pause_ms});
  if (!joins || std::abs(now_ms - stored.written_at_ms) < pause_ms) return;
  if (const std::optional<PageName> name = ParsePageKey(key); name.has_value()) found->held.push_back(name->head);
}

void Reaper::ConsiderShared(const RecordKey& key, const StoredRecord& stored, const Object& object, Found* found) {
  if (joint_ == nullptr) return;
  const uint8_t segment = SegmentOf(key.bucket, key.key);
  const int64_t now_ms = env_.clock.WallNow().time_since_epoch().count();
  if (!ring_->state().sites.is_first()) {
    // The first site, which leads the erasure of shared records, may have erased its own copy already. Sending it the
    // record again makes it start another erasure, which removes this site's copy too.
    const int64_t since_ms = std::max(stored.written_at_ms, ReapPlaces::DueOf(object).value_or(0));
    if (std::abs(now_ms - since_ms) >= WholeMs(options_.remind_after)) joint_->ShipAgain(key, stored.object.size());
    return books_.places.Note(ReapPlaces::Place{key.partition, segment, now_ms + WholeMs(options_.remind_after)});
  }
  if (!joint_->MayBegin() || deferred_.contains(key.partition)) return Defer(key.partition, segment);
  found->key_bytes += key.key.size();
  found->shared.push_back({.bucket = key.bucket,
                           .key = key.key,
                           .fold = !IsReapable(object, now_ms),
                           .digest = ObjectDigest(stored.object),
                           .bytes = stored.object.size()});
}

void Reaper::Defer(PartitionId partition, uint8_t segment) {
  if (!deferred_.contains(partition)) waits_[partition] = {.why = ReapHold::kSite};
  deferred_[partition].set(segment);
}

void Reaper::ResumeDeferred() {
  if (deferred_.empty() || (ring_->state().sites.is_first() && !joint_->MayBegin())) return;
  for (const auto& [partition, segments] : std::exchange(deferred_, {})) books_.places.Add(partition, segments);
}

// If the round with the other sites fails, only the records of shared buckets are postponed. The partition's other
// records are erased without waiting for other sites.
Task<void> Reaper::ReapShared(PartitionId partition, Records records) {
  JointEnd end;
  if (!stopped_) end = co_await joint_->Lead(partition, records);
  // The round must report for each record whether all sites hold the same version (S16).
  HENGE_CHECK(!end.done || end.proved.size() == records.size());
  for (size_t i = 0; i < records.size(); ++i) {
    const uint8_t segment = SegmentOf(records[i].bucket, records[i].key);
    if (!end.done) {
      Defer(partition, segment);
    } else if (!end.proved[i]) {
      // The sites' copies of this record differ, probably because it is still being written. Retry only its segment, so
      // that the rest of the partition is not delayed.
      books_.places.Note(ReapPlaces::Place{partition, segment});
      joint_->ShipAgain({partition, records[i].bucket, records[i].key}, records[i].bytes);
    }
  }
  if (!end.done) waits_[partition] = end.wait;
}

}  // namespace henge
