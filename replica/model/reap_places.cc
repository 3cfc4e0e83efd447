#include "replica/model/reap_places.h"

#include <algorithm>

#include "core/model/ring/slot.h"
#include "replica/model/reapable.h"

namespace henge {

std::optional<int64_t> ReapPlaces::DueOf(const Object& object) {
  const std::vector<Sibling>& siblings = object.siblings();
  int64_t due_ms = 0;
  const bool has_many_entries = object.vv().size() + object.retried().size() > kFoldEntriesMin;
  if (has_many_entries && FoldableEntries(object) >= kFoldEntriesMin) return due_ms;
  for (const Sibling& sibling : siblings) {
    if (sibling.tombstone) continue;
    if (sibling.expires_at_ms == 0) return std::nullopt;
    due_ms = std::max(due_ms, sibling.expires_at_ms + kExpiryMarginMs);
  }
  return due_ms;
}

std::optional<ReapPlaces::Place> ReapPlaces::PlaceOf(const RecordKey& key, const RecordTraits& traits) {
  if (!traits.reap_at_ms.has_value()) return std::nullopt;
  return Place{key.partition, SegmentOf(key.bucket, key.key), *traits.reap_at_ms};
}

std::optional<ReapPlaces::Place> ReapPlaces::PlaceOf(const RecordKey& key, const Object& object) {
  return PlaceOf(key, RecordTraits{.reap_at_ms = DueOf(object)});
}

void ReapPlaces::Note(const std::optional<Place>& place) {
  if (!place.has_value()) return;
  Places& places = places_[place->partition];
  if (place->due_ms == 0) {
    places.now.set(place->segment);
    return;
  }
  places.later.set(place->segment);
  places.later_ms = places.later_ms == 0 ? place->due_ms : std::min(places.later_ms, place->due_ms);
}

std::vector<PartitionId> ReapPlaces::Due(int64_t now_ms) const {
  std::vector<PartitionId> due;
  for (const auto& [partition, places] : places_) {
    if (places.now.any() || places.LaterIsDue(now_ms)) due.push_back(partition);
  }
  return due;
}

ReapPlaces::Segments ReapPlaces::Take(PartitionId partition, int64_t now_ms) {
  const auto at = places_.find(partition);
  if (at == places_.end()) return {};
  Places& places = at->second;
  Segments taken = places.now;
  places.now.reset();
  if (places.LaterIsDue(now_ms)) {
    taken |= places.later;
    places.later.reset();
    places.later_ms = 0;
  }
  if (places.later_ms == 0) places_.erase(at);
  return taken;
}

}  // namespace henge
