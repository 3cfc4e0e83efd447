#include "platform/os/standard_streams.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

namespace henge {
namespace standard_streams_test {

// In a child, which has closed `stream`: whether a file that is opened next stays clear of it, and its use fails.
bool StaysClear(int stream) {
  const pid_t child = fork();
  if (child == 0) {
    close(stream);
    ReserveStandardStreams();
    const int file = open("/dev/null", O_RDWR | O_CLOEXEC);
    char byte = 0;
    const bool fails = stream == STDIN_FILENO ? read(stream, &byte, 1) < 0 : write(stream, &byte, 1) < 0;
    _exit(file > STDERR_FILENO && fails ? 0 : 1);
  }
  int status = 0;
  return waitpid(child, &status, 0) == child && WIFEXITED(status) && WEXITSTATUS(status) == 0;
}

TEST(StandardStreamsTest, NoFileTakesTheNumberOfAClosedStream) {
  EXPECT_TRUE(StaysClear(STDIN_FILENO));
  EXPECT_TRUE(StaysClear(STDOUT_FILENO));
  EXPECT_TRUE(StaysClear(STDERR_FILENO));
}

}  // namespace standard_streams_test
}  // namespace henge
