#include "sites/model/journal.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "core/base/check.h"
#include "core/base/invariant.h"

namespace henge {
namespace {

constexpr uint64_t kGrowthSlackBytes = 1024;

// Returns the memory that an entry takes, including its element of `by_hash_`.
size_t MemoryOfEntry(const Journal::Entry& entry) { return sizeof(entry) + 32 + entry.key.key.size(); }

}  // namespace

bool Journal::Add(Entry entry, uint64_t before, MonotonicTime merge_until) {
  const auto replaced = by_hash_.find(before);
  if (replaced != by_hash_.end()) {
    const uint64_t number = replaced->second;
    Entry& old = *Find(number);
    const bool has_grown = entry.bytes > 2 * uint64_t{old.bytes} + kGrowthSlackBytes;
    // Sending an entry to another site reads the record's newest form, so the earlier entries of a grown record get the
    // new size. Such a record also gets a new entry, because only new entries are stored, and the size must survive a
    // restart.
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

// A record includes the changes of all its earlier forms, so a site that has this form no longer needs the earlier
// entries.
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
  // The journal's memory stays within its limit, however long another site is down (S12).
  HENGE_CHECK(bytes_ <= bytes_max);
  // Free the memory that `by_hash_` has taken while another site was down.
  constexpr size_t kIdleCapacityMax = 1 << 15;
  if (entries_.empty() && by_hash_.capacity() > kIdleCapacityMax) by_hash_ = {};
}

uint64_t Journal::OldestOpen(size_t lane) {
  uint64_t& number = oldest_[lane];
  number = open_[lane] == 0 ? end() : std::max(number, first_);
  while (number < end() && (Find(number)->open & BitOf(lane)) == 0) ++number;
  // If an entry is still unsent, it must be found. Otherwise a wait for all earlier writes to reach that site would end
  // too soon (S14).
  HENGE_CHECK(open_[lane] == 0 || number < end());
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
