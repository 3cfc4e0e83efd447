// The command on real nodes: what people do with their files.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdlib>
#include <fstream>
#include <nlohmann/json.hpp>
#include <sstream>

#include "henge/client.h"
#include "tests/integration/harness/exported_lines.h"
#include "tests/integration/harness/henge_command.h"
#include "tests/integration/harness/henged_cluster.h"

namespace henge::chaos {
namespace henge_command_test {

using cli::ExitCode;
using ::testing::HasSubstr;

// Values, siblings, bytes and expiries, into an empty cluster and over the changed records of the same one.
TEST(HengeCommand, AnExportComesBackAsItWas) {
  HengedCluster here(1), there(1);
  ASSERT_TRUE(here.StartAll());
  ASSERT_TRUE(there.StartAll());
  const std::string& from = here.client_address(0);
  EXPECT_EQ(Henge(from, {"put", "lasting", "v"}).code, ExitCode::kOk);
  EXPECT_EQ(Henge(from, {"put", "passing", "v", "--ttl", "2h30m"}).code, ExitCode::kOk);
  EXPECT_EQ(Henge(from, {"put", "--escaped", "a\\x00\\xff", "\\xfe"}).code, ExitCode::kOk);
  for (const char* value : {"one", "two"})
    EXPECT_EQ(Henge(from, {"put", "both", value, "--blind"}).code, ExitCode::kOk);
  const std::string exported = Henge(from, {"export"}).out;
  EXPECT_EQ(Henge(from, {"put", "lasting", "changed", "--ttl", "1h"}).code, ExitCode::kOk);
  for (const std::string& to : {from, there.client_address(0)}) {
    const HengeResult imported = Henge(to, {"import"}, exported);
    EXPECT_EQ(imported.code, ExitCode::kOk) << imported.err;
    EXPECT_EQ(ExportedLines(Henge(to, {"export"}).out), ExportedLines(exported));
    EXPECT_EQ(Henge(to, {"verify"}, exported).code, ExitCode::kOk);
  }
}

TEST(HengeCommand, AValueThatHasExpiredIsRefused) {
  HengedCluster cluster(1);
  ASSERT_TRUE(cluster.StartAll());
  auto client = Client::Connect(cluster.client_address(0));
  ASSERT_TRUE(client.ok());
  CallOptions options;
  options.expires_at = std::chrono::system_clock::now() - std::chrono::hours(2);
  const WriteResult put = client->Put("k", "v", {}, options);
  EXPECT_EQ(put.status.code(), absl::StatusCode::kOutOfRange);
  EXPECT_EQ(put.outcome, Outcome::kNotApplied);
}

TEST(HengeCommand, TheLastSurvivorsDataCanBeSaved) {
  HengedCluster cluster(3);
  ASSERT_TRUE(cluster.StartAll());
  const std::string& last = cluster.client_address(0);
  std::string lines;
  for (int i = 0; i < 300; ++i) lines += R"({"key":"k)" + std::to_string(i) + R"(","value":"v"})" + '\n';
  ASSERT_EQ(Henge(last, {"import", "-c", "all"}, lines).code, ExitCode::kOk);
  cluster.process(1).Kill();
  cluster.process(2).Kill();
  const std::string file = cluster.scratch() / "saved.jsonl";
  EXPECT_EQ(Henge(last, {"export", file, "-t", "10s"}).code, ExitCode::kUnavailable);
  const HengeResult saved = Henge(last, {"export", file, "-c", "one", "-t", "10s"});
  EXPECT_EQ(saved.code, ExitCode::kOk) << saved.err;
  EXPECT_THAT(saved.err, HasSubstr("exported 300 keys"));
}

TEST(HengeCommand, APrefixWithoutKeysIsAnsweredAtOnce) {
  HengedCluster cluster(3);
  ASSERT_TRUE(cluster.StartAll());
  const std::string& node = cluster.client_address(0);
  std::string lines;
  for (int i = 0; i < 3000; ++i) lines += R"({"key":"k)" + std::to_string(i) + R"(","value":"v"})" + '\n';
  ASSERT_EQ(Henge(node, {"import"}, lines).code, ExitCode::kOk);
  const auto begun = std::chrono::steady_clock::now();
  EXPECT_EQ(Henge(node, {"scan", "--prefix", "nothing"}).out, "");
  EXPECT_LT(std::chrono::steady_clock::now() - begun, std::chrono::seconds(1));
}

// Started by a service, a program may have no standard input. No other file may take its number.
TEST(HengeCommand, AClosedInputIsNoInput) {
  HengedCluster cluster(1);
  ASSERT_TRUE(cluster.StartAll());
  const std::string said = cluster.scratch() / "said";
  const std::string henge = std::string(HENGE_BINARY) + " -e " + cluster.client_address(0);
  for (const char* command : {" import", " mget -"}) {
    EXPECT_NE(std::system((henge + command + " <&- 2>" + said).c_str()), 0) << command;
    std::ostringstream text;
    text << std::ifstream(said).rdbuf();
    EXPECT_THAT(text.str(), HasSubstr("can't be read on: Bad file descriptor")) << command;
  }
}

TEST(HengeCommand, ABenchmarkLeavesNothingBehind) {
  HengedCluster cluster(3);
  ASSERT_TRUE(cluster.StartAll());
  const std::string& node = cluster.client_address(0);
  const std::string before = Henge(node, {"bucket", "list"}).out;
  const HengeResult bench = Henge(node, {"bench", "--keys", "100", "--ops", "200", "--warm-up", "0", "-o", "json"});
  EXPECT_EQ(bench.code, ExitCode::kOk) << bench.err;
  EXPECT_EQ(nlohmann::json::parse(bench.out)["target"], "henge");
  EXPECT_EQ(Henge(node, {"bucket", "list"}).out, before);
  EXPECT_EQ(Henge(node, {"scan"}).out, "");
  const HengeResult wrong = Henge(node, {"bench", "--in-place", "--read-share", "2", "-o", "json"});
  EXPECT_EQ(nlohmann::json::parse(wrong.out)["code"], "INVALID_ARGUMENT");
}

// A record has room for three of these values.
TEST(HengeCommand, ABenchmarkRepeatsThePutsThatFindTheRecordFull) {
  HengedCluster cluster(3);
  ASSERT_TRUE(cluster.StartAll());
  const HengeResult bench = Henge(
      cluster.client_address(0), {"bench", "--keys", "1", "--value-size", "1MiB", "--clients", "6", "--read-share", "0",
                                  "--ops", "24", "--warm-up", "0", "--timeout", "60s", "-o", "json"});
  ASSERT_EQ(bench.code, ExitCode::kOk) << bench.out << bench.err;
  EXPECT_EQ(nlohmann::json::parse(bench.out)["stages"][0]["put"]["errors"], 0) << bench.out;
}

}  // namespace henge_command_test
}  // namespace henge::chaos
