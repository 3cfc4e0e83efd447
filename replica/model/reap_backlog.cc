#include "replica/model/reap_backlog.h"

#include <algorithm>
#include <utility>

namespace henge {
namespace {

constexpr size_t kBacklogScaleMax = 1024;
// A round of this size spends its time on records rather than on round trips.
constexpr size_t kLargeRoundRecords = 16'384;
// The least delay hardly touches a client without a pipeline.
constexpr Duration kWriteDelayMin = std::chrono::milliseconds(1);
constexpr Duration kWriteDelayMax = std::chrono::milliseconds(128);
// A delay ends by itself if no round confirms it, as when the partition has got another leader.
constexpr Duration kWriteDelayLife = std::chrono::minutes(1);

Duration HalfOfDelay(Duration delay) { return delay > kWriteDelayMin ? delay / 2 : Duration{0}; }

}  // namespace

void ReapBacklog::NoteFullRound(const FullRound& round, MonotonicTime now) {
  pass_records_ += round.records;
  delay_ = WriteDelay(now);
  delays_until_ = now + kWriteDelayLife;
  // The search for the records takes time too, and so do the pauses. So a round must be well ahead of the writers.
  if (4 * round.inflow > round.records) scale_ = std::min(4 * scale_, kBacklogScaleMax);
  const bool is_largest = round.records >= kRecordsMax || round.key_bytes >= kKeyBytesMax;
  const bool is_outrun = is_largest ? 2 * round.inflow > round.records
                                    : round.records >= kLargeRoundRecords && round.inflow > 2 * round.records;
  // Long keys fill a round early. While a pass over the partition finds few of them, the reaper is not behind.
  if (is_outrun && pass_records_ >= kRecordsMax) delay_ = std::clamp(4 * delay_, kWriteDelayMin, kWriteDelayMax);
  if (8 * round.inflow < round.records) delay_ = HalfOfDelay(delay_);
}

void ReapBacklog::NoteEnd() {
  delay_ = HalfOfDelay(delay_);
  if (std::exchange(pass_records_, 0) == 0) scale_ = std::max<size_t>(scale_ / 2, 1);
}

size_t ReapBacklog::RecordsMax(size_t usual) const { return std::max(usual, std::min(usual * scale_, kRecordsMax)); }

}  // namespace henge
