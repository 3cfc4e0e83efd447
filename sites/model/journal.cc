#include "sites/model/journal.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "core/base/check.h"
#include "core/base/invariant.h"

namespace henge {
namespace {

constexpr uint64_t kGrowthSlackBytes = 1024;

// Returns the memory of an entry, with its place in the table of hashes.
size_t MemoryOfEntry(const Journal::Entry& entry) { return sizeof(entry) + 32 + entry.key.key.size(); }

}  // namespace

bool Journal::Add(Entry entry, uint64_t before, MonotonicTime merge_until) {
  const auto replaced = by_hash_.find(before);
  if (replaced != by_hash_.end()) {
    const uint64_t number = replaced->second;
    Entry& old = *Find(number);
    const bool has_grown = entry.bytes > 2 * uint64_t{old.bytes} + kGrowthSlackBytes;
    // A shipment reads the record's newest form, so the earlier entries get the new size. A record that has grown also
    // gets a new entry, whose stored row keeps that size over a restart.
    for (Entry* earlier = &old; has_grown && earlier != nullptr; earlier = Find(earlier->previous))
      earlier->bytes = entry.bytes;
    entry.bytes = std::min(entry.bytes, old.bytes);
    if (!has_grown && old.at <= merge_until && old.open == entry.open && old.busy == 0 && old.key == entry.key) {
      by_hash_.erase(replaced);
      old.hash = entry.hash;
      old.bytes = entry.bytes;
      by_hash_[entry.hash] = number;
      return false;
    }
    entry.previous = number;
  }
  if (entry.hash != 0) by_hash_[entry.hash] = end();
  for (Lanes left = entry.open; left != 0; left &= left - 1) ++open_[std::countr_zero(left)];
  bytes_ += MemoryOfEntry(entry);
  entries_.push_back(std::move(entry));
  return true;
}

void Journal::Close(Entry& entry, Lanes lanes) {
  for (Lanes left = entry.open & lanes; left != 0; left &= left - 1) --open_[std::countr_zero(left)];
  entry.open &= ~lanes;
  entry.busy &= ~lanes;
}

// A record includes the one that it has replaced.
void Journal::End(uint64_t number, Lanes lanes) {
  for (Entry* entry = Find(number); entry != nullptr && (entry->open & lanes) != 0; entry = Find(entry->previous)) {
    Close(*entry, lanes);
  }
}

void Journal::EndEqual(uint64_t hash, Lanes lanes) {
  if (const auto found = by_hash_.find(hash); found != by_hash_.end()) End(found->second, lanes);
}

void Journal::EndIf(Lanes lanes, absl::FunctionRef<bool(const Entry&)> ends) {
  for (Entry& entry : entries_) {
    if (ends(entry)) Close(entry, lanes);
  }
}

void Journal::Trim(size_t bytes_max, absl::FunctionRef<void(uint64_t, const Entry&)> overflow) {
  for (; !entries_.empty() && (entries_.front().open == 0 || bytes_ > bytes_max); entries_.pop_front(), ++first_) {
    Entry& entry = entries_.front();
    if (entry.open != 0) overflow(first_, entry);
    Close(entry, entry.open);
    const auto indexed = by_hash_.find(entry.hash);
    if (indexed != by_hash_.end() && indexed->second == first_) by_hash_.erase(indexed);
    bytes_ -= MemoryOfEntry(entry);
  }
  HENGE_CHECK(bytes_ <= bytes_max);  // The journal is bounded (S12).
  // The table of hashes gives back the memory that it has taken during an outage.
  constexpr size_t kIdleCapacityMax = 1 << 15;
  if (entries_.empty() && by_hash_.capacity() > kIdleCapacityMax) by_hash_ = {};
}

uint64_t Journal::OldestOpen(size_t lane) {
  uint64_t& number = oldest_[lane];
  number = open_[lane] == 0 ? end() : std::max(number, first_);
  while (number < end() && (Find(number)->open & BitOf(lane)) == 0) ++number;
  HENGE_CHECK(open_[lane] == 0 || number < end());  // A barrier must not pass an open entry (S14).
  return number;
}

absl::Status Journal::CheckInvariants() const {
  size_t bytes = 0;
  std::array<size_t, kLanesMax> open = {};
  uint64_t number = first_;
  for (const Entry& entry : entries_) {
    HENGE_INVARIANT((entry.busy & ~entry.open) == 0);
    HENGE_INVARIANT(entry.previous < number);
    for (Lanes left = entry.open; left != 0; left &= left - 1) {
      const auto lane = static_cast<size_t>(std::countr_zero(left));
      HENGE_INVARIANT(lane < kLanesMax && oldest_[lane] <= number);
      ++open[lane];
    }
    bytes += MemoryOfEntry(entry);
    ++number;
  }
  HENGE_INVARIANT(bytes == bytes_);
  HENGE_INVARIANT(open == open_);
  // order-free: each wrong element gives the same result.
  for (const auto& [hash, indexed] : by_hash_) {
    HENGE_INVARIANT(indexed >= first_ && indexed < end() && entries_[indexed - first_].hash == hash);
  }
  return absl::OkStatus();
}

}  // namespace henge
