// Counts the bytes in each slot of one tablet, to choose where it splits (docs/internals/design/0078-splits.md).
//
// A pure value. It may be filled from a sample of the records, so only the ratios of its sizes are meaningful.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/ids.h"

namespace henge {

class SlotSizes {
 public:
  struct Division {
    uint16_t middle = 0;         // The first slot of the upper part.
    uint64_t smaller_bytes = 0;  // The size of the smaller part.
  };
  struct Slot {
    uint16_t number = 0;
    uint64_t bytes = 0;
    // The bucket and hash tag that hold more than half of `bytes`. If no tag does, they name an arbitrary one.
    BucketId bucket = {};
    std::string tag = {};
  };

  // Counts one record of `bytes` for the client's key `key`.
  void Add(BucketId bucket, std::string_view key, uint64_t bytes);

  // Returns the division with the most equal parts, or nullopt if fewer than two slots have records. Between two
  // occupied slots, the boundary goes next to the larger one, so that two splits isolate a large slot in its own
  // tablet.
  std::optional<Division> BestDivision() const;
  // Returns the slot with the most bytes, or nullopt if no slot has records.
  std::optional<Slot> Largest() const;

 private:
  struct Tally {
    Slot slot;
    uint64_t lead = 0;  // The bytes of the leading tag that other tags have not outvoted.
  };

  std::map<uint16_t, Tally> slots_;
  uint64_t bytes_ = 0;
};

}  // namespace henge
