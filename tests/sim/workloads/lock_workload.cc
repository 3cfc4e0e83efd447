#include "tests/sim/workloads/lock_workload.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"

namespace henge::sim {
namespace {

constexpr int kFirstLocker = 220;
// Like the SDK, a client stops relying on a lock a tenth of the TTL early.
constexpr Duration kLockTrustedFor = LockWorkload::kTtl * 9 / 10;
constexpr Duration kPauseAfterLockFailure = std::chrono::milliseconds(20);

}  // namespace

LockWorkload::LockWorkload(const SequencedOptions& options, const SimRandom& random, SequencedPlace place)
    : options_(options), place_(place) {
  for (int i = 0; i < options.lockers; ++i) {
    const SimRandom own = random.Split("locker", static_cast<uint64_t>(i));
    lockers_.emplace_back(new Locker{
        i, own,
        RetryingClient(place_.ForClients(), ClientHost(kFirstLocker + i), own.Split("client"), options.elsewhere)});
  }
}

void LockWorkload::Start(SimTime until) {
  until_ = until;
  running_ = options_.lockers;
  for (const std::unique_ptr<Locker>& locker : lockers_) Begin(*locker);
}

void LockWorkload::Send(Locker& locker, ClientOp op, Done done) {
  ClientRequest request{.op = op, .bucket = kLinearizableBucket, .key = locker.lock};
  request.op_id = {locker.random.Next64(), uint64_t{1} << 42};
  request.holder = locker.holder;
  request.wait = op == ClientOp::kLock;
  if (op != ClientOp::kLock) request.version = TenureOf(locker).token;
  if (op != ClientOp::kUnlock) request.ttl_ms = std::chrono::duration_cast<std::chrono::milliseconds>(kTtl).count();
  const SimTime sent = place_.scheduler.now();
  locker.client.Start(
      std::move(request), sent + 2 * kTtl,
      [sent, done = std::move(done)](const RetryingClient::Result& result) { done(result.reply, sent); });
}

void LockWorkload::Begin(Locker& locker) {
  if (place_.scheduler.now() >= until_) {
    --running_;
    return;
  }
  locker.lock = absl::StrCat("lock/", locker.random.Below(static_cast<uint64_t>(options_.locks)));
  locker.holder = locker.random.Next64() | 1;
  Wait(locker);
}

void LockWorkload::Wait(Locker& locker) {
  Send(locker, ClientOp::kLock, [this, &locker](const ClientReply& reply, SimTime sent) {
    if (absl::IsAborted(reply.status)) return Wait(locker);
    if (!reply.status.ok()) {
      place_.scheduler.After(kPauseAfterLockFailure, [this, &locker] { Wait(locker); });
      return;
    }
    ++place_.counts.grants;
    locker.tenure = tenures_[locker.lock].size();
    tenures_[locker.lock].push_back(
        {locker.number, reply.version, place_.scheduler.now(), sent, sent + kLockTrustedFor});
    Hold(locker);
  });
}

// Holds the lock, and then renews or releases it. Some clients stall for longer than the TTL, and some abandon the
// lock.
void LockWorkload::Hold(Locker& locker) {
  const bool stalls = locker.random.OneIn(12);
  const Duration work =
      stalls ? locker.random.Between(kTtl, 2 * kTtl) : locker.random.Exponential(options_.think_time_mean);
  place_.scheduler.After(work, [this, &locker, stalls] {
    if (stalls && locker.random.OneIn(2)) return Begin(locker);
    if (!stalls && !locker.random.OneIn(3)) {
      TenureOf(locker).trusted = std::min(TenureOf(locker).trusted, place_.scheduler.now());
      return Send(locker, ClientOp::kUnlock, [this, &locker](const ClientReply&, SimTime) { Begin(locker); });
    }
    Send(locker, ClientOp::kRenew, [this, &locker](const ClientReply& reply, SimTime sent) {
      if (!reply.status.ok()) return Begin(locker);
      TenureOf(locker).confirmed = sent;
      TenureOf(locker).trusted = sent + kLockTrustedFor;
      Hold(locker);
    });
  });
}

void LockWorkload::Check(Violations* violations) const {
  for (const auto& [lock, tenures] : tenures_) CheckTenures(lock, tenures, options_.timely, violations);
}

}  // namespace henge::sim
