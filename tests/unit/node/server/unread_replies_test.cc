#include "node/server/listeners/unread_replies.h"

#include <memory>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace henge {
namespace unread_replies_test {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class UnreadRepliesTest : public ::testing::Test {
 protected:
  // A call whose end is noted under `name`.
  std::unique_ptr<UnreadReplies::Call> Begin(const std::string& name) {
    return std::make_unique<UnreadReplies::Call>(unread_, [this, name](const absl::Status& why) {
      EXPECT_EQ(why.code(), absl::StatusCode::kResourceExhausted);
      EXPECT_THAT(std::string(why.message()), HasSubstr("read replies as they come"));
      ended_.push_back(name);
    });
  }

  UnreadReplies unread_{100};
  std::vector<std::string> ended_;
};

TEST_F(UnreadRepliesTest, BeyondTheBoundTheClientsThatReadNothingGoFirst) {
  const auto silent = Begin("silent"), idle = Begin("idle"), small = Begin("small"), busy = Begin("busy");
  small->Add(1);
  silent->Add(40);
  for (int i = 0; i < 10; ++i) {
    busy->Add(50);
    busy->KeepBound();
    busy->Remove(50);
  }
  EXPECT_THAT(ended_, IsEmpty());
  busy->Add(59);
  busy->KeepBound();
  EXPECT_THAT(ended_, IsEmpty()) << "the bound is reached and not exceeded";
  busy->Add(1);
  busy->KeepBound();
  EXPECT_THAT(ended_, ElementsAre("silent"));
  EXPECT_EQ(unread_.figures().ended, 1u);
}

TEST_F(UnreadRepliesTest, ASparedCallGoesLastButCannotPassTheBound) {
  const auto spared = Begin("spared"), other = Begin("other");
  spared->Spare(true);
  spared->Add(70);
  other->Add(40);
  other->KeepBound();
  EXPECT_THAT(ended_, ElementsAre("other"));
  spared->Add(40);
  spared->KeepBound();
  EXPECT_THAT(ended_, ElementsAre("other", "spared"));
}

TEST_F(UnreadRepliesTest, ACallThatWasEndedCountsUntilItsBytesAreFree) {
  const auto first = Begin("first"), second = Begin("second");
  first->Add(101);
  EXPECT_EQ(first->room(), 0u);
  first->KeepBound();
  second->Add(10);
  second->KeepBound();
  EXPECT_THAT(ended_, ElementsAre("first")) << "its end will make enough room";
  first->Remove(101);
  EXPECT_EQ(second->room(), 90u);
}

TEST_F(UnreadRepliesTest, ReadsThatWaitForRoomEndOnlyTheCallsThatHaveStoppedReading) {
  using Room = ReplyOutlet::Room;
  const MonotonicTime start{std::chrono::seconds(1)};
  const auto silent = Begin("silent"), slow = Begin("slow");
  silent->Add(30);
  slow->Add(30);
  EXPECT_EQ(unread_.Reserve(15, start), Room::kReserved);
  EXPECT_EQ(unread_.Reserve(20, start), Room::kLater) << "a quarter stays free";
  slow->Remove(1);
  EXPECT_EQ(unread_.Reserve(20, start + std::chrono::milliseconds(400)), Room::kLater);
  EXPECT_THAT(ended_, IsEmpty());
  EXPECT_EQ(unread_.Reserve(20, start + std::chrono::milliseconds(500)), Room::kLater);
  EXPECT_THAT(ended_, ElementsAre("silent"));
  silent->Remove(30);
  unread_.Release(15);
  EXPECT_EQ(unread_.reservable(), 75u - 29);
}

TEST_F(UnreadRepliesTest, TheBytesSentAddUpOverAllCalls) {
  const auto first = Begin("first"), second = Begin("second");
  first->Add(40);
  first->Remove(40);
  second->Add(2);
  EXPECT_EQ(unread_.figures().sent, 42u);
}

TEST_F(UnreadRepliesTest, NothingEndsACallThatIsOver) {
  auto gone = Begin("gone");
  const auto other = Begin("other");
  gone->Add(90);
  gone->Over();
  other->Add(20);
  other->KeepBound();
  EXPECT_THAT(ended_, ElementsAre("other"));
  gone.reset();
  EXPECT_EQ(other->room(), 80u);
}

}  // namespace unread_replies_test
}  // namespace henge
