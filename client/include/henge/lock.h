// Locks with fencing tokens, and leader election. Both need a linearizable bucket.
//
//   auto lock = henge::Lock::Acquire(*client, "nightly-report", {.bucket = "locks"});
//   if (!lock.ok()) ...
//   storage.Write(report, lock->token());     // the storage refuses a token below the greatest that it has seen
//
// No client can be sure that it still holds a lock: its process may pause between the check and the work. So the
// protected resource has to check the token. Each holder of a lock gets a greater token than all earlier holders.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "henge/client.h"
#include "henge/watch.h"

namespace henge {
inline namespace v0 {

struct LockOptions {
  std::string bucket = "default";
  // How long the lock outlives a holder that has died or is unreachable. The client renews it every third of this time.
  Millis ttl{10'000};
  // How long to wait for the lock. Waiters get the lock in order of arrival. With 0, the call succeeds only if the lock
  // is free. Without a value, the wait has no limit, even while the cluster is unreachable.
  std::optional<Millis> wait;
  // The value that reads and watches of the lock's key return, such as the holder's name. At most 4 KiB.
  std::string value;
  // Runs once, on an IO thread of the client, if the lock is lost before its release. It runs a tenth of the TTL before
  // another client can get the lock. If someone deletes the lock's key, there is no such warning time. It also runs
  // before Client::Close() releases the lock. It must not block.
  std::function<void(const absl::Status& why)> on_lost;
  // Polled about ten times a second while the client waits. Returning true ends the wait with CANCELLED.
  std::function<bool()> cancelled;
  // Runs on the waiting thread after each attempt that didn't get the lock and will be repeated. `why` is the reason.
  std::function<void(const absl::Status& why)> on_wait;
};

// A lock that this client holds, and renews until its release. Safe for use from many threads.
class Lock {
 public:
  // Acquires the lock `name`. Returns ABORTED if another client still holds it after `options.wait`. Returns
  // INVALID_ARGUMENT if the bucket is not linearizable or the TTL is below 100 ms.
  static absl::StatusOr<Lock> Acquire(Client client, std::string_view name, LockOptions options);

  Lock(Lock&&) noexcept;
  Lock& operator=(Lock&&) noexcept;
  // Releases the lock if it is still held.
  ~Lock();

  uint64_t token() const;
  // Returns OK while the lock is held, and afterwards the reason why it ended.
  absl::Status status() const;
  bool held() const { return status().ok(); }
  // Waits until the lock is lost or released, for at most `timeout`. Returns status().
  absl::Status AwaitEnd(Millis timeout) const;

  // Releases the lock. `on_lost` doesn't run afterwards. Returns FAILED_PRECONDITION if the lock was already lost.
  // After any other error, the lock expires with its TTL. On an IO thread, the call doesn't wait for the reply.
  absl::Status Release();

 private:
  class Tenure;
  Lock(Client client, std::shared_ptr<Tenure> tenure);

  std::optional<Client> client_;
  std::shared_ptr<Tenure> tenure_;
};

struct Leader {
  std::string value;  // The value that the leader passed to Campaign().
  uint64_t token = 0;

  bool operator==(const Leader&) const = default;
};

// An election is a lock whose value names its holder. The winner of a campaign leads until it releases or loses the
// lock.
class Election {
 public:
  Election(Client client, std::string name, LockOptions options);

  // Tries to become the leader, and announces `value` if it does. It waits and fails as Lock::Acquire() does.
  absl::StatusOr<Lock> Campaign(std::string value) const;
  static absl::Status Resign(Lock& leadership) { return leadership.Release(); }

  // Returns the current leader, or nullopt while there is none.
  absl::StatusOr<std::optional<Leader>> CurrentLeader();
  // Observe() calls `on_leader` with the current leader and then with each change, for as long as the returned watch
  // lives.
  using LeaderFunction = std::function<void(const std::optional<Leader>&)>;
  Watch Observe(LeaderFunction on_leader, Watch::BreakFunction on_break = nullptr) const;

 private:
  Client client_;
  std::string name_;
  LockOptions options_;
};

}  // namespace v0
}  // namespace henge
