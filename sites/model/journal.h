// The journal of one shard, in memory: the changes of shared records that other sites have yet to get (S7).
//
// A pure value. Entries have ascending numbers, from 1. Each other site has a lane, and an entry is open in a lane
// until that site has a record that includes the entry's.
#pragma once

#include <array>
#include <cstdint>
#include <deque>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "core/base/time.h"
#include "core/model/ring/record_key.h"
#include "core/model/ring/site_map.h"

namespace henge {

class Journal {
 public:
  using Lanes = uint64_t;  // a bit for each
  static constexpr size_t kLanesMax = kSiteEntriesMax;
  static constexpr Lanes BitOf(size_t lane) { return Lanes{1} << lane; }

  struct Entry {
    RecordKey key;
    uint64_t hash = 0;   // the RecordHash after the change; 0 if the other sites may well have the record
    uint32_t bytes = 0;  // of the record's newest form, which may be up to about twice as large
    MonotonicTime at = {};
    Lanes open = 0;
    Lanes busy = 0;               // a shipment is under way, whose read may lack later changes (S8)
    uint64_t previous = 0;        // the entry of the record that this change has replaced
    bool typed = false;           // its bucket is
    bool is_large_merge = false;  // it has siblings, so the other sites may well get the same record by their own merge
  };

  // `before` is the hash of the replaced record. Returns false if that record's entry stands for this change, too. It
  // does if it has waited since `merge_until`, so that a long outage costs one entry for each key.
  bool Add(Entry entry, uint64_t before, MonotonicTime merge_until);

  // Null once it is open in no lane, and has left.
  Entry* Find(uint64_t number) { return number < first_ || number >= end() ? nullptr : &entries_[number - first_]; }
  uint64_t first() const { return first_; }
  uint64_t end() const { return first_ + entries_.size(); }
  size_t bytes() const { return bytes_; }

  void End(uint64_t number, Lanes lanes);
  // Another owner has shipped a record that includes the one with this hash (S11).
  void EndEqual(uint64_t hash, Lanes lanes);
  void EndIf(Lanes lanes, absl::FunctionRef<bool(const Entry&)> ends);

  // Lets entries leave that are open in no lane. Then it gives the oldest ones to `overflow` while it has more than
  // `bytes_max`.
  void Trim(size_t bytes_max, absl::FunctionRef<void(uint64_t number, const Entry&)> overflow);

  // end() if there is none.
  uint64_t OldestOpen(size_t lane);
  size_t CountOpen(size_t lane) const { return open_[lane]; }

 private:
  void Close(Entry& entry, Lanes lanes);

  std::deque<Entry> entries_;
  uint64_t first_ = 1;
  size_t bytes_ = 0;
  absl::flat_hash_map<uint64_t, uint64_t> by_hash_;
  std::array<size_t, kLanesMax> open_ = {};
  std::array<uint64_t, kLanesMax> oldest_ = {};  // no earlier one is open
};

}  // namespace henge
