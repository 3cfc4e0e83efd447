#include "platform/runtime/socket_poller.h"

#include <sys/eventfd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <utility>

#include "core/base/check.h"

namespace henge {
namespace {

// No watch has this key.
constexpr uint64_t kWakeKey = UINT64_MAX;

}  // namespace

SocketPoller::SocketPoller() : epoll_(epoll_create1(EPOLL_CLOEXEC)), wake_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  // A node checks its limit of open files before it makes its loops.
  HENGE_CHECK(epoll_.valid());
  HENGE_CHECK(wake_.valid());
  // Each write is an edge, so the counter is never read.
  epoll_event event{.events = EPOLLIN | EPOLLET, .data = {.u64 = kWakeKey}};
  const int added = epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, wake_.get(), &event);
  HENGE_CHECK(added == 0);
}

void SocketPoller::Wake() { eventfd_write(wake_.get(), 1); }

void SocketPoller::Wait(Duration timeout) {
  int count = WaitOnce(timeout);
  // A process that was stopped reads the answers that have come meanwhile before its timers run.
  if (count < 0 && errno == EINTR) count = WaitOnce(Duration::zero());
  ready_count_ = std::max(count, 0);
}

int SocketPoller::WaitOnce(Duration timeout) {
  if (has_fine_timeouts_) {
    const auto seconds = std::chrono::floor<std::chrono::seconds>(timeout);
    const timespec span{.tv_sec = seconds.count(), .tv_nsec = std::chrono::nanoseconds(timeout - seconds).count()};
    const int count = epoll_pwait2(epoll_.get(), ready_.data(), kEventsOfTurnMax, &span, nullptr);
    // Linux before 5.11 lacks the call, and old container runtimes forbid it.
    if (count >= 0 || (errno != ENOSYS && errno != EPERM)) return count;
    has_fine_timeouts_ = false;
  }
  const auto milliseconds = static_cast<int>(std::chrono::ceil<std::chrono::milliseconds>(timeout).count());
  return epoll_wait(epoll_.get(), ready_.data(), kEventsOfTurnMax, milliseconds);
}

void SocketPoller::Dispatch() {
  const int count = std::exchange(ready_count_, 0);
  for (int i = 0; i < count; ++i) {
    const uint64_t key = ready_[i].data.u64;
    if (key == kWakeKey) continue;
    const Slot slot = slots_[static_cast<uint32_t>(key)];
    if (slot.generation == key >> 32) slot.watcher->OnReady(slot.tag, ready_[i].events);
  }
}

SocketWatch::SocketWatch(SocketPoller& poller, int socket, SocketWatcher& watcher, uint64_t tag)
    : poller_(poller), socket_(socket) {
  if (poller.free_slots_.empty()) {
    poller.free_slots_.push_back(static_cast<uint32_t>(poller.slots_.size()));
    poller.slots_.emplace_back();
  }
  slot_ = poller.free_slots_.back();
  poller.free_slots_.pop_back();
  poller.slots_[slot_].watcher = &watcher;
  poller.slots_[slot_].tag = tag;
}

SocketWatch::~SocketWatch() {
  // Closing the socket is not enough: it may go on to another loop, or have a second descriptor for a moment.
  if (added_) epoll_ctl(poller_.epoll_.get(), EPOLL_CTL_DEL, socket_, nullptr);
  ++poller_.slots_[slot_].generation;
  poller_.free_slots_.push_back(slot_);
}

bool SocketWatch::Want(uint32_t events) {
  if (added_ && events == events_) return true;
  const uint64_t key = uint64_t{poller_.slots_[slot_].generation} << 32 | slot_;
  epoll_event event{.events = events, .data = {.u64 = key}};
  if (epoll_ctl(poller_.epoll_.get(), added_ ? EPOLL_CTL_MOD : EPOLL_CTL_ADD, socket_, &event) != 0) return false;
  added_ = true;
  events_ = events;
  return true;
}

}  // namespace henge
