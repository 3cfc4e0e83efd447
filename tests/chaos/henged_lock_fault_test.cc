// Sixteen clients share four locks and a counter while five real nodes die, stop and are cut off.
#include <gtest/gtest.h>
#include <csignal>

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
#include "henge/admin.h"
#include "henge/lock.h"
#include "henge/watch.h"
#include "tests/integration/harness/henged_cluster.h"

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

class HengedLockFault : public ::testing::Test {
 protected:
  void SetUp() override {
    cluster_.UseMesh();
    ASSERT_TRUE(cluster_.StartAll());
    for (int i = 0; i < kNodes; ++i) absl::StrAppend(&endpoints_, i == 0 ? "" : ",", cluster_.client_address(i));
    const auto version = CreateBucket(endpoints_, {.name = kBucket, .kind = "linearizable"}, milliseconds(20'000));
    ASSERT_TRUE(version.ok()) << version.status();
    for (int i = 0; i < kNodes; ++i) ASSERT_TRUE(cluster_.AwaitState(i, *version));
  }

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
  void AwaitGrantsToAll(const std::string& when) {
    for (size_t i = 0; i < kClients; ++i) {
      const uint64_t before = grants_[i];
      ASSERT_TRUE(HengedCluster::AwaitTrue([&] { return grants_[i] > before; })) << "client " << i << ", " << when;
    }
  }

  void Strike(const std::vector<int>& owners) {
    HengedProcess& first = cluster_.process(owners[0]);
    first.Signal(SIGSTOP);
    std::this_thread::sleep_for(kFaultTime);
    AwaitGrantsToAll("while a sequencer is stopped");
    first.Signal(SIGCONT);
    AwaitGrantsToAll("after the stop");

    first.Kill();
    AwaitGrantsToAll("while a sequencer is dead");
    ASSERT_TRUE(cluster_.Start(owners[0]) && cluster_.AwaitWhole(owners[0]));

    // The sequencer is cut off from the other nodes twice: first by itself, then together with a second owner, which
    // gives it a majority of the lock's owners.
    for (const int cut : {1, 2}) {
      const std::vector<int> side(owners.begin(), owners.begin() + cut);
      std::vector<int> other;
      for (int i = 0; i < kNodes; ++i) {
        if (std::ranges::count(side, i) == 0) other.push_back(i);
      }
      cluster_.mesh().Part(side, other);
      std::this_thread::sleep_for(kFaultTime);
      if (cut == 1) AwaitGrantsToAll("while a sequencer is cut off");
      cluster_.mesh().Heal();
      AwaitGrantsToAll("after a partition");
    }

    for (const int owner : owners) cluster_.process(owner).Kill();
    for (const int owner : owners) ASSERT_TRUE(cluster_.Start(owner));
    AwaitGrantsToAll("after the death of all owners");
  }

  HengedCluster cluster_{kNodes};
  std::string endpoints_;
  std::array<Resource, kLocks> resources_;
  std::array<std::atomic<uint64_t>, kClients> grants_{};
  std::atomic<int64_t> added_ = 0;
  std::atomic<int64_t> in_doubt_ = 0;
  std::atomic<int64_t> lost_ = 0;
};

TEST_F(HengedLockFault, NoLockHasTwoHoldersAndEachIncrementCountsOnce) {
  absl::StatusOr<Client> client = Client::Connect(endpoints_);
  ASSERT_TRUE(client.ok()) << client.status();
  const absl::StatusOr<LiveMap> watched = LiveMap::Open(*client, {.bucket = kBucket, .prefix = true});
  ASSERT_TRUE(watched.ok()) << watched.status();
  {
    std::vector<std::jthread> workers;
    for (size_t i = 0; i < kClients; ++i) {
      const absl::StatusOr<Client> own = Client::Connect(endpoints_);
      ASSERT_TRUE(own.ok()) << own.status();
      workers.emplace_back([this, i, own = *own](const std::stop_token& stop) { Work(i, own, stop); });
    }
    AwaitGrantsToAll("before any fault");
    std::vector<int> owners;
    for (const NodeAddress& owner : client->Owners(LockName(0))) owners.push_back(std::stoi(owner.name.substr(1)) - 1);
    Strike(owners);
  }
  const WriteResult count = client->Increment("count", 0, {.bucket = kBucket});
  ASSERT_TRUE(count.ok()) << count.status;
  EXPECT_GE(count.number, added_);
  EXPECT_LE(count.number, added_ + in_doubt_);
  const std::map<std::string, std::string> final_state = {{"count", absl::StrCat(count.number)}};
  EXPECT_TRUE(HengedCluster::AwaitTrue([&] { return watched->All() == final_state; })) << watched->status();
  std::cout << added_ << " increments under a lock, " << in_doubt_ << " in doubt, " << lost_ << " locks lost\n";
}

}  // namespace henged_lock_fault_test
}  // namespace henge::chaos
