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

}  // namespace

void ReapBacklog::NoteFullRound(const FullRound& round, MonotonicTime now) {
  was_full_ = true;
  delay_ = WriteDelay(now);
  delays_until_ = now + kWriteDelayLife;
  // The search for the records takes time too, and so do the pauses. So a round must be well ahead of the writers.
  if (4 * round.inflow > round.records) scale_ = std::min(4 * scale_, kBacklogScaleMax);
  const bool is_largest = round.records >= kRecordsMax || round.key_bytes >= kKeyBytesMax;
  const bool is_outrun = is_largest ? 2 * round.inflow > round.records
                                    : round.records >= kLargeRoundRecords && round.inflow > 2 * round.records;
  if (is_outrun) delay_ = std::clamp(4 * delay_, kWriteDelayMin, kWriteDelayMax);
}

void ReapBacklog::NoteEnd() {
  delay_ = delay_ > kWriteDelayMin ? delay_ / 2 : Duration{0};
  if (!std::exchange(was_full_, false)) scale_ = std::max<size_t>(scale_ / 2, 1);
}

size_t ReapBacklog::RecordsMax(size_t usual) const { return std::max(usual, std::min(usual * scale_, kRecordsMax)); }

}  // namespace henge
