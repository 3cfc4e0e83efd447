// The journal of one shard, in memory: the changes of shared records that other sites have yet to get (S7).
//
// A plain value. Entries have ascending numbers, from 1. Each other site has an index, called its lane. An entry is
// *open* in a lane until that site has a form of the record that includes the entry's change.
#pragma once

#include <array>
#include <cstdint>
#include <deque>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "core/base/time.h"
#include "core/model/ring/record_key.h"
#include "core/model/ring/site_map.h"

namespace henge {

class Journal {
 public:
  using Lanes = uint64_t;  // A set of other sites. Each site has an index (its lane), which selects its bit.
  static constexpr size_t kLanesMax = kSiteEntriesMax;
  static constexpr Lanes BitOf(size_t lane) { return Lanes{1} << lane; }

  struct Entry {
    RecordKey key;
    // The RecordHash after the change. It is 0 if the other sites may have the record already.
    uint64_t hash = 0;
    // An estimate of the size of the record's newest form, which may be up to about twice as large.
    uint32_t bytes = 0;
    MonotonicTime at = {};
    // The sites that still need the change, one bit for each.
    Lanes open = 0;
    // The sites to which the record is being sent now. The copy in flight may lack later changes (S8). Always a subset
    // of `open`.
    Lanes busy = 0;
    // The number of the entry for the record's previous form, or 0. It is below this entry's number.
    uint64_t previous = 0;
    bool typed = false;  // The record's bucket is typed.
    // True if the record is large and has siblings. The other sites may reach the same record by their own merge, so
    // they are asked before it is sent.
    bool is_large_merge = false;
  };

  // Adds a change of the record whose hash was `before`. If the record's last entry dates from `merge_until` or earlier
  // and is not being sent, that entry may absorb the change, and the result is false. So a long outage costs one entry
  // for each key.
  bool Add(Entry entry, uint64_t before, MonotonicTime merge_until);

  // Returns the entry with this number, or null if Trim() has removed it or it doesn't exist yet.
  Entry* Find(uint64_t number) { return number < first_ || number >= end() ? nullptr : &entries_[number - first_]; }
  uint64_t first() const { return first_; }
  uint64_t end() const { return first_ + entries_.size(); }
  size_t bytes() const { return bytes_; }

  // Notes that the sites in `lanes` no longer need the entry, nor the earlier entries of the same record.
  void End(uint64_t number, Lanes lanes);
  // Calls End() for the entry with this hash, because another owner has sent the sites in `lanes` a record that
  // includes the entry's change (S11).
  void EndEqual(uint64_t hash, Lanes lanes);
  void EndIf(Lanes lanes, absl::FunctionRef<bool(const Entry&)> ends);

  // Removes the oldest entries while no site needs them, or while the journal is larger than `bytes_max`. `overflow`
  // gets each removed entry that a site still needed.
  void Trim(size_t bytes_max, absl::FunctionRef<void(uint64_t number, const Entry&)> overflow);

  // Returns the number of the oldest entry that the site with index `lane` still needs, or end() if there is none.
  uint64_t OldestOpen(size_t lane);
  size_t CountOpen(size_t lane) const { return open_[lane]; }

  // Returns INTERNAL if the entries and the fields that summarise them disagree. It visits all entries.
  absl::Status CheckInvariants() const;

 private:
  void Close(Entry& entry, Lanes lanes);

  std::deque<Entry> entries_;
  // The number of the first element of `entries_`.
  uint64_t first_ = 1;
  // The estimated memory of all entries.
  size_t bytes_ = 0;
  // Maps a hash to the number of an entry that is present and has that hash.
  absl::flat_hash_map<uint64_t, uint64_t> by_hash_;
  // For each other site, the number of entries that it still needs.
  std::array<size_t, kLanesMax> open_ = {};
  // For each other site, a number below which it needs no entry. It only saves OldestOpen() a search.
  std::array<uint64_t, kLanesMax> oldest_ = {};
};

}  // namespace henge
