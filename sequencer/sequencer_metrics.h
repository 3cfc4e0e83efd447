// The metrics of one shard's sequencer.
#pragma once

#include "core/base/figures.h"

namespace henge {

struct SequencerMetrics : FigureSet {
  Counter terms_won{
      this, "henge_terms_total", "Times that this node stood for the sequencer of a partition.", {"result", "won"}};
  Counter terms_failed{this, "henge_terms_total", "", {"result", "failed"}};
  Counter first_uses{this, "henge_linearizable_first_uses_total",
                     "Times that a key was read from a quorum first, because its record was not of the present term."};
  Counter forwarded{this, "henge_linearizable_forwards_total", "Attempts that were sent on to another owner."};
  Counter refused{this, "henge_linearizable_refusals_total", "Requests that found no sequencer with a quorum."};
  Counter retries_found{this,
                        "henge_linearizable_retries_total",
                        "Retried writes, by whether their first attempt had run.",
                        {"first_attempt", "ran"}};
  Counter retries_run{this, "henge_linearizable_retries_total", "", {"first_attempt", "lost"}};
  Counter retries_unknown{this, "henge_linearizable_retries_total", "", {"first_attempt", "unknown"}};
  Gauge lock_waiters{this, "henge_lock_waiters", "Requests that wait for a lock at this node."};
};

}  // namespace henge
