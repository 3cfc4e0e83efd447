// Eight threads change one key through the SDK while real nodes stop, die and are cut off: each acknowledged change
// counts once.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "henge/admin.h"
#include "henge/client.h"
#include "tests/chaos/own_drill.h"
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

std::string Endpoints(const Stage& stage, const Nodes& nodes) {
  return absl::StrJoin(stage.cluster.ClientAddressesOf(nodes), ",");
}

absl::StatusOr<Nodes> FindOwners(const Stage& stage) {
  HENGE_ASSIGN_OR_RETURN(const Client client, Client::Connect(stage.cluster.ClientAddress(0)));
  return OwnersOf(client, kKey);
}

// Clients avoid a node for a while after its fault. The next fault is to strike the node that they use.
absl::Status AwaitFirstOwner(Client& client, const CallOptions& options) {
  const uint32_t first_member = client.Owners(kKey).at(0).member;
  return AwaitThat("the client to return to the first owner", [&] {
    const auto read = client.Get(kKey, options);
    return read.ok() && read->facts.coordinator == first_member;
  });
}

// The fault begins and ends while changes are under way.
absl::Status Inflict(Stage& stage, UpdateLoad& load, const std::string& text,
                     const std::function<absl::Status()>& act) {
  return stage.Inflict(text, Micros(0), [&] {
    absl::Status status;
    load.During(kChangesPerStep, [&] { status = act(); });
    std::this_thread::sleep_for(kFaultTime);
    load.During(kChangesPerStep, [&] { status.Update(stage.cluster.Heal()); });
    return status;
  });
}

// Stops one owner after the other. Then the first one is killed and started again, and `side` is cut off from the
// other nodes.
absl::Status Strike(Stage& stage, UpdateLoad& load, Client& client, const CallOptions& options, const Nodes& side) {
  Cluster& cluster = stage.cluster;
  const Nodes owners = OwnersOf(client, kKey);
  for (const int node : owners) {
    HENGE_RETURN_IF_ERROR(
        Inflict(stage, load, "pause " + NodeName(node), [&] { return cluster.Strike({node}, Blow::kPause); }));
    HENGE_RETURN_IF_ERROR(AwaitFirstOwner(client, options));
  }
  HENGE_RETURN_IF_ERROR(
      Inflict(stage, load, "kill " + NodeName(owners[0]), [&] { return cluster.Strike({owners[0]}, Blow::kKill); }));
  HENGE_RETURN_IF_ERROR(AwaitFirstOwner(client, options));
  return Inflict(stage, load, "cut off " + NodeNames(side), [&] { return CutOff(cluster, side); });
}

absl::Status UpdateStrictly(Stage& stage) {
  HENGE_RETURN_IF_ERROR(CreateBucketEverywhere(stage.cluster, {.name = "strict", .mode = "strict"}));
  HENGE_ASSIGN_OR_RETURN(const Nodes owners, FindOwners(stage));
  const CallOptions options{.bucket = "strict", .timeout = seconds(10)};
  std::vector<Client> clients = ClientsOf(Endpoints(stage, owners));
  UpdateLoad load(clients, [&](Client& client, int, int) { return client.Update(kKey, CountUp, nullptr, options); });
  HENGE_RETURN_IF_ERROR(Strike(stage, load, clients[0], options, {owners[0]}));
  load.Finish();
  const int count = CountIn(clients[0], kKey, options);
  EXPECT_GE(count, load.applied());
  EXPECT_LE(count, load.applied() + load.unknown());
  EXPECT_LE(load.unknown(), 2 * kFaults) << "only the last writes of a node can be in doubt:\n"
                                         << absl::StrJoin(load.doubts(), "\n");
  return absl::OkStatus();
}

// A cut leaves two nodes on each side, and both sides take writes. The fourth node keeps hints for the owners.
absl::Status UpdateOnBothSides(Stage& stage) {
  HENGE_ASSIGN_OR_RETURN(const Nodes owners, FindOwners(stage));
  const int fallback = Without(stage.order, owners).at(0);
  std::vector<Client> clients = ClientsOf(Endpoints(stage, stage.order));
  ClientOptions other_side;
  other_side.endpoints_only = true;
  HENGE_ASSIGN_OR_RETURN(const Client other, Client::Connect(Endpoints(stage, {owners[1], owners[2]}), other_side));
  for (size_t t = 1; t < clients.size(); t += 2) clients[t] = other;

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
  HENGE_RETURN_IF_ERROR(Strike(stage, load, clients[0], {}, {owners[0], fallback}));
  load.Finish();
  const auto read = clients[0].Get(kKey, {.quorum = Quorum::Of(kOwners), .timeout = seconds(30)});
  HENGE_RETURN_IF_ERROR(read.status());
  const std::string merged = *ResolveByUnionOfLines()(read->values);
  const std::vector<std::string> lines = absl::StrSplit(merged, '\n', absl::SkipEmpty());
  EXPECT_THAT(lines, IsSupersetOf(acknowledged));
  EXPECT_LE(lines.size(), static_cast<size_t>(load.applied() + load.unknown()));
  EXPECT_GE(load.applied(), UpdateLoad::kChanges * 9 / 10) << load.unknown() << " are in doubt";
  return absl::OkStatus();
}

TEST(HengedUpdateFault, AStrictBucketCountsEachAcknowledgedChangeOnce) {
  ExpectDrillHolds({"strict-updates", "the owners of a key stop, die and are cut off", UpdateStrictly}, kOwners);
}

TEST(HengedUpdateFault, ASloppyBucketKeepsEachAcknowledgedChangeWithAResolver) {
  ExpectDrillHolds({"sloppy-updates", "the same, with writes on both sides of the cut", UpdateOnBothSides},
                   kOwners + 1);
}

}  // namespace henged_update_fault_test
}  // namespace henge::chaos
