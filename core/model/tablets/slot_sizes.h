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
    uint16_t middle = 0;         // The first slot of the upper of the two new tablets.
    uint64_t smaller_bytes = 0;  // The size of the smaller of the two new tablets.
  };
  struct Slot {
    uint16_t number = 0;
    uint64_t bytes = 0;
    // The bucket and hash tag that hold more than half of `bytes`. If no tag holds that much, these two fields name an
    // arbitrary tag of the slot.
    BucketId bucket = {};
    std::string tag = {};
  };

  // Counts one record of `bytes` for the client's key `key`.
  void Add(BucketId bucket, std::string_view key, uint64_t bytes);

  // Returns the boundary that divides the tablet's bytes most evenly, or nullopt if fewer than two slots have records.
  // If empty slots leave a choice, the boundary goes next to the larger of the two occupied slots around them. Two
  // splits can then isolate a large slot in its own tablet.
  std::optional<Division> BestDivision() const;
  // Returns the slot with the most bytes, or nullopt if no slot has records.
  std::optional<Slot> Largest() const;

 private:
  struct Tally {
    Slot slot;
    // The majority vote's counter: the bytes of the slot's candidate tag, minus the bytes of other tags seen since.
    uint64_t lead = 0;
  };

  std::map<uint16_t, Tally> slots_;
  uint64_t bytes_ = 0;
};

}  // namespace henge
