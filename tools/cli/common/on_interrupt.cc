#include "tools/cli/common/on_interrupt.h"

#include <pthread.h>

#include <csignal>
#include <ctime>
#include <utility>

namespace henge::cli {
namespace {

// How late the end of the object may be noticed.
constexpr timespec kLookInterval{.tv_sec = 0, .tv_nsec = 50'000'000};

}  // namespace

OnInterrupt::OnInterrupt(std::function<void()> clean_up) : clean_up_(std::move(clean_up)) {
  sigemptyset(&signals_);
  for (int signal : {SIGINT, SIGTERM, SIGHUP, SIGQUIT}) {
    struct sigaction now {};
    sigaction(signal, nullptr, &now);
    if (now.sa_handler != SIG_IGN) sigaddset(&signals_, signal);
  }
  pthread_sigmask(SIG_BLOCK, &signals_, &earlier_);
  watcher_ = std::thread([this] { Watch(); });
}

OnInterrupt::~OnInterrupt() {
  over_ = true;
  watcher_.join();
  pthread_sigmask(SIG_SETMASK, &earlier_, nullptr);
}

void OnInterrupt::Watch() const {
  while (!over_) {
    const int signal = sigtimedwait(&signals_, nullptr, &kLookInterval);
    if (signal < 0) continue;
    clean_up_();
    std::signal(signal, SIG_DFL);
    sigset_t one;
    sigemptyset(&one);
    sigaddset(&one, signal);
    pthread_sigmask(SIG_UNBLOCK, &one, nullptr);
    raise(signal);
  }
}

}  // namespace henge::cli
