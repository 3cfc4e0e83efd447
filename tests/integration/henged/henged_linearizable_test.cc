// Linearizable keys, locks, elections and watches through the SDK, on three real nodes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <csignal>
#include <future>
#include <map>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "henge/admin.h"
#include "henge/lock.h"
#include "henge/watch.h"
#include "tests/integration/harness/henged_cluster.h"

namespace henge::chaos {
namespace henged_linearizable_test {

using absl::StatusCode;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using Values = std::map<std::string, std::string>;

constexpr char kBucket[] = "linearizable";
constexpr int kNodes = 3;
constexpr Millis kPatience{20'000};

class HengedLinearizable : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster_.StartAll());
    const auto version = CreateBucket(cluster_.client_address(0), {.name = kBucket, .kind = "linearizable"}, kPatience);
    ASSERT_TRUE(version.ok()) << version.status();
    for (int i = 0; i < kNodes; ++i) ASSERT_TRUE(cluster_.AwaitState(i, *version));
    absl::StatusOr<Client> client = Client::Connect(cluster_.client_address(0), {.timeout = kPatience});
    ASSERT_TRUE(client.ok()) << client.status();
    clients_.push_back(*std::move(client));
  }

  Client& client() { return clients_.front(); }
  uint64_t Sum(const char* metric) {
    uint64_t sum = 0;
    for (int i = 0; i < kNodes; ++i) sum += cluster_.process(i).running() ? cluster_.client(i).Figure(metric) : 0;
    return sum;
  }
  static bool Shows(const LiveMap& map, const Values& values) {
    return HengedCluster::AwaitTrue([&] { return map.All() == values; });
  }

  HengedCluster cluster_{kNodes};
  std::vector<Client> clients_;
  const CallOptions in_{.bucket = kBucket};
};

TEST_F(HengedLinearizable, EachKindOfWriteHasAGreaterVersion) {
  const WriteResult first = client().PutIf("k", "a", WriteCondition::Absent(), in_);
  ASSERT_TRUE(first.ok()) << first.status;
  const WriteResult hindered = client().PutIf("k", "b", WriteCondition::Absent(), in_);
  EXPECT_EQ(hindered.status.code(), StatusCode::kAborted);
  EXPECT_EQ(hindered.outcome, Outcome::kNotApplied);
  EXPECT_EQ(hindered.present, "a");
  uint64_t version = first.version;
  const auto grows = [&version](const WriteResult& result) {
    return result.ok() && std::exchange(version, result.version) < result.version;
  };
  EXPECT_TRUE(grows(client().PutIf("k", "b", WriteCondition::Version(hindered.version), in_)));
  EXPECT_TRUE(grows(client().PutIf("k", "", WriteCondition::Value("b"), in_)));
  EXPECT_TRUE(grows(client().DeleteIf("k", WriteCondition::Value(""), in_)));
  EXPECT_TRUE(grows(client().Put("k", "40", {}, in_)));
  EXPECT_TRUE(grows(client().Increment("k", 2, in_)));
  const absl::StatusOr<ReadResult> read = client().Get("k", in_);
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_THAT(read->values, ElementsAre("42"));
  EXPECT_EQ(read->version, version);
  EXPECT_TRUE(grows(client().Delete("k", {}, in_)));
}

TEST_F(HengedLinearizable, ConcurrentUpdatesEachCountOnce) {
  constexpr int kThreads = 4;
  constexpr int kEach = 20;
  const auto append = [](const ReadResult& read) { return Change::Write((read.found() ? read.values[0] : "") + "x"); };
  {
    std::vector<std::jthread> threads;
    threads.reserve(kThreads);
    for (int t = 0; t < kThreads; ++t) {
      threads.emplace_back([&] {
        for (int i = 0; i < kEach; ++i) EXPECT_EQ(client().Update("k", append, nullptr, in_).status, absl::OkStatus());
      });
    }
  }
  EXPECT_THAT(client().Get("k", in_)->values, ElementsAre(std::string(size_t{kThreads} * kEach, 'x')));
}

TEST_F(HengedLinearizable, RequestsThatDoNotFitTheBucketAreRefusedWithTheReason) {
  const std::pair<absl::Status, const char*> refusals[] = {
      {client().Put("k", "v", {}, {.bucket = kBucket, .blind = true}).status, "blind"},
      {client().Get("k", {.bucket = kBucket, .quorum = Quorum::One()}).status(), "majority"},
      {client().Increment("k").status, "--kind linearizable"},
      {Lock::Acquire(client(), "k", {}).status(), "--kind linearizable"},
      {Lock::Acquire(client(), "k", {.bucket = kBucket, .ttl = Millis(0)}).status(), "TTL"}};
  for (const auto& [status, reason] : refusals) {
    EXPECT_EQ(status.code(), StatusCode::kInvalidArgument) << status;
    EXPECT_THAT(std::string(status.message()), HasSubstr(reason));
  }
  EXPECT_FALSE(client().Get("k", in_)->found());
}

TEST_F(HengedLinearizable, ALockRenewsItselfAndGoesToItsWaitersInTheirOrder) {
  constexpr Millis kTtl{1500};
  absl::StatusOr<Lock> first = Lock::Acquire(client(), "l", {.bucket = kBucket, .ttl = kTtl});
  ASSERT_TRUE(first.ok()) << first.status();
  EXPECT_EQ(Lock::Acquire(client(), "l", {.bucket = kBucket, .wait = Millis(0)}).status().code(), StatusCode::kAborted);
  std::vector<std::future<uint64_t>> tokens;
  for (uint32_t waiter = 1; waiter <= 3; ++waiter) {
    tokens.push_back(std::async(std::launch::async, [this] {
      const absl::StatusOr<Lock> lock = Lock::Acquire(client(), "l", {.bucket = kBucket, .wait = 2 * kPatience});
      return lock.ok() ? lock->token() : 0;
    }));
    ASSERT_TRUE(HengedCluster::AwaitTrue([&] {
      const absl::StatusOr<Explanation> key = ExplainKey(cluster_.client_address(0), kBucket, "l", kPatience);
      return key.ok() && key->replicas[0].found && key->replicas[0].siblings[0].waiters == waiter;
    }));
  }
  EXPECT_EQ(first->AwaitEnd(2 * kTtl), absl::OkStatus());
  EXPECT_EQ(first->Release(), absl::OkStatus());
  uint64_t before = first->token();
  for (std::future<uint64_t>& token : tokens) {
    const uint64_t next = token.get();
    EXPECT_GT(next, before);
    before = next;
  }
}

TEST_F(HengedLinearizable, AHolderWithoutAMajorityIsToldOfItsLoss) {
  std::promise<absl::Status> told;
  absl::StatusOr<Lock> lock = Lock::Acquire(
      client(), "l",
      {.bucket = kBucket, .ttl = Millis(1000), .on_lost = [&told](const absl::Status& why) { told.set_value(why); }});
  ASSERT_TRUE(lock.ok()) << lock.status();
  for (const int node : {0, 1}) cluster_.process(node).Signal(SIGSTOP);
  EXPECT_THAT(std::string(told.get_future().get().message()), HasSubstr("the lock is lost"));
  for (const int node : {0, 1}) cluster_.process(node).Signal(SIGCONT);
  const absl::StatusOr<Lock> next = Lock::Acquire(client(), "l", {.bucket = kBucket, .wait = kPatience});
  ASSERT_TRUE(next.ok()) << next.status();
  EXPECT_EQ(lock->Release().code(), StatusCode::kFailedPrecondition);
  EXPECT_EQ(client().Get("l", in_)->version, next->token());
}

TEST_F(HengedLinearizable, AnObserverSeesEachLeaderThatStays) {
  Election election(client(), "leader", {.bucket = kBucket, .wait = kPatience});
  std::atomic<uint64_t> observed = UINT64_MAX;
  const Watch watch =
      election.Observe([&](const std::optional<Leader>& now) { observed = now.value_or(Leader()).token; });
  for (const char* name : {"a", "b"}) {
    ASSERT_TRUE(HengedCluster::AwaitTrue([&] { return observed == 0; }));
    absl::StatusOr<Lock> leadership = election.Campaign(name);
    ASSERT_TRUE(leadership.ok()) << leadership.status();
    EXPECT_EQ(*election.CurrentLeader(), Leader({name, leadership->token()}));
    ASSERT_TRUE(HengedCluster::AwaitTrue([&] { return observed == leadership->token(); }));
    EXPECT_EQ(Election::Resign(*leadership), absl::OkStatus());
  }
}

TEST_F(HengedLinearizable, ADropEndsLocksWaitersAndWatchers) {
  const absl::StatusOr<Lock> lock = Lock::Acquire(client(), "l", {.bucket = kBucket, .ttl = Millis(3000)});
  const absl::StatusOr<LiveMap> map = LiveMap::Open(client(), {.bucket = kBucket, .prefix = true});
  ASSERT_TRUE(lock.ok() && map.ok());
  auto waiter = std::async(std::launch::async, [this] {
    return Lock::Acquire(client(), "l", {.bucket = kBucket, .wait = kPatience}).status();
  });
  ASSERT_TRUE(HengedCluster::AwaitTrue([this] { return Sum("henge_lock_waiters") > 0; }));
  ASSERT_TRUE(DropBucket(cluster_.client_address(0), kBucket, kPatience).ok());
  EXPECT_EQ(waiter.get().code(), StatusCode::kNotFound);
  EXPECT_THAT(std::string(lock->AwaitEnd(kPatience).message()), HasSubstr("the lock is lost"));
  EXPECT_TRUE(HengedCluster::AwaitTrue([&] { return absl::IsNotFound(map->status()); })) << map->status();
  EXPECT_TRUE(HengedCluster::AwaitTrue([this] { return Sum("henge_watchers") + Sum("henge_lock_waiters") == 0; }));
}

TEST_F(HengedLinearizable, AMapFollowsPutsDeletesAndExpiriesThroughTheDeathOfItsNode) {
  for (const char* bucket : {kBucket, "default"}) {
    const CallOptions in{.bucket = bucket};
    for (const char* key : {"flag/a", "flag/b", "other"}) ASSERT_TRUE(client().Put(key, "1", {}, in).ok());
    const absl::StatusOr<LiveMap> map = LiveMap::Open(client(), {.bucket = bucket, .key = "flag/", .prefix = true});
    ASSERT_TRUE(map.ok()) << map.status();
    EXPECT_EQ(map->All(), Values({{"flag/a", "1"}, {"flag/b", "1"}}));
    ASSERT_TRUE(client().Put("flag/a", "2", {}, in).ok());
    EXPECT_TRUE(Shows(*map, {{"flag/a", "2"}, {"flag/b", "1"}}));
    ASSERT_TRUE(client().Touch("flag/a", {.bucket = bucket, .ttl = Millis(200)}).ok());
    EXPECT_TRUE(Shows(*map, {{"flag/b", "1"}}));
    int serving = 0;
    while (serving + 1 < kNodes && cluster_.client(serving).Figure("henge_watchers") == 0) ++serving;
    cluster_.process(serving).Kill();
    ASSERT_TRUE(client().Delete("flag/b", {}, in).ok());
    ASSERT_TRUE(client().Put("flag/c", "3", {}, in).ok());
    EXPECT_TRUE(Shows(*map, {{"flag/c", "3"}})) << map->status();
    ASSERT_TRUE(cluster_.Start(serving) && cluster_.AwaitPeers(serving, kNodes - 1) && cluster_.AwaitWhole(serving));
  }
}

TEST_F(HengedLinearizable, AWatcherThatDoesNotReadCostsNoMemoryAndStillEndsWithTheLastValue) {
  constexpr size_t kValueBytes = size_t{200} << 10;
  constexpr int kChanges = 200;
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + 4 * kPatience);
  v1::WatchRequest request;
  request.set_bucket(kBucket);
  request.set_key("k");
  const auto stream = cluster_.client(0).kv().Watch(&context, request);
  v1::WatchReply reply;
  ASSERT_TRUE(stream->Read(&reply) && reply.ends_snapshot());
  WriteResult last;
  for (int i = 0; i < kChanges; ++i) last = client().Put("k", std::string(kValueBytes, 'v'), {}, in_);
  ASSERT_TRUE(last.ok()) << last.status;
  EXPECT_LT(Sum("henge_watch_memory_bytes"), 2 * kValueBytes);
  int told = 0;
  for (uint64_t version = 0; version != last.version; told += reply.changes_size()) {
    ASSERT_TRUE(stream->Read(&reply));
    for (const v1::WatchChange& change : reply.changes()) version = change.version();
  }
  EXPECT_LT(told, kChanges / 2) << "the node has queued changes";
  context.TryCancel();
}

}  // namespace henged_linearizable_test
}  // namespace henge::chaos
