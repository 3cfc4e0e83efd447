// Chooses the validity of a replacing write (a put that overwrites whatever the key holds): how long a node has to
// begin the write's first attempt (P51).
//
// The validity should be short: after a lost connection, the retry must wait until the first attempt can no longer
// begin. But a node that gets to the write too late refuses it, which costs a retry. Each connection has one
// ReplaceValidity, guarded by the connection's mutex.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>

#include "client/src/calls/steady_time.h"

namespace henge::sdk {

class ReplaceValidity {
 public:
  // Records how long the node took to answer or refuse a replacing write.
  void NoteAnswer(SteadyDuration took) {
    usual_ = usual_ == SteadyDuration::zero() ? took : usual_ + (took - usual_) / kSmoothing;
  }

  // Returns how long the node may take to begin a write of `bytes` that is queued behind `calls_ahead` unanswered
  // calls. The result is at most `longest`, and equals `longest` until the node has answered once.
  SteadyDuration For(size_t bytes, size_t calls_ahead, SteadyDuration longest) const {
    if (usual_ == SteadyDuration::zero()) return longest;
    const SteadyDuration queued = kPerCallAhead * static_cast<int64_t>(calls_ahead);
    const SteadyDuration sending = kPerByte * static_cast<int64_t>(bytes);
    return std::min(longest, std::max({kShortest, kUsualAnswers * usual_, queued}) + sending);
  }

 private:
  static constexpr int kSmoothing = 8;  // A new answer has a weight of 1/kSmoothing in the moving average.
  static constexpr int kUsualAnswers = 4;
  // The least time that a node gets to begin a write. It covers the short pauses of a busy machine.
  static constexpr SteadyDuration kShortest = std::chrono::milliseconds(20);
  // Extra time for each queued call and for each byte. Bursts and large values take longer than earlier answers
  // suggest.
  static constexpr SteadyDuration kPerCallAhead = std::chrono::microseconds(200);
  static constexpr SteadyDuration kPerByte = std::chrono::microseconds(1);

  SteadyDuration usual_{0};  // The moving average of the answer times; zero before the first answer.
};

}  // namespace henge::sdk
