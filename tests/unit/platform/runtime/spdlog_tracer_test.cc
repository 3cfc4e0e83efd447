#include "platform/runtime/spdlog_tracer.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <future>
#include <sstream>
#include <thread>

#include "platform/runtime/system_clock.h"

namespace henge {
namespace spdlog_tracer_test {

class SpdlogTracerTest : public ::testing::Test {
 protected:
  void SetUp() override {
    folder_ = (std::filesystem::temp_directory_path() / "henge-log-XXXXXX").string();
    ASSERT_NE(mkdtemp(folder_.data()), nullptr);
  }
  void TearDown() override { std::filesystem::remove_all(folder_); }

  std::unique_ptr<SpdlogTracer> OpenLog(LogOptions options) {
    options.node = "n1";
    options.file = folder_ + "/log";
    auto opened = SpdlogTracer::Open(std::move(options), clock_);
    EXPECT_TRUE(opened.ok()) << opened.status();
    return *std::move(opened);
  }
  std::vector<std::string> Lines() const {
    std::ifstream in(folder_ + "/log");
    std::vector<std::string> out;
    for (std::string line; std::getline(in, line);) out.push_back(line);
    return out;
  }

  SystemClock clock_;
  std::string folder_;
};

TEST_F(SpdlogTracerTest, AppendsToTheFile) {
  { OpenLog({})->Event(Severity::kInfo, "First", {}); }
  { OpenLog({.format = LogFormat::kJson})->Event(Severity::kInfo, "Second", {}); }
  ASSERT_EQ(Lines().size(), 2u);
  EXPECT_THAT(Lines()[0], ::testing::EndsWith(" INFO n1 First"));
  EXPECT_THAT(Lines()[1], ::testing::HasSubstr("\"msg\":\"Second\""));
}

TEST_F(SpdlogTracerTest, GoesOnInANewFileOnceTheOldOneWasMoved) {
  auto log = OpenLog({});
  log->Event(Severity::kInfo, "Before", {});
  log->Flush();
  std::filesystem::rename(folder_ + "/log", folder_ + "/log.1");
  log->Event(Severity::kInfo, "Between", {});
  log->Reopen();
  log->Event(Severity::kInfo, "After", {});
  log->Flush();
  ASSERT_EQ(Lines().size(), 2u);
  // The lines have the same form as before.
  EXPECT_THAT(Lines()[0], ::testing::ContainsRegex("^20[0-9-]+T[0-9:.]+Z INFO n1 LogReopened$"));
  EXPECT_THAT(Lines()[1], ::testing::ContainsRegex("^20[0-9-]+T[0-9:.]+Z INFO n1 After$"));
  // Without a place for a new file, the old one goes on.
  std::filesystem::rename(folder_ + "/log", folder_ + "/log.2");
  std::filesystem::create_directory(folder_ + "/log");
  log->Reopen();
  log->Flush();
  std::filesystem::remove(folder_ + "/log");
  std::filesystem::rename(folder_ + "/log.2", folder_ + "/log");
  EXPECT_THAT(Lines().back(), ::testing::HasSubstr("LogNotReopened"));
}

TEST_F(SpdlogTracerTest, BracesAreNoFormat) {
  OpenLog({})->Event(Severity::kInfo, "E", {{"f", std::string("{}{0}%v%n")}});
  ASSERT_EQ(Lines().size(), 1u);
  EXPECT_THAT(Lines()[0], ::testing::EndsWith("f={}{0}%v%n"));
}

TEST_F(SpdlogTracerTest, LinesBelowTheLevelAreLeftOut) {
  auto log = OpenLog({.level = Severity::kError});
  log->Event(Severity::kWarning, "Unseen", {});
  log->Event(Severity::kError, "Seen", {});
  log->Flush();
  ASSERT_EQ(Lines().size(), 1u);
  EXPECT_THAT(Lines()[0], ::testing::HasSubstr("Seen"));
}

TEST_F(SpdlogTracerTest, LinesOfManyThreadsStayWhole) {
  auto log = OpenLog({.queued_lines_max = 1'000'000});
  std::vector<std::thread> threads;
  for (int t = 0; t < 4; ++t) {
    threads.emplace_back([&log, t] {
      for (int i = 0; i < 5000; ++i) log->Event(Severity::kInfo, "E", {{"t", int64_t{t}}, {"i", int64_t{i}}});
    });
  }
  for (std::thread& thread : threads) thread.join();
  log.reset();
  std::map<std::string, int> next;
  for (const std::string& line : Lines()) {
    const size_t t = line.find(" t=");
    ASSERT_NE(t, std::string::npos);
    const std::string thread = line.substr(t + 3, 1);
    ASSERT_EQ(line.substr(t + 4), " i=" + std::to_string(next[thread]++));
  }
  for (const auto& [thread, count] : next) EXPECT_EQ(count, 5000);
  EXPECT_EQ(next.size(), 4u);
}

TEST_F(SpdlogTracerTest, AFullQueueDropsWhatIsNotSeriousAndSaysSo) {
  auto log = OpenLog({.queued_lines_max = 0});
  for (int i = 0; i < 7; ++i) log->Event(Severity::kWarning, "Dropped", {});
  log->Event(Severity::kError, "Kept", {});
  log->Flush();
  EXPECT_EQ(log->dropped(), 7u);
  const std::vector<std::string> lines = Lines();
  ASSERT_EQ(lines.size(), 2u);
  EXPECT_THAT(lines[0], ::testing::HasSubstr("Kept"));
  EXPECT_THAT(lines[1], ::testing::EndsWith("LogLinesDropped count=7"));
}

TEST_F(SpdlogTracerTest, AFileThatCannotBeOpenedIsAClearError) {
  std::ofstream(folder_ + "/file") << "x";
  LogOptions options;
  options.file = folder_ + "/file/log";
  const auto opened = SpdlogTracer::Open(options, clock_);
  ASSERT_FALSE(opened.ok());
  EXPECT_EQ(opened.status().code(), absl::StatusCode::kPermissionDenied);
  EXPECT_THAT(std::string(opened.status().message()), ::testing::HasSubstr(options.file));
}

TEST_F(SpdlogTracerTest, AFailingSinkIsCountedAndCostsNobodyAnything) {
  LogOptions options;
  options.file = "/dev/full";
  auto opened = SpdlogTracer::Open(options, clock_);
  ASSERT_TRUE(opened.ok()) << opened.status();
  // More text than the C library buffers, so that it must be written.
  for (int i = 0; i < 1000; ++i) (*opened)->Event(Severity::kInfo, "E", {{"f", std::string(1000, 'x')}});
  (*opened)->Flush();
  EXPECT_EQ((*opened)->dropped(), 1000u);
}

TEST_F(SpdlogTracerTest, LinesThatAFullDiskLostAreAllReportedOnceThereIsSpace) {
  LogOptions options;
  options.file = folder_ + "/link";
  std::filesystem::create_symlink("/dev/full", options.file);
  auto log = *SpdlogTracer::Open(options, clock_);
  for (int i = 0; i < 31; ++i) {
    log->Event(Severity::kInfo, "Audit", {});
    if (i % 10 == 0) log->Flush();
  }
  log->Flush();
  EXPECT_EQ(log->dropped(), 31u);
  std::filesystem::remove(options.file);
  log->Reopen();
  log->Flush();
  std::stringstream text;
  text << std::ifstream(options.file).rdbuf();
  EXPECT_THAT(text.str(), ::testing::EndsWith("LogLinesDropped count=31\n"));
}

TEST_F(SpdlogTracerTest, RecentWarningsAreCountedByEventAndMemberAndNameNoAddress) {
  auto log = OpenLog({});
  log->SetMembers({{2, "n2"}});
  log->Event(Severity::kWarning, "PeerRefused", {{"peer", std::string("n2")}});
  log->Event(Severity::kWarning, "PeerRefused", {{"peer", std::string("ipv4:192.0.2.1:99")}});
  log->Event(Severity::kInfo, "Serving", {});
  log->Event(Severity::kAlarm, "PeerRefused", {{"peer", uint64_t{2}}});
  const std::vector<RecentWarnings::Kind> kinds = log->warnings().List();
  ASSERT_EQ(kinds.size(), 2u);
  EXPECT_EQ(kinds[0].peer, "n2");
  EXPECT_EQ(kinds[0].count, 2u);
  EXPECT_EQ(kinds[1].peer, "");
  for (int i = 0; i < 100; ++i) log->Event(Severity::kWarning, "Event" + std::to_string(i), {});
  EXPECT_EQ(log->warnings().List().size(), RecentWarnings::kKindsMax);
}

}  // namespace spdlog_tracer_test
}  // namespace henge
