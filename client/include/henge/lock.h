// Locks with fencing tokens, and leader election. Both need a linearizable bucket.
//
//   auto lock = henge::Lock::Acquire(*client, "nightly-report", {.bucket = "locks"});
//   if (!lock.ok()) ...
//   storage.Write(report, lock->token());     // the storage refuses a token below the greatest that it has seen
//
// No client can be sure that it still holds a lock: its process may pause between the check and the work. So the
// resource has to check the token. Each holder of a lock gets a greater one than all before it.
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
  // How long the lock outlives a holder that has died or is cut off. The client renews it after each third.
  Millis ttl{10'000};
  // How long to wait for the lock. Waiters get it in the order of their coming. 0 = only take a free one. Absent =
  // without limit, even while the cluster can't be reached.
  std::optional<Millis> wait;
  std::string value;  // that reads and watches of the key show, such as the holder's name; at most 4 KiB
  // Runs once, on an IO thread of the client, if the lock is lost before its release. That is a tenth of the TTL before
  // another client can get it, unless the key was deleted. It must not block.
  std::function<void(const absl::Status& why)> on_lost;
  // Asked about ten times a second while the client waits. True ends the wait with CANCELLED.
  std::function<bool()> cancelled;
  // Runs on the waiting thread each time that the wait goes on, with the reason.
  std::function<void(const absl::Status& why)> on_wait;
};

// A lock that this client holds, and renews until its release. Safe for use from many threads.
class Lock {
 public:
  // ABORTED: another client holds it, and `options.wait` is over. INVALID_ARGUMENT: the bucket is not linearizable, or
  // the TTL is below 100 ms.
  static absl::StatusOr<Lock> Acquire(Client client, std::string_view name, LockOptions options);

  Lock(Lock&&) noexcept;
  Lock& operator=(Lock&&) noexcept;
  // Releases it.
  ~Lock();

  uint64_t token() const;
  // OK while it is held; else why it has ended.
  absl::Status status() const;
  bool held() const { return status().ok(); }
  // Waits until it has ended, at most for `timeout`. Returns status().
  absl::Status AwaitEnd(Millis timeout) const;

  // FAILED_PRECONDITION if it was lost before. After any other error it ends with its TTL. `on_lost` doesn't run
  // afterwards. On an IO thread it doesn't wait for the answer.
  absl::Status Release();

 private:
  class Tenure;
  Lock(Client client, std::shared_ptr<Tenure> tenure);

  std::optional<Client> client_;
  std::shared_ptr<Tenure> tenure_;
};

struct Leader {
  std::string value;  // that it has campaigned with
  uint64_t token = 0;

  bool operator==(const Leader&) const = default;
};

// An election is a lock whose value names its holder. The winner of a campaign leads until it resigns, by the release
// of its lock, or until that is lost.
class Election {
 public:
  Election(Client client, std::string name, LockOptions options);

  // Waits as Lock::Acquire does.
  absl::StatusOr<Lock> Campaign(std::string value) const;
  static absl::Status Resign(Lock& leadership) { return leadership.Release(); }

  // None while nobody leads.
  absl::StatusOr<std::optional<Leader>> CurrentLeader();
  // `on_leader` gets the present leader, and then each change, for as long as the watch lives.
  using LeaderFunction = std::function<void(const std::optional<Leader>&)>;
  Watch Observe(LeaderFunction on_leader, Watch::BreakFunction on_break = nullptr) const;

 private:
  Client client_;
  std::string name_;
  LockOptions options_;
};

}  // namespace v0
}  // namespace henge
