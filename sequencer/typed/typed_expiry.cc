// The timers by which a TypedSequencer ends the keys and fields in its memory on time.
#include <algorithm>

#include "core/model/ring/shared_buckets.h"
#include "core/model/ring/stored_key.h"
#include "sequencer/typed/typed_sequencer.h"

namespace henge {
namespace {

// Fields that expire within this time go together.
constexpr int64_t kFieldExpiryStepMs = 100;
// The sweep finds keys that expire later.
constexpr int64_t kTimedExpiryMsMax = 86'400'000;
constexpr Duration kExpiryTimeout = std::chrono::seconds(5);
// At first. It grows while another site is away.
constexpr int64_t kExpiredLookPauseMs = 500;

}  // namespace

void TypedSequencer::TimeExpiry(const JobKeyspace::Use& use, int64_t now_ms) {
  LoadedKey& key = *use.key;
  int64_t expires_at_ms = key.type() == KeyType::kNone ? 0 : key.head.expires_at_ms();
  if (const int64_t of_field = key.type() == KeyType::kNone ? 0 : key.FirstFieldExpiry(); of_field != 0) {
    const int64_t step_end = of_field - of_field % kFieldExpiryStepMs + kFieldExpiryStepMs;
    if (expires_at_ms == 0 || step_end < expires_at_ms) expires_at_ms = step_end;
  }
  // In a shared bucket, expired keys and fields stay until the home has heard from the other sites (S28).
  const bool is_over = expires_at_ms != 0 && key.head.HasExpired(now_ms);
  const Bucket* const shared = is_over || key.hides_fields() ? core_.ring->state().FindShared(key.key.bucket) : nullptr;
  if (shared != nullptr) {
    const int64_t since_ms =
        is_over ? key.head.expires_at_ms() : key.collection->hidden()->ExpiringAt(0).expires_at_ms();
    const int64_t look_at_ms = now_ms + std::max(kExpiredLookPauseMs, (now_ms - since_ms) / 4);
    if (is_over) expires_at_ms = 0;
    if (IsHome(shared->role) && (expires_at_ms == 0 || look_at_ms < expires_at_ms)) expires_at_ms = look_at_ms;
  }
  if (std::exchange(key.timed_expiry_ms, expires_at_ms) == expires_at_ms) return;
  if (key.expiry_timer.has_value()) core_.env.executor.Cancel(*std::exchange(key.expiry_timer, std::nullopt));
  if (expires_at_ms == 0 || expires_at_ms > now_ms + kTimedExpiryMsMax) return;
  const JobDatabase database{use.database->number, use.database->bucket, Role::kRead};
  const std::chrono::milliseconds left(std::max(expires_at_ms, now_ms) - now_ms + 1);
  // The timer ends with the key's place in memory.
  key.expiry_timer = core_.env.executor.RunAt(core_.env.clock.Now() + left, [this, &key, database] {
    key.expiry_timer.reset();
    key.timed_expiry_ms = 0;
    if (!core_.draining && tenures_.Of(key.key.partition) != nullptr) tasks_.Spawn(Expire(key.key, database));
  });
}

// Any use of a key ends it once it has expired. If this one fails, the sweep makes another.
Task<void> TypedSequencer::Expire(RecordKey key, JobDatabase database) {
  const Bucket* const bucket = core_.ring->state().FindBucket(key.bucket);
  if (bucket == nullptr) co_return;
  database.number = bucket->redis_db.value_or(-1);
  database.key_events = bucket->key_events;
  const auto call = std::make_shared<SequencedCall>();
  call->request.op = ClientOp::kQuery;
  call->job.databases.push_back(std::move(database));
  call->job.commands.emplace_back(1, "watch").emplace_back(ClientKey(*bucket, key.key));
  call->key = std::move(key);
  call->typed = true;
  call->deadline = core_.env.clock.Now() + kExpiryTimeout;
  co_await Run(call);
}

}  // namespace henge
