// Bounds the work of one command, transaction or script, during which its partition does nothing else.
//
// A step is about one Lua instruction. Work is counted in steps rather than time, so a command ends the same way on
// every machine.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <utility>

#include "core/base/time.h"
#include "core/model/messages/command_message.h"

namespace henge {

// Which kind of run a job gets (docs/internals/design/0075-long-jobs.md).
enum class RunLength : uint8_t {
  kOnly,   // The job's only run: exceeding a limit is final.
  kShort,  // A first try with tight limits. If it exceeds them, a long run follows.
  kLong,   // A run with wide limits. It pauses, so that its loop can serve other partitions.
};

// The step limits of the three kinds of run. kStepsMax takes about 200 ms.
inline constexpr int64_t kStepsMax = 50'000'000;
inline constexpr int64_t kShortStepsMax = 10'000'000;
inline constexpr int64_t kLongStepsMax = 3'000'000'000;
// In a long run a script gets kStepsMax steps, plus this many for each step that its Redis commands spend. So a script
// that loops without running commands is stopped early.
inline constexpr int64_t kScriptStepsOfKeyStep = 32;
// A few Lua instructions, such as comparing huge strings, take time that the step count misses. So scripts also have a
// time limit. Each step extends that limit by far more than a step takes, so that no script fails merely because the
// machine is busy.
inline constexpr Duration kScriptTimeMax = std::chrono::seconds(1);
inline constexpr Duration kTimeAddedByStep = std::chrono::nanoseconds(100);
inline constexpr Duration kShortScriptTimeMax = std::chrono::milliseconds(100);
inline constexpr Duration kLongScriptTimeMax = std::chrono::seconds(25);
// In a long run, each step that the script's Redis commands spend extends the time limit by this much. The commands may
// return many long, similar strings, such as the jobs of a queue, and Lua 5.1 is slow to intern those.
inline constexpr Duration kTimeAddedByKeyStep = std::chrono::microseconds(40);
inline constexpr size_t kReplyBytesMax = size_t{16} << 20;
inline constexpr size_t kLongReplyBytesMax = size_t{128} << 20;

inline constexpr std::string_view kTooMuchWork =
    "ERR the command, transaction or script ran for too long and was undone: divide its work";

constexpr size_t ReplyBytesMaxOf(RunLength length) {
  return length == RunLength::kLong ? kLongReplyBytesMax : kReplyBytesMax;
}
constexpr std::string_view ReplyTooLargeFor(RunLength length) {
  if (length == RunLength::kLong) {
    return "ERR the reply would exceed 128 MiB, so the command was undone: ask for less at a time";
  }
  return "ERR the reply would exceed 16 MiB, so the command was undone: ask for less at a time";
}

// Return the cost in steps of copying `bytes` bytes, and of examining each of them.
constexpr size_t StepsToCopy(size_t bytes) { return bytes / 64; }
constexpr size_t StepsToRead(size_t bytes) { return bytes / 2; }

class WorkBudget {
 public:
  WorkBudget() = default;
  // A long run calls `pause` at regular intervals. If that returns false, the budget is exhausted.
  WorkBudget(RunLength length, std::function<bool()> pause, size_t command_bytes_max = kLongJobBytesMax)
      : length_(length), command_bytes_max_(command_bytes_max), pause_(std::move(pause)) {
    if (length == RunLength::kShort) steps_max_ = kShortStepsMax;
    if (length == RunLength::kLong) pause_due_ = 0;
  }

  // Charges `steps`. Returns false once the budget is exhausted, and from then on.
  bool Spend(uint64_t steps) {
    spent_ += static_cast<int64_t>(std::min<uint64_t>(steps, kLongStepsMax + 1));
    is_exhausted_ = is_exhausted_ || spent_ > steps_max_;
    if (spent_ >= pause_due_ && !is_exhausted_) {
      pause_due_ = spent_ + kStepsBetweenPauses;
      is_exhausted_ = !pause_();
    }
    return !is_exhausted_;
  }
  // Like Spend, for the work of a command. In a long run this also raises the limit (see kScriptStepsOfKeyStep).
  bool SpendOnKeys(uint64_t steps) {
    if (length_ == RunLength::kLong) {
      on_keys_ = std::min(on_keys_ + static_cast<int64_t>(std::min<uint64_t>(steps, kLongStepsMax)), kLongStepsMax);
      steps_max_ = std::min(kStepsMax + kScriptStepsOfKeyStep * on_keys_, kLongStepsMax);
    }
    return Spend(steps);
  }
  // Sets the time limit of a short run.
  void AllowTime(Duration time) { short_time_max_ = time; }
  // Exhausts the budget if the time limit has passed. Time counts from the first call.
  void NoteTime(MonotonicTime now) {
    if (!begun_) begun_ = now;
    Duration allowed = kScriptTimeMax + spent_ * kTimeAddedByStep + on_keys_ * kTimeAddedByKeyStep;
    if (length_ == RunLength::kShort) allowed = short_time_max_;
    // Slow instructions take much time but few steps. So if much time has passed since the last call, make the long
    // run's next pause due at once.
    if (length_ == RunLength::kLong && now - std::exchange(noted_, now) > kSlowStepsTime) pause_due_ = spent_;
    is_exhausted_ = is_exhausted_ || now - *begun_ > std::min(allowed, kLongScriptTimeMax);
  }

  RunLength length() const { return length_; }
  int64_t spent() const { return spent_; }
  size_t command_bytes_max() const { return command_bytes_max_; }
  bool exhausted() const { return is_exhausted_; }

 private:
  static constexpr int64_t kStepsBetweenPauses = 4096;
  static constexpr Duration kSlowStepsTime = std::chrono::microseconds(100);

  RunLength length_ = RunLength::kOnly;
  size_t command_bytes_max_ = kLongJobBytesMax;
  Duration short_time_max_ = kShortScriptTimeMax;
  MonotonicTime noted_;
  bool is_exhausted_ = false;
  int64_t spent_ = 0;
  int64_t on_keys_ = 0;  // The steps that commands have spent. Only a long run counts them.
  int64_t steps_max_ = kStepsMax;
  int64_t pause_due_ = INT64_MAX;
  std::function<bool()> pause_;
  std::optional<MonotonicTime> begun_;
};

}  // namespace henge
