#include "core/model/quorum/key_leases.h"

#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "core/model/ring/slot.h"

namespace henge {
namespace key_leases_test {

using std::chrono::milliseconds;

constexpr MonotonicTime kStart{std::chrono::hours(1)};
constexpr MonotonicTime kOpen = kStart + kLeaseTime;

LeaseRequest Wish(LeaseWish wish, uint64_t holder, uint64_t stamp = 1, const std::string& key = "k") {
  return {.key = {PartitionOf(key), BucketId(1), key}, .wish = wish, .holder = holder, .stamp = stamp};
}

class KeyLeasesTest : public ::testing::Test {
 protected:
  bool Takes(uint64_t holder, MonotonicTime now) {
    return leases_.Serve(Wish(LeaseWish::kTake, holder), false, now).granted;
  }
  bool Keeps(uint64_t holder, MonotonicTime now) {
    return leases_.Serve(Wish(LeaseWish::kKeep, holder), false, now).granted;
  }
  void End(uint64_t holder, MonotonicTime now) { leases_.Serve(Wish(LeaseWish::kEnd, holder), false, now); }

  KeyLeases leases_{kStart};
};

TEST_F(KeyLeasesTest, P43OnlyOneHolderAtATime) {
  EXPECT_TRUE(Takes(1, kOpen));
  EXPECT_FALSE(Takes(2, kOpen));
  EXPECT_TRUE(leases_.Serve(Wish(LeaseWish::kTake, 2, 1, "other"), false, kOpen).granted);
  End(2, kOpen);
  EXPECT_FALSE(Takes(2, kOpen)) << "only its holder can end a lease";
  End(1, kOpen);
  EXPECT_TRUE(Takes(2, kOpen));
}

TEST_F(KeyLeasesTest, P43ALeaseEndsByItself) {
  EXPECT_TRUE(Takes(1, kOpen));
  EXPECT_FALSE(Takes(2, kOpen + kLeaseTime - milliseconds(1)));
  EXPECT_TRUE(Takes(2, kOpen + kLeaseTime));
  EXPECT_FALSE(Keeps(1, kOpen + 3 * kLeaseTime)) << "another one has had it since";
}

TEST_F(KeyLeasesTest, P43AHolderKeepsWhatNobodyElseHasTaken) {
  EXPECT_FALSE(Keeps(1, kOpen));
  EXPECT_TRUE(Takes(1, kOpen));
  EXPECT_TRUE(Keeps(1, kOpen + 2 * kLeaseTime));
  EXPECT_FALSE(Takes(2, kOpen + 2 * kLeaseTime)) << "it has been kept for the full time";
}

// The first request of holder 1 was stuck in a connection for that long.
TEST_F(KeyLeasesTest, P43ARequestThatComesLateDoesNotHideALaterHolder) {
  EXPECT_TRUE(leases_.Serve(Wish(LeaseWish::kTake, 2, /*stamp=*/2), false, kOpen).granted);
  End(2, kOpen);
  EXPECT_TRUE(Takes(1, kOpen));
  EXPECT_FALSE(Keeps(1, kOpen));
}

// The process before it may have given leases that have not ended.
TEST_F(KeyLeasesTest, P43NoneRightAfterTheStart) {
  EXPECT_FALSE(Takes(1, kStart));
  EXPECT_FALSE(Takes(1, kOpen - milliseconds(1)));
  EXPECT_TRUE(leases_.Serve(Wish(LeaseWish::kTake, 1), /*only_owner=*/true, kStart).granted);
}

TEST_F(KeyLeasesTest, P43TellsTheStampOfEarlierHolders) {
  const auto take = [this](uint64_t holder, uint64_t stamp) {
    return leases_.Serve(Wish(LeaseWish::kTake, holder, stamp), false, kOpen).stamp_before;
  };
  EXPECT_EQ(take(1, 50), 0u);
  EXPECT_EQ(take(1, 70), 0u) << "its own stamp is not an earlier one";
  End(1, kOpen);
  EXPECT_EQ(take(2, 60), 70u);
  EXPECT_EQ(take(2, 71), 70u);
  End(2, kOpen);
  EXPECT_EQ(take(3, 90), 71u);
}

TEST_F(KeyLeasesTest, ForgetsEndedLeasesAfterAWhile) {
  MonotonicTime now = kOpen;
  for (int i = 0; i < 100'000; ++i) {
    now += milliseconds(10);
    const LeaseReply reply = leases_.Serve(Wish(LeaseWish::kTake, 1, 1, absl::StrCat(i)), false, now);
    ASSERT_TRUE(reply.granted);
  }
  EXPECT_LT(leases_.size(), 5000u);
}

TEST_F(KeyLeasesTest, ForgetsThemSoonerIfThereAreMany) {
  MonotonicTime now = kOpen;
  for (int i = 0; i < 100'000; ++i) {
    now += std::chrono::microseconds(60);
    ASSERT_TRUE(leases_.Serve(Wish(LeaseWish::kTake, 1, 1, absl::StrCat(i)), false, now).granted);
  }
  EXPECT_LT(leases_.size(), 70'000u) << "all of them are younger than the usual time";
}

}  // namespace key_leases_test
}  // namespace henge
