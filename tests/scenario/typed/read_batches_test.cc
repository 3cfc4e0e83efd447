// Tests that single reads of several clients go to the sequencer as one request (a job), on whole nodes.
#include "absl/strings/str_cat.h"
#include "coordinator/dispatch/read_batcher.h"
#include "tests/scenario/typed/dispatcher_scene.h"

namespace henge::sim {
namespace read_batches_test {

using ::testing::ElementsAre;
using ::testing::StartsWith;

std::string Bulk(const std::string& text) { return absl::StrCat("$", text.size(), "\r\n", text, "\r\n"); }

class ReadBatchScenario : public DispatcherScene {
 protected:
  ReadBatchScenario() : DispatcherScene({.shards = 1}) {}

  // Writes `keys` keys. The value of key number i is `prefix` followed by i.
  void Fill(size_t keys, const std::string& prefix) {
    for (size_t i = 0; i < keys; ++i)
      ASSERT_EQ(Do(owners_[1], {"SET", absl::StrCat("k", i), absl::StrCat(prefix, i)}), "+OK\r\n");
  }
  // Reads the keys that Fill() wrote, each from its own client, and all in one turn of the event loop. Returns the
  // number of requests to sequencers (jobs) that `node` made for these reads.
  uint64_t ExpectValues(int node, size_t keys, const std::string& prefix) {
    const uint64_t before = Jobs(node);
    std::vector<Pending> reads;
    reads.reserve(keys);
    for (size_t i = 0; i < keys; ++i) reads.push_back(Send(node, {.commands = {{"GET", absl::StrCat("k", i)}}}));
    for (size_t i = 0; i < keys; ++i) EXPECT_TRUE(Await(reads[i]).replies.at(0) == Bulk(absl::StrCat(prefix, i))) << i;
    return Jobs(node) - before;
  }
  uint64_t Jobs(int node) {
    FigureList list;
    list.Add(scene_.node(node).node().shard(0).coordinator().figures());
    return list.Of("henge_requests_total", "query");
  }
};

TEST_F(ReadBatchScenario, TheReadsOfATurnShareJobsThatSeeAllEarlierWrites) {
  constexpr size_t kKeys = ReadBatcher::kReadsMax + 10;
  for (const int node : {owners_[0], other_, owners_[0]}) {
    const std::string prefix = absl::StrCat("at ", scene_.WallMs(), ": ");
    Fill(kKeys, prefix);
    EXPECT_LE(ExpectValues(node, kKeys, prefix), 4U) << "the requests may take two or three turns";
  }
}

TEST_F(ReadBatchScenario, TheReadsOfOneTabletShareJobs) {
  Order({.name = "wide", .kind = "typed", .placement = "spread", .redis_db = 0});
  Fill(200, "v");
  EXPECT_LT(ExpectValues(other_, 200, "v"), 100U);
}

TEST_F(ReadBatchScenario, EachClientGetsTheReplyOfItsOwnDatabaseProtocolAndCommand) {
  Fill(3, "v");
  ASSERT_EQ(Do(other_, {"SET", "k1", "elsewhere"}, 1), "+OK\r\n");
  const std::vector<Pending> calls = {Send(other_, {.commands = {{"GET", "k0"}}}),
                                      Send(other_, {.database = 1, .commands = {{"GET", "k1"}}}),
                                      Send(other_, {.commands = {{"GET", "absent"}}, .protocol = RespVersion::kThree}),
                                      Send(other_, {.commands = {{"HGET", "k1", "field"}}}),
                                      Send(other_, {.commands = {{"GET", "k2", "k2"}}}),
                                      Send(other_, {.commands = {{"GET", "lacking"}}}),
                                      Send(other_, {.commands = {{"MGET", "k2", "k0"}}})};
  std::vector<std::string> replies;
  replies.reserve(calls.size());
  for (const Pending& call : calls) replies.push_back(Await(call).replies.at(0));
  EXPECT_THAT(replies, ElementsAre(Bulk("v0"), Bulk("elsewhere"), "_\r\n", StartsWith("-WRONGTYPE"),
                                   StartsWith("-ERR wrong number"), "$-1\r\n", "*2\r\n" + Bulk("v2") + Bulk("v0")));
}

TEST_F(ReadBatchScenario, ReadsBehindLargeRepliesRunAloneAndBatchesPauseForAWhile) {
  const std::string large(400'000, 'x');
  Fill(8, large);
  EXPECT_EQ(ExpectValues(owners_[0], 8, large), 1U + 5);
  EXPECT_EQ(ExpectValues(owners_[0], 8, large), 8U);
  Fill(8, "v");
  scene_.Run(ReadBatcher::kPauseAfterFailure);
  EXPECT_EQ(ExpectValues(owners_[0], 8, "v"), 1U);
}

TEST_F(ReadBatchScenario, ReadsRunAloneIfTheirJobIsLate) {
  Fill(8, "v");
  ASSERT_EQ(ExpectValues(other_, 8, "v"), 1U);
  scene_.Isolate(owners_[0]);
  EXPECT_GE(ExpectValues(other_, 8, "v"), 1U + 8);
  scene_.Heal();
}

TEST_F(ReadBatchScenario, ANodeThatStopsAnswersTheReadsOfALateJob) {
  Fill(2, "v");
  scene_.node(owners_[0]).Pause();
  const Pending first = Send(other_, {.commands = {{"GET", "k0"}}});
  const Pending second = Send(other_, {.commands = {{"GET", "k1"}}});
  scene_.Run(ReadBatcher::kTimeout / 2);
  bool is_drained = false;
  scene_.node(other_).node().Drain([&is_drained] { is_drained = true; });
  scene_.Run(2 * ReadBatcher::kTimeout);
  EXPECT_FALSE(is_drained);
  scene_.node(owners_[0]).Resume();
  EXPECT_THAT(Await(first).replies, ElementsAre(Bulk("v0")));
  EXPECT_THAT(Await(second).replies, ElementsAre(Bulk("v1")));
  EXPECT_TRUE(scene_.Until([&is_drained] { return is_drained; }, kPatience));
}

TEST_F(ReadBatchScenario, ReadsWhoseMissesArePublishedRunAlone) {
  Fill(8, "v");
  scene_.node(1).node().SetKeyEvents(*ParseKeyEvents("Km"), [](const absl::Status& set) { EXPECT_TRUE(set.ok()); });
  scene_.Run(std::chrono::seconds(1));
  EXPECT_EQ(ExpectValues(other_, 8, "v"), 8U);
}

}  // namespace read_batches_test
}  // namespace henge::sim
