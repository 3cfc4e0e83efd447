// Plain values that show operators the status of a tablet's split, and what keeps a tablet from splitting.
#pragma once

#include <cstdint>
#include <string>

#include "core/model/ring/tablet_map.h"
#include "sequencer/model/swaps/swap_message.h"

namespace henge {

struct SplitStatus {
  std::string bucket;  // Other buckets with the same tablets may take part in the split too.
  Tablet tablet;
  bool has_begun = false;
  ConversionProgress progress = {};  // Also says what the split is waiting for.
};

// A slot that holds nearly all bytes of an oversized tablet, so that no split can help.
struct LargeSlot {
  std::string bucket;
  uint16_t slot = 0;
  // The hash tag with most of the slot's bytes. It is part of clients' keys, so it must not be logged.
  std::string tag;
  uint64_t bytes = 0;  // The estimated size of the slot.
};

}  // namespace henge
