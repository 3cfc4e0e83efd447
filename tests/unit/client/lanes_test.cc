#include "client/src/calls/lanes.h"

#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

namespace henge::sdk {
namespace lanes_test {

constexpr int kPauseMs = 50;

SteadyTime At(int ms) { return SteadyTime(std::chrono::seconds(1000)) + std::chrono::milliseconds(ms); }

CallPtr CallOf(ClientOp op, std::string key) {
  auto call = std::make_unique<Call>();
  call->op = op;
  call->key = std::move(key);
  return call;
}

CallPtr Conditional(std::string key) {
  CallPtr call = CallOf(ClientOp::kPut, std::move(key));
  call->if_unchanged = true;
  return call;
}

v1::Reply NoRoom(bool busy_key) {
  v1::Reply reply;
  reply.set_code(static_cast<uint32_t>(absl::StatusCode::kResourceExhausted));
  reply.set_retry_after_ms(kPauseMs);
  reply.set_busy_key(busy_key);
  return reply;
}

class LanesTest : public testing::Test {
 protected:
  // Returns the call if it may be sent at once. Else it waits.
  CallPtr Send(CallPtr call, SteadyTime now) {
    if (!lanes_.Enter(call, now)) return nullptr;
    call->since = now;
    return call;
  }

  // Sends a call at 0 ms, and gets its answer at 1 ms.
  void Answer(CallPtr call, const v1::Reply& reply) {
    const CallPtr sent = Send(std::move(call), At(0));
    ASSERT_NE(sent, nullptr);
    lanes_.OnReply(*sent, reply, At(1));
  }

  Lanes lanes_;
};

TEST_F(LanesTest, ABusyKeyHoldsBackOnlyItsOwnConditionalWrites) {
  Answer(Conditional("hot"), NoRoom(/*busy_key=*/true));
  EXPECT_EQ(Send(Conditional("hot"), At(2)), nullptr);
  EXPECT_NE(Send(Conditional("other"), At(2)), nullptr);
  CallPtr elsewhere = Conditional("hot");
  elsewhere->bucket = "another";
  EXPECT_NE(Send(std::move(elsewhere), At(2)), nullptr);
  EXPECT_NE(Send(CallOf(ClientOp::kPut, "hot"), At(2)), nullptr);
  EXPECT_NE(Send(CallOf(ClientOp::kGet, "hot"), At(2)), nullptr);
  EXPECT_TRUE(lanes_.AnyWaits());
  EXPECT_EQ(lanes_.Next(At(kPauseMs)), nullptr);
  const CallPtr next = lanes_.Next(At(1 + kPauseMs));
  ASSERT_NE(next, nullptr);
  EXPECT_EQ(next->key, "hot");
  EXPECT_FALSE(lanes_.AnyWaits());
}

TEST_F(LanesTest, ANodeWithoutRoomHoldsBackAllWritesAndNoRead) {
  Answer(CallOf(ClientOp::kPut, "k"), NoRoom(/*busy_key=*/false));
  EXPECT_EQ(Send(CallOf(ClientOp::kPut, "other"), At(2)), nullptr);
  EXPECT_EQ(Send(Conditional("third"), At(2)), nullptr);
  EXPECT_NE(Send(CallOf(ClientOp::kGet, "k"), At(2)), nullptr);
}

TEST_F(LanesTest, ABusyKeyTakesOneCallAtFirstAndAnyNumberAfterASecondWithoutARefusal) {
  Answer(Conditional("hot"), NoRoom(/*busy_key=*/true));
  const CallPtr first = Send(Conditional("hot"), At(100));
  ASSERT_NE(first, nullptr);
  EXPECT_EQ(Send(Conditional("hot"), At(100)), nullptr);
  lanes_.OnReply(*first, v1::Reply(), At(101));
  const CallPtr second = lanes_.Next(At(101));
  ASSERT_NE(second, nullptr);
  EXPECT_EQ(lanes_.Next(At(2000)), nullptr) << "a call is in flight, so the lane stays";
  lanes_.OnReply(*second, v1::Reply(), At(2001));
  EXPECT_EQ(lanes_.Next(At(2001)), nullptr);
  for (int i = 0; i < 10; ++i) EXPECT_NE(Send(Conditional("hot"), At(2002)), nullptr) << i;
}

TEST_F(LanesTest, WithTooManyBusyKeysTheNodeItselfIsBusy) {
  for (size_t i = 0; i < Lanes::kBusyKeysMax; ++i) Answer(Conditional(absl::StrCat(i)), NoRoom(/*busy_key=*/true));
  EXPECT_NE(Send(CallOf(ClientOp::kPut, "other"), At(2)), nullptr);
  Answer(Conditional("one more"), NoRoom(/*busy_key=*/true));
  EXPECT_EQ(Send(CallOf(ClientOp::kPut, "other"), At(2)), nullptr);
}

TEST_F(LanesTest, TheEndOfTheConnectionGivesBackWhatWaitsAndForgetsBusyKeys) {
  Answer(Conditional("hot"), NoRoom(/*busy_key=*/true));
  EXPECT_EQ(Send(Conditional("hot"), At(2)), nullptr);
  std::vector<CallPtr> unsent;
  lanes_.OnAllEnded(&unsent);
  ASSERT_EQ(unsent.size(), 1u);
  EXPECT_FALSE(lanes_.AnyWaits());
  EXPECT_NE(Send(std::move(unsent[0]), At(3)), nullptr);
}

}  // namespace lanes_test
}  // namespace henge::sdk
