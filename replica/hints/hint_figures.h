// The metrics of one shard about its hints, for HintKeeper, HintDelivery and HintMarks.
#pragma once

#include <cstdint>
#include <vector>

#include "core/base/figures.h"
#include "core/base/ids.h"

namespace henge {

struct PendingHints {
  MemberId target;
  uint64_t hints = 0;
  uint64_t bytes = 0;
  int64_t oldest_ms = 0;  // wall time; no hint is older
  // None, or a dead member that must get some of the hints before they are deleted. There is one if partitions move or
  // have new owners.
  MemberId awaited = MemberId();
};

struct HintFigures : FigureSet {
  Counter stored{this, "henge_hints_stored_total", "Hints kept for an owner.", {"kind", "merged"}};
  Counter minted{this, "henge_hints_stored_total", "", {"kind", "minted"}};
  Counter unchanged{this, "henge_hints_unchanged_total", "Hints already covered by the stored hint."};
  Counter refused_full{this, "henge_hints_refused_total", "Hints refused.", {"reason", "full"}};
  Counter refused_member{this, "henge_hints_refused_total", "", {"reason", "no member"}};
  Counter fenced{this, "henge_hints_refused_total", "", {"reason", "fence"}};
  Counter undecodable{this, "henge_hints_refused_total", "", {"reason", "undecodable"}};
  Counter set_aside{this, "henge_hints_set_aside_total", "Hints that were broken in the store."};
  Gauge unreadable{this, "henge_hints_unreadable", "Hints that can't be read, as the disk is damaged."};
  Counter delivered{this, "henge_hints_delivered_total", "Hints that their target has acknowledged."};
  Counter redirected{this, "henge_hints_redirected_total",
                     "Delivered hints that went to all present owners, as their target no longer is one (P18)."};
  Counter dropped{this, "henge_hints_dropped_total", "Hints of dropped buckets (P34)."};
  Counter delivery_failures{this, "henge_hint_delivery_failures_total", "Deliveries without an acknowledgement."};
  Counter marked{this, "henge_hints_marked_total", "Hints that became dirty marks (P17)."};
  Counter marks_cleared{this, "henge_dirty_marks_cleared_total", "Segments whose dirty mark was cleared (P18)."};
  Gauge bytes_max{this, "henge_hints_bytes_max", "The bound of hints.bytes_max."};
  Gauge marks{this, "henge_dirty_marks", "Segments with a dirty mark."};
  Gauge marks_age{this, "henge_dirty_marks_age_seconds", "Age of the oldest dirty mark.", FigureKind::kGaugeMax};

  std::vector<PendingHints> pending;  // ascending by target
};

}  // namespace henge
