// The workloads for linearizable registers, locks and watches.
#include <algorithm>
#include <optional>
#include <thread>

#include "core/base/status_macros.h"
#include "henge/lock.h"
#include "henge/watch.h"
#include "tools/chaos/cluster/convergence.h"
#include "tools/chaos/workloads/worker.h"

namespace henge::chaos {
namespace {

constexpr Millis kLockTtl{1000};
constexpr Millis kLockHoldTime{10};
constexpr std::chrono::seconds kWatchDelayMax{15};
constexpr char kSwapScript[] =
    "if (redis.call('GET', KEYS[1]) or '') == ARGV[1] then return redis.call('SET', KEYS[1], ARGV[2]) end";
constexpr char kReleaseScript[] = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end";

class RegisterWorker final : public Worker {
 public:
  using Worker::Worker;

  void Step() override {
    const std::string key = AnyKey();
    const uint64_t dice = session_.Below(3);
    if (dice == 0) return Put(key);
    const Operation read = session_.Get(key);
    if (read.ok() && dice == 1) Swap(read);
  }

 private:
  void Put(const std::string& key) {
    Operation put = session_.Begin(Verb::kPut, key, session_.UniqueValue());
    if (session_.speaks_grpc()) {
      session_.End(put, session_.sdk().Put(key, put.value, "", session_.call()));
    } else {
      session_.Send(put, {"SET", key, put.value});
    }
    session_.Record(put);
  }

  void Swap(const Operation& read) {
    Operation swap = session_.Begin(Verb::kCas, read.key, session_.UniqueValue());
    swap.values = read.values;
    const std::string expected = read.values.empty() ? "" : read.values[0];
    if (session_.speaks_grpc()) {
      const WriteCondition condition = expected.empty() ? WriteCondition::Absent() : WriteCondition::Value(expected);
      session_.End(swap, session_.sdk().PutIf(swap.key, swap.value, condition, session_.call()));
    } else {
      session_.Send(swap, {"EVAL", kSwapScript, "1", swap.key, expected, swap.value});
    }
    session_.Record(swap);
  }
};

class LockWorker final : public Worker {
 public:
  using Worker::Worker;

  void Step() override {
    // Sometimes hold the lock so long that it must be renewed, and that a fault may begin while it is held.
    const Millis time = session_.Below(40) == 0 ? kLockTtl / 2 : kLockHoldTime;
    Operation grant = session_.Begin(Verb::kAcquire, AnyKey());
    session_.speaks_grpc() ? HoldByGrpc(grant, time) : HoldByResp(grant, time);
    session_.Record(grant);
  }

  bool Read(const std::string& /*key*/) override { return true; }  // a lock has no final state

 private:
  void HoldByGrpc(Operation& grant, Millis time) {
    const absl::StatusOr<Lock> lock =
        Lock::Acquire(session_.sdk(), grant.key, {.bucket = session_.call().bucket, .ttl = kLockTtl, .wait = kLockTtl});
    session_.End(grant,
                 lock.ok()                        ? Ending::kOk
                 : absl::IsAborted(lock.status()) ? Ending::kDeclined
                                                  : Ending::kFailed,
                 lock.status());
    if (!lock.ok()) return;
    grant.number = static_cast<int64_t>(lock->token());
    while (grant.duration < time) {
      std::this_thread::sleep_for(kLockHoldTime);
      const Micros now = session_.Now();
      if (!lock->held()) return;
      grant.duration = now - grant.end;
    }
  }

  // Holds a lock as Redis clients do, with SET NX PX. Such a lock has no token, and is not renewed.
  void HoldByResp(Operation& grant, Millis time) {
    const std::string holder = session_.UniqueValue();
    session_.Send(grant, {"SET", grant.key, holder, "NX", "PX", absl::StrCat(kLockTtl.count())});
    if (!grant.ok()) return;
    std::this_thread::sleep_for(time);
    grant.duration = std::max(Micros(0), std::min(session_.Now(), grant.start + kLockTtl * 9 / 10) - grant.end);
    Operation release = session_.Begin(Verb::kDelete, grant.key);
    session_.Send(release, {"EVAL", kReleaseScript, "1", grant.key, holder});
  }
};

// Each client watches all keys, and writes some.
class WatchWorker final : public Worker {
 public:
  using Worker::Worker;

  absl::Status Prepare() override {
    const WatchOptions all{.bucket = session_.call().bucket, .key = prefix_, .prefix = true};
    HENGE_ASSIGN_OR_RETURN(copy_, LiveMap::Open(session_.sdk(), all, nullptr, nullptr, kWatchDelayMax));
    return absl::OkStatus();
  }

  void Step() override {
    // Keys with higher numbers change more rarely. So some key's last change happens during each fault, and no later
    // write hides a watcher's failure to see that change.
    const uint64_t among = std::max(1, keys_ >> session_.Below(6));
    const std::string key = absl::StrCat(prefix_, session_.Below(among));
    const bool puts = session_.Below(5) > 0;
    Operation write =
        puts ? session_.Begin(Verb::kPut, key, session_.UniqueValue()) : session_.Begin(Verb::kDelete, key);
    session_.End(write, puts ? session_.sdk().Put(key, write.value, "", session_.call())
                             : session_.sdk().Delete(key, "", session_.call()));
    session_.Record(write);
    session_.Record(Look(AnyKey()));
  }

  void Conclude() override {
    const Micros limit = session_.Now() + kWatchDelayMax;
    for (int i = 0; i < keys_; ++i) {
      const std::string key = absl::StrCat(prefix_, i);
      const auto stale = [&] { return session_.Now() > limit || IsCurrent(key) ? "" : key; };
      // discarded: after a timeout, the checker judges the stale value that the watcher still has.
      AwaitCondition(limit - session_.Now(), stale).IgnoreError();
      session_.Record(Look(key));
    }
  }

 private:
  bool IsCurrent(const std::string& key) {
    const absl::StatusOr<ReadResult> read = session_.sdk().Get(key, session_.call());
    return read.ok() && read->values == Look(key).values;
  }

  Operation Look(const std::string& key) const {
    Operation view = session_.Begin(Verb::kSee, key);
    if (const std::optional<std::string> value = copy_->Get(key); value.has_value()) view.values = {*value};
    session_.End(view, Ending::kOk);
    return view;
  }

  std::optional<LiveMap> copy_;
};

}  // namespace

std::unique_ptr<Worker> MakeRegisterWorker(Session& session, int keys) {
  return std::make_unique<RegisterWorker>(session, "register:", keys);
}

std::unique_ptr<Worker> MakeLockWorker(Session& session, int keys) {
  return std::make_unique<LockWorker>(session, session.speaks_grpc() ? "lock:" : "redis-lock:", keys);
}

std::unique_ptr<Worker> MakeWatchWorker(Session& session, int keys) {
  return std::make_unique<WatchWorker>(session, "watch:", keys);
}

}  // namespace henge::chaos
