#include "core/runtime/fiber.h"

#include <ucontext.h>

#include <cstddef>
#include <cstdint>
#include <utility>

#include "core/base/check.h"

#if defined(__SANITIZE_ADDRESS__)
#include <sanitizer/common_interface_defs.h>
#endif
#if defined(__SANITIZE_THREAD__)
#include <sanitizer/tsan_interface.h>
#endif

namespace henge {
namespace {

// A fiber's stack is as large as a thread's. Only the pages that it touches take memory.
constexpr size_t kFiberStackBytes = size_t{8} << 20;

// The context of the fiber or of its caller, with what the sanitizers must know about that stack.
struct FiberSide {
  ucontext_t context = {};
  const void* stack = nullptr;
  size_t stack_bytes = 0;
  void* race_state = nullptr;
};

void BeginSwitch([[maybe_unused]] FiberSide* from, [[maybe_unused]] const FiberSide& to,
                 [[maybe_unused]] void** fake_stack) {
#if defined(__SANITIZE_ADDRESS__)
  __sanitizer_start_switch_fiber(fake_stack, to.stack, to.stack_bytes);
#endif
#if defined(__SANITIZE_THREAD__)
  from->race_state = __tsan_get_current_fiber();
  __tsan_switch_to_fiber(to.race_state, 0);
#endif
}

void EndSwitch([[maybe_unused]] FiberSide* left, [[maybe_unused]] void* fake_stack) {
#if defined(__SANITIZE_ADDRESS__)
  __sanitizer_finish_switch_fiber(fake_stack, &left->stack, &left->stack_bytes);
#endif
}

// Switches execution from the stack of `from` to the stack of `to`. Returns once `to` has switched back.
void SwitchSides(FiberSide* from, FiberSide* to, bool comes_back) {
  void* fake_stack = nullptr;
  BeginSwitch(from, *to, comes_back ? &fake_stack : nullptr);
  const int failed = swapcontext(&from->context, &to->context);
  HENGE_CHECK(failed == 0);
  EndSwitch(to, fake_stack);
}

}  // namespace

struct Fiber::State {
  enum class Phase : uint8_t { kNew, kRunning, kYielded, kEnded };

  // The fiber's entry point. It gets the State's address in two halves, because makecontext passes only 32-bit
  // integers.
  static void Enter(uint32_t high, uint32_t low) {
    State& state = *reinterpret_cast<State*>(uintptr_t{high} << 32 | low);  // NOLINT(performance-no-int-to-ptr)
    EndSwitch(&state.outside, nullptr);
    state.body();
    state.phase = Phase::kEnded;
    SwitchSides(&state.inside, &state.outside, /*comes_back=*/false);
  }

  Closure body;
  std::unique_ptr<char[]> stack = std::make_unique_for_overwrite<char[]>(kFiberStackBytes);
  FiberSide inside = {};
  FiberSide outside = {};
  Phase phase = Phase::kNew;
};

Fiber::Fiber(Closure body) : state_(std::make_unique<State>()) {
  state_->body = std::move(body);
  FiberSide& inside = state_->inside;
  const int failed = getcontext(&inside.context);
  HENGE_CHECK(failed == 0);
  inside.stack = inside.context.uc_stack.ss_sp = state_->stack.get();
  inside.stack_bytes = inside.context.uc_stack.ss_size = kFiberStackBytes;
  const auto address = reinterpret_cast<uintptr_t>(state_.get());
  makecontext(&inside.context, reinterpret_cast<void (*)()>(&State::Enter), 2, static_cast<uint32_t>(address >> 32),
              static_cast<uint32_t>(address));
#if defined(__SANITIZE_THREAD__)
  inside.race_state = __tsan_create_fiber(0);
#endif
}

Fiber::~Fiber() {
  HENGE_CHECK(state_->phase == State::Phase::kNew || has_ended());
#if defined(__SANITIZE_THREAD__)
  __tsan_destroy_fiber(state_->inside.race_state);
#endif
}

void Fiber::Resume() {
  HENGE_CHECK(state_->phase == State::Phase::kNew || state_->phase == State::Phase::kYielded);
  state_->phase = State::Phase::kRunning;
  SwitchSides(&state_->outside, &state_->inside, /*comes_back=*/true);
}

void Fiber::Yield() {
  HENGE_CHECK(state_->phase == State::Phase::kRunning);
  state_->phase = State::Phase::kYielded;
  SwitchSides(&state_->inside, &state_->outside, /*comes_back=*/true);
}

bool Fiber::has_ended() const { return state_->phase == State::Phase::kEnded; }

}  // namespace henge
