// Runs a function on its own stack, so that the function can yield to the loop from any depth of calls.
//
// A fiber is not a thread. It runs only inside Resume(), on its owner's loop, so it is as deterministic as a coroutine.
#pragma once

#include <memory>

#include "core/runtime/executor.h"

namespace henge {

class Fiber {
 public:
  explicit Fiber(Closure body);
  // The body must have ended, or never have begun.
  ~Fiber();
  Fiber(const Fiber&) = delete;
  Fiber& operator=(const Fiber&) = delete;

  // Runs the body until it yields or ends. The body must not have ended already.
  void Resume();
  // Returns control to the caller of Resume(). Only the body may call this.
  void Yield();
  bool has_ended() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace henge
