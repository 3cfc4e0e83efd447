#include "node/shards/early_requests.h"

#include <gtest/gtest.h>

#include "tests/unit/coordinator/fakes.h"

namespace henge {
namespace early_requests_test {

using std::chrono::milliseconds;

class Served final : public PeerHandler {
 public:
  void Handle(MemberId, PeerRequest request, MonotonicTime, ReplyFn) override {
    again_would_wait = early->ShouldWait(*ring, request);
    ++count;
  }

  EarlyRequests* early = nullptr;
  RingPtr ring = coordinator_test::MakeRing(3);
  int count = 0;
  bool again_would_wait = false;
};

class EarlyRequestsTest : public testing::Test {
 protected:
  EarlyRequestsTest() { served_.early = &early_; }

  static MergeRequest MergeOf(uint64_t epoch) {
    MergeRequest merge;
    merge.epoch = LayoutEpoch(epoch);
    return merge;
  }
  bool ShouldWait(PeerRequest request) const { return early_.ShouldWait(*served_.ring, request); }

  coordinator_test::ManualClock clock_;
  coordinator_test::ManualLoop loop_{clock_};
  Served served_;
  EarlyRequests early_{clock_, loop_, served_};
};

TEST_F(EarlyRequestsTest, P27OnlyRequestsOfANewerLayoutWait) {
  EXPECT_FALSE(ShouldWait(MergeOf(1)));
  EXPECT_TRUE(ShouldWait(MergeOf(2)));
  EXPECT_TRUE(ShouldWait(ReadRequest{.epoch = LayoutEpoch(2)}));
  EXPECT_TRUE(ShouldWait(HintRequest{.epoch = LayoutEpoch(2)}));
  EXPECT_FALSE(ShouldWait(TreeRequest()));
}

TEST_F(EarlyRequestsTest, TheyAreServedOnceTheRingIsThere) {
  early_.Add(MemberId(2), MergeOf(2), clock_.now, [](const auto&) {});
  EXPECT_EQ(served_.count, 0);
  early_.Release();
  EXPECT_EQ(served_.count, 1);
  EXPECT_FALSE(loop_.has_timers());
}

TEST_F(EarlyRequestsTest, NoneWaitsForLongNorTwice) {
  early_.Add(MemberId(2), MergeOf(2), clock_.now, [](const auto&) {});
  loop_.Pass(milliseconds(600));
  EXPECT_EQ(served_.count, 1);
  EXPECT_FALSE(served_.again_would_wait) << "the fence refuses it now";
}

}  // namespace early_requests_test
}  // namespace henge
