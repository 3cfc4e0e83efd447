// The places where a shard may find records to reap: segments in which something was deleted, will expire, or has a
// long version vector.
//
// A value of one loop. It only saves work: a place too many costs a look, and each start begins with all places.
#pragma once

#include <bitset>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "core/base/ids.h"
#include "core/model/ring/record_key.h"
#include "core/model/trees/merkle.h"
#include "core/model/versions/object.h"
#include "core/model/versions/record_summary.h"

namespace henge {

// A live record is worth a part in a round from so many entries on that its vector can lose.
inline constexpr size_t kFoldEntriesMin = 16;

// A shared typed record that gets siblings is looked at after so long.
inline constexpr int64_t kSiblingsLookMs = 30'000;

class ReapPlaces {
 public:
  using Segments = std::bitset<kTreeLeaves>;

  // Where a record has to be looked at, and when.
  struct Place {
    PartitionId partition;
    uint8_t segment = 0;
    int64_t due_ms = 0;  // 0 = now
  };
  // None if the record has nothing to reap.
  static std::optional<Place> PlaceOf(const RecordKey& key, const Object& object);
  static std::optional<Place> PlaceOf(const RecordKey& key, const RecordTraits& traits);
  // Place::due_ms of such a record.
  static std::optional<int64_t> DueOf(const Object& object);
  // Called for each record that was written, once it is durable: a look at the store before that would miss it.
  void Note(const std::optional<Place>& place);
  void NoteAll(PartitionId partition) { places_[partition].now.set(); }
  void Add(PartitionId partition, const Segments& segments) { places_[partition].now |= segments; }

  // The partitions with something to look at, ascending.
  std::vector<PartitionId> Due(int64_t now_ms) const;
  // Removes and returns the segments to look at.
  Segments Take(PartitionId partition, int64_t now_ms);
  void Drop(PartitionId partition) { places_.erase(partition); }

 private:
  struct Places {
    Segments now;
    Segments later;        // hold values that expire
    int64_t later_ms = 0;  // when the first of them may be reaped; 0 = none

    bool LaterIsDue(int64_t now_ms) const { return later_ms != 0 && later_ms <= now_ms; }
  };
  std::map<PartitionId, Places> places_;
};

}  // namespace henge
