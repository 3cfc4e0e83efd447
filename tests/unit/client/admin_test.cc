#include "henge/admin.h"

#include <gmock/gmock.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <thread>

#include "absl/synchronization/notification.h"
#include "tests/unit/client/fake_node.h"

namespace henge {
namespace admin_test {

using std::chrono::milliseconds;
using testing::ElementsAre;
using testing::HasSubstr;

constexpr milliseconds kTimeout(5000);

TEST(AdminTest, TheClusterStateComesFromTheFirstEndpointThatAnswers) {
  std::string gone;
  {
    FakeNode node;
    gone = node.address();
  }
  FakeCluster cluster(2);
  auto state = FetchClusterState(absl::StrCat(gone, ",", cluster.endpoints()), kTimeout);
  ASSERT_TRUE(state.ok()) << state.status();
  EXPECT_EQ(state->state, cluster.state().Encode());
  EXPECT_EQ(state->version, cluster.state().version.value());
}

TEST(AdminTest, ANodeThatKnowsNoSitesIsNotTakenToHaveSharedABucket) {
  FakeCluster cluster(1, 1);
  cluster.node(0).OnChangeBucket([](const v1::ChangeBucketRequest&) { return v1::ChangeBucketReply(); });
  const auto created = CreateBucket(cluster.endpoints(), {.name = "carts", .shared = true}, kTimeout);
  EXPECT_THAT(created.status().ToString(), HasSubstr("the bucket \"carts\" is local"));
}

// Takes connections and never says a word, like a node whose process is stopped.
class SilentPort {
 public:
  SilentPort() : socket_(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in at{};
    at.sin_family = AF_INET;
    at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof(at);
    EXPECT_EQ(bind(socket_, reinterpret_cast<sockaddr*>(&at), size), 0);
    EXPECT_EQ(listen(socket_, SOMAXCONN), 0);
    EXPECT_EQ(getsockname(socket_, reinterpret_cast<sockaddr*>(&at), &size), 0);
    address_ = absl::StrCat("127.0.0.1:", ntohs(at.sin_port));
  }
  ~SilentPort() { close(socket_); }

  const std::string& address() const { return address_; }

 private:
  const int socket_;
  std::string address_;
};

TEST(AdminTest, ANodeThatKeepsSilentCostsNeitherAQuestionNorAChange) {
  const SilentPort silent;
  FakeCluster cluster(1, 1);
  cluster.node(0).OnChangeBucket([](const v1::ChangeBucketRequest&) { return v1::ChangeBucketReply(); });
  const std::string endpoints = absl::StrCat(silent.address(), ",", cluster.endpoints());
  const milliseconds timeout(20000);
  const auto begun = std::chrono::steady_clock::now();
  EXPECT_TRUE(FetchClusterState(endpoints, timeout).ok());
  const auto made = CreateBucket(endpoints, {.name = "cache"}, timeout);
  EXPECT_TRUE(made.ok()) << made.status();
  EXPECT_LT(std::chrono::steady_clock::now() - begun, timeout / 2);
  const absl::Status alone = FetchClusterState(silent.address(), milliseconds(100)).status();
  EXPECT_THAT(std::string(alone.message()), HasSubstr(silent.address() + ": no answer in time"));
}

TEST(AdminTest, NothingIsChangedIfTheEndpointsBelongToTwoClusters) {
  FakeCluster ours(1, 1);
  FakeNode foreign;
  foreign.SetState(*MakeInitialState("another token", 1, {{.name = "x", .client_address = foreign.address()}}));
  std::atomic<int> changes = 0;
  const auto change = [&changes](const v1::ChangeBucketRequest&) {
    ++changes;
    return v1::ChangeBucketReply();
  };
  ours.node(0).OnChangeBucket(change);
  foreign.OnChangeBucket(change);
  const auto made = CreateBucket(absl::StrCat(ours.endpoints(), ",", foreign.address()), {.name = "cache"}, kTimeout);
  EXPECT_TRUE(absl::IsFailedPrecondition(made.status())) << made.status();
  EXPECT_THAT(std::string(made.status().message()), HasSubstr(foreign.address()));
  EXPECT_EQ(changes, 0);
}

TEST(AdminTest, AChangeThatANodeTookAndDidNotAnswerIsNotMadeAtAnother) {
  FakeCluster cluster(2);
  absl::Notification taken, over;
  cluster.node(0).OnChangeBucket([&](const v1::ChangeBucketRequest&) {
    taken.Notify();
    over.WaitForNotification();
    return v1::ChangeBucketReply();
  });
  std::atomic<int> made_elsewhere = 0;
  cluster.node(1).OnChangeBucket([&](const v1::ChangeBucketRequest&) {
    ++made_elsewhere;
    return v1::ChangeBucketReply();
  });
  std::thread stop([&] {
    taken.WaitForNotification();
    cluster.node(0).Stop();
  });
  const auto made = CreateBucket(cluster.endpoints(), {.name = "cache"}, kTimeout);
  over.Notify();
  stop.join();
  EXPECT_EQ(made.status().code(), absl::StatusCode::kUnavailable) << made.status();
  EXPECT_EQ(made_elsewhere, 0) << "the first node may have created the bucket";
  cluster.node(0).OnChangeBucket(nullptr);
  EXPECT_TRUE(CreateBucket(cluster.endpoints(), {.name = "cache"}, kTimeout).ok()) << "the first node is stopped now";
  EXPECT_EQ(made_elsewhere, 1);
}

TEST(AdminTest, EveryFieldOfANodesStatusComesThrough) {
  FakeNode node;
  node.SetStatus([] {
    v1::NodeStatusReply reply;
    reply.set_member(2);
    reply.set_name("n2");
    reply.set_state("serving");
    reply.set_disk("plenty");
    reply.set_owned_partitions(16384);
    reply.set_resident_bytes(1 << 20);
    reply.set_cpu_seconds(1.5);
    reply.set_serves_nobody("alone");
    reply.add_second_processes("n3");
    reply.set_recovering_partitions(5);
    reply.set_clock_ahead_ms(-70'000);
    auto* keys = reply.add_keys();
    keys->set_bucket(1), keys->set_live(8), keys->set_records(9), keys->set_estimated(true);
    auto* entropy = reply.add_entropy();
    entropy->set_member(1), entropy->set_hash(77), entropy->set_settled_ms(50), entropy->set_unreachable(true);
    auto* peer = reply.add_peers();
    peer->set_member(1);
    peer->set_connected(true);
    peer->set_latency_p95_us(800);
    peer->set_liveness("suspect");
    peer->set_incarnation(4);
    for (const char* reason : {"full", "fence"}) {
      v1::Figure* figure = reply.add_figures();
      figure->set_name("henge_hints_refused_total");
      figure->set_kind(v1::FIGURE_KIND_COUNTER);
      figure->set_value(reason == std::string("full") ? 17 : 2);
      figure->set_lately(1);
      (*figure->mutable_labels())["reason"] = reason;
    }
    return reply;
  }());
  auto status = FetchNodeStatus(node.address(), kTimeout);
  ASSERT_TRUE(status.ok()) << status.status();
  EXPECT_EQ(status->member, 2u);
  EXPECT_EQ(status->name, "n2");
  EXPECT_EQ(status->state, "serving");
  EXPECT_EQ(status->disk, "plenty");
  EXPECT_EQ(status->owned_partitions, 16384u);
  EXPECT_EQ(status->resident_bytes, 1u << 20);
  EXPECT_EQ(status->cpu_seconds, 1.5);
  ASSERT_EQ(status->peers.size(), 1u);
  EXPECT_TRUE(status->peers[0].connected);
  EXPECT_EQ(status->peers[0].latency_p95_us, 800u);
  EXPECT_EQ(status->peers[0].liveness, "suspect");
  EXPECT_EQ(status->peers[0].incarnation, 4u);
  ASSERT_EQ(status->figures.size(), 2u);
  EXPECT_EQ(status->figures[0].kind, FigureView::Kind::kCounter);
  EXPECT_EQ(status->serves_nobody, "alone");
  EXPECT_EQ(status->second_processes, std::vector<std::string>{"n3"});
  EXPECT_EQ(status->recovering_partitions, 5u);
  EXPECT_EQ(status->clock_ahead_ms, -70'000);
  ASSERT_EQ(status->keys.size(), 1u);
  EXPECT_EQ(status->keys[0].live, 8u);
  EXPECT_EQ(status->keys[0].records, 9u);
  EXPECT_TRUE(status->keys[0].estimated);
  ASSERT_EQ(status->entropy.size(), 1u);
  EXPECT_EQ(status->entropy[0].hash, 77u);
  EXPECT_EQ(status->entropy[0].settled_ms, 50u);
  EXPECT_TRUE(status->entropy[0].unreachable);
  EXPECT_EQ(status->lately("henge_hints_refused_total"), 2u);
  EXPECT_EQ(status->figure("henge_hints_refused_total"), 19u);
  EXPECT_EQ(status->figure("henge_hints_refused_total", "full"), 17u);
  EXPECT_EQ(status->figure("henge_hints_refused_total", "other"), 0u);
  EXPECT_EQ(status->figure("henge_of_a_later_version_total"), 0u);
}

TEST(AdminTest, AMemberOfTheFormerReleaseHasTheFiguresOfThisOne) {
  FakeNode node;
  node.SetStatus([] {
    v1::NodeStatusReply reply;
    uint64_t value = 0;
    for (const char* name : {"henge_entropy_refused_total", "henge_entropy_repaired_total", "henge_open_files",
                             "henge_open_files_max", "henge_store_commits_total", "henge_storage_commits_total"}) {
      v1::Figure* figure = reply.add_figures();
      figure->set_name(name);
      figure->set_value(++value);
    }
    return reply;
  }());
  auto status = FetchNodeStatus(node.address(), kTimeout);
  ASSERT_TRUE(status.ok()) << status.status();
  EXPECT_EQ(status->figure("henge_aae_refused_total"), 1u);
  EXPECT_EQ(status->figure("henge_aae_keys_repaired_total"), 2u);
  EXPECT_EQ(status->figure("process_open_fds"), 3u);
  EXPECT_EQ(status->figure("process_max_fds"), 4u);
  EXPECT_EQ(status->figure("henge_store_commits_total"), 11u) << "programs of release 0.1 ask by its names";
  EXPECT_EQ(status->figure("henge_storage_commits_total"), 5u + 6u);
}

TEST(AdminTest, AnExplanationCarriesEachReplica) {
  FakeNode node;
  node.SetExplanation([] {
    v1::ExplainReply reply;
    reply.set_partition(99);
    reply.add_owners(1);
    reply.add_owners(2);
    auto* good = reply.add_replicas();
    good->set_member(1);
    good->set_found(true);
    good->add_siblings()->set_value_bytes(7);
    good->add_context()->set_counter(3);
    auto* bad = reply.add_replicas();
    bad->set_member(2);
    bad->set_code(14);
    bad->set_message("no answer");
    return reply;
  }());
  auto explanation = ExplainKey(node.address(), "default", "k", kTimeout);
  ASSERT_TRUE(explanation.ok()) << explanation.status();
  EXPECT_EQ(explanation->partition, 99u);
  EXPECT_THAT(explanation->owners, ElementsAre(1, 2));
  ASSERT_EQ(explanation->replicas.size(), 2u);
  EXPECT_TRUE(explanation->replicas[0].status.ok());
  EXPECT_EQ(explanation->replicas[0].siblings.at(0).value_bytes, 7u);
  EXPECT_EQ(explanation->replicas[0].context.at(0).counter, 3u);
  EXPECT_EQ(explanation->replicas[1].status.code(), absl::StatusCode::kUnavailable);
}

TEST(AdminTest, AnUnreachableNodeIsNamedWithTheReason) {
  std::string gone;
  {
    FakeNode node;
    gone = node.address();
  }
  absl::Status status = FetchNodeStatus(gone, kTimeout).status();
  EXPECT_EQ(status.code(), absl::StatusCode::kUnavailable);
  EXPECT_THAT(std::string(status.message()), HasSubstr(gone));
  EXPECT_THAT(std::string(status.message()), HasSubstr("Connection refused"));
}

}  // namespace admin_test
}  // namespace henge
