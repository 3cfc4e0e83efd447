// Bounds the work of one command, transaction or script, during which its loop does nothing else.
//
// A step is about one instruction of Lua. Steps are counted, so a command ends the same way on each machine.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "core/base/time.h"

namespace henge {

// About 200 ms.
inline constexpr int64_t kStepsMax = 50'000'000;
// A few instructions of Lua, such as a comparison of huge strings, have a cost that its library doesn't show. So
// scripts also end after this time. Each step adds far more than it takes, so that a busy machine ends none.
inline constexpr Duration kScriptTimeMax = std::chrono::seconds(1);
inline constexpr Duration kTimeAddedByStep = std::chrono::nanoseconds(100);
inline constexpr size_t kReplyBytesMax = size_t{16} << 20;

inline constexpr std::string_view kTooMuchWork =
    "ERR the command, transaction or script ran for too long and was undone: divide its work";
inline constexpr std::string_view kReplyTooLarge =
    "ERR the reply would exceed 16 MiB, so the command was undone: ask for less at a time";

// The steps of copying so many bytes, and of looking at each.
constexpr size_t StepsToCopy(size_t bytes) { return bytes / 64; }
constexpr size_t StepsToRead(size_t bytes) { return bytes / 2; }

class WorkBudget {
 public:
  // False from the first step beyond the bound on.
  bool Spend(uint64_t steps) {
    spent_ += static_cast<int64_t>(std::min<uint64_t>(steps, kStepsMax + 1 - spent_));
    return !exhausted();
  }
  // The time counts from the first call.
  void NoteTime(MonotonicTime now) {
    if (!begun_) begun_ = now;
    if (now - *begun_ > kScriptTimeMax + spent_ * kTimeAddedByStep) spent_ = kStepsMax + 1;
  }

  int64_t spent() const { return spent_; }
  bool exhausted() const { return spent_ > kStepsMax; }

 private:
  int64_t spent_ = 0;
  std::optional<MonotonicTime> begun_;
};

}  // namespace henge
