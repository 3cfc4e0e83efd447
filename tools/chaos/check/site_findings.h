// Turns what a drill on sites has measured into observations for its history. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tools/chaos/history/history.h"

namespace henge::chaos {

// Writes at one site, each of which was then read at another one until it showed.
struct SiteProbes {
  std::vector<Micros> delays;  // from the acknowledgement to the end of the read that showed it
  std::string failure;         // why a probe has ended without that; empty if none has
};
Observation JudgeProbes(std::string claim, SiteProbes probes);

// The extremes among the members of a site, while another site was away.
struct JournalPeak {
  uint64_t bytes = 0;
  uint64_t limit_bytes = 0;
  uint64_t overflows = 0;
};
// Without an overflow the limit was not put to the test, which is a failure of the drill.
Observation JudgeJournal(const JournalPeak& peak);

// A comparison of no record proves nothing.
Observation JudgeComparison(uint64_t compared, uint64_t differed);

}  // namespace henge::chaos
