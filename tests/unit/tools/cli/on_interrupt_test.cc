#include "tools/cli/common/on_interrupt.h"

#include <gmock/gmock.h>
#include <pthread.h>

namespace henge::cli {
namespace on_interrupt_test {

// Whether this thread leaves `signal` to another one.
bool IsBlocked(int signal) {
  sigset_t blocked;
  sigemptyset(&blocked);
  pthread_sigmask(SIG_BLOCK, nullptr, &blocked);
  return sigismember(&blocked, signal) == 1;
}

TEST(OnInterrupt, TakesTheSignalsThatWouldEndTheProcess) {
  // A shell may start its background jobs with some of them ignored.
  for (int taken : {SIGINT, SIGTERM, SIGQUIT}) signal(taken, SIG_DFL);
  // As nohup does.
  const auto before = signal(SIGHUP, SIG_IGN);
  {
    const OnInterrupt on_interrupt([] {});
    for (int taken : {SIGINT, SIGTERM, SIGQUIT}) EXPECT_TRUE(IsBlocked(taken)) << taken;
    EXPECT_FALSE(IsBlocked(SIGHUP)) << "it would end the process after all";
  }
  signal(SIGHUP, before);
  EXPECT_FALSE(IsBlocked(SIGTERM));
}

}  // namespace on_interrupt_test
}  // namespace henge::cli
