// Turns what a drill on sites has measured into observations for its history. Pure.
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

// The highest journal metrics among the members of a site, while another site was away.
struct JournalPeak {
  uint64_t bytes = 0;
  uint64_t limit_bytes = 0;
  uint64_t overflows = 0;
};
// Judges whether the journal kept its limit. A run without an overflow fails too, because it did not test the limit.
Observation JudgeJournal(const JournalPeak& peak);

// Judges whether the sites hold equal records. Comparing no record at all fails, because it proves nothing.
Observation JudgeComparison(uint64_t compared, uint64_t differed);

}  // namespace henge::chaos
