#include <poll.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <iostream>
#include <string>
#include <vector>

#include "absl/synchronization/mutex.h"
#include "henge/client.h"
#include "platform/os/standard_streams.h"
#include "platform/tls/openssl_exit.h"
#include "tools/cli/run_cli.h"

namespace {

void BeforeAll(int, char**, char**) { henge::ReserveStandardStreams(); }

bool OutputHasNoReader() {
  pollfd output{.fd = STDOUT_FILENO, .events = POLLOUT};
  return poll(&output, 1, /*timeout=*/0) == 1 && (output.revents & (POLLERR | POLLHUP)) != 0;
}

// Runs before the initialisers of all libraries: gRPC's opens a descriptor.
[[gnu::section(".preinit_array"), gnu::used]] void (*const kBeforeAll)(int, char**, char**) = BeforeAll;

}  // namespace

int main(int argc, char** argv) {
  henge::SkipOpensslCleanupAtExit();
  henge::SilenceGrpcLog();
  // Debian's Abseil looks for deadlocks each time gRPC takes a lock, which costs time.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
  std::ios::sync_with_stdio(false);
  // If the reader of a pipe goes away, the write fails, and the command can end in order.
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGXFSZ, SIG_IGN);  // the same for a file above the limit of its size
  henge::cli::Terminal terminal{.in = std::cin,
                                .out = std::cout,
                                .err = std::cerr,
                                .in_is_terminal = isatty(STDIN_FILENO) == 1,
                                .out_is_terminal = isatty(STDOUT_FILENO) == 1,
                                .err_is_terminal = isatty(STDERR_FILENO) == 1,
                                .environment =
                                    [](const std::string& name) {
                                      const char* value = std::getenv(name.c_str());
                                      return std::string(value != nullptr ? value : "");
                                    },
                                .out_has_no_reader = OutputHasNoReader};
  return static_cast<int>(henge::cli::RunCli(std::vector<std::string>(argv + 1, argv + argc), terminal));
}
