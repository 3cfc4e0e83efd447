#include "platform/os/stop_signals.h"

#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <chrono>
#include <utility>

#include "core/base/check.h"
#include "platform/os/thread_name.h"

namespace henge {
namespace {

// A terminal and a script around this process may both pass one Ctrl-C on.
constexpr auto kOneInterrupt = std::chrono::seconds(1);

sigset_t TakenSignals() {
  sigset_t set;
  sigemptyset(&set);
  for (int number : {SIGTERM, SIGINT, SIGHUP}) sigaddset(&set, number);
  return set;
}

}  // namespace

void HoldSignals() {
  const sigset_t set = TakenSignals();
  HENGE_CHECK(pthread_sigmask(SIG_BLOCK, &set, nullptr) == 0);
  // SIGPIPE: if the reader of our output goes away, that write fails, and the process goes on.
  for (int number : {SIGPIPE, SIGUSR1, SIGUSR2}) signal(number, SIG_IGN);
}

StopSignals::StopSignals(StopEvent& event, std::function<void()> on_hangup)
    : event_(event),
      on_hangup_(std::move(on_hangup)),
      signals_([] {
        const sigset_t set = TakenSignals();
        return signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
      }()),
      end_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  HENGE_CHECK(signals_.valid() && end_.valid());
  thread_ = std::thread([this] { Run(); });
}

StopSignals::~StopSignals() {
  eventfd_write(end_.get(), 1);
  thread_.join();
}

void StopSignals::Run() {
  NameThisThread("henge-signals");
  pollfd waited[] = {{end_.get(), POLLIN, 0}, {signals_.get(), POLLIN, 0}};
  while (true) {
    if (poll(waited, 2, -1) <= 0) continue;
    if (waited[0].revents != 0) return;
    signalfd_siginfo taken{};
    if (read(signals_.get(), &taken, sizeof(taken)) == sizeof(taken)) Take(static_cast<int>(taken.ssi_signo));
  }
}

void StopSignals::Take(int signal) {
  if (signal == SIGHUP) return on_hangup_();
  const auto now = std::chrono::steady_clock::now();
  if (signal == SIGINT) {
    if (interrupted_ == std::chrono::steady_clock::time_point{}) interrupted_ = now;
    if (now - interrupted_ >= kOneInterrupt) _exit(128 + signal);
  }
  event_.Set({false, signal == SIGTERM ? "SIGTERM" : "SIGINT"});
}

}  // namespace henge
