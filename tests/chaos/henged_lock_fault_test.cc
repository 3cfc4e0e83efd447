// Sixteen clients share four locks and a counter while five real nodes die, stop and are cut off.
#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <chrono>
#include <functional>
#include <iostream>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "henge/lock.h"
#include "henge/watch.h"
#include "tests/chaos/own_drill.h"

namespace henge::chaos {
namespace henged_lock_fault_test {

using std::chrono::milliseconds;

constexpr int kNodes = 5;
constexpr size_t kClients = 16;
constexpr size_t kLocks = 4;
constexpr char kBucket[] = "locks";
constexpr milliseconds kTtl{1000};
constexpr milliseconds kFaultTime{1500};  // A fault outlasts the TTL of a lock.

// The resource that a lock guards. Unlike a real resource, it can check that no two clients hold the lock at once.
class Resource {
 public:
  void Enter(const std::shared_ptr<Lock>& lock) {
    const std::lock_guard guard(mutex_);
    // The order of the next two calls of held() matters. `lock` was granted before the first call. If `lock` is still
    // held at the second call, it was also held during the first, which asks about the previous lock.
    const bool other_holds = last_ != nullptr && last_->held();
    if (!lock->held()) return;
    EXPECT_FALSE(other_holds) << "tokens " << last_->token() << " and " << lock->token() << " are held at once";
    EXPECT_GT(lock->token(), last_ == nullptr ? 0 : last_->token());
    last_ = lock;
  }

 private:
  std::mutex mutex_;
  std::shared_ptr<Lock> last_;
};

class LockDrill {
 public:
  explicit LockDrill(Stage& stage) : stage_(stage) {}

  absl::Status Run() {
    HENGE_RETURN_IF_ERROR(CreateBucketEverywhere(stage_.cluster, {.name = kBucket, .kind = "linearizable"}));
    const std::string endpoints = absl::StrJoin(stage_.cluster.ClientAddresses(), ",");
    HENGE_ASSIGN_OR_RETURN(Client client, Client::Connect(endpoints));
    HENGE_ASSIGN_OR_RETURN(const LiveMap watched, LiveMap::Open(client, {.bucket = kBucket, .prefix = true}));
    {
      std::vector<std::jthread> workers;
      for (size_t i = 0; i < kClients; ++i) {
        HENGE_ASSIGN_OR_RETURN(const Client own, Client::Connect(endpoints));
        workers.emplace_back([this, i, own](const std::stop_token& stop) { Work(i, own, stop); });
      }
      HENGE_RETURN_IF_ERROR(AwaitGrantsToAll("before any fault"));
      HENGE_RETURN_IF_ERROR(Strike(OwnersOf(client, LockName(0))));
    }
    const WriteResult count = client.Increment("count", 0, {.bucket = kBucket});
    HENGE_RETURN_IF_ERROR(count.status);
    EXPECT_GE(count.number, added_);
    EXPECT_LE(count.number, added_ + in_doubt_);
    std::cout << added_ << " increments under a lock, " << in_doubt_ << " in doubt, " << lost_ << " locks lost\n";
    const std::map<std::string, std::string> final_state = {{"count", absl::StrCat(count.number)}};
    return AwaitThat("the watcher to see the final state", [&] { return watched.All() == final_state; });
  }

 private:
  static std::string LockName(size_t lock) { return absl::StrCat("lock-", lock); }

  void Work(size_t number, Client client, const std::stop_token& stop) {
    const LockOptions options{.bucket = kBucket, .ttl = kTtl, .cancelled = [&stop] { return stop.stop_requested(); }};
    while (!stop.stop_requested()) {
      absl::StatusOr<Lock> granted = Lock::Acquire(client, LockName(number % kLocks), options);
      if (absl::IsCancelled(granted.status())) return;
      ASSERT_TRUE(granted.ok()) << granted.status();
      const auto lock = std::make_shared<Lock>(*std::move(granted));
      resources_[number % kLocks].Enter(lock);
      const WriteResult added = client.Increment("count", 1, {.bucket = kBucket, .timeout = kTtl});
      added_ += added.ok() ? 1 : 0;
      in_doubt_ += added.outcome == Outcome::kUnknown ? 1 : 0;
      // One grant in twenty is held long enough to be renewed.
      lock->AwaitEnd(++grants_[number] % 20 == 0 ? kTtl / 2 : milliseconds(5)).IgnoreError();  // discarded: see Release
      lost_ += absl::IsFailedPrecondition(lock->Release()) ? 1 : 0;
    }
  }

  // Waits until each client has got a lock once more, which shows that no client starves.
  absl::Status AwaitGrantsToAll(const std::string& when) {
    const std::vector<uint64_t> before(grants_.begin(), grants_.end());
    for (size_t i = 0; i < kClients; ++i) {
      HENGE_RETURN_IF_ERROR(
          AwaitThat(absl::StrCat("a grant to client ", i, " ", when), [&] { return grants_[i] > before[i]; }));
    }
    return absl::OkStatus();
  }

  // All clients must get locks after the fault. If it `leaves_a_majority` of each lock's owners, also while it lasts.
  absl::Status Inflict(const std::string& text, bool leaves_a_majority, const std::function<absl::Status()>& act) {
    const auto fault = [&] {
      HENGE_RETURN_IF_ERROR(act());
      std::this_thread::sleep_for(kFaultTime);
      return leaves_a_majority ? AwaitGrantsToAll("during: " + text) : absl::OkStatus();
    };
    HENGE_RETURN_IF_ERROR(stage_.Inflict(text, Micros(0), fault));
    return AwaitGrantsToAll("after: " + text);
  }

  absl::Status Strike(const Nodes& owners) {
    Cluster& cluster = stage_.cluster;
    const Nodes sequencer = {owners[0]};
    HENGE_RETURN_IF_ERROR(Inflict("pause a sequencer", true, [&] { return cluster.Strike(sequencer, Blow::kPause); }));
    HENGE_RETURN_IF_ERROR(Inflict("kill a sequencer", true, [&] { return cluster.Strike(sequencer, Blow::kKill); }));
    HENGE_RETURN_IF_ERROR(Inflict("cut a sequencer off", true, [&] { return CutOff(cluster, sequencer); }));
    // With a second owner, the smaller side has a majority of the first lock's owners.
    HENGE_RETURN_IF_ERROR(Inflict("cut two owners off", false, [&] {
      return CutOff(cluster, {owners[0], owners[1]});
    }));
    return Inflict("kill all owners", false, [&] { return cluster.Strike(owners, Blow::kKill); });
  }

  Stage& stage_;
  std::array<Resource, kLocks> resources_;
  std::array<std::atomic<uint64_t>, kClients> grants_{};
  std::atomic<int64_t> added_ = 0;
  std::atomic<int64_t> in_doubt_ = 0;
  std::atomic<int64_t> lost_ = 0;
};

TEST(HengedLockFault, NoLockHasTwoHoldersAndEachIncrementCountsOnce) {
  ExpectDrillHolds({.name = "locks",
                    .description = "the owners of a lock stop, die and are cut off",
                    .strike = [](Stage& stage) { return LockDrill(stage).Run(); },
                    .keeps_quorum = false},
                   kNodes);
}

}  // namespace henged_lock_fault_test
}  // namespace henge::chaos
