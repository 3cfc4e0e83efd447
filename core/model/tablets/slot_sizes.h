// The bytes in each slot of one tablet, from which its split takes its middle (docs/internals/design/0078-splits.md).
//
// A pure value. It may be filled from a sample of the records, so it speaks only of shares.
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
    uint16_t middle = 0;         // the first slot of the upper part
    uint64_t smaller_bytes = 0;  // of the part that has less
  };
  struct Slot {
    uint16_t number = 0;
    uint64_t bytes = 0;
    // The bucket and the hash tag with more than half of these bytes, if there is such a tag. Otherwise any one.
    BucketId bucket = {};
    std::string tag = {};
  };

  // Counts a record of the key. `key` is the client's.
  void Add(BucketId bucket, std::string_view key, uint64_t bytes);

  // Returns the division whose parts are most alike in size; none if fewer than two slots have records. It borders on
  // the larger one of the two slots between which it lies, so two splits leave a large slot alone in its tablet.
  std::optional<Division> BestDivision() const;
  // Returns none if no slot has records.
  std::optional<Slot> Largest() const;

 private:
  struct Tally {
    Slot slot;
    uint64_t lead = 0;  // the bytes of its tag that those of other tags have not outvoted
  };

  std::map<uint16_t, Tally> slots_;
  uint64_t bytes_ = 0;
};

}  // namespace henge
