#include "platform/runtime/socket_poller.h"

#include <poll.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <utility>

#include "core/base/check.h"

namespace henge {
namespace {

// The epoll key of the wake-up eventfd. No watch can have this key.
constexpr uint64_t kWakeKey = UINT64_MAX;

}  // namespace

SocketPoller::SocketPoller() : epoll_(epoll_create1(EPOLL_CLOEXEC)), wake_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  // These can't fail for lack of descriptors, because a node checks its limit of open files before it creates its
  // loops.
  HENGE_CHECK(epoll_.valid());
  HENGE_CHECK(wake_.valid());
  // The eventfd is edge-triggered and each write is an edge, so its counter never has to be read.
  epoll_event event{.events = EPOLLIN | EPOLLET, .data = {.u64 = kWakeKey}};
  const int added = epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, wake_.get(), &event);
  HENGE_CHECK(added == 0);
}

void SocketPoller::Wake() { eventfd_write(wake_.get(), 1); }

void SocketPoller::Wait(Duration timeout) {
  int count = WaitOnce(timeout);
  // A wait is interrupted if the process is suspended and resumed. Poll again, so that replies which arrived meanwhile
  // are read before timeouts fire.
  if (count < 0 && errno == EINTR) count = WaitOnce(Duration::zero());
  ready_count_ = std::max(count, 0);
}

int SocketPoller::WaitOnce(Duration timeout) {
  const auto seconds = std::chrono::floor<std::chrono::seconds>(timeout);
  const timespec span{.tv_sec = seconds.count(), .tv_nsec = std::chrono::nanoseconds(timeout - seconds).count()};
  if (has_fine_timeouts_) {
    const int count = epoll_pwait2(epoll_.get(), ready_.data(), kEventsOfTurnMax, &span, nullptr);
    // Fall back to two calls: Linux before 5.11 lacks epoll_pwait2, and old container runtimes forbid it.
    if (count >= 0 || (errno != ENOSYS && errno != EPERM)) return count;
    has_fine_timeouts_ = false;
  }
  // The timeout of epoll_wait counts whole milliseconds, which is longer than a write takes.
  pollfd any_event{.fd = epoll_.get(), .events = POLLIN, .revents = 0};
  if (timeout > Duration::zero() && ppoll(&any_event, 1, &span, nullptr) < 0) return -1;
  return epoll_wait(epoll_.get(), ready_.data(), kEventsOfTurnMax, 0);
}

void SocketPoller::Dispatch() {
  const int count = std::exchange(ready_count_, 0);
  for (int i = 0; i < count; ++i) {
    const uint64_t key = ready_[i].data.u64;
    if (key == kWakeKey) continue;
    HENGE_CHECK(static_cast<uint32_t>(key) < entries_.size());
    const Entry entry = entries_[static_cast<uint32_t>(key)];
    if (entry.generation == key >> 32) entry.watcher->OnReady(entry.tag, ready_[i].events);
  }
}

SocketWatch::SocketWatch(SocketPoller& poller, int socket, SocketWatcher& watcher, uint64_t tag)
    : poller_(poller), socket_(socket) {
  if (poller.free_entries_.empty()) {
    poller.free_entries_.push_back(static_cast<uint32_t>(poller.entries_.size()));
    poller.entries_.emplace_back();
  }
  index_ = poller.free_entries_.back();
  poller.free_entries_.pop_back();
  poller.entries_[index_].watcher = &watcher;
  poller.entries_[index_].tag = tag;
}

SocketWatch::~SocketWatch() {
  // Remove the socket from epoll explicitly. Closing it would do that too, but the socket may stay open to move to
  // another loop, or briefly have a second descriptor.
  if (added_) epoll_ctl(poller_.epoll_.get(), EPOLL_CTL_DEL, socket_, nullptr);
  ++poller_.entries_[index_].generation;
  poller_.free_entries_.push_back(index_);
}

bool SocketWatch::Want(uint32_t events) {
  if (added_ && events == events_) return true;
  const uint64_t key = uint64_t{poller_.entries_[index_].generation} << 32 | index_;
  epoll_event event{.events = events, .data = {.u64 = key}};
  if (epoll_ctl(poller_.epoll_.get(), added_ ? EPOLL_CTL_MOD : EPOLL_CTL_ADD, socket_, &event) != 0) return false;
  added_ = true;
  events_ = events;
  return true;
}

}  // namespace henge
