// The hash slots for which one node answers a command about all keys, such as KEYS or DBSIZE. A client of Redis Cluster
// asks each node, and joins the answers.
//
// SlotShare is a plain value without I/O.
#pragma once

#include <bitset>
#include <cstdint>
#include <string_view>

#include "core/base/limits.h"
#include "core/model/ring/slot.h"
#include "core/model/ring/tablet_map.h"

namespace henge {

struct SlotShare {
  std::bitset<kPartitionCount> slots;
  // The number of slots of the nodes that precede this one, in an order that all nodes know.
  uint64_t slots_before = 0;

  bool HasKey(std::string_view key) const { return slots[PartitionOf(key).value()]; }

  bool Meets(const Tablet& tablet) const {
    for (uint32_t slot = tablet.first_slot; slot <= tablet.last_slot; ++slot) {
      if (slots[slot]) return true;
    }
    return false;
  }

  // Returns the first slot in `slots` at or after `slot`, or kPartitionCount if there is none.
  uint32_t NextFrom(uint32_t slot) const {
    while (slot < kPartitionCount && !slots[slot]) ++slot;
    return slot;
  }

  // Returns how many of a database's `keys` this node reports, assuming that they are spread evenly over the slots. The
  // results of all nodes add up to exactly `keys`.
  uint64_t PartOf(uint64_t keys) const {
    return keys * (slots_before + slots.count()) / kPartitionCount - keys * slots_before / kPartitionCount;
  }
};

}  // namespace henge
