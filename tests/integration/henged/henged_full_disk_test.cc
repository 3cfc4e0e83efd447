// A node whose disk is full (P37, H43). The disk is a small file system in memory that only the node's process sees.
#include <httplib.h>
#include <signal.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/runtime/xoshiro.h"
#include "tests/integration/harness/henged_cluster.h"
#include "tests/integration/harness/own_mounts.h"
#include "tests/support/free_address.h"

namespace henge::chaos {
namespace henged_full_disk_test {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr int kPutsMax = 100'000;
constexpr size_t kValueBytes = 6000;

std::string NameOf(int i) { return "key" + std::to_string(i); }

// Random bytes, since the store would compress others so well that they never fill the disk.
std::string ValueOf(int i) {
  Xoshiro random(i);
  std::string value(kValueBytes, '\0');
  for (char& byte : value) byte = static_cast<char>(random.Next64());
  return value;
}

class HengedFullDiskTest : public ::testing::Test {
 protected:
  void SetUp() override {
    if (!MayHaveOwnMounts()) GTEST_SKIP() << kNoOwnMounts;
  }

  // Starts a node on a disk of `mebibytes`. `first` is a shell command that runs before it, in the disk's folder.
  void Start(int mebibytes, const std::string& first = ":") {
    const std::string disk = scratch_ / "disk";
    std::filesystem::create_directory(disk);
    const std::string script = "mount -t tmpfs -o size=" + std::to_string(mebibytes) + "m none \"$0\"; cd \"$0\"; " +
                               first + "; exec setpriv --pdeathsig KILL \"$@\"";
    std::vector<std::string> args = {"--mount"};
    if (geteuid() != 0) args.push_back("--map-root-user");
    for (const std::string& arg : {std::string("sh"), std::string("-ec"), script, disk, std::string(HENGED_BINARY)}) {
      args.push_back(arg);
    }
    for (const char* flag :
         {"--store-write-buffer=1MiB", "--store-free-for-writes=16MiB", "--store-free-for-control=4MiB"}) {
      args.push_back(flag);
    }
    args.push_back("--data-dir=" + disk + "/data");
    args.push_back("--client-listen=" + FreeAddress());
    args.push_back("--peer-listen=" + FreeAddress());
    args.push_back("--admin-listen=" + admin_address_);
    node_ = std::make_unique<HengedProcess>(scratch_, args, 0, "/usr/bin/unshare");
  }

  // A file on the disk, as this process sees it.
  std::string OnDisk(const std::string& name) const {
    return "/proc/" + std::to_string(node_->pid()) + "/root" + (scratch_ / "disk/") + name;
  }

  // Another program takes the space, and leaves about `bytes`.
  void Fill(uintmax_t bytes) {
    std::ofstream file(OnDisk("other"), std::ios::binary | std::ios::app);
    const std::string block(size_t{64} << 10, 'x');
    while (std::filesystem::space(OnDisk("")).available > bytes) {
      if (!file.write(block.data(), static_cast<std::streamsize>(block.size())).flush()) return;
    }
  }

  TempDir scratch_;
  const std::string admin_address_ = FreeAddress();
  std::unique_ptr<HengedProcess> node_;
};

TEST_F(HengedFullDiskTest, ManyPutsFillTheDiskAndTheNodeGoesOn) {
  Start(100);
  ASSERT_TRUE(node_->AwaitReady()) << node_->Stderr();
  RawClient client(node_->client_address());
  int puts = 0;
  RawClient::Result put = client.Put(NameOf(0), ValueOf(0));
  while (put.ok() && ++puts < kPutsMax) put = client.Put(NameOf(puts), ValueOf(puts));
  EXPECT_EQ(put.status.error_code(), grpc::StatusCode::RESOURCE_EXHAUSTED) << put.status.error_message();
  EXPECT_THAT(put.status.error_message(), HasSubstr("free space"));
  EXPECT_GT(static_cast<size_t>(puts) * kValueBytes, 15'000'000u);

  // The node frees some space again: it deletes the old files of its last compaction.
  const auto refuses_deletes = [&] {
    Fill(2 << 20);
    return client.Delete("none").status.error_message().find("is full") != std::string::npos;
  };
  ASSERT_TRUE(HengedCluster::AwaitTrue(refuses_deletes)) << node_->Stderr();
  for (int i = 0; i < puts; i += 97) EXPECT_THAT(client.Get(NameOf(i)).reply.values(), ElementsAre(ValueOf(i))) << i;

  std::filesystem::remove(OnDisk("other"));
  const auto deletes = [&] { return client.Delete(NameOf(0), client.Get(NameOf(0)).reply.context()).ok(); };
  EXPECT_TRUE(HengedCluster::AwaitTrue(deletes)) << node_->Stderr();
  EXPECT_EQ(node_->Stderr().find("StoreFailed"), std::string::npos) << node_->Stderr();
}

// The node has not looked at the disk yet, so that it takes puts which find no space. It may have to start again.
TEST_F(HengedFullDiskTest, ADiskThatIsFullAtOnceEndsNoProcess) {
  Start(60);
  ASSERT_TRUE(node_->AwaitReady()) << node_->Stderr();
  RawClient client(node_->client_address());
  const std::string value(kValueBytes, 'v');
  ASSERT_TRUE(client.Put("first", value).ok());
  Fill(0);
  int puts = 0;
  while (puts < kPutsMax && client.Put(NameOf(puts), value).ok()) ++puts;
  EXPECT_TRUE(node_->running()) << node_->Stderr();
  std::filesystem::remove(OnDisk("other"));
  // Each time with a new connection, since gRPC waits before it connects again.
  const auto takes_puts = [&] { return RawClient(node_->client_address()).Put("last", value).ok(); };
  EXPECT_TRUE(HengedCluster::AwaitTrue(takes_puts)) << node_->Stderr();
  EXPECT_THAT(RawClient(node_->client_address()).Get("first").reply.values(), ElementsAre(value));
  EXPECT_TRUE(node_->running());
}

TEST_F(HengedFullDiskTest, AStartWaitsForSpace) {
  Start(40, "cat /dev/zero > other 2>&1 || true");
  ASSERT_TRUE(node_->AwaitStderr("StartWaitsForSpace")) << node_->Stderr();
  const auto says_why = [&] {
    const httplib::Result ready = httplib::Client("http://" + admin_address_).Get("/readyz");
    return ready && ready->body == "the node is waiting for free space on its disk\n";
  };
  EXPECT_TRUE(HengedCluster::AwaitTrue(says_why)) << node_->Stderr();
  std::filesystem::remove(OnDisk("other"));
  ASSERT_TRUE(node_->AwaitReady()) << node_->Stderr();
  EXPECT_TRUE(RawClient(node_->client_address()).Put("k", "v").ok());
}

TEST_F(HengedFullDiskTest, ANodeThatWaitsForSpaceEndsWhenItIsAskedTo) {
  Start(40, "cat /dev/zero > other 2>&1 || true");
  ASSERT_TRUE(node_->AwaitStderr("StartWaitsForSpace")) << node_->Stderr();
  node_->Signal(SIGTERM);
  const auto exit = node_->AwaitExit();
  ASSERT_TRUE(exit.has_value());
  EXPECT_EQ(exit->code, 0);
}

}  // namespace henged_full_disk_test
}  // namespace henge::chaos
