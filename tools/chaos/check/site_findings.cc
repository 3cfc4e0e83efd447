#include "tools/chaos/check/site_findings.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"

namespace henge::chaos {

Observation JudgeProbes(std::string claim, SiteProbes probes) {
  if (!probes.failure.empty()) return {std::move(claim), false, std::move(probes.failure)};
  std::vector<Micros>& delays = probes.delays;
  if (delays.empty()) return {std::move(claim), false, "no write was made"};
  std::ranges::sort(delays);
  const auto percentile = [&delays](size_t percent) { return 1000 * InSeconds(delays[delays.size() * percent / 100]); };
  return {std::move(claim), true,
          absl::StrFormat("p50 %.0f ms, p99 %.0f ms after the acknowledgement; %d writes", percentile(50),
                          percentile(99), delays.size())};
}

Observation JudgeJournal(const JournalPeak& peak) {
  return {"The journal overflows, and keeps its limit", peak.overflows > 0 && peak.bytes <= peak.limit_bytes,
          absl::StrCat("at most ", peak.bytes, " of ", peak.limit_bytes, " bytes; ", peak.overflows, " overflows")};
}

Observation JudgeComparison(uint64_t compared, uint64_t differed) {
  return {"The sites hold equal records", compared > 0 && differed == 0,
          absl::StrCat(differed, " of ", compared, " comparisons found a difference")};
}

}  // namespace henge::chaos
