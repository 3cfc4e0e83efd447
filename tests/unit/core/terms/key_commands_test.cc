#include "core/model/messages/key_commands.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/limits.h"

namespace henge {
namespace key_commands_test {

using absl::StatusCode;
using ::testing::ElementsAre;

constexpr uint64_t kTtlMs = 3000;

class KeyCommandsTest : public ::testing::Test {
 protected:
  // Runs `request` on `state_` as a sequencer does.
  ClientReply Run(const ClientRequest& request) {
    if (absl::Status fits = CheckCommand(request); !fits.ok()) return {.status = fits};
    state_.Expire(now_.running_ms);
    const KeyState before = state_;
    const CommandResult result = RunCommand(request, {.now = now_, .version = ++ballot_}, &state_);
    EXPECT_TRUE(result.changed || state_ == before) << "a change that would not be written";
    return result.reply;
  }
  StatusCode CodeOf(const ClientRequest& request) { return Run(request).status.code(); }
  void Pass(int64_t ms) { now_ = {now_.running_ms + ms, now_.wall_ms + ms}; }

  static ClientRequest Set(const std::string& value) { return {.op = ClientOp::kSet, .value = value}; }
  static ClientRequest If(ClientRequest request, KeyCondition condition, uint64_t version = 0,
                          const std::string& expected = "") {
    request.condition = condition;
    request.version = version;
    request.expected = expected;
    return request;
  }
  static ClientRequest Add(int64_t delta) { return {.op = ClientOp::kIncrement, .delta = delta}; }
  static ClientRequest Lock(uint64_t holder, bool wait = false) {
    ClientRequest request{.op = ClientOp::kLock, .wait = wait, .holder = holder};
    request.ttl_ms = kTtlMs;
    return request;
  }
  static ClientRequest Renew(uint64_t holder, uint64_t token) {
    ClientRequest request{.op = ClientOp::kRenew, .version = token, .holder = holder};
    request.ttl_ms = kTtlMs;
    return request;
  }
  static ClientRequest Unlock(uint64_t holder, uint64_t token = 0) {
    return {.op = ClientOp::kUnlock, .version = token, .holder = holder};
  }

  KeyState state_;
  SequencerTime now_{.running_ms = 1000, .wall_ms = 1'700'000'000'000};
  uint64_t ballot_ = 0;
};

TEST_F(KeyCommandsTest, AConditionThatFailsShowsTheKeyAndChangesNothing) {
  EXPECT_EQ(CodeOf(If(Set("a"), KeyCondition::kValue, 0, "")), StatusCode::kAborted) << "no value is no empty value";
  const uint64_t version = Run(If(Set("a"), KeyCondition::kAbsent)).version;
  for (const ClientRequest& request :
       {If(Set("b"), KeyCondition::kAbsent), If(Set("b"), KeyCondition::kVersion, version + 1),
        If(Set("b"), KeyCondition::kValue, 0, "c"), If({.op = ClientOp::kDeleteIf}, KeyCondition::kValue, 0, "c")}) {
    const ClientReply reply = Run(request);
    EXPECT_EQ(reply.status.code(), StatusCode::kAborted);
    EXPECT_EQ(reply.outcome, MutationOutcome::kNotApplied);
    EXPECT_THAT(reply.values, ElementsAre("a"));
    EXPECT_EQ(reply.version, version);
  }
  EXPECT_GT(Run(If(Set("b"), KeyCondition::kVersion, version)).version, version);
  EXPECT_EQ(CodeOf(If({.op = ClientOp::kDeleteIf}, KeyCondition::kValue, 0, "b")), StatusCode::kOk);
  EXPECT_EQ(CodeOf({.op = ClientOp::kGet}), StatusCode::kNotFound);
}

TEST_F(KeyCommandsTest, AnIncrementTakesOnlyWholeNumbersAndNeverWraps) {
  EXPECT_EQ(Run(Add(-5)).number, -5);
  EXPECT_EQ(CodeOf(Add(INT64_MIN)), StatusCode::kOutOfRange);
  EXPECT_EQ(Run(Add(INT64_MAX)).number, INT64_MAX - 5);
  EXPECT_EQ(CodeOf(Add(6)), StatusCode::kOutOfRange);
  for (const char* value : {"", " 1", "1 ", "1.0", "0x1", "+1", "9223372036854775808"}) {
    Run(Set(value));
    EXPECT_EQ(CodeOf(Add(1)), StatusCode::kFailedPrecondition) << value;
  }
}

// A fixed-window rate limiter needs this behaviour: later increments must not extend the window.
TEST_F(KeyCommandsTest, OnlyTheFirstIncrementSetsTheExpiry) {
  ClientRequest count = Add(1);
  count.ttl_ms = kTtlMs;
  EXPECT_EQ(Run(count).number, 1);
  Pass(kTtlMs - 1);
  EXPECT_EQ(Run(count).number, 2);
  Pass(1);
  EXPECT_EQ(Run(count).number, 1);
}

TEST_F(KeyCommandsTest, OnlyTheHolderRenewsAndReleasesAndOnlyBeforeTheEnd) {
  const uint64_t token = Run(Lock(1)).version;
  EXPECT_EQ(Run(Lock(1)).version, token) << "a repeated request";
  EXPECT_EQ(CodeOf(Lock(2)), StatusCode::kAborted);
  for (const ClientRequest& request :
       {Unlock(2), Unlock(2, token), Unlock(1, token + 1), Renew(2, token), ClientRequest{.op = ClientOp::kPersist}}) {
    EXPECT_EQ(CodeOf(request), StatusCode::kFailedPrecondition);
  }
  Pass(kTtlMs - 1);
  EXPECT_EQ(Run(Renew(1, token)).version, token);
  Pass(kTtlMs);
  EXPECT_EQ(CodeOf(Renew(1, token)), StatusCode::kFailedPrecondition);
  EXPECT_GT(Run(Lock(1)).version, token);
  EXPECT_EQ(CodeOf(Unlock(1, token)), StatusCode::kFailedPrecondition) << "of its earlier tenure";
}

TEST_F(KeyCommandsTest, WaitersGetTheLockInTheirOrderUnlessTheyHaveGone) {
  Run(Lock(1));
  for (const uint64_t holder : {2U, 3U, 4U, 5U}) EXPECT_EQ(CodeOf(Lock(holder, true)), StatusCode::kAborted);
  Run(Unlock(1));
  EXPECT_EQ(CodeOf(Lock(9)), StatusCode::kAborted) << "a newcomer";
  EXPECT_EQ(CodeOf(Lock(3, true)), StatusCode::kAborted);
  EXPECT_EQ(CodeOf(Lock(2, true)), StatusCode::kOk);
  EXPECT_EQ(CodeOf(Unlock(3)), StatusCode::kOk) << "it leaves the queue";
  Run(Unlock(2));
  Pass(kTtlMs - 1);
  EXPECT_EQ(CodeOf(Lock(5, true)), StatusCode::kAborted);
  Pass(1);
  EXPECT_EQ(CodeOf(Lock(5, true)), StatusCode::kOk) << "4 has not asked again";
}

TEST_F(KeyCommandsTest, TheQueueIsBounded) {
  Run(Lock(1));
  for (uint64_t i = 0; i < kLockWaitersMax; ++i) ASSERT_EQ(CodeOf(Lock(2 + i, true)), StatusCode::kAborted);
  EXPECT_EQ(CodeOf(Lock(UINT64_MAX, true)), StatusCode::kFailedPrecondition);
  EXPECT_EQ(CodeOf(Lock(2, true)), StatusCode::kAborted) << "it has its place";
}

TEST_F(KeyCommandsTest, ALockDoesNotReplaceData) {
  Run(Set("data"));
  EXPECT_EQ(CodeOf(Lock(1, true)), StatusCode::kFailedPrecondition);
  EXPECT_EQ(state_.value, "data");
}

TEST_F(KeyCommandsTest, FieldsThatDoNotFitTheOperationAreRefused) {
  std::vector<ClientRequest> bad = {If(Add(1), KeyCondition::kAbsent),
                                    If(Set("a"), KeyCondition::kVersion),
                                    If(Set("a"), KeyCondition::kNone, 7),
                                    If(Set("a"), KeyCondition::kNone, 0, "b"),
                                    Lock(0),
                                    Renew(1, 0)};
  bad.emplace_back(Set("a")).wait = true;
  bad.emplace_back(Lock(1)).ttl_ms = 0;
  bad.emplace_back(Lock(1)).ttl_ms.reset();
  bad.emplace_back(Lock(1)).value = std::string(kLockValueBytesMax + 1, 'v');
  for (size_t i = 0; i < bad.size(); ++i) EXPECT_EQ(CodeOf(bad[i]), StatusCode::kInvalidArgument) << i;
}

}  // namespace key_commands_test
}  // namespace henge
