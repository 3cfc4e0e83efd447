// Three whole shards on one loop, with stores in memory: the coordinator and the replica work together.
#include "node/shards/shard.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/replica/shard_cluster.h"

namespace henge::node_test {
namespace shard_test {

using coordinator_test::Delete;
using coordinator_test::Get;
using coordinator_test::Put;
using coordinator_test::With;
using std::chrono::milliseconds;
using testing::ElementsAre;
using testing::UnorderedElementsAre;
using testing::UnorderedElementsAreArray;

class Cluster : public ShardCluster {
 public:
  explicit Cluster(int members = 3) : ShardCluster({.members = members}) {}

  Object Durable(uint32_t id, const std::string& key = "k") {
    auto record = node(id).engine.records.find(Key(key));
    return record == node(id).engine.records.end() ? Object() : *Object::Decode(record->second.object);
  }
  void CutRequests(uint32_t from, uint32_t to) { cut_requests.emplace(from, to); }
  void CutReplies(uint32_t from, uint32_t to) { cut_replies.emplace(from, to); }
  void Heal() {
    cut_requests.clear();
    cut_replies.clear();
  }
};

TEST(Shard, WhatOneNodeWroteEveryNodeReads) {
  Cluster cluster;
  ClientReply put = cluster.Do(1, Put("v"));
  ASSERT_TRUE(put.status.ok()) << put.status;
  for (uint32_t id = 1; id <= 3; ++id) {
    ClientReply get = cluster.Do(id, Get());
    EXPECT_THAT(get.values, ElementsAre("v")) << "at n" << id;
    EXPECT_EQ(cluster.Durable(id), cluster.Durable(1));
  }
}

TEST(Shard, ANodeThatDoesNotOwnTheKeyForwards) {
  Cluster cluster(5);
  for (uint32_t id = 1; id <= 5; ++id) {
    const ClientReply put = cluster.Do(id, Put(absl::StrCat("v", id), absl::StrCat("key", id)));
    ASSERT_TRUE(put.status.ok()) << put.status;
    const PartitionId partition = PartitionOf(absl::StrCat("key", id));
    EXPECT_TRUE(cluster.ring->IsOwner(partition, put.facts.coordinator));
    for (uint32_t reader = 1; reader <= 5; ++reader) {
      EXPECT_THAT(cluster.Do(reader, Get(absl::StrCat("key", id))).values, ElementsAre(absl::StrCat("v", id)));
    }
  }
}

TEST(Shard, ConcurrentBlindPutsAreBothKeptAndAContextResolvesThem) {
  Cluster cluster;
  auto a = cluster.Begin(1, Put("a"));
  auto b = cluster.Begin(2, Put("b"));
  cluster.loop.Pass(std::chrono::seconds(1));
  ClientReply both = cluster.Do(3, Get());
  EXPECT_THAT(both.values, UnorderedElementsAre("a", "b"));
  ClientRequest resolve = Put("c");
  resolve.context = both.context;
  ASSERT_TRUE(cluster.Do(2, resolve).status.ok());
  EXPECT_THAT(cluster.Do(1, Get()).values, ElementsAre("c"));
}

TEST(Shard, ADeadNodeCostsNoWrite) {
  Cluster cluster;
  cluster.node(3).shard.reset();
  for (int i = 0; i < 20; ++i) {
    const ClientReply put = cluster.Do(1, Put("v", absl::StrCat("key", i)));
    ASSERT_TRUE(put.status.ok()) << put.status;
    EXPECT_THAT(cluster.Do(2, Get(absl::StrCat("key", i))).values, ElementsAre("v"));
  }
  EXPECT_TRUE(absl::IsUnavailable(cluster.Do(1, With(Put("v"), 3)).status));
}

TEST(Shard, ANodeThatMissedAWriteIsRepairedByTheReadThatNotices) {
  Cluster cluster;
  cluster.CutRequests(1, 3);
  ASSERT_TRUE(cluster.Do(1, Put("v")).status.ok());
  EXPECT_TRUE(cluster.Durable(3).empty());
  cluster.Heal();
  ClientReply get = cluster.Do(3, Get());
  EXPECT_THAT(get.values, ElementsAre("v"));
  EXPECT_EQ(cluster.Durable(3), cluster.Durable(1));
}

TEST(Shard, H26StrictReadsNeverGoBack) {
  Cluster cluster;
  // The write reaches only n1, and its client gets an unknown outcome.
  cluster.CutRequests(1, 2);
  cluster.CutRequests(1, 3);
  EXPECT_EQ(cluster.Do(1, Put("v")).outcome, MutationOutcome::kUnknown);
  cluster.Heal();
  ASSERT_THAT(cluster.Do(1, With(Get(), 2, QuorumMode::kStrict)).values, ElementsAre("v"));
  // A value that a strict read has shown stays readable after the loss of the first node that had it.
  cluster.node(1).shard.reset();
  EXPECT_THAT(cluster.Do(2, With(Get(), 2, QuorumMode::kStrict)).values, ElementsAre("v"));
}

TEST(Shard, P8ARetryThroughAnotherNodeMakesNoFalseSibling) {
  Cluster cluster;
  ClientRequest put = Put("v");
  put.op_id = {1, 2};
  put.budget = milliseconds(100);
  cluster.CutReplies(1, 2);
  cluster.CutReplies(1, 3);
  const ClientReply lost = cluster.Do(1, put);
  EXPECT_EQ(lost.outcome, MutationOutcome::kUnknown);
  cluster.Heal();
  put.retry = true;
  const ClientReply retried = cluster.Do(2, put);
  ASSERT_TRUE(retried.status.ok()) << retried.status;
  EXPECT_GE(retried.facts.durable, 2u);
  for (uint32_t id = 1; id <= 3; ++id) EXPECT_EQ(cluster.Durable(id).siblings().size(), 1u);
}

TEST(Shard, P8ARetryThatRacesItsFirstTryShowsOnce) {
  Cluster cluster;
  ClientRequest put = Put("v");
  put.op_id = {1, 2};
  auto first = cluster.Begin(1, put);
  put.retry = true;
  // n2 does not know the first attempt, so it mints.
  cluster.node(2).engine.records.clear();
  cluster.node(3).engine.records.clear();
  cluster.CutRequests(2, 1);
  auto second = cluster.Begin(2, put);
  cluster.loop.Pass(std::chrono::seconds(1));
  cluster.Heal();
  ClientReply get = cluster.Do(3, With(Get(), 3));
  EXPECT_THAT(get.values, ElementsAre("v"));
  ClientRequest next = Put("next");
  next.context = get.context;
  cluster.Do(1, next);
  EXPECT_THAT(cluster.Do(2, With(Get(), 3)).values, ElementsAre("next")) << "the context covered both versions";
}

TEST(Shard, P38ADeleteWithoutAContextLeavesNothingToRead) {
  Cluster cluster;
  cluster.Do(1, Put("a"));
  cluster.Do(2, Put("b"));
  ASSERT_TRUE(cluster.Do(3, Delete()).status.ok());
  for (uint32_t id = 1; id <= 3; ++id) EXPECT_TRUE(absl::IsNotFound(cluster.Do(id, Get()).status));
}

class ForgetfulStore : public testing::TestWithParam<ConflictPolicy> {};

TEST_P(ForgetfulStore, P7IsFoundOutByItsPeersAndTheWriteSurvives) {
  const bool keeps_last = GetParam() == ConflictPolicy::kLastWriterWins;
  Cluster cluster;
  ClusterState state = cluster.ring->state();
  state.buckets[0].conflict = GetParam();
  cluster.ring = std::make_shared<const Ring>(std::move(state));
  for (uint32_t id = 1; id <= 3; ++id) {
    cluster.node(id).random = CountingRandom(id);
    cluster.Start(id);
  }
  // Each put has its own op_id, as clients give them.
  auto put = [](std::string value, uint64_t op) {
    ClientRequest request = Put(std::move(value));
    request.op_id = {1, op};
    return request;
  };
  ASSERT_TRUE(cluster.Do(1, put("a", 1)).status.ok());
  ASSERT_TRUE(cluster.Do(1, put("b", 2)).status.ok());
  // n1 returns to a snapshot of the whole machine: its disk and its random numbers, and so its lifetime, are the old
  // ones.
  cluster.node(1).random = CountingRandom(1);
  cluster.node(1).engine.records.clear();
  cluster.Start(1);
  const ClientReply reply = cluster.Do(1, put("c", 3));
  ASSERT_TRUE(reply.status.ok()) << reply.status;
  EXPECT_EQ(cluster.node(1).shard->coordinator().figures().amnesia_events, 1u);
  EXPECT_EQ(cluster.node(1).shard->replica().figures().lifetimes_closed, 1u);
  EXPECT_EQ(cluster.node(1).shard->replica().figures().mints, keeps_last ? 1u : 2u) << "since the restart";
  const std::vector<std::string> left =
      keeps_last ? std::vector<std::string>{"c"} : std::vector<std::string>{"a", "b", "c"};
  for (uint32_t id = 2; id <= 3; ++id) {
    EXPECT_THAT(cluster.Do(id, Get()).values, UnorderedElementsAreArray(left)) << "at n" << id;
  }
}

INSTANTIATE_TEST_SUITE_P(Buckets, ForgetfulStore,
                         testing::Values(ConflictPolicy::kSiblings, ConflictPolicy::kLastWriterWins));

TEST(Shard, AForwardedRequestInheritsTheCallersDeadline) {
  Cluster cluster;
  std::optional<absl::Status> status;
  cluster.node(1).shard->Handle(MemberId(2), ForwardRequest{Get()}, cluster.clock.now,
                                [&status](absl::StatusOr<PeerReply> reply) { status = reply.status(); });
  ASSERT_TRUE(status.has_value());
  EXPECT_TRUE(absl::IsDeadlineExceeded(*status));

  cluster.CutRequests(1, 2);
  cluster.CutRequests(1, 3);
  std::optional<ClientReply> answer;
  cluster.node(1).shard->Handle(
      MemberId(2), ForwardRequest{Get()}, cluster.clock.now + milliseconds(70),
      [&answer](absl::StatusOr<PeerReply> reply) { answer = std::get<ForwardReply>(*reply).reply; });
  cluster.loop.Pass(milliseconds(71));
  ASSERT_TRUE(answer.has_value());
  EXPECT_TRUE(absl::IsDeadlineExceeded(answer->status));
}

// An owner needs its records soon. The copies for a new owner wait apart, but no page comes after its deadline.
TEST(Shard, CopiesForAMoveDontHoldUpTheRepairOfOwners) {
  ShardCluster cluster({.members = 5, .background = {.bytes_per_second_max = 1000}});
  ASSERT_TRUE(cluster.Do(1, Put(std::string(100'000, 'v'))).status.ok());
  cluster.loop.Pass(milliseconds(100));
  const PartitionId partition = PartitionOf("k");
  std::vector<MemberId> owners, others;
  for (uint32_t id = 1; id <= 5; ++id) {
    (cluster.ring->IsOwner(partition, MemberId(id)) ? owners : others).emplace_back(id);
  }
  const auto ask = [&](MemberId from) {
    auto came = std::make_shared<bool>(false);
    const ScanRequest page{
        .partition = partition, .epoch = cluster.ring->Epoch(partition), .bytes_max = 1, .for_exchange = true};
    cluster.node(owners[0].value())
        .shard->Handle(from, page, cluster.clock.now + std::chrono::seconds(10),
                       [came](absl::StatusOr<PeerReply> reply) { *came = reply.ok(); });
    return came;
  };
  const auto first_copy = ask(others[0]), copy = ask(others[0]), repair = ask(owners[1]);
  cluster.loop.Pass(milliseconds(10));
  EXPECT_TRUE(*first_copy);
  EXPECT_TRUE(*repair);
  EXPECT_FALSE(*copy) << "the copy before it costs 100 s";
  cluster.loop.Pass(std::chrono::seconds(5));
  EXPECT_TRUE(*copy);
}

}  // namespace shard_test
}  // namespace henge::node_test
