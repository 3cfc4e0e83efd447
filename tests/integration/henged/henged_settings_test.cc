// Settings with which a node refuses to start, and the addresses that it tells.
#include <filesystem>
#include <fstream>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/model/ring/cluster_state.h"
#include "tests/integration/harness/henged_cluster.h"
#include "tests/support/free_address.h"

namespace henge::chaos {
namespace henged_settings_test {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

std::string ErrorOf(const TempDir& scratch, std::vector<std::string> flags, int code) {
  HengedProcess henged(scratch, std::move(flags));
  const auto exit = henged.AwaitExit();
  EXPECT_EQ(exit.has_value() ? exit->code : -1, code) << henged.Stderr();
  return henged.Stderr();
}

TEST(HengedSettings, AConfigurationThatCannotBeReadIsNoLoneNode) {
  TempDir scratch;
  const auto refusal = [&](const std::string& path) {
    return ErrorOf(scratch, {"--data-dir=" + (scratch / "data"), "--config=" + path}, 2);
  };
  EXPECT_THAT(refusal(scratch.path()), HasSubstr("it is a directory"));
  EXPECT_THAT(refusal("/dev/null"), HasSubstr("neither a file nor a pipe"));
  EXPECT_THAT(refusal(scratch / "absent.toml"), HasSubstr("No such file"));
  EXPECT_THAT(refusal(""), HasSubstr("--config names no file"));
  EXPECT_FALSE(std::filesystem::exists(scratch / "data"));
}

TEST(HengedSettings, AChangedClusterIsRefusedByTheSettingThatChanged) {
  HengedCluster cluster(3);
  ASSERT_TRUE(cluster.Start(0));
  cluster.process(0).Kill();
  const auto refusal = [&](const std::string& flag) {
    std::vector<std::string> flags = cluster.Flags(0);
    flags.push_back(flag);
    return ErrorOf(cluster.scratch(), flags, 1);
  };
  EXPECT_THAT(refusal("--cluster-token=other"),
              AllOf(HasSubstr("cluster_token is another one than in the data"), Not(HasSubstr("replicas"))));
  ASSERT_TRUE(cluster.Start(0)) << "nothing was changed";
}

TEST(HengedSettings, ACheckSaysWhatTheStartSays) {
  TempDir scratch;
  const std::pair<std::vector<std::string>, const char*> refused[] = {
      {{"--client-listen=0.0.0.0:0"}, "whoever reaches 0.0.0.0:0 could read and write all data"},
      {{"--access-file=absent.toml"}, "can't read absent.toml"},
      {{"--client-listen=192.0.2.1:0", "--insecure-any-address"}, "not an address of this machine"}};
  for (const auto& [flags, why] : refused) {
    for (const char* more : {"--log-level=info", "--check-config"}) {
      std::vector<std::string> all = {"--data-dir=" + (scratch / "data"), more};
      all.insert(all.end(), flags.begin(), flags.end());
      EXPECT_THAT(ErrorOf(scratch, all, 1), HasSubstr(why)) << more;
    }
  }
  EXPECT_FALSE(std::filesystem::exists(scratch / "data"));
}

TEST(HengedSettings, ACheckFindsPathsAndNamesThatCannotBeUsed) {
  TempDir scratch;
  const std::string file = scratch / "file";
  std::ofstream(file) << "a file\n";
  const std::tuple<std::string, const char*, int> refused[] = {
      {"--data-dir=" + file, "is a file", 1},
      {"--log-file=" + scratch.path(), "Is a directory", 1},
      {"--ready-file=" + scratch.path(), "is not a regular file", 2},
      {"--name=" + std::string(65, 'n'), "65 bytes long, the limit is 64", 2}};
  for (const auto& [flag, why, code] : refused) {
    for (const char* more : {"--log-level=info", "--check-config"}) {
      const bool has_data_dir = flag.starts_with("--data-dir");
      std::vector<std::string> flags = {flag, "--client-listen=127.0.0.1:0", "--peer-listen=127.0.0.1:0", more};
      if (!has_data_dir) flags.push_back("--data-dir=" + (scratch / "data"));
      EXPECT_THAT(ErrorOf(scratch, flags, code), HasSubstr(why)) << flag << ' ' << more;
    }
  }
}

// The commands print names line by line, and settings list them with commas.
TEST(HengedSettings, ASingleNodeIsNamedAsTheMembersOfAListAre) {
  TempDir scratch;
  const std::vector<std::string> flags = {"--data-dir=" + (scratch / "data"), "--client-listen=127.0.0.1:0",
                                          "--peer-listen=127.0.0.1:0"};
  for (const char* name : {"--name=a,b", "--name=a\nb", "--name=\x1b[31m"}) {
    std::vector<std::string> all = flags;
    all.emplace_back(name);
    EXPECT_THAT(ErrorOf(scratch, all, 1), HasSubstr("other characters than letters")) << name;
  }
  HengedProcess henged(scratch, flags);
  EXPECT_TRUE(henged.AwaitReady()) << henged.Stderr();
}

TEST(HengedSettings, ACheckDoesNotMindTheNodeThatRunsWithTheSettings) {
  TempDir scratch;
  std::vector<std::string> flags = {"--data-dir=" + (scratch / "data"), "--client-listen=" + FreeAddress(),
                                    "--peer-listen=" + FreeAddress(), "--admin-listen=" + FreeAddress()};
  HengedProcess henged(scratch, flags);
  ASSERT_TRUE(henged.AwaitReady()) << henged.Stderr();
  flags.emplace_back("--check-config");
  EXPECT_THAT(ErrorOf(scratch, flags, 0), HasSubstr("admin_listen = "));
}

TEST(HengedSettings, NobodyIsToldToDialAllInterfaces) {
  for (const std::string host : {"0.0.0.0", "[::]"}) {
    TempDir scratch;
    HengedProcess henged(scratch, {"--data-dir=" + (scratch / "data"), "--client-listen=" + host + ":0",
                                   "--peer-listen=" + host + ":0", "--insecure-any-address=yes"});
    ASSERT_TRUE(henged.AwaitReady()) << henged.Stderr();
    EXPECT_THAT(henged.client_address(), Not(HasSubstr(host)));
    RawClient client(henged.client_address());
    EXPECT_TRUE(client.Put("k", "v").ok()) << henged.client_address();
    grpc::ClientContext context;
    v1::ClusterStateReply reply;
    ASSERT_TRUE(client.admin().GetClusterState(&context, v1::ClusterStateRequest(), &reply).ok());
    const auto state = ClusterState::Decode(reply.state());
    ASSERT_TRUE(state.ok());
    EXPECT_EQ(state->members[0].client_address, henged.client_address());
    EXPECT_EQ(state->members[0].peer_address, henged.peer_address());
  }
}

TEST(HengedSettings, ANodeThatIsOpenToEverybodySaysSo) {
  constexpr char kWarning[] = "WARNING: whoever reaches these ports can read and write all data";
  for (const bool open : {true, false}) {
    TempDir scratch;
    const std::string host = open ? "0.0.0.0" : "127.0.0.1";
    HengedProcess henged(scratch, {"--data-dir=" + (scratch / "data"), "--client-listen=" + host + ":0",
                                   "--peer-listen=" + host + ":0", "--insecure-any-address=yes", "--log-format=text"});
    ASSERT_TRUE(henged.AwaitReady()) << henged.Stderr();
    EXPECT_EQ(RawClient(henged.client_address()).Figure("henge_insecure"), open ? 1u : 0u);
    ASSERT_TRUE(henged.AwaitStderr(open ? kWarning : "put greeting hello")) << henged.Stderr();
    EXPECT_EQ(henged.Stderr().find(kWarning) != std::string::npos, open) << henged.Stderr();
    EXPECT_EQ(henged.Stderr().find("ListensWithoutEncryption") != std::string::npos, open) << henged.Stderr();
  }
}

// As with Debian's 127.0.1.1 for the machine's own name.
TEST(HengedSettings, AMemberThatOthersCannotReachIsRefused) {
  TempDir scratch;
  const std::vector<std::string> flags = {
      "--name=n1", "--data-dir=" + (scratch / "data"),
      "--initial-cluster=n1=localhost:17400/localhost:17401,n2=192.0.2.7:7400/192.0.2.7:7401"};
  EXPECT_THAT(ErrorOf(scratch, flags, 1), AllOf(HasSubstr("localhost:17401 leads to"), HasSubstr("peer_listen")));
  std::vector<std::string> settled = flags;
  settled.push_back("--client-listen=" + FreeAddress());
  settled.push_back("--peer-listen=" + FreeAddress());
  HengedProcess henged(scratch, settled);
  EXPECT_TRUE(henged.AwaitListening()) << "the operator has said where to listen: " << henged.Stderr();
}

}  // namespace henged_settings_test
}  // namespace henge::chaos
