#include "client/src/calls/operations.h"

#include <chrono>
#include <future>
#include <utility>

namespace henge::sdk {
namespace {

// Listeners need less, unless one of them waits for the thread that closes.
constexpr SteadyDuration kCloseStepMax = std::chrono::seconds(3);

}  // namespace

void Operations::EnterThread() {
  const std::lock_guard lock(mutex_);
  threads_.insert(std::this_thread::get_id());
}

void Operations::LeaveThread() {
  const std::lock_guard lock(mutex_);
  threads_.erase(threads_.find(std::this_thread::get_id()));
}

bool Operations::IsWithinOperation() {
  const std::lock_guard lock(mutex_);
  return threads_.contains(std::this_thread::get_id());
}

void Operations::End() {
  if (open_.fetch_sub(1) != 1 || !is_closing()) return;
  const std::lock_guard lock(mutex_);
  idle_.notify_all();
}

Operations::ListenerPtr Operations::At(CloseStep step, Listener listener) {
  auto kept = std::make_shared<const Listener>(std::move(listener));
  const std::lock_guard lock(mutex_);
  auto& listeners = listeners_.at(static_cast<size_t>(step));
  // The list is swept only when it would have to grow, and then gets room for as many again.
  if (listeners.size() == listeners.capacity()) {
    std::erase_if(listeners, [](const auto& one) { return one.expired(); });
    listeners.reserve(2 * listeners.size());
  }
  listeners.push_back(kept);
  return kept;
}

void Operations::Close(SteadyTime deadline) {
  std::call_once(closed_, [&] {
    is_closing_.store(true);
    Take(CloseStep::kEndWaits);
    {
      std::unique_lock lock(mutex_);
      idle_.wait_until(lock, deadline, [this] { return open_.load() == 0; });
    }
    Take(CloseStep::kReleaseLocks);
  });
}

void Operations::Take(CloseStep step) {
  std::vector<std::weak_ptr<const Listener>> listeners;
  {
    const std::lock_guard lock(mutex_);
    listeners.swap(listeners_.at(static_cast<size_t>(step)));
  }
  auto over = std::make_shared<std::promise<void>>();
  {
    const std::shared_ptr<void> pending(over.get(), [over](void*) { over->set_value(); });
    for (const auto& weak : listeners) {
      if (const ListenerPtr listener = weak.lock()) (*listener)(pending);
    }
  }
  over->get_future().wait_for(kCloseStepMax);
}

}  // namespace henge::sdk
