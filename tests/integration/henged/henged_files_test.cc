// A node and the limits, signals and files of its process.
#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <fstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "platform/os/file_descriptor.h"
#include "platform/os/file_limit.h"
#include "tests/integration/harness/henged_cluster.h"
#include "tests/support/free_address.h"

namespace henge::chaos {
namespace henged_files_test {

using ::testing::HasSubstr;

std::vector<std::string> SingleFlags(const TempDir& scratch, const std::string& data = "data") {
  return {"--data-dir=" + (scratch / data), "--client-listen=" + FreeAddress(), "--peer-listen=" + FreeAddress()};
}

// -1 if it goes on.
int ExitCodeOf(HengedProcess& henged) {
  const auto exit = henged.AwaitExit();
  return exit.has_value() ? exit->code : -1;
}

std::string FileText(const std::string& path) {
  std::ifstream file(path);
  return {std::istreambuf_iterator<char>(file), {}};
}

TEST(HengedFiles, IdleConnectionsBeyondTheFileLimitLeaveTheNodeAtWork) {
  constexpr int kIdle = 1200;
  constexpr uint64_t kFilesMax = 1024;
  ASSERT_GT(RaiseFileLimit(), 2 * kIdle) << "this test needs more open files itself";
  TempDir scratch;
  std::vector<std::string> flags = SingleFlags(scratch);
  flags.emplace_back("--store-write-buffer=1MiB");
  HengedProcess henged(scratch, flags, kFilesMax);
  ASSERT_TRUE(henged.AwaitReady()) << henged.Stderr();
  RawClient early(henged.client_address());
  ASSERT_TRUE(early.Put("k", "v").ok());
  {
    const std::vector<FileDescriptor> idle = OpenIdle(henged.client_address(), kIdle);
    EXPECT_TRUE(henged.AwaitStderr("ConnectionsRefused"));
    // The store still gets files: these writes fill several write buffers, which become tables.
    for (int i = 0; i < 40; ++i) {
      const auto put = early.Put("big" + std::to_string(i), std::string(200'000, 'x'));
      ASSERT_TRUE(put.ok()) << put.status.error_message();
    }
    EXPECT_GT(early.Figure("henge_connections_refused_total"), 0u);
    EXPECT_EQ(early.Figure("process_max_fds"), kFilesMax);
    EXPECT_LT(early.Figure("process_open_fds"), kFilesMax * 3 / 4);
    const grpc::Status refused = RawClient(henged.client_address()).Get("k").status;
    EXPECT_EQ(refused.error_code(), grpc::StatusCode::UNAVAILABLE);
    EXPECT_THAT(refused.error_message(), HasSubstr("this node has as many connections"));
  }
  // The port serves again by itself.
  EXPECT_TRUE(HengedCluster::AwaitTrue([&] { return RawClient(henged.client_address()).Get("k").ok(); }));
}

TEST(HengedFiles, OneHostGetsOnlyItsShareOfTheConnections) {
  constexpr int kMost = 20;
  TempDir scratch;
  std::vector<std::string> flags = SingleFlags(scratch);
  flags.push_back("--limits-connections-per-host=" + std::to_string(kMost));
  HengedProcess henged(scratch, flags);
  ASSERT_TRUE(henged.AwaitReady()) << henged.Stderr();
  {
    const std::vector<FileDescriptor> idle = OpenIdle(henged.client_address(), kMost);
    const grpc::Status refused = RawClient(henged.client_address()).Get("k").status;
    EXPECT_EQ(refused.error_code(), grpc::StatusCode::UNAVAILABLE);
    EXPECT_THAT(refused.error_message(), HasSubstr("limits.connections_per_host"));
    EXPECT_TRUE(henged.AwaitStderr("has too many connections open"));
  }
  EXPECT_TRUE(HengedCluster::AwaitTrue([&] { return RawClient(henged.client_address()).Put("k", "v").ok(); }));
}

TEST(HengedFiles, TooFewFilesAreSaidAtTheStart) {
  TempDir scratch;
  HengedProcess henged(scratch, SingleFlags(scratch), 100);
  EXPECT_EQ(ExitCodeOf(henged), 1);
  EXPECT_THAT(henged.Stderr(), HasSubstr("raise the hard limit"));
}

TEST(HengedFiles, OnlyItsOwnUserReadsTheData) {
  TempDir scratch;
  std::filesystem::create_directories(scratch / "data/data");  // as an earlier version left it
  ASSERT_EQ(chmod((scratch / "data/data").c_str(), 0755), 0);
  HengedProcess henged(scratch, SingleFlags(scratch));
  ASSERT_TRUE(henged.AwaitReady()) << henged.Stderr();
  const auto mode = [&](const std::string& path) {
    struct stat found {};
    EXPECT_EQ(stat(path.c_str(), &found), 0) << path;
    return found.st_mode & 0777;
  };
  EXPECT_EQ(mode(scratch / "data/data"), 0700u);
  EXPECT_EQ(mode(scratch / "data/hints"), 0700u);
  EXPECT_EQ(mode(scratch / "data/FORMAT"), 0600u);
  EXPECT_EQ(mode(henged.ready_path()), 0644u) << "scripts of other users wait for it";
}

TEST(HengedFiles, HangupOpensTheLogFileAgain) {
  TempDir scratch;
  std::vector<std::string> flags = SingleFlags(scratch);
  flags.push_back("--log-file=" + (scratch / "log"));
  HengedProcess henged(scratch, flags);
  ASSERT_TRUE(henged.AwaitReady()) << henged.Stderr();
  std::filesystem::rename(scratch / "log", scratch / "log.1");
  henged.Signal(SIGHUP);
  EXPECT_TRUE(
      HengedCluster::AwaitTrue([&] { return FileText(scratch / "log").find("LogReopened") != std::string::npos; }));
  EXPECT_THAT(FileText(scratch / "log.1"), HasSubstr("Serving"));
  EXPECT_TRUE(RawClient(henged.client_address()).Put("k", "v").ok());
  henged.Signal(SIGTERM);
  EXPECT_EQ(ExitCodeOf(henged), 0);
  EXPECT_THAT(FileText(scratch / "log"), HasSubstr("Stopped"));
}

TEST(HengedFiles, HangupTakesNewRatesUnlessTheFileHasAMistake) {
  TempDir scratch;
  std::vector<std::string> flags = SingleFlags(scratch);
  std::ofstream(scratch / "henge.toml") << "";
  flags.push_back("--config=" + (scratch / "henge.toml"));
  HengedProcess henged(scratch, flags);
  ASSERT_TRUE(henged.AwaitReady()) << henged.Stderr();
  const auto logs = [&](const std::string& floor, const std::string& text) {
    std::ofstream(scratch / "henge.toml") << "[background]\nmove_floor = '" << floor << "'\n";
    henged.Signal(SIGHUP);
    return HengedCluster::AwaitTrue([&] { return henged.Stderr().find(text) != std::string::npos; });
  };
  EXPECT_TRUE(logs("fast", "SettingsNotReloaded"));
  EXPECT_THAT(henged.Stderr(), HasSubstr("background.move_floor"));
  EXPECT_TRUE(logs("7MiB", "7340032"));
  EXPECT_TRUE(RawClient(henged.client_address()).Put("k", "v").ok());
}

TEST(HengedFiles, OtherSignalsDoNotKeepItFromDraining) {
  TempDir scratch;
  HengedProcess henged(scratch, SingleFlags(scratch));
  ASSERT_TRUE(henged.AwaitReady()) << henged.Stderr();
  for (int number : {SIGUSR1, SIGUSR2, SIGHUP, SIGPIPE}) henged.Signal(number);
  EXPECT_TRUE(RawClient(henged.client_address()).Put("k", "v").ok());
  // Twice, as from a supervisor and from a script.
  henged.Signal(SIGTERM);
  EXPECT_TRUE(henged.AwaitStderr("Stopping"));
  henged.Signal(SIGTERM);
  EXPECT_EQ(ExitCodeOf(henged), 0) << henged.Stderr();
  EXPECT_THAT(henged.Stderr(), HasSubstr("Stopped"));
}

TEST(HengedFiles, ALogThatTakesNoLinesHoldsNothingUp) {
  TempDir scratch;
  const std::string log = scratch / "log";
  ASSERT_EQ(mkfifo(log.c_str(), 0600), 0);
  const FileDescriptor pipe(open(log.c_str(), O_RDWR | O_NONBLOCK | O_CLOEXEC));
  ASSERT_TRUE(pipe.valid());
  const std::string page(4096, 'x');
  while (write(pipe.get(), page.data(), page.size()) > 0) continue;  // until it is full
  std::vector<std::string> flags = SingleFlags(scratch);
  flags.push_back("--log-file=" + log);
  HengedProcess henged(scratch, flags);
  ASSERT_TRUE(henged.AwaitReady()) << henged.Stderr();
  EXPECT_TRUE(RawClient(henged.client_address()).Put("k", "v").ok());
  henged.Signal(SIGTERM);
  EXPECT_EQ(ExitCodeOf(henged), 0);
  EXPECT_FALSE(std::filesystem::exists(henged.ready_path()));
}

TEST(HengedFiles, ItEndsInOrderWhileItStarts) {
  TempDir scratch;
  // While it reads its settings, from a pipe that nobody writes to.
  const std::string pipe = scratch / "settings";
  ASSERT_EQ(mkfifo(pipe.c_str(), 0600), 0);
  HengedProcess reading(scratch, {"--config=" + pipe});
  const FileDescriptor writer(open(pipe.c_str(), O_WRONLY | O_CLOEXEC));  // returns once henged reads
  reading.Signal(SIGTERM);
  EXPECT_EQ(ExitCodeOf(reading), 0) << reading.Stderr();
  // While it opens its store.
  HengedProcess opening(scratch, SingleFlags(scratch));
  ASSERT_TRUE(opening.AwaitStderr("Memory"));
  opening.Signal(SIGTERM);
  EXPECT_EQ(ExitCodeOf(opening), 0) << opening.Stderr();
  EXPECT_FALSE(std::filesystem::exists(opening.ready_path()));
}

TEST(HengedFiles, TheReadyFileIsThereWhileTheNodeServes) {
  TempDir scratch;
  const std::string ready = scratch / "ready";
  const auto with_ready = [&](std::vector<std::string> flags) {
    flags.push_back("--ready-file=" + ready);
    return flags;
  };
  {
    HengedProcess killed(scratch, with_ready(SingleFlags(scratch)));
    ASSERT_TRUE(killed.AwaitReady()) << killed.Stderr();
    killed.Kill();
    ASSERT_TRUE(std::filesystem::exists(ready)) << "nobody could remove it";
  }
  HengedProcess refused(scratch, with_ready({"--initial-cluster=nonsense"}));
  EXPECT_EQ(ExitCodeOf(refused), 2);
  EXPECT_FALSE(std::filesystem::exists(ready)) << "a start that fails leaves no file of an earlier one";

  HengedProcess henged(scratch, with_ready(SingleFlags(scratch)));
  ASSERT_TRUE(henged.AwaitReady()) << henged.Stderr();
  HengedProcess second(scratch, with_ready(SingleFlags(scratch, "other")));
  EXPECT_EQ(ExitCodeOf(second), 2);
  EXPECT_THAT(second.Stderr(), HasSubstr("belongs to another henged"));
  EXPECT_THAT(FileText(ready), HasSubstr("client=" + henged.client_address()));
  henged.Signal(SIGTERM);
  EXPECT_EQ(ExitCodeOf(henged), 0);
  EXPECT_FALSE(std::filesystem::exists(ready));
}

}  // namespace henged_files_test
}  // namespace henge::chaos
