#include "client/src/calls/retry_policy.h"

#include <algorithm>

#include "core/base/backoff.h"

namespace henge::sdk {
namespace {

using Cause = AttemptFailure::Cause;

constexpr int kDoublingsMax = 20;
// This many nodes may refuse a call before it pauses: usually all owners of its key.
constexpr int kRefusalsBeforePause = 3;
// As many nodes may have a full disk before the call ends.
constexpr int kFullDisksMax = 3;
// A look for a connection costs no node anything, and a refusal little. So these pauses stay short.
constexpr SteadyDuration kNotSentPauseMax = std::chrono::milliseconds(100);
constexpr SteadyDuration kRefusedPauseMax = std::chrono::milliseconds(250);

bool IsRefusal(const AttemptFailure& failure) { return failure.cause == Cause::kAnswered && failure.did_nothing; }

// A node that is full for a moment says how long to wait.
bool IsDiskFull(const AttemptFailure& failure) {
  return failure.code == absl::StatusCode::kResourceExhausted && failure.retry_after == SteadyDuration::zero();
}

// Uniform over [0, min(backoff_base * 2^(attempts - 1), the longest pause after such a failure, left / 2)]. So the last
// attempt comes shortly before the deadline.
SteadyDuration Backoff(const RetryPolicy& policy, const AttemptFailure& failure, int attempts, SteadyDuration left,
                       uint64_t random) {
  const Millis doubled = BackoffAfter(attempts - 1, policy.backoff_base, kDoublingsMax);
  SteadyDuration ceiling = std::min<SteadyDuration>({doubled, policy.backoff_max, left / 2});
  if (failure.cause == Cause::kNotSent) ceiling = std::min(ceiling, kNotSentPauseMax);
  if (IsRefusal(failure)) ceiling = std::min(ceiling, kRefusedPauseMax);
  const double share = static_cast<double>(random >> 11) * 0x1p-53;
  return SteadyDuration(static_cast<SteadyDuration::rep>(static_cast<double>(ceiling.count()) * share));
}

bool IsFreeFailover(const AttemptFailure& failure, int attempts) {
  if (failure.cause == Cause::kLate) return true;
  if (failure.cause == Cause::kLost) return attempts == 1;
  if (failure.cause != Cause::kAnswered || failure.retry_after > SteadyDuration::zero()) return false;
  if (failure.did_nothing) return attempts < kRefusalsBeforePause;
  return failure.read && failure.code == absl::StatusCode::kUnavailable && attempts == 1;
}

bool CostsQuota(const AttemptFailure& failure) {
  if (failure.cause == Cause::kNotSent || IsRefusal(failure)) return false;
  return failure.code != absl::StatusCode::kResourceExhausted;
}

}  // namespace

bool IsTransient(absl::StatusCode code) {
  return code == absl::StatusCode::kUnavailable || code == absl::StatusCode::kResourceExhausted ||
         code == absl::StatusCode::kDeadlineExceeded;
}

RetryVerdict DecideRetry(const RetryPolicy& policy, const AttemptFailure& failure, int attempts, SteadyDuration left,
                         uint64_t random) {
  if (!IsTransient(failure.code) || left <= SteadyDuration::zero()) return {};
  if (policy.attempts_max > 0 && attempts >= policy.attempts_max) return {};
  if (IsDiskFull(failure) && attempts >= kFullDisksMax) return {};
  if (failure.code == absl::StatusCode::kDeadlineExceeded && left < kReturnTimeMax) return {};
  const bool free = IsFreeFailover(failure, attempts);
  if (free && failure.valid_for == SteadyDuration::zero()) return {.retry = true};
  // A node that asks for more time than is left may have room sooner: the last attempt costs it one more refusal.
  const SteadyDuration asked = std::min(failure.retry_after, left / 2);
  const SteadyDuration backoff = free ? SteadyDuration::zero() : Backoff(policy, failure, attempts, left, random);
  const SteadyDuration delay = std::max({backoff, asked, failure.valid_for});
  if (left - delay < kAttemptTimeMin) return {};
  return {.retry = true, .delay = delay, .cost = CostsQuota(failure) && !free ? policy.retry_cost : 0};
}

}  // namespace henge::sdk
