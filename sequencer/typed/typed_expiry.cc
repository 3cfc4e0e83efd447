// The timers by which a TypedSequencer expires its loaded keys and fields on time.
#include <algorithm>

#include "core/base/check.h"
#include "core/model/ring/shared_buckets.h"
#include "core/model/ring/stored_key.h"
#include "sequencer/typed/typed_sequencer.h"

namespace henge {
namespace {

// Field expiries are rounded up to this step, so that neighbouring fields are removed together.
constexpr int64_t kFieldExpiryStepMs = 100;
// A key that expires further ahead than this gets no timer. The periodic scan for expired keys finds it.
constexpr int64_t kTimedExpiryMsMax = 86'400'000;
constexpr Duration kExpiryTimeout = std::chrono::seconds(5);
constexpr size_t kExpiryJobKeysMax = 512;
// The initial interval for polling an expired key of a shared bucket. It grows while another site is unreachable.
constexpr int64_t kExpiredPollIntervalMs = 500;

}  // namespace

void TypedSequencer::TimeExpiry(const JobKeyspace::Use& use, int64_t now_ms) {
  LoadedKey& key = *use.key;
  int64_t expires_at_ms = key.type() == KeyType::kNone ? 0 : key.head.expires_at_ms();
  if (const int64_t of_field = key.type() == KeyType::kNone ? 0 : key.FirstFieldExpiry(); of_field != 0) {
    const int64_t step_end = of_field - of_field % kFieldExpiryStepMs + kFieldExpiryStepMs;
    if (expires_at_ms == 0 || step_end < expires_at_ms) expires_at_ms = step_end;
  }
  // In a shared bucket, expired keys and fields are only hidden until the home site has all writes that the other sites
  // made before the expiry. One of those writes may extend the expiry (S28).
  const bool is_over = expires_at_ms != 0 && key.head.HasExpired(now_ms);
  const Bucket* const shared = is_over || key.hides_fields() ? core_.ring->state().FindShared(key.key.bucket) : nullptr;
  if (shared != nullptr) {
    const int64_t since_ms =
        is_over ? key.head.expires_at_ms() : key.collection->hidden()->ExpiringAt(0).expires_at_ms();
    const int64_t check_at_ms = now_ms + std::max(kExpiredPollIntervalMs, (now_ms - since_ms) / 4);
    if (is_over) expires_at_ms = 0;
    if (IsHome(shared->role) && (expires_at_ms == 0 || check_at_ms < expires_at_ms)) expires_at_ms = check_at_ms;
  }
  if (std::exchange(key.timed_expiry_ms, expires_at_ms) == expires_at_ms) return;
  if (key.expiry_timer.has_value()) core_.env.executor.Cancel(*std::exchange(key.expiry_timer, std::nullopt));
  if (expires_at_ms == 0 || expires_at_ms > now_ms + kTimedExpiryMsMax) return;
  const std::chrono::milliseconds left(std::max(expires_at_ms, now_ms) - now_ms + 1);
  // The timer may refer to `key`, because unloading the key cancels it.
  key.expiry_timer = core_.env.executor.RunAt(core_.env.clock.Now() + left, [this, &key] {
    key.expiry_timer.reset();
    key.timed_expiry_ms = 0;
    const auto [due, is_first] = expiring_.try_emplace({key.key.partition, key.key.bucket});
    due->second.push_back(key.key.key);
    if (is_first) tasks_.Spawn(Expire(due->first));
  });
}

// Expires the due keys by running WATCH on them, since any command on an expired key removes the key. The keys that
// become due during one job share the next job. If a job fails, the periodic scan for expired keys finds its keys
// later.
Task<void> TypedSequencer::Expire(ExpiringPlace place) {
  std::deque<std::string>& keys = expiring_.at(place);
  while (!keys.empty() && !core_.draining && tenures_.Of(place.first) != nullptr) {
    const Bucket* const bucket = core_.ring->state().FindBucket(place.second);
    if (bucket == nullptr) break;
    const auto call = std::make_shared<SequencedCall>();
    call->request.op = ClientOp::kQuery;
    call->job.databases.push_back({bucket->redis_db.value_or(-1), bucket->id, Role::kRead, bucket->key_events});
    const size_t count = std::min(keys.size(), kExpiryJobKeysMax);
    for (size_t i = 0; i < count; ++i)
      call->job.commands.emplace_back(1, "watch").emplace_back(ClientKey(*bucket, keys[i]));
    call->key = {place.first, place.second, keys.front()};
    call->typed = true;
    call->deadline = core_.env.clock.Now() + kExpiryTimeout;
    co_await Run(call);
    // A job runs only as many commands as fit into its slice of time.
    const size_t answered = call->reply.result.replies.size();
    HENGE_CHECK(answered <= keys.size());
    keys.erase(keys.begin(), keys.begin() + static_cast<ptrdiff_t>(answered == 0 ? count : answered));
  }
  expiring_.erase(place);
}

}  // namespace henge
