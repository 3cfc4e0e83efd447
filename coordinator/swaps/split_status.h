// The status of a tablet's split, and what keeps a tablet from splitting, for operators. Plain values.
#pragma once

#include <cstdint>
#include <string>

#include "core/model/ring/tablet_map.h"
#include "sequencer/model/swaps/swap_message.h"

namespace henge {

struct SplitStatus {
  std::string bucket;  // others with the same tablets may take part
  Tablet tablet;
  bool has_begun = false;
  ConversionProgress progress = {};  // it also says what the split waits for
};

// A slot that has nearly all bytes of a tablet above the size limit, so that no split can help.
struct LargeSlot {
  std::string bucket;
  uint16_t slot = 0;
  std::string tag;     // with most of its bytes; it is part of a client's keys, so it stays out of the log
  uint64_t bytes = 0;  // estimated
};

}  // namespace henge
