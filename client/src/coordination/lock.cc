// Implements Lock, from its grant to its release or loss, and Election on top of it.
#include "henge/lock.h"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <utility>

#include "absl/strings/str_cat.h"
#include "client/src/coordination/lock_wait.h"
#include "client/src/impl.h"
#include "core/base/status_macros.h"

namespace henge {
inline namespace v0 {
namespace {

// The longest delay of a lock's timer. Timers can't be cancelled, so long ones would pile up for released locks.
constexpr sdk::SteadyDuration kLockTickMax = std::chrono::seconds(2);
// Timeout of the call that leaves a lock's queue of waiters. It can be short, because a waiter's place expires anyway.
constexpr Millis kLeaveQueueTimeout{1000};
// Timeout of a release by Client::Close(). After it the lock ends with its TTL.
constexpr Millis kReleaseAtCloseTimeout{2000};

struct LockName {
  CallOptions options;  // includes the TTL
  std::string key;
  uint64_t holder = 0;
  // The fencing token. An unlock with 0 releases whatever `holder` has: the lock, or a place in its queue.
  uint64_t token = 0;
};

sdk::CallPtr LockCall(const Client& client, ClientOp op, const LockName& lock, sdk::WriteDone done) {
  sdk::CallPtr call = sdk::ClientParts::Of(client).NewCall(op, lock.key, lock.options);
  call->holder = lock.holder;
  call->version = lock.token;
  call->write_done = std::move(done);
  return call;
}

absl::Status Unlock(const Client& client, const LockName& lock) {
  auto& parts = sdk::ClientParts::Of(client);
  const auto start = [&](sdk::WriteDone done) {
    parts.dispatcher().Start(LockCall(client, ClientOp::kUnlock, lock, std::move(done)));
  };
  if (parts.CheckMayBlock().ok()) return parts.Await(start).status;
  start([client](const WriteResult&) {});
  return absl::OkStatus();
}

}  // namespace

// The state of a held lock. The Lock shares this state with a pending timer and with a renewal in flight. The state
// keeps `client_` alive until End().
class Lock::Tenure : public std::enable_shared_from_this<Tenure> {
 public:
  Tenure(Client client, LockName name, const LockOptions& options, sdk::SteadyTime asked)
      : name_(std::move(name)),
        ttl_(options.ttl),
        on_lost_(options.on_lost),
        client_(std::move(client)),
        confirmed_(asked) {}

  const LockName& name() const { return name_; }

  absl::Status status() const {
    const std::lock_guard lock(mutex_);
    return StatusNow();
  }

  absl::Status AwaitEnd(sdk::SteadyTime deadline) const {
    std::unique_lock lock(mutex_);
    changed_.wait_until(lock, deadline, [this] { return !ended_.ok(); });
    return StatusNow();
  }

  // Marks the lock as released and returns its previous status. Afterwards `on_lost` has finished or will never run.
  absl::Status End() {
    const std::lock_guard telling(telling_);
    const std::lock_guard lock(mutex_);
    absl::Status before = StatusNow();
    ended_ = before.ok() ? absl::FailedPreconditionError("the lock was released") : before;
    client_.reset();
    changed_.notify_all();
    return before;
  }

  // Begins to renew the lock, until its end or that of the client.
  void Begin(sdk::Engine& engine) {
    at_close_ = engine.operations().At(sdk::CloseStep::kReleaseLocks, [&engine, weak = weak_from_this()](auto pending) {
      engine.loop().Post([weak, pending = std::move(pending)] {
        if (const std::shared_ptr<Tenure> self = weak.lock()) self->ReleaseAtClose(pending);
      });
    });
    Tick();
  }

 private:
  // Renews the lock if that is due, and schedules the next tick.
  void Tick() {
    std::unique_lock lock(mutex_);
    if (!ended_.ok()) return;
    const sdk::SteadyTime now = sdk::SteadyClock::now();
    if (now >= TrustedUntil()) {
      const absl::Status why = StatusNow();
      lock.unlock();
      return Lose(why);
    }
    auto& parts = sdk::ClientParts::Of(*client_);
    const sdk::SteadyTime due = confirmed_ + ttl_ / 3;
    if (now >= due && !std::exchange(renewing_, true)) {
      LockName renewal = name_;
      renewal.options.timeout = std::chrono::ceil<Millis>(TrustedUntil() - now);
      parts.dispatcher().Continue(
          LockCall(*client_, ClientOp::kRenew, renewal, [weak = weak_from_this(), now](const WriteResult& result) {
            if (const std::shared_ptr<Tenure> self = weak.lock()) self->OnRenewed(result.status, now);
          }));
    }
    const sdk::SteadyTime next = std::min({now >= due ? now + ttl_ / 10 : due, now + kLockTickMax, TrustedUntil()});
    parts.engine().loop().RunAt(next, [weak = weak_from_this()] {
      if (const std::shared_ptr<Tenure> self = weak.lock()) self->Tick();
    });
  }

  // The holder hears of it first, so that it can stop before another client has the lock.
  void ReleaseAtClose(const std::shared_ptr<void>& pending) {
    std::unique_lock lock(mutex_);
    if (!ended_.ok()) return;
    const Client client = *client_;
    lock.unlock();
    TellEnd(absl::FailedPreconditionError("the lock was released, because its client was closed"));
    LockName release = name_;
    release.options.timeout = kReleaseAtCloseTimeout;
    sdk::ClientParts::Of(client).dispatcher().Continue(
        LockCall(client, ClientOp::kUnlock, release, [pending](const WriteResult&) {}));
  }

  // Returns until when the client considers the lock held: 9/10 of the TTL after its last confirmation. The last tenth
  // allows for clock drift, and for the holder to stop its work.
  sdk::SteadyTime TrustedUntil() const { return confirmed_ + ttl_ * 9 / 10; }

  absl::Status StatusNow() const {
    if (!ended_.ok() || sdk::SteadyClock::now() < TrustedUntil()) return ended_;
    return absl::FailedPreconditionError(absl::StrCat("the lock is lost: it was not renewed within its TTL",
                                                      last_error_.ok() ? "" : ": ", last_error_.message()));
  }

  void OnRenewed(const absl::Status& status, sdk::SteadyTime asked) {
    // Only these two errors mean that the lock is lost. After any other, it stays valid until its TTL has passed.
    if (absl::IsFailedPrecondition(status) || absl::IsNotFound(status)) {
      return Lose(absl::FailedPreconditionError(absl::StrCat("the lock is lost: ", status.message())));
    }
    const std::lock_guard lock(mutex_);
    renewing_ = false;
    last_error_ = status;
    // A late renewal must not revive a lock that has already counted as lost.
    if (status.ok() && StatusNow().ok()) confirmed_ = asked;
  }

  void Lose(const absl::Status& why) {
    std::unique_lock lock(mutex_);
    if (!ended_.ok()) return;
    const Client client = *client_;
    const std::string cause = absl::StatusCodeToString(last_error_.ok() ? why.code() : last_error_.code());
    lock.unlock();
    sdk::ClientParts::Of(client).engine().Warn(
        absl::StrCat("lost a lock in the bucket ", name_.options.bucket, ": ", cause));
    TellEnd(why);
  }

  void TellEnd(const absl::Status& why) {
    const std::lock_guard telling(telling_);
    {
      const std::lock_guard lock(mutex_);
      if (!ended_.ok()) return;
      ended_ = why;
      changed_.notify_all();
    }
    if (on_lost_ != nullptr) on_lost_(why);
  }

  const LockName name_;
  const sdk::SteadyDuration ttl_;
  const std::function<void(const absl::Status&)> on_lost_;
  // Held while on_lost_ runs. It is recursive because on_lost_ may call Release(). Taken before mutex_.
  std::recursive_mutex telling_;
  sdk::Operations::ListenerPtr at_close_;

  mutable std::mutex mutex_;
  mutable std::condition_variable changed_;
  // Protected by mutex_:
  std::optional<Client> client_;
  sdk::SteadyTime confirmed_;
  bool renewing_ = false;
  absl::Status last_error_;
  absl::Status ended_;
};

absl::StatusOr<Lock> Lock::Acquire(Client client, std::string_view name, LockOptions options) {
  auto& parts = sdk::ClientParts::Of(client);
  HENGE_RETURN_IF_ERROR(parts.CheckMayBlock());
  sdk::BlockingOperation operation = parts.Begin("lock", options.bucket);
  if (!operation.is_admitted()) return operation.EndWith(sdk::ClientClosed());
  LockName lock{.options = {.bucket = options.bucket, .ttl = options.ttl},
                .key = std::string(name),
                .holder = parts.engine().random().Next() | 1};
  sdk::LockWait wait(parts.engine(), name, options, lock.holder);
  // Even a close without any grace waits until this call has left the lock's queue.
  const auto leaving = parts.engine().operations().At(
      sdk::CloseStep::kReleaseLocks,
      [kept = std::make_shared<std::shared_ptr<void>>()](auto pending) { *kept = pending; });
  absl::StatusOr<sdk::LockGrant> grant = wait.Run();
  if (grant.ok() && parts.engine().operations().is_closing()) grant = sdk::ClientClosed();
  if (!grant.ok()) {
    lock.options.timeout = kLeaveQueueTimeout;
    if (wait.may_be_listed()) Unlock(client, lock).IgnoreError();  // discarded: the place ends with its TTL
    return operation.EndWith(grant.status());
  }
  lock.token = grant->token;
  auto tenure = std::make_shared<Tenure>(client, std::move(lock), options, grant->asked);
  tenure->Begin(parts.engine());
  return operation.EndWith<absl::StatusOr<Lock>>(Lock(client, std::move(tenure)));
}

Lock::Lock(Client client, std::shared_ptr<Tenure> tenure) : client_(std::move(client)), tenure_(std::move(tenure)) {}
Lock::Lock(Lock&&) noexcept = default;

Lock& Lock::operator=(Lock&& other) noexcept {
  Lock taken(std::move(other));
  std::swap(client_, taken.client_);
  std::swap(tenure_, taken.tenure_);
  return *this;
}

Lock::~Lock() {
  if (tenure_ != nullptr) Release().IgnoreError();  // discarded: the lock ends with its TTL
}

uint64_t Lock::token() const { return tenure_->name().token; }

absl::Status Lock::status() const { return tenure_->status(); }

absl::Status Lock::AwaitEnd(Millis timeout) const {
  return tenure_->AwaitEnd(sdk::ClientParts::Of(*client_).DeadlineOf(timeout));
}

absl::Status Lock::Release() {
  HENGE_RETURN_IF_ERROR(tenure_->End());
  // A client that is closing still lets its locks go.
  sdk::BlockingOperation operation = sdk::ClientParts::Of(*client_).Begin("unlock", tenure_->name().options.bucket);
  return operation.EndWith(Unlock(*client_, tenure_->name()));
}

Election::Election(Client client, std::string name, LockOptions options)
    : client_(std::move(client)), name_(std::move(name)), options_(std::move(options)) {}

absl::StatusOr<Lock> Election::Campaign(std::string value) const {
  LockOptions options = options_;
  options.value = std::move(value);
  return Lock::Acquire(client_, name_, std::move(options));
}

absl::StatusOr<std::optional<Leader>> Election::CurrentLeader() {
  HENGE_ASSIGN_OR_RETURN(ReadResult read, client_.Get(name_, {.bucket = options_.bucket}));
  if (!read.facts.linearizable) {
    return absl::InvalidArgumentError(absl::StrCat("an election needs a linearizable bucket, and '", options_.bucket,
                                                   "' is ", read.facts.typed ? "typed" : "versioned"));
  }
  if (!read.found()) return std::nullopt;
  return Leader{std::move(read.values.front()), read.version};
}

Watch Election::Observe(LeaderFunction on_leader, Watch::BreakFunction on_break) const {
  struct Seen {
    std::optional<Leader> leader;
    std::optional<std::optional<Leader>> told;
  };
  const auto take = [seen = std::make_shared<Seen>(), on_leader = std::move(on_leader)](const WatchUpdate& update) {
    if (update.begins_snapshot) seen->leader.reset();
    for (const WatchedChange& change : update.changes) {
      seen->leader =
          change.values.empty() ? std::nullopt : std::optional(Leader{change.values.front(), change.version});
    }
    if (seen->told.has_value() && *seen->told == seen->leader) return;
    seen->told.emplace(seen->leader);
    on_leader(seen->leader);
  };
  return {client_, {.bucket = options_.bucket, .key = name_}, take, std::move(on_break)};
}

}  // namespace v0
}  // namespace henge
