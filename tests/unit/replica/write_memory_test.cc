// Small writes to large records wait for memory.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/unit/replica/replica_rig.h"

namespace henge::node_test {
namespace write_memory_test {

constexpr int kWrites = 20;
constexpr int kAtOnce = 16;

class WriteMemoryTest : public ::testing::Test {
 protected:
  // With the small values, kAtOnce of them just fit.
  void SetUp() override {
    rig.Mint(std::string((1 << 20) - 100, 'v'));
    rig.loop.Run();
    rig.engine.hold_commits = true;
  }

  ReplicaRig rig;
};

TEST_F(WriteMemoryTest, MintsBesideALargeValueWaitUntilOthersHaveEnded) {
  std::vector<std::shared_ptr<MintTrace>> mints(kWrites);
  for (auto& mint : mints) mint = rig.Mint("x");
  rig.loop.Pass(std::chrono::milliseconds(5));
  EXPECT_EQ(rig.replica->figures().mints, 1u + kAtOnce);
  for (int i = 0; i < kAtOnce; ++i) mints[i]->minted.reset();
  rig.loop.Pass(std::chrono::milliseconds(1));
  ASSERT_TRUE(mints.back()->ok());
  EXPECT_EQ(mints.back()->result().siblings_live, 1u + kWrites);
}

TEST_F(WriteMemoryTest, AWriteThatReplacesTheLargeValueNeverWaits) {
  const Object large = rig.Durable();
  std::vector<std::shared_ptr<MintTrace>> mints(kWrites);
  for (auto& mint : mints) mint = rig.Mint("x");
  const auto replacing = rig.Mint("y", {large.vv(), large.MaxHlc()});
  rig.loop.Run();
  EXPECT_TRUE(replacing->ok());
}

TEST_F(WriteMemoryTest, MergesBesideALargeValueWaitUntilOthersAreDurable) {
  for (uint64_t i = 0; i < kWrites; ++i) rig.Merge(MakeObject({{.store = 100 + i, .counter = 1, .value = "x"}}));
  rig.loop.Pass(std::chrono::milliseconds(5));
  EXPECT_EQ(rig.replica->figures().merges, uint64_t{kAtOnce});
  rig.engine.hold_commits = false;
  rig.engine.ReleaseCommits();
  rig.loop.Pass(std::chrono::milliseconds(5));
  EXPECT_EQ(rig.Durable().siblings().size(), 1u + kWrites);
}

}  // namespace write_memory_test
}  // namespace henge::node_test
