// henge-slow-disk MICROSECONDS PROGRAM [ARGUMENT...]: runs a server with each sync that much slower, as on a network
// disk. scripts/perf/disks.py uses it. It needs Linux 5.5.
//
// A preloaded library would miss etcd, which calls the kernel directly, and a tracer slows down other calls too. So a
// seccomp filter holds each sync until a second process lets it go on. The server keeps the process id.
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <deque>

#include "absl/strings/numbers.h"

namespace {

using Clock = std::chrono::steady_clock;

struct HeldSync {
  uint64_t id = 0;
  Clock::time_point until;
};

// Returns the descriptor that reports the syncs of this process and its children, or -1.
int HoldSyncs() {
  std::array<sock_filter, 5> steps = {{
      {BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, nr)},
      {BPF_JMP | BPF_JEQ | BPF_K, 2, 0, SYS_fsync},
      {BPF_JMP | BPF_JEQ | BPF_K, 1, 0, SYS_fdatasync},
      {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW},
      {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_USER_NOTIF},
  }};
  const sock_fprog filter{.len = steps.size(), .filter = steps.data()};
  if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) return -1;
  // Without the second flag, some kernels would also slow the server down against speculative execution.
  const unsigned flags = SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_SPEC_ALLOW;
  return static_cast<int>(syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &filter));
}

// A call fails only if a signal has interrupted its sync. The server then repeats that.
[[noreturn]] void ReleaseAfter(Clock::duration delay, int listener) {
  std::deque<HeldSync> held;
  for (;;) {
    const std::chrono::nanoseconds wait =
        held.empty() ? std::chrono::seconds(1) : std::max(held.front().until - Clock::now(), Clock::duration::zero());
    const auto seconds = std::chrono::floor<std::chrono::seconds>(wait);
    const timespec span{.tv_sec = seconds.count(), .tv_nsec = (wait - seconds).count()};
    pollfd news{.fd = listener, .events = POLLIN, .revents = 0};
    seccomp_notif sync{};
    if (ppoll(&news, 1, &span, nullptr) > 0 && ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &sync) == 0) {
      held.push_back({sync.id, Clock::now() + delay});
    }
    for (; !held.empty() && held.front().until <= Clock::now(); held.pop_front()) {
      seccomp_notif_resp go_on{.id = held.front().id, .val = 0, .error = 0, .flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE};
      ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &go_on);
    }
  }
}

int Fail(const char* what) {
  std::perror(what);
  return 1;
}

}  // namespace

int main(int argc, char** argv) {
  uint32_t delay_us = 0;
  if (argc < 3 || !absl::SimpleAtoi(argv[1], &delay_us)) {
    std::fputs("usage: henge-slow-disk MICROSECONDS PROGRAM [ARGUMENT...]\n", stderr);
    return 2;
  }
  const int listener = HoldSyncs();
  if (listener < 0) return Fail("henge-slow-disk: the kernel refuses a seccomp filter");
  const pid_t server = getpid();
  const pid_t child = fork();
  if (child < 0) return Fail("henge-slow-disk: can't start a process");
  if (child == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != server) return 0;
    prctl(PR_SET_TIMERSLACK, 1);
    ReleaseAfter(std::chrono::microseconds(delay_us), listener);
  }
  execvp(argv[2], &argv[2]);
  return Fail(argv[2]);
}
