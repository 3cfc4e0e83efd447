#include "storage/records/record_cache.h"

#include <algorithm>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "core/base/limits.h"

namespace henge {
namespace {

constexpr size_t kShareOfOneRecord = 8;
// An index entry with its share of free places, and malloc's overhead for the strings.
constexpr size_t kOverheadBytes = 24;
constexpr size_t kCacheLineBytes = 64;
// Beyond it the processor sees by itself that a record is read in order.
constexpr size_t kPrefetchedBytesMax = 512;
constexpr size_t kPrefetchedKeysUsual = 64;

void PrefetchBytes(const void* begin, size_t bytes) {
  for (size_t at = 0; at < std::min(bytes, kPrefetchedBytesMax); at += kCacheLineBytes) {
    __builtin_prefetch(static_cast<const char*>(begin) + at);
  }
}

}  // namespace

size_t RecordCache::BytesOf(const Slot& slot) {
  return sizeof(Slot) + kOverheadBytes + slot.key.key.capacity() + slot.record.object.capacity();
}

void RecordCache::Prefetch(std::span<const size_t> hashes) const {
  for (const size_t hash : hashes) indexes_[IndexNumber(hash)].prefetch(AnyKey{hash});
  absl::InlinedVector<const Slot*, kPrefetchedKeysUsual> slots;
  for (const size_t hash : hashes) {
    const Index& index = indexes_[IndexNumber(hash)];
    const auto found = index.find(AnyKey{hash});
    if (found == index.end()) continue;
    slots.push_back(&slots_[found->at]);
    PrefetchBytes(slots.back(), sizeof(Slot));
  }
  for (const Slot* slot : slots) {
    PrefetchBytes(slot->key.key.data(), slot->key.key.size());
    PrefetchBytes(slot->record.object.data(), slot->record.object.size());
  }
}

const StoredRecord* RecordCache::Find(HashedKey key, Place* place) {
  const Place at = PlaceOf(key);
  if (at == kNoPlace || slots_[at].life != LifeOf(key.key.partition)) return nullptr;
  if (place != nullptr) *place = at;
  Slot& slot = slots_[at];
  slot.used = true;
  return &slot.record;
}

RecordCache::Place RecordCache::PlaceOf(HashedKey key) {
  const Index& index = IndexOf(key);
  const auto found = index.find(key);
  return found == index.end() ? kNoPlace : found->at;
}

bool RecordCache::Holds(Place place, const RecordKey& key) const {
  return place < slots_.size() && slots_[place].bytes > 0 && slots_[place].key == key;
}

void RecordCache::Put(HashedKey key, StoredRecord record, Place last_seen) {
  if (bytes_max_ == 0) return;
  if (const Place at = Holds(last_seen, key.key) ? last_seen : PlaceOf(key); at != kNoPlace) {
    if (Replace(slots_[at], &record)) return;
    Erase(key);
  }
  Slot slot{.key = key.key, .record = std::move(record), .life = LifeOf(key.key.partition)};
  slot.bytes = BytesOf(slot);
  if (slot.bytes > bytes_max_ / kShareOfOneRecord) return;
  MakeRoom(slot.bytes);
  bytes_ += slot.bytes;
  const uint32_t at = TakeSlot();
  slots_[at] = std::move(slot);
  IndexOf(key).insert({at, static_cast<uint32_t>(key.hash)});
}

// Replaces the slot's record if that needs no eviction; otherwise returns false and takes nothing.
bool RecordCache::Replace(Slot& slot, StoredRecord* record) {
  const size_t bytes = slot.bytes - slot.record.object.capacity() + record->object.capacity();
  if (bytes > bytes_max_ / kShareOfOneRecord || bytes_ - slot.bytes + bytes > bytes_max_) return false;
  bytes_ -= slot.bytes;
  slot.record = std::move(*record);
  slot.life = LifeOf(slot.key.partition);
  slot.bytes = BytesOf(slot);  // a moved short string leaves the slot's old memory in use
  bytes_ += slot.bytes;
  slot.used = true;
  return true;
}

void RecordCache::Erase(HashedKey key) {
  const Place at = PlaceOf(key);
  if (at == kNoPlace) return;
  Unindex(key);
  Free(at);
}

void RecordCache::Forget(PartitionId partition) {
  lives_.resize(kPartitionCount);
  ++lives_[partition.value()];
}

bool RecordCache::Shrink(size_t count) {
  for (; count > 0 && !slots_.empty(); --count) {
    const Slot& last = slots_.back();
    if (last.bytes > 0) Unindex(last.key);
    bytes_ -= last.bytes;
    slots_.pop_back();
  }
  if (!slots_.empty()) return true;
  slots_.shrink_to_fit();
  std::vector<uint32_t>().swap(free_);
  for (Index& index : indexes_) index.rehash(0);
  return false;
}

size_t RecordCache::size() const {
  size_t size = 0;
  for (const Index& index : indexes_) size += index.size();
  return size;
}

void RecordCache::Free(size_t at) {
  bytes_ -= slots_[at].bytes;
  // An assignment would not release the strings' memory.
  Slot empty;
  std::swap(slots_[at], empty);
  free_.push_back(static_cast<uint32_t>(at));
}

// The loop ends, because the hand frees each occupied slot that it passes or clears its `used` flag.
void RecordCache::MakeRoom(size_t bytes) {
  while (bytes_ + bytes > bytes_max_) {
    if (hand_ >= slots_.size()) hand_ = 0;
    Slot& slot = slots_[hand_];
    if (slot.bytes > 0 && !std::exchange(slot.used, false)) {
      Unindex(slot.key);
      Free(hand_);
    }
    ++hand_;
  }
}

uint32_t RecordCache::TakeSlot() {
  while (!free_.empty()) {
    const uint32_t at = free_.back();
    free_.pop_back();
    if (at < slots_.size() && slots_[at].bytes == 0) return at;
  }
  slots_.emplace_back();
  return static_cast<uint32_t>(slots_.size() - 1);
}

}  // namespace henge
