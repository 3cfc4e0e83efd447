// The log of real processes, as a collector of JSON lines reads it.
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/util/json_util.h>
#include <signal.h>

#include <map>
#include <sstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/integration/harness/henged_cluster.h"

namespace henge::chaos {
namespace henged_log_test {

// Each line of standard error must be a JSON object. Notes the type of each field, and where it was seen first.
class LineReader {
 public:
  void Read(const HengedProcess& process) {
    std::istringstream lines(process.Stderr());
    for (std::string line; std::getline(lines, line); ++lines_) {
      google::protobuf::Struct object;
      const auto parsed = google::protobuf::util::JsonStringToMessage(line, &object);
      ASSERT_TRUE(parsed.ok()) << "no JSON object: " << line;
      for (const auto& [name, value] : object.fields()) {
        const auto [first, news] = types_.try_emplace(name, value.kind_case(), line);
        EXPECT_EQ(first->second.first, value.kind_case()) << name << " changes its type:\n"
                                                          << first->second.second << "\n"
                                                          << line;
      }
      for (const char* name : {"ts", "level", "msg", "node"}) EXPECT_TRUE(object.fields().contains(name)) << line;
    }
  }

  int lines() const { return lines_; }
  bool Knows(const std::string& field) const { return types_.contains(field); }

 private:
  int lines_ = 0;
  std::map<std::string, std::pair<google::protobuf::Value::KindCase, std::string>> types_;
};

TEST(HengedLog, EveryLineIsJsonAndEveryFieldHasOneType) {
  HengedCluster cluster(5, {"--log-level=debug"});
  ASSERT_TRUE(cluster.StartAll());
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(cluster.client(i % 5).Put("k" + std::to_string(i), "v").ok());
  // Hints, verdicts and refusals log members, partitions and reasons.
  LineReader log;
  cluster.process(4).Signal(SIGSTOP);
  for (int i = 0; i < 60; ++i) cluster.client(i % 4).Put("k" + std::to_string(i), "w");
  cluster.process(4).Signal(SIGCONT);
  cluster.process(3).Kill();
  log.Read(cluster.process(3));
  for (int i = 0; i < 60; ++i) cluster.client(i % 3).Put("k" + std::to_string(i), "x");
  ASSERT_TRUE(cluster.Start(3));
  ASSERT_TRUE(cluster.AwaitPeers(3, 4));
  SendBytes(cluster.client_address(0), "GET / HTTP/1.1\r\n\r\n");
  SendBytes(cluster.peer_address(0), std::string(200, '\xff'));
  for (int i = 0; i < 5; ++i) {
    cluster.process(i).Signal(SIGTERM);
    ASSERT_TRUE(cluster.process(i).AwaitExit().has_value());
    log.Read(cluster.process(i));
  }
  EXPECT_TRUE(log.Knows("peer"));
  EXPECT_GT(log.lines(), 50);
}

// Errors before the log is open are lines of it too.
TEST(HengedLog, ARefusedStartIsALineOfTheLog) {
  TempDir scratch;
  LineReader log;
  for (const std::string flag : {"--no-such-flag=1", "--initial-cluster=nonsense", "--log-file=/dev/null/log",
                                 "--client-listen=192.0.2.1:7400", "--config=/"}) {
    HengedProcess henged(scratch, {"--data-dir=" + (scratch / "data"), flag});
    const auto exit = henged.AwaitExit();
    ASSERT_TRUE(exit.has_value()) << flag;
    EXPECT_NE(exit->code, 0) << flag;
    const int before = log.lines();
    log.Read(henged);
    EXPECT_GT(log.lines(), before) << flag;
  }
  HengedProcess text(scratch, {"--log-format=text", "--no-such-flag=1"});
  ASSERT_TRUE(text.AwaitExit().has_value());
  EXPECT_EQ(text.Stderr().rfind("henged: unknown argument --no-such-flag", 0), 0u) << text.Stderr();
}

}  // namespace henged_log_test
}  // namespace henge::chaos
