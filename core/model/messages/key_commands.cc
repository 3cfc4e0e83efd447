#include "core/model/messages/key_commands.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstdlib>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/hash.h"
#include "core/base/limits.h"
#include "core/base/text.h"

namespace henge {
namespace {

// The longest time for which a client keeps its place in a lock's queue without asking again. A dead client delays the
// clients behind it for its lock's TTL, but at most this long.
constexpr uint64_t kPlaceMsMax = 15'000;
// A client that waits for a lock repeats its request this many times before its place in the queue would expire.
constexpr uint64_t kAsksOfPlace = 3;
// While the sequencer's monotonic clock and its wall clock disagree about an expiry by less than this, reads report the
// expiry time that the writer was told.
constexpr int64_t kClocksApartMsMax = 1000;

CommandResult Refused(absl::Status why) {
  return {{.status = std::move(why), .outcome = MutationOutcome::kNotApplied}};
}
CommandResult Changed(uint64_t version) { return {.reply = {.version = version}, .changed = true}; }

void ShowValue(const KeyState& state, SequencerTime now, ClientReply* reply) {
  if (!state.has_value()) return;
  reply->values = {state.value};
  reply->version = state.version;
  if (state.ends_ms == 0) return;
  const int64_t left_ms = state.ends_ms - now.running_ms;
  const bool agree = std::abs(now.wall_ms + left_ms - state.expires_at_ms) < kClocksApartMsMax;
  reply->expires_at_ms = {agree ? state.expires_at_ms : now.wall_ms + left_ms};
  reply->now_ms = reply->expires_at_ms[0] - left_ms;
}

// Returns ABORTED together with the key's current value.
CommandResult Hindered(const std::string& why, const KeyState& state, SequencerTime now) {
  CommandResult result = Refused(absl::AbortedError(why));
  ShowValue(state, now, &result.reply);
  return result;
}

// Returns why the condition of `request` fails, or nullopt if it holds.
std::optional<std::string> Mismatch(const ClientRequest& request, const KeyState& state) {
  if (request.condition == KeyCondition::kNone) return std::nullopt;
  if (request.condition == KeyCondition::kAbsent) {
    return state.has_value() ? std::optional<std::string>("the key has a value already") : std::nullopt;
  }
  if (!state.has_value()) return "the key has no value";
  if (request.condition == KeyCondition::kValue) {
    return state.value == request.expected ? std::nullopt : std::optional<std::string>("the key has another value");
  }
  if (state.version == request.version) return std::nullopt;
  return absl::StrCat("the key has version ", state.version, ", not ", request.version);
}

void SetTtl(int64_t ttl_ms, SequencerTime now, KeyState* state) {
  state->ends_ms = ttl_ms == 0 ? 0 : now.running_ms + ttl_ms;
  state->expires_at_ms = ttl_ms == 0 ? 0 : std::max<int64_t>(now.wall_ms + ttl_ms, 1);
}

void SetExpiry(const ClientRequest& request, const CommandContext& context, KeyState* state) {
  const auto ttl_ms = static_cast<int64_t>(request.ttl_ms.value_or(context.bucket_ttl_ms));
  SetTtl(request.expires_at_ms != 0 ? request.expires_at_ms - context.now.wall_ms : ttl_ms, context.now, state);
}

void SetValue(std::string value, uint64_t holder, const CommandContext& context, KeyState* state) {
  HENGE_CHECK(context.version > state->version && context.version > state->ballot);
  state->version = context.version;
  state->value = std::move(value);
  state->holder = holder;
}

CommandResult RunSetOrDelete(const ClientRequest& request, const CommandContext& context, KeyState* state) {
  if (const std::optional<std::string> why = Mismatch(request, *state); why.has_value()) {
    return Hindered(absl::StrCat(*why, ": nothing was changed"), *state, context.now);
  }
  if (request.op == ClientOp::kDeleteIf) {
    state->DropValue();
  } else {
    SetValue(request.value, /*holder=*/0, context, state);
    SetExpiry(request, context, state);
  }
  return Changed(context.version);
}

CommandResult RunIncrement(const ClientRequest& request, const CommandContext& context, KeyState* state) {
  int64_t number = 0;
  const bool is_new = !state->has_value();
  const char* const end = state->value.data() + state->value.size();
  const std::from_chars_result read = std::from_chars(state->value.data(), end, number);
  if (!is_new && (read.ec != std::errc() || read.ptr != end)) {
    return Refused(absl::FailedPreconditionError(
        "the key's value is no decimal integer of 64 bits, so nothing was added: put a number, or delete the key"));
  }
  int64_t sum = 0;
  if (__builtin_add_overflow(number, request.delta, &sum)) {
    return Refused(absl::OutOfRangeError(
        absl::StrCat(number, " plus ", request.delta, " doesn't fit 64 bits: nothing was added")));
  }
  SetValue(absl::StrCat(sum), /*holder=*/0, context, state);
  if (is_new) SetExpiry(request, context, state);
  CommandResult result = Changed(context.version);
  result.reply.number = sum;
  return result;
}

CommandResult RunTouch(const ClientRequest& request, const CommandContext& context, KeyState* state) {
  if (!state->has_value()) return Refused(absl::NotFoundError("no value under this key"));
  // A lock's holder relies on the TTL that it was granted.
  if (state->holder != 0) {
    return Refused(absl::FailedPreconditionError("the key is a lock, whose TTL only its holder renews"));
  }
  request.op == ClientOp::kPersist ? SetTtl(0, context.now, state) : SetExpiry(request, context, state);
  return Changed(state->version);
}

CommandResult QueueForLock(const ClientRequest& request, SequencerTime now, KeyState* state) {
  std::vector<LockWaiter>& waiters = state->waiters;
  auto place = std::ranges::find(waiters, request.holder, &LockWaiter::holder);
  const auto ahead = place - waiters.begin();
  const std::string why = absl::StrCat(state->has_value() ? "another client holds the lock" : "the lock is promised",
                                       ahead == 0 ? "" : absl::StrCat("; clients that wait before this one: ", ahead));
  CommandResult result = Hindered(why, *state, now);
  if (!request.wait) return result;
  if (place == waiters.end()) {
    if (waiters.size() >= kLockWaitersMax) {
      return Refused(absl::FailedPreconditionError(
          absl::StrCat(waiters.size(), " clients wait for the lock, which is the limit: try again later")));
    }
    place = waiters.insert(place, {.holder = request.holder});
  }
  result.queued = true;
  // Renewing the waiter's place in the queue costs a write. It is skipped while the place lasts well beyond the
  // waiter's next two requests.
  const auto place_ms = static_cast<int64_t>(std::min(request.ttl_ms.value_or(0), kPlaceMsMax));
  result.changed = place->ends_ms - now.running_ms < place_ms - place_ms / static_cast<int64_t>(2 * kAsksOfPlace);
  if (result.changed) place->ends_ms = now.running_ms + place_ms;
  return result;
}

CommandResult RunLock(const ClientRequest& request, const CommandContext& context, KeyState* state) {
  if (state->holder != request.holder) {
    const bool is_next = state->waiters.empty() || state->waiters.front().holder == request.holder;
    if (state->has_value() && state->holder == 0) {
      return Refused(absl::FailedPreconditionError(
          "the key has a value that is no lock: give the lock another name, or delete the key"));
    }
    if (state->has_value() || !is_next) return QueueForLock(request, context.now, state);
    if (!state->waiters.empty()) state->waiters.erase(state->waiters.begin());
    SetValue(request.value, request.holder, context, state);
  }
  SetExpiry(request, context, state);
  return Changed(state->version);
}

CommandResult RunRenewOrUnlock(const ClientRequest& request, const CommandContext& context, KeyState* state) {
  const bool holds = state->holder == request.holder && (request.version == 0 || request.version == state->version);
  if (holds && request.op == ClientOp::kRenew) {
    SetExpiry(request, context, state);
    return Changed(state->version);
  }
  if (holds) {
    state->DropValue();
    return Changed(context.version);
  }
  const auto is_caller = [&request](const LockWaiter& waiter) { return waiter.holder == request.holder; };
  if (request.version == 0 && std::erase_if(state->waiters, is_caller) > 0) return Changed(context.version);
  if (state->has_value() && state->version == request.version) {
    return Refused(
        absl::FailedPreconditionError("the lock with this token belongs to another holder: nothing was changed"));
  }
  return Refused(absl::FailedPreconditionError(
      "the caller doesn't hold the lock: its TTL has passed, or it was released or deleted. Stop the work that it "
      "guards, and take it again"));
}

absl::Status CheckLockCommand(const ClientRequest& request) {
  if (request.holder == 0) {
    return absl::InvalidArgumentError("the request names no holder: draw a random number for each use of a lock");
  }
  if (request.op == ClientOp::kRenew && request.version == 0) {
    return absl::InvalidArgumentError("the renewal names no version: give the token that the lock was granted with");
  }
  if (request.op == ClientOp::kUnlock || request.ttl_ms.value_or(0) >= kLockTtlMsMin) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("a lock needs a TTL of at least ", kLockTtlMsMin,
                                                 " ms: it ends after that time if its holder dies"));
}

}  // namespace

absl::Status CheckCommand(const ClientRequest& request) {
  const absl::string_view name = AbslText(TraitsOf(request.op).name);
  const bool compares = request.op == ClientOp::kSet || request.op == ClientOp::kDeleteIf;
  if (request.condition != KeyCondition::kNone && !compares) {
    return absl::InvalidArgumentError(absl::StrCat("the operation ", name, " takes no condition: leave it out"));
  }
  if (request.wait && request.op != ClientOp::kLock) {
    return absl::InvalidArgumentError(absl::StrCat("the operation ", name, " never waits: leave that out"));
  }
  if (request.op == ClientOp::kLock && request.value.size() > kLockValueBytesMax) {
    return absl::InvalidArgumentError(absl::StrCat("the lock's value has ", request.value.size(),
                                                   " bytes, the limit is ", kLockValueBytesMax,
                                                   ": name the holder, and keep data in a key"));
  }
  if (IsLockOp(request.op)) return CheckLockCommand(request);
  if ((request.condition == KeyCondition::kVersion) != (request.version != 0)) {
    return absl::InvalidArgumentError(
        "a comparison of versions needs both the condition and a version above 0. For a key without a value, use the "
        "condition 'absent'");
  }
  if (request.condition != KeyCondition::kValue && !request.expected.empty()) {
    return absl::InvalidArgumentError("the request expects a value, but has no such condition: set it");
  }
  return absl::OkStatus();
}

CommandResult RunCommand(const ClientRequest& request, const CommandContext& context, KeyState* state) {
  HENGE_CHECK(state->ends_ms == 0 || state->ends_ms > context.now.running_ms);
  if (request.expires_at_ms != 0 && request.expires_at_ms <= context.now.wall_ms) {
    return Refused(
        absl::OutOfRangeError(absl::StrCat("the value would have expired ", context.now.wall_ms - request.expires_at_ms,
                                           " ms ago by this node's clock: give a later time, or a TTL")));
  }
  switch (request.op) {
    case ClientOp::kSet:
    case ClientOp::kDeleteIf:
      return RunSetOrDelete(request, context, state);
    case ClientOp::kIncrement:
      return RunIncrement(request, context, state);
    case ClientOp::kTouch:
    case ClientOp::kPersist:
      return RunTouch(request, context, state);
    case ClientOp::kLock:
      return RunLock(request, context, state);
    case ClientOp::kRenew:
    case ClientOp::kUnlock:
      return RunRenewOrUnlock(request, context, state);
    case ClientOp::kGet:
    case ClientOp::kPut:
    case ClientOp::kDelete:
    case ClientOp::kCommand:
    case ClientOp::kQuery:
    case ClientOp::kTransact:
    case ClientOp::kGetMany:
    case ClientOp::kCountRange:
    case ClientOp::kDeleteRange:
      break;
  }
  HENGE_CHECK(request.op == ClientOp::kGet);
  CommandResult result;
  if (!state->has_value()) result.reply.status = absl::NotFoundError("no value under this key");
  ShowValue(*state, context.now, &result.reply);
  return result;
}

bool StoresValue(ClientOp op) { return op == ClientOp::kSet || op == ClientOp::kIncrement || op == ClientOp::kLock; }

bool MustRunOnce(ClientOp op) { return IsMutation(op) && op != ClientOp::kLock && op != ClientOp::kRenew; }

bool ShowsNotRun(const ClientRequest& request, const KeyState& state) {
  if (request.op == ClientOp::kUnlock) return request.version == 0 || request.version == state.version;
  return request.condition == KeyCondition::kVersion && request.version == state.version;
}

// The id includes a hash of the request, so that a reused op id never returns the reply to a different write.
OpId WriteIdOf(const ClientRequest& request) {
  // A job's commands stay out of the hash, because a retry at another node may turn the same request into a different
  // job.
  if (IsJobOp(request.op))
    return {request.op_id.high ^ Hash64(request.key, Hash64(request.bucket, 0)), request.op_id.low};
  const uint64_t numbers =
      request.version ^ static_cast<uint64_t>(request.delta) << 8 ^ static_cast<uint64_t>(request.op);
  return {request.op_id.high ^ Hash64(request.value, Hash64(request.key, Hash64(request.bucket, numbers))),
          request.op_id.low};
}

Duration LockWaitMax(uint64_t ttl_ms) {
  return std::chrono::milliseconds(std::min(ttl_ms, kPlaceMsMax) / kAsksOfPlace);
}

}  // namespace henge
