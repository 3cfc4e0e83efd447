// Chooses for how long a node may begin the first attempt of a replacing write (P51).
//
// After a lost connection the retry has to wait that long, so the time should be short. A node that begins later
// refuses the write, which costs a retry. A pure value; each connection has one, guarded by its lock.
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

  // Returns the time for a write of `bytes` that follows `calls_ahead` unanswered calls. It is at most `longest`, and
  // that is also the time until the node has answered once.
  SteadyDuration For(size_t bytes, size_t calls_ahead, SteadyDuration longest) const {
    if (usual_ == SteadyDuration::zero()) return longest;
    const SteadyDuration queued = kPerCallAhead * static_cast<int64_t>(calls_ahead);
    const SteadyDuration sending = kPerByte * static_cast<int64_t>(bytes);
    return std::min(longest, std::max({kShortest, kUsualAnswers * usual_, queued}) + sending);
  }

 private:
  static constexpr int kSmoothing = 8;  // a new answer counts for one part in so many
  static constexpr int kUsualAnswers = 4;
  // The least time covers the short pauses of a busy machine.
  static constexpr SteadyDuration kShortest = std::chrono::milliseconds(20);
  // A burst or a large value takes longer than the answers before it have shown.
  static constexpr SteadyDuration kPerCallAhead = std::chrono::microseconds(200);
  static constexpr SteadyDuration kPerByte = std::chrono::microseconds(1);

  SteadyDuration usual_{0};  // zero before the first answer
};

}  // namespace henge::sdk
