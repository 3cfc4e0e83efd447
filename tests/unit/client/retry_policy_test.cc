#include "client/src/calls/retry_policy.h"

#include <gtest/gtest.h>

namespace henge::sdk {
namespace retry_policy_test {

using std::chrono::milliseconds;
using Cause = AttemptFailure::Cause;

constexpr uint64_t kMostRandom = ~uint64_t{0};
constexpr SteadyDuration kLongLeft = std::chrono::seconds(60);

RetryPolicy Policy() {
  return {.backoff_base = Millis(25), .backoff_max = Millis(1000), .quota_tokens = 500, .retry_cost = 14};
}

AttemptFailure Unavailable() { return {.code = absl::StatusCode::kUnavailable}; }

TEST(RetryPolicyTest, ALimitOfAttemptsEndsACallThatHasTimeLeft) {
  RetryPolicy policy = Policy();
  policy.attempts_max = 3;
  const AttemptFailure late{.code = absl::StatusCode::kUnavailable, .cause = AttemptFailure::Cause::kLate};
  for (const AttemptFailure& failure : {Unavailable(), late}) {
    EXPECT_TRUE(DecideRetry(policy, failure, 2, kLongLeft, 0).retry);
    EXPECT_FALSE(DecideRetry(policy, failure, 3, kLongLeft, 0).retry);
  }
}

TEST(RetryPolicyTest, TransientCodesAreRetried) {
  for (auto code :
       {absl::StatusCode::kUnavailable, absl::StatusCode::kResourceExhausted, absl::StatusCode::kDeadlineExceeded}) {
    EXPECT_TRUE(DecideRetry(Policy(), {.code = code}, 1, kLongLeft, 0).retry) << static_cast<int>(code);
  }
}

TEST(RetryPolicyTest, OtherCodesAreNeverRetried) {
  for (auto code : {absl::StatusCode::kInvalidArgument, absl::StatusCode::kFailedPrecondition,
                    absl::StatusCode::kAborted, absl::StatusCode::kNotFound, absl::StatusCode::kInternal,
                    absl::StatusCode::kDataLoss, absl::StatusCode::kCancelled, absl::StatusCode::kUnknown}) {
    EXPECT_FALSE(DecideRetry(Policy(), {.code = code}, 1, kLongLeft, 0).retry) << static_cast<int>(code);
  }
}

TEST(RetryPolicyTest, OnlyTheDeadlineEndsTheAttempts) {
  for (Cause cause : {Cause::kAnswered, Cause::kLost, Cause::kLate, Cause::kNotSent}) {
    const AttemptFailure failure = {.code = absl::StatusCode::kUnavailable, .cause = cause};
    EXPECT_TRUE(DecideRetry(Policy(), failure, 1000, kLongLeft, kMostRandom).retry);
    EXPECT_TRUE(DecideRetry(Policy(), failure, 1000, milliseconds(50), kMostRandom).retry);
    EXPECT_FALSE(DecideRetry(Policy(), failure, 1000, milliseconds(0), 0).retry);
  }
}

TEST(RetryPolicyTest, ThePausesShortenTowardsTheDeadline) {
  const SteadyDuration longest = DecideRetry(Policy(), Unavailable(), 90, milliseconds(100), kMostRandom).delay;
  EXPECT_GT(longest, milliseconds(40));
  EXPECT_LE(longest, milliseconds(50));
}

// Such a refusal names no time, because no moment will help.
TEST(RetryPolicyTest, AFullDiskIsLeftForAFewOtherNodesAndThenEndsTheCall) {
  const AttemptFailure full = {.code = absl::StatusCode::kResourceExhausted, .did_nothing = true};
  EXPECT_TRUE(DecideRetry(Policy(), full, 1, kLongLeft, 0).retry);
  EXPECT_TRUE(DecideRetry(Policy(), full, 2, kLongLeft, 0).retry);
  EXPECT_FALSE(DecideRetry(Policy(), full, 3, kLongLeft, 0).retry);
}

TEST(RetryPolicyTest, BackoffDoublesWithFullJitterUpToItsCeiling) {
  for (auto [attempts, ceiling] : {std::pair(1, milliseconds(25)), {2, milliseconds(50)}, {3, milliseconds(100)}}) {
    EXPECT_EQ(DecideRetry(Policy(), Unavailable(), attempts, kLongLeft, 0).delay, SteadyDuration(0));
    SteadyDuration longest = DecideRetry(Policy(), Unavailable(), attempts, kLongLeft, kMostRandom).delay;
    EXPECT_LE(longest, ceiling);
    EXPECT_GT(longest, ceiling - milliseconds(1));
  }
  EXPECT_LE(DecideRetry(Policy(), Unavailable(), 90, kLongLeft, kMostRandom).delay, Policy().backoff_max);
}

TEST(RetryPolicyTest, AReadWithoutAQuorumMovesOnceForFree) {
  AttemptFailure no_quorum = Unavailable();
  no_quorum.read = true;
  const RetryVerdict first = DecideRetry(Policy(), no_quorum, 1, kLongLeft, kMostRandom);
  EXPECT_TRUE(first.retry);
  EXPECT_EQ(first.delay, SteadyDuration(0));
  EXPECT_EQ(first.cost, 0);
  EXPECT_EQ(DecideRetry(Policy(), no_quorum, 2, kLongLeft, 0).cost, 14);
  EXPECT_EQ(DecideRetry(Policy(), Unavailable(), 1, kLongLeft, 0).cost, 14) << "a write may have been applied";
}

TEST(RetryPolicyTest, EveryMoveFromASilentNodeIsFree) {
  const AttemptFailure late = {.code = absl::StatusCode::kUnavailable, .cause = Cause::kLate};
  for (int attempts : {1, 2, 3}) {
    const RetryVerdict verdict = DecideRetry(Policy(), late, attempts, kLongLeft, kMostRandom);
    EXPECT_TRUE(verdict.retry);
    EXPECT_EQ(verdict.cost, 0);
    EXPECT_EQ(verdict.delay, SteadyDuration(0));
  }
}

TEST(RetryPolicyTest, WaitsAsLongAsTheNodeAsks) {
  AttemptFailure busy = {.code = absl::StatusCode::kResourceExhausted, .retry_after = milliseconds(300)};
  EXPECT_EQ(DecideRetry(Policy(), busy, 1, kLongLeft, kMostRandom).delay, milliseconds(300));
}

TEST(RetryPolicyTest, TriesOnceMoreBeforeADeadlineThatTheAskedWaitWouldOutlast) {
  AttemptFailure busy = {.code = absl::StatusCode::kResourceExhausted, .retry_after = milliseconds(300)};
  EXPECT_EQ(DecideRetry(Policy(), busy, 1, milliseconds(200), 0).delay, milliseconds(100));
  EXPECT_TRUE(DecideRetry(Policy(), busy, 1, milliseconds(40), 0).retry);
  EXPECT_FALSE(DecideRetry(Policy(), busy, 1, milliseconds(38), 0).retry) << "the attempt needs time, too";
}

TEST(RetryPolicyTest, TheFirstMoveAwayFromALostNodeIsFreeAndImmediate) {
  AttemptFailure lost = {.code = absl::StatusCode::kUnavailable, .cause = Cause::kLost};
  RetryVerdict first = DecideRetry(Policy(), lost, 1, kLongLeft, kMostRandom);
  EXPECT_TRUE(first.retry);
  EXPECT_EQ(first.delay, SteadyDuration(0));
  EXPECT_EQ(first.cost, 0);
  RetryVerdict second = DecideRetry(Policy(), lost, 2, kLongLeft, kMostRandom);
  EXPECT_GT(second.delay, SteadyDuration(0));
  EXPECT_EQ(second.cost, 14);
}

TEST(RetryPolicyTest, P8ALostCallThatCouldUndoLaterWritesMovesWhenItsNodeWouldRefuseIt) {
  const AttemptFailure lost = {
      .code = absl::StatusCode::kUnavailable, .cause = Cause::kLost, .valid_for = milliseconds(400)};
  const RetryVerdict verdict = DecideRetry(Policy(), lost, 1, kLongLeft, kMostRandom);
  EXPECT_TRUE(verdict.retry);
  EXPECT_EQ(verdict.delay, milliseconds(400));
  EXPECT_EQ(verdict.cost, 0);
  EXPECT_FALSE(DecideRetry(Policy(), lost, 1, milliseconds(400), 0).retry) << "it may be made until its deadline";
}

// For example nodes that recover: it takes them a moment, and the refusal costs them little.
TEST(RetryPolicyTest, ARefusalSendsTheCallToTheOtherOwnersAtOnceAndThenPausesShortly) {
  const AttemptFailure refused = {.code = absl::StatusCode::kUnavailable, .did_nothing = true};
  for (int attempts : {1, 2}) {
    EXPECT_EQ(DecideRetry(Policy(), refused, attempts, kLongLeft, kMostRandom).delay, SteadyDuration(0));
  }
  for (int attempts : {3, 30}) {
    const RetryVerdict verdict = DecideRetry(Policy(), refused, attempts, kLongLeft, kMostRandom);
    EXPECT_GT(verdict.delay, milliseconds(90));
    EXPECT_LE(verdict.delay, milliseconds(250));
    EXPECT_EQ(verdict.cost, 0);
  }
}

TEST(RetryPolicyTest, OverloadIsNeverTriedAgainAtOnce) {
  AttemptFailure busy = {
      .code = absl::StatusCode::kResourceExhausted, .did_nothing = true, .retry_after = milliseconds(20)};
  EXPECT_EQ(DecideRetry(Policy(), busy, 1, kLongLeft, 0).delay, milliseconds(20));
}

TEST(RetryPolicyTest, ANodeThatRanOutOfTimeHasLeftNoneForAnother) {
  const AttemptFailure expired = {.code = absl::StatusCode::kDeadlineExceeded};
  EXPECT_FALSE(DecideRetry(Policy(), expired, 1, milliseconds(20), 0).retry);
}

TEST(RetryPolicyTest, AnAttemptThatReachedNobodyCostsNothingButWaits) {
  AttemptFailure not_sent = {.code = absl::StatusCode::kUnavailable, .cause = Cause::kNotSent, .did_nothing = true};
  RetryVerdict verdict = DecideRetry(Policy(), not_sent, 1, kLongLeft, kMostRandom);
  EXPECT_EQ(verdict.cost, 0);
  EXPECT_GT(verdict.delay, SteadyDuration(0));
}

}  // namespace retry_policy_test
}  // namespace henge::sdk
