// Eight threads change one key through the SDK while real nodes stop, die and are cut off: each acknowledged change
// counts once.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <chrono>
#include <memory>
#include <mutex>
#include <numeric>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "henge/admin.h"
#include "henge/client.h"
#include "tests/integration/harness/henged_cluster.h"
#include "tests/integration/harness/update_load.h"

namespace henge::chaos {
namespace henged_update_fault_test {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::IsSupersetOf;

constexpr char kKey[] = "n";
constexpr int kOwners = 3;
constexpr int kFaults = kOwners + 2;
constexpr int kChangesPerStep = UpdateLoad::kChangesOfEach / (2 * kFaults);
constexpr milliseconds kFaultTime{1200};  // longer than clients wait for a node

class HengedUpdateFault : public ::testing::Test {
 protected:
  void Start(int nodes) {
    cluster_ = std::make_unique<HengedCluster>(nodes);
    cluster_->UseMesh();
    ASSERT_TRUE(cluster_->StartAll());
    for (int i = 0; i < nodes; ++i) ASSERT_TRUE(cluster_->AwaitState(i, 2));
    auto client = Client::Connect(cluster_->client_address(0));
    ASSERT_TRUE(client.ok()) << client.status();
    const std::vector<NodeAddress> owners = client->Owners(kKey);
    ASSERT_EQ(owners.size(), size_t{kOwners});
    first_member_ = owners[0].member;
    for (const NodeAddress& owner : owners) owners_.push_back(std::stoi(owner.name.substr(1)) - 1);
  }

  std::string Endpoints(const std::vector<int>& nodes) const {
    std::string list;
    for (const int node : nodes) absl::StrAppend(&list, list.empty() ? "" : ",", cluster_->client_address(node));
    return list;
  }

  // Clients avoid a node for a while after its fault. The next fault is to strike the node that they use.
  void AwaitFirstOwner(Client& client, const CallOptions& options) {
    EXPECT_TRUE(HengedCluster::AwaitTrue([&] {
      const auto read = client.Get(kKey, options);
      return read.ok() && read->facts.coordinator == first_member_;
    }));
  }

  // Stops one owner after the other. Then the first one is killed and started again, and `side` is cut off from
  // `other`. Each fault begins and ends while changes are under way.
  void Strike(UpdateLoad& load, Client& client, const CallOptions& options, const std::vector<int>& side,
              const std::vector<int>& other) {
    for (const int node : owners_) {
      HengedProcess& process = cluster_->process(node);
      load.During(kChangesPerStep, [&] { process.Signal(SIGSTOP); });
      std::this_thread::sleep_for(kFaultTime);
      load.During(kChangesPerStep, [&] { process.Signal(SIGCONT); });
      AwaitFirstOwner(client, options);
    }
    const int first = owners_.front();
    load.During(kChangesPerStep, [&] { cluster_->process(first).Kill(); });
    load.During(kChangesPerStep, [&] { EXPECT_TRUE(cluster_->Start(first)); });
    AwaitFirstOwner(client, options);
    load.During(kChangesPerStep, [&] { cluster_->mesh().Part(side, other); });
    std::this_thread::sleep_for(kFaultTime);
    load.During(kChangesPerStep, [&] { cluster_->mesh().Heal(); });
  }

  std::unique_ptr<HengedCluster> cluster_;
  std::vector<int> owners_;  // of the key, in preference order
  uint32_t first_member_ = 0;
};

TEST_F(HengedUpdateFault, AStrictBucketCountsEachAcknowledgedChangeOnce) {
  ASSERT_NO_FATAL_FAILURE(Start(3));
  const auto made = CreateBucket(cluster_->client_address(0), {.name = "strict", .mode = "strict"}, seconds(10));
  ASSERT_TRUE(made.ok()) << made.status();
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(cluster_->AwaitState(i, *made));
  const CallOptions options{.bucket = "strict", .timeout = seconds(10)};
  std::vector<Client> clients = ClientsOf(Endpoints(owners_));
  UpdateLoad load(clients, [&](Client& client, int, int) { return client.Update(kKey, CountUp, nullptr, options); });
  Strike(load, clients[0], options, {owners_[0]}, {owners_[1], owners_[2]});
  load.Finish();
  const int count = CountIn(clients[0], kKey, options);
  EXPECT_GE(count, load.applied());
  EXPECT_LE(count, load.applied() + load.unknown());
  EXPECT_LE(load.unknown(), 2 * kFaults) << "only the last writes of a node can be in doubt:\n"
                                         << absl::StrJoin(load.doubts(), "\n");
}

// A cut leaves two nodes on each side, and both sides take writes. The fourth node keeps hints for the owners.
TEST_F(HengedUpdateFault, ASloppyBucketKeepsEachAcknowledgedChangeWithAResolver) {
  ASSERT_NO_FATAL_FAILURE(Start(4));
  const int fallback = 0 + 1 + 2 + 3 - std::accumulate(owners_.begin(), owners_.end(), 0);
  std::vector<Client> clients = ClientsOf(Endpoints({0, 1, 2, 3}));
  ClientOptions other_side;
  other_side.endpoints_only = true;
  const auto other = Client::Connect(Endpoints({owners_[1], owners_[2]}), other_side);
  ASSERT_TRUE(other.ok()) << other.status();
  for (size_t t = 1; t < clients.size(); t += 2) clients[t] = *other;

  std::mutex mutex;
  std::set<std::string> acknowledged;
  UpdateLoad load(clients, [&](Client& client, int thread, int number) {
    const std::string line = absl::StrCat(thread, ".", number);
    const auto add = [&line](const ReadResult& now) {
      std::vector<std::string> values = now.values;
      values.push_back(line);
      return Change::Write(*ResolveByUnionOfLines()(values));
    };
    WriteResult result = client.Update(kKey, add, ResolveByUnionOfLines(), {.timeout = seconds(10)});
    std::lock_guard lock(mutex);
    if (result.ok()) acknowledged.insert(line);
    return result;
  });
  Strike(load, clients[0], {}, {owners_[0], fallback}, {owners_[1], owners_[2]});
  load.Finish();
  const auto read = clients[0].Get(kKey, {.quorum = Quorum::Of(kOwners), .timeout = seconds(30)});
  ASSERT_TRUE(read.ok()) << read.status();
  const std::string merged = *ResolveByUnionOfLines()(read->values);
  const std::vector<std::string> lines = absl::StrSplit(merged, '\n', absl::SkipEmpty());
  EXPECT_THAT(lines, IsSupersetOf(acknowledged));
  EXPECT_LE(lines.size(), static_cast<size_t>(load.applied() + load.unknown()));
  EXPECT_GE(load.applied(), UpdateLoad::kChanges * 9 / 10) << load.unknown() << " are in doubt";
}

}  // namespace henged_update_fault_test
}  // namespace henge::chaos
