// Chooses how long a node has to begin the first attempt of a replacing write (P51).
//
// The time should be short, because after a lost connection the retry must wait that long. But a node that begins later
// refuses the write, which costs a retry. Each connection has one ReplaceValidity, guarded by its lock.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>

#include "client/src/calls/steady_time.h"

namespace henge::sdk {

class ReplaceValidity {
 public:
  // Notes how long the node took to answer a replacing write, or to refuse it.
  void NoteAnswer(SteadyDuration took) {
    usual_ = usual_ == SteadyDuration::zero() ? took : usual_ + (took - usual_) / kSmoothing;
  }

  // Returns the validity of a write of `bytes` that is queued behind `calls_ahead` unanswered calls. The result is at
  // most `longest`, and equals it until the node has answered once.
  SteadyDuration For(size_t bytes, size_t calls_ahead, SteadyDuration longest) const {
    if (usual_ == SteadyDuration::zero()) return longest;
    const SteadyDuration queued = kPerCallAhead * static_cast<int64_t>(calls_ahead);
    const SteadyDuration sending = kPerByte * static_cast<int64_t>(bytes);
    return std::min(longest, std::max({kShortest, kUsualAnswers * usual_, queued}) + sending);
  }

 private:
  static constexpr int kSmoothing = 8;  // A new answer has a weight of 1/kSmoothing in the moving average.
  static constexpr int kUsualAnswers = 4;
  // The minimum validity, which covers the short pauses of a busy machine.
  static constexpr SteadyDuration kShortest = std::chrono::milliseconds(20);
  // These allowances cover bursts and large values, which take longer than earlier answers suggest.
  static constexpr SteadyDuration kPerCallAhead = std::chrono::microseconds(200);
  static constexpr SteadyDuration kPerByte = std::chrono::microseconds(1);

  SteadyDuration usual_{0};  // The moving average of the answer times; zero before the first answer.
};

}  // namespace henge::sdk
