#include "membership/topology/move_pace.h"

#include <algorithm>

namespace henge {
namespace {

// Copies are reported in batches, which may lie 20 seconds apart.
constexpr Duration kPaceWindow = std::chrono::seconds(60);
constexpr Duration kSampleDistance = std::chrono::seconds(1);

}  // namespace

Duration MovePace::TimeLeft(MonotonicTime begun, MonotonicTime now, uint32_t copies, uint32_t left) {
  if (samples_.empty() || begun != begun_) {
    begun_ = begun;
    samples_ = {{begun, 0}};
  }
  const uint32_t made = copies - std::min(copies, left);
  if (made > samples_.back().made && now - samples_.back().at >= kSampleDistance) samples_.push_back({now, made});
  while (samples_.size() > 2 && now - samples_[1].at >= kPaceWindow) samples_.pop_front();
  const Sample& first = samples_.front();
  if (made <= first.made) return Duration(0);
  const Duration at_this_pace = (now - first.at) / (made - first.made) * left;
  return std::max(at_this_pace + kLastStepsTime, now - samples_.back().at);
}

}  // namespace henge
