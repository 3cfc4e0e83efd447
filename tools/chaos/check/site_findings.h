// Turns the measurements of a drill with several sites into the pass-or-fail observations that its history records. The
// functions do no I/O.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tools/chaos/history/history.h"

namespace henge::chaos {

// The results of probes. A probe writes a key at one site, and reads it at another until the value appears.
struct SiteProbes {
  std::vector<Micros> delays;  // For each probe, the time from the acknowledgement to the end of the successful read.
  std::string failure;         // Why a probe never saw its value. Empty if all probes succeeded.
};
Observation JudgeProbes(std::string claim, SiteProbes probes);

// The highest values that any member of a site reported for its journal, the list of changes that an unreachable site
// has yet to get.
struct JournalPeak {
  uint64_t bytes = 0;
  uint64_t limit_bytes = 0;
  uint64_t overflows = 0;
};
// Judges whether the journal of unsent changes stayed within its size limit. A run in which the journal never
// overflowed fails too, because it did not test the limit.
Observation JudgeJournal(const JournalPeak& peak);

// Judges whether the sites hold equal records. Comparing no record at all fails, because it proves nothing.
Observation JudgeComparison(uint64_t compared, uint64_t differed);

}  // namespace henge::chaos
