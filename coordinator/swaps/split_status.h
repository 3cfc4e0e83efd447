// The status of a tablet's split, for operators. A plain value.
#pragma once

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

}  // namespace henge
