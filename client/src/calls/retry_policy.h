// Decides whether and when a failed attempt is retried. A pure function of the failure, the time left and a random
// number.
#pragma once

#include <algorithm>
#include <cstdint>

#include "absl/status/status.h"
#include "client/src/calls/steady_time.h"
#include "henge/client.h"

namespace henge::sdk {

// How one attempt ended.
struct AttemptFailure {
  absl::StatusCode code = absl::StatusCode::kUnknown;
  enum class Cause : uint8_t {
    kAnswered,  // by a node
    kLost,      // the connection broke after it was sent
    kLate,      // no call to the node has succeeded for too long, and calls avoid it now
    kNotSent,   // no node is connected
  } cause = Cause::kAnswered;
  bool did_nothing = false;  // a mutation that surely was not applied, or a read that the node refused
  bool read = false;
  SteadyDuration retry_after{0};
  SteadyDuration valid_for{0};  // so long the node may still begin the call, and undo later writes (P8)
};

struct RetryVerdict {
  bool retry = false;
  SteadyDuration delay{0};
  int cost = 0;  // tokens of the quota; the retry waits for them
};

// An attempt after a pause has at least this much time. With less it would hardly get an answer, and leave a mutation
// in doubt.
inline constexpr SteadyDuration kAttemptTimeMin = std::chrono::milliseconds(20);
// A node reserves at most this much of the time for the way back of its answer.
inline constexpr SteadyDuration kReturnTimeMax = std::chrono::milliseconds(50);
// The part of the time left that a node may use, so that its answer comes back before the call's deadline.
constexpr SteadyDuration ServerBudget(SteadyDuration left) { return left - std::min(left / 10, kReturnTimeMax); }
// Each node that is asked after a late one gets twice the patience, up to so many times.
inline constexpr int kPatienceDoublingsMax = 10;

// Whether the code names a condition that may pass, so that the same call may succeed next time.
bool IsTransient(absl::StatusCode code);

// `attempts` have been made, and the last one ended with `failure`. `left` remains until the deadline. `random` is
// uniform.
//
// By default the deadline alone ends the attempts, because most conditions pass in moments: a start, a recovery, a lost
// connection. Only a full disk does not: after it the call tries a few other nodes.
//
// The first retries are immediate where another node may do better: this one is gone or didn't take the call, or a read
// missed its quorum. So is each retry after kLate. All others wait for exponential backoff with full jitter, or for as
// long as the node asked. They cost quota if the attempt made the cluster work. Refusals for lack of room cost none:
// the SendWindow holds those calls back. No retry comes before `valid_for` has passed.
RetryVerdict DecideRetry(const RetryPolicy& policy, const AttemptFailure& failure, int attempts, SteadyDuration left,
                         uint64_t random);

}  // namespace henge::sdk
