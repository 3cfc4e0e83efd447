// The metrics of one shard's sequencer.
#pragma once

#include "core/base/figures.h"

namespace henge {

struct SequencerMetrics : FigureSet {
  Counter terms_won{
      this, "henge_terms_total", "Times that this node stood for the sequencer of a partition.", {"result", "won"}};
  Counter terms_failed{this, "henge_terms_total", "", {"result", "failed"}};
  Counter terms_lost{this, "henge_terms_lost_total",
                     "Terms that ended because of a later one, or for lack of a majority."};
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

  Counter replies_exclusive{this,
                            "henge_typed_replies_total",
                            "Commands on typed keys that this node has run, by whether it asked a majority.",
                            {"exclusive", "true"}};
  Counter replies_alone{this, "henge_typed_replies_total", "", {"exclusive", "false"}};
  Counter batches{this, "henge_typed_batches_total", "Batches of changed keys that were sent to a majority."};
  Counter loads_local{this, "henge_typed_loads_total", "Typed keys that were read into memory.", {"from", "self"}};
  Counter loads_shared{this, "henge_typed_loads_total", "", {"from", "owners"}};
  Counter pages_local{
      this, "henge_typed_range_reads_total", "Reads of stored records for the pages of ranges.", {"from", "self"}};
  Counter pages_shared{this, "henge_typed_range_reads_total", "", {"from", "owners"}};
  Gauge loaded_bytes{this, "henge_typed_loaded_bytes", "Memory of the typed keys that this node serves."};
  Gauge largest_bytes{this, "henge_typed_largest_collection_bytes",
                      "Memory of the largest collection that this node has lately loaded or changed.",
                      FigureKind::kGaugeMax};
  Gauge collection_limit{this, "henge_typed_collection_limit_bytes",
                         "The memory beyond which no collection grows: limits.collection_memory.",
                         FigureKind::kGaugeMax};
  Counter page_loads{this, "henge_typed_page_loads_total", "Pages of large collections that were read into memory."};
  Counter pages_swept{this, "henge_typed_pages_swept_total", "Pages of deleted collections that were emptied."};
  Counter reruns{this, "henge_typed_reruns_total", "Runs of commands that were undone because a key was not loaded."};
  Counter long_jobs{this, "henge_typed_long_jobs_total",
                    "Runs of large commands, for which their partitions have waited."};
  Gauge blocked{this, "henge_typed_blocked_commands", "Commands such as BRPOP that wait for a key on this node."};
  Counter probes{this, "henge_typed_probes_total", "Trial runs that tell whether a blocked command can be served."};
  Counter job_retries_found{this,
                            "henge_typed_retries_total",
                            "Commands that were retried in a later term, by whether their first attempt had run.",
                            {"first_attempt", "ran"}};
  Counter job_retries_run{this, "henge_typed_retries_total", "", {"first_attempt", "lost"}};
  Counter job_retries_unknown{this, "henge_typed_retries_total", "", {"first_attempt", "unknown"}};
  Counter folds{this, "henge_typed_folds_total", "Times that the subtotals of a key's former writers became one."};
  Counter type_conflicts{this, "henge_typed_type_conflicts_total",
                         "Keys that were created with two types during a network partition; the older one is lost."};
};

}  // namespace henge
