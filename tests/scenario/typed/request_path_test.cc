// Tests two optimizations on whole nodes: several calls to a peer travel as one list (T45), and replicas store a record
// without reading the old one (P44).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/model/ring/bucket_changes.h"
#include "tests/sim/cluster/scene.h"

namespace henge::sim {
namespace request_path_test {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

// Three nodes of one shard, with a strict spread bucket. The first owner of "k" is its sequencer.
class PathScene {
 public:
  explicit PathScene(PlantedBug planted = PlantedBug::kNone)
      : scene({.nodes = 3, .bug = EngineBugOf(planted), .planted = planted}) {
    scene.Run(seconds(10));
    const absl::Status created = scene.Change(1, [](const ClusterState& state) {
      return CreateTypedBucket(state, "strict", BucketPlacement::kSpread, {.mode = BucketMode::kStrict});
    });
    EXPECT_EQ(created, absl::OkStatus());
    scene.Run(seconds(5));
  }

  std::vector<std::string> Run(int number, std::vector<CommandWords> commands) {
    Node& node = scene.node(number).node();
    std::optional<CommandReply> reply;
    node.Serve(*node.door().Admit({"test", ""}, CommandRequest{.bucket = "strict", .commands = std::move(commands)}),
               [&reply](CommandReply got) { reply = std::move(got); });
    EXPECT_TRUE(scene.Until([&reply] { return reply.has_value(); }, seconds(60)));
    return reply.value_or(CommandReply()).replies;
  }
  void Set(int node, const std::string& key, const std::string& value) {
    EXPECT_THAT(Run(node, {{"SET", key, value}}), ElementsAre("+OK\r\n"));
    scene.Run(milliseconds(100));
  }
  // Returns the number of merges for which `node` has read its own record.
  uint64_t Reads(int node) {
    const ReplicaFigures& figures = scene.node(node).node().shard(0).replica().figures();
    return figures.merges - figures.merges_unread;
  }

  Scene scene;
  const int a = scene.Owners("k")[0];
  const int b = scene.Owners("k")[1];
  const int c = scene.Owners("k")[2];
};

// A node is the sequencer of two partitions, and is replaced in one of them without noticing. It then asks its peers,
// in one message, to confirm that it still leads both. Returns the node's reply to a read in the lost partition.
std::string ReadBesideAPartitionThatIsStillHeld(PlantedBug planted) {
  PathScene path(planted);
  std::string other = "x";
  while (path.scene.Owners(other)[0] != path.a) other += "x";
  path.Set(path.a, other, "kept");
  path.Set(path.a, "k", "old");
  // Waits until the last writes are fully replicated. Otherwise the replies to their replication would tell the old
  // sequencer that it has been replaced.
  path.scene.Run(seconds(11));
  path.scene.CutBoth(path.a, path.b);
  path.scene.CutBoth(path.a, path.c);
  path.Set(path.b, "k", "new");
  path.scene.Run(milliseconds(2500));
  path.scene.Heal();
  path.scene.Run(milliseconds(100));
  return path.Run(path.a, {{"GET", other}, {"GET", "k"}}).at(1);
}

TEST(RequestPathScenario, T45EachVoteOfAListCountsForItsPartitionAlone) {
  EXPECT_EQ(ReadBesideAPartitionThatIsStillHeld(PlantedBug::kNone), "$3\r\nnew\r\n");
  EXPECT_EQ(ReadBesideAPartitionThatIsStillHeld(PlantedBug::kListsGrantedWhole), "$3\r\nold\r\n");
}

TEST(RequestPathScenario, AJobCountsAsOneRequestWhereItBeginsAndWhereItRuns) {
  PathScene path;
  path.Set(path.b, "k", "v");
  path.Run(path.b, {{"GET", "k"}, {"STRLEN", "k"}});
  for (const int node : {path.a, path.b, path.c}) {
    FigureList list;
    list.Add(path.scene.node(node).node().shard(0).coordinator().figures());
    EXPECT_EQ(list.Of("henge_requests_total", "command"), node == path.c ? 0U : 1U);
    EXPECT_EQ(list.Of("henge_requests_total", "query"), node == path.c ? 0U : 1U);
  }
}

TEST(RequestPathScenario, P44EqualHoldersReadNoRecordForABatch) {
  PathScene path;
  CommandWords large = {"SADD", "{k}set"};
  for (int i = 0; i < 200; ++i) large.push_back(absl::StrCat(i));
  path.Run(path.a, {large});
  path.Set(path.a, "k", "first");
  const std::vector<uint64_t> before = {path.Reads(path.a), path.Reads(path.b), path.Reads(path.c)};
  for (int i = 0; i < 20; ++i) {
    const std::string number = absl::StrCat(i);
    path.Run(path.b, {{"SET", "k", number}, {"SET", "{k}" + number, "v", "EX", "9"}, {"SREM", "{k}set", number + "0"}});
  }
  path.Run(path.b, {{"DEL", "k"}});
  path.scene.Run(milliseconds(100));
  EXPECT_THAT(before, ElementsAre(path.Reads(path.a), path.Reads(path.b), path.Reads(path.c)));
  EXPECT_THAT(path.scene.Troubles(), IsEmpty());
}

std::vector<std::string> TroublesAfterAMissedBatch(PlantedBug planted) {
  PathScene path(planted);
  path.Set(path.a, "k", "1");
  path.scene.Cut(path.a, path.c);
  path.Set(path.a, "k", "2");
  path.Set(path.a, "{k}other", "v");
  path.scene.Run(seconds(3));
  path.scene.Heal();
  path.Set(path.a, "k", "3");
  return path.scene.Troubles();
}

TEST(RequestPathScenario, P44AHolderThatHasMissedABatchReadsAndMerges) {
  EXPECT_THAT(TroublesAfterAMissedBatch(PlantedBug::kNone), IsEmpty());
  EXPECT_THAT(TroublesAfterAMissedBatch(PlantedBug::kIgnoredRoots), ::testing::Contains(::testing::StartsWith("P44")));
}

TEST(RequestPathScenario, P44AnEqualOwnerReadsForAPutOnlyToKeepItsMark) {
  PathScene path;
  const auto put = [&path](int node) {
    EXPECT_EQ(path.scene.Put(node, "k", "v", {.context = path.scene.Get(node, "k").context}).status, absl::OkStatus());
    path.scene.Run(milliseconds(100));
  };
  put(path.a);
  put(path.a);
  EXPECT_EQ(path.Reads(path.b) + path.Reads(path.c), 0U);
  put(path.b);
  EXPECT_EQ(path.Reads(path.a), 1U);
  EXPECT_EQ(path.Reads(path.c), 0U);
  put(path.a);
  EXPECT_EQ(path.scene.Record(path.c, "k").vv().size(), 2U) << "P4: the first node has gone on with its actor";
  EXPECT_TRUE(path.scene.OwnersEqual("k"));
}

}  // namespace request_path_test
}  // namespace henge::sim
