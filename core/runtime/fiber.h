// Runs a function on a stack of its own, so that it can leave its loop to others in the middle of any call.
//
// It is no thread: it runs only within Resume(), on its owner's loop. So it is as deterministic as a coroutine.
#pragma once

#include <memory>

#include "core/runtime/executor.h"

namespace henge {

class Fiber {
 public:
  explicit Fiber(Closure body);
  // The body has ended, or has never begun.
  ~Fiber();
  Fiber(const Fiber&) = delete;
  Fiber& operator=(const Fiber&) = delete;

  // Runs the body until it yields or ends. It has not ended before.
  void Resume();
  // Only within the body.
  void Yield();
  bool has_ended() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace henge
