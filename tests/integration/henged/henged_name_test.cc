// A node that listens on a name of its own, as in a new container. Only its process sees the names of the test.
#include <signal.h>
#include <unistd.h>

#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "platform/net/host_port.h"
#include "tests/integration/harness/henged_cluster.h"
#include "tests/integration/harness/own_mounts.h"
#include "tests/support/free_address.h"

namespace henge::chaos {
namespace henged_name_test {

using ::testing::HasSubstr;

class HengedNameTest : public ::testing::Test {
 protected:
  // Starts a node that listens on a.henge.test. No name is known yet.
  void SetUp() override {
    if (!MayHaveOwnMounts()) GTEST_SKIP() << kNoOwnMounts;
    std::ofstream(hosts_) << "127.0.0.1 localhost\n";
    std::ofstream(scratch_ / "nsswitch.conf") << "hosts: files\n";
    const std::string script =
        "mount --bind \"$0/hosts\" /etc/hosts; mount --bind \"$0/nsswitch.conf\" /etc/nsswitch.conf; "
        "exec setpriv --pdeathsig KILL \"$@\"";
    std::vector<std::string> args = {"--mount"};
    if (geteuid() != 0) args.emplace_back("--map-root-user");
    const std::string clients = "a.henge.test:" + SplitHostPort(address_).port;
    const std::string list = "--initial-cluster=a=" + clients + "/a.henge.test:" + SplitHostPort(FreeAddress()).port;
    for (const std::string& arg :
         {std::string("sh"), std::string("-ec"), script, scratch_.path(), std::string(HENGED_BINARY),
          std::string("--name=a"), list, "--data-dir=" + (scratch_ / "data")}) {
      args.push_back(arg);
    }
    node_ = std::make_unique<HengedProcess>(scratch_, args, 0, "/usr/bin/unshare");
  }

  // The file keeps its place, since another one in that place would not be the one that the node sees.
  void LetNameLeadTo(const std::string& host) const {
    std::ofstream(hosts_, std::ios::app) << host << " a.henge.test\n";
  }

  TempDir scratch_;
  const std::string hosts_ = scratch_ / "hosts";
  const std::string address_ = FreeAddress();
  std::unique_ptr<HengedProcess> node_;
};

TEST_F(HengedNameTest, ANodeWaitsUntilItsOwnNameIsKnown) {
  ASSERT_TRUE(node_->AwaitStderr("StartWaitsForName")) << node_->Stderr();
  EXPECT_THAT(node_->Stderr(), HasSubstr("a.henge.test"));
  LetNameLeadTo(SplitHostPort(address_).host);
  ASSERT_TRUE(node_->AwaitReady()) << node_->Stderr();
  EXPECT_TRUE(RawClient(address_).Put("k", "v").ok());
}

TEST_F(HengedNameTest, ANodeThatWaitsForItsNameEndsWhenItIsAskedTo) {
  ASSERT_TRUE(node_->AwaitStderr("StartWaitsForName")) << node_->Stderr();
  node_->Signal(SIGTERM);
  const auto exit = node_->AwaitExit();
  ASSERT_TRUE(exit.has_value());
  EXPECT_EQ(exit->code, 0) << node_->Stderr();
}

TEST_F(HengedNameTest, ANameOfAnotherMachineIsAnError) {
  ASSERT_TRUE(node_->AwaitStderr("StartWaitsForName")) << node_->Stderr();
  LetNameLeadTo("192.0.2.1");
  const auto exit = node_->AwaitExit();
  ASSERT_TRUE(exit.has_value());
  EXPECT_EQ(exit->code, 1);
  EXPECT_THAT(node_->Stderr(), HasSubstr("not an address of this machine"));
}

}  // namespace henged_name_test
}  // namespace henge::chaos
