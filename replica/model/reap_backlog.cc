#include "replica/model/reap_backlog.h"

#include <algorithm>
#include <utility>

namespace henge {
namespace {

constexpr size_t kBacklogScaleMax = 256;
constexpr size_t kBacklogScaleStep = 4;

}  // namespace

void ReapBacklog::NoteFullRound(size_t records) {
  had_full_round_ = true;
  // Enlarge the rounds unless this round handled at least four times as many records as arrived meanwhile. The margin
  // covers the search for records and the pauses between rounds.
  if (4 * arrivals_ > records) scale_ = std::min(kBacklogScaleStep * scale_, kBacklogScaleMax);
}

void ReapBacklog::NoteFailure() { scale_ = std::max<size_t>(scale_ / kBacklogScaleStep, 1); }

void ReapBacklog::NoteEnd() {
  if (!std::exchange(had_full_round_, false)) scale_ = std::max<size_t>(scale_ / 2, 1);
}

size_t ReapBacklog::RecordsMax(size_t usual) const { return std::max(usual, std::min(usual * scale_, kRecordsMax)); }

}  // namespace henge
