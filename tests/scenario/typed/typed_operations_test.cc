// Tests the SDK's gets, puts, watches and scans, and `henge explain`, on the keys of a typed bucket.
#include "tests/scenario/typed/dispatcher_scene.h"

namespace henge::sim {
namespace typed_operations_test {

using absl::StatusCode;
using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Pair;

class TypedOperationsScenario : public DispatcherScene {
 protected:
  explicit TypedOperationsScenario(const SceneOptions& options = {.shards = 2}) : DispatcherScene(options) {}

  void SetUp() override {
    DispatcherScene::SetUp();
    Order({.name = "redis-0", .ttl_ms = 500'000, .kind = "typed", .redis_db = 0});
  }

  ClientReply Run(ClientRequest request, int node = 0) {
    request.bucket = "redis-0";
    request.key = "k";
    request.patient = true;
    return scene_.Call(node == 0 ? other_ : node, request, seconds(6));
  }
  StatusCode Code(ClientRequest request) { return Run(std::move(request)).status.code(); }
  std::string Ttl() { return Do(other_, {"TTL", "k"}); }
};

// Runs the tests at cluster versions 0.3 and 0.4.
class TypedOperationsAtLevel : public TypedOperationsScenario, public ::testing::WithParamInterface<uint32_t> {
 protected:
  TypedOperationsAtLevel()
      : TypedOperationsScenario(
            SceneOptions{.shards = 2, .upgrade = {.levels = {kLevelFirst, ReleaseLevel(GetParam())}}}) {}

  void SetUp() override {
    TypedOperationsScenario::SetUp();
    ASSERT_EQ(State(other_).level.value(), GetParam());
  }
};
INSTANTIATE_TEST_SUITE_P(Levels, TypedOperationsAtLevel, ::testing::Values(3, 4));

TEST_P(TypedOperationsAtLevel, AConditionalWriteHasItsExpiry) {
  EXPECT_EQ(Code({.op = ClientOp::kSet, .value = "a", .ttl_ms = 40'000, .condition = KeyCondition::kAbsent}),
            StatusCode::kOk);
  EXPECT_EQ(Ttl(), ":40\r\n");
  EXPECT_EQ(Code({.op = ClientOp::kSet, .value = "b", .ttl_ms = 0, .condition = KeyCondition::kValue, .expected = "a"}),
            StatusCode::kOk);
  EXPECT_EQ(Ttl(), ":-1\r\n");
  EXPECT_EQ(Code({.op = ClientOp::kDeleteIf, .condition = KeyCondition::kValue, .expected = "b"}), StatusCode::kOk);
  EXPECT_EQ(Ttl(), ":-2\r\n");
  Do(other_, {"HSET", "k", "f", "v"});
  EXPECT_THAT(Run({.op = ClientOp::kSet, .condition = KeyCondition::kAbsent}).status.ToString(),
              HasSubstr("WRONGTYPE"));
}

TEST_P(TypedOperationsAtLevel, ValuesAndExpiriesAreThoseOfTheCommands) {
  for (const ClientOp op : {ClientOp::kGet, ClientOp::kTouch, ClientOp::kPersist})
    EXPECT_EQ(Code({.op = op}), StatusCode::kNotFound);
  EXPECT_EQ(Code({.op = ClientOp::kPut, .value = "v"}), StatusCode::kOk);
  EXPECT_EQ(Ttl(), ":500\r\n");
  const int64_t end_ms = scene_.WallMs() + 70'000;
  EXPECT_EQ(Code({.op = ClientOp::kTouch, .expires_at_ms = end_ms}), StatusCode::kOk);
  const ClientReply read = Run({});
  EXPECT_THAT(read.values, ElementsAre("v"));
  EXPECT_THAT(read.expires_at_ms, ElementsAre(end_ms));
  EXPECT_TRUE(read.facts.typed);
  EXPECT_EQ(Code({.op = ClientOp::kIncrement, .ttl_ms = 1, .delta = 1}), StatusCode::kFailedPrecondition);
  EXPECT_EQ(Code({.op = ClientOp::kSet, .value = "w", .ttl_ms = 0}), StatusCode::kOk);
  EXPECT_EQ(Ttl(), ":-1\r\n");
  EXPECT_EQ(Code({.op = ClientOp::kDelete}), StatusCode::kOk);
  EXPECT_EQ(Run({.op = ClientOp::kIncrement, .ttl_ms = 30'000, .delta = INT64_MAX - 1}).number, INT64_MAX - 1);
  EXPECT_EQ(Run({.op = ClientOp::kIncrement, .ttl_ms = 90'000, .delta = 1}).number, INT64_MAX);
  EXPECT_EQ(Ttl(), ":30\r\n");
  EXPECT_EQ(Code({.op = ClientOp::kIncrement, .delta = 1}), StatusCode::kOutOfRange);
  EXPECT_EQ(Code({.op = ClientOp::kPersist}), StatusCode::kOk);
  EXPECT_EQ(Ttl(), ":-1\r\n");
}

TEST_P(TypedOperationsAtLevel, ConditionsHold) {
  const std::string absent = Run({}).context;
  EXPECT_EQ(Code({.op = ClientOp::kPut, .value = "a", .context = absent, .if_unchanged = true}), StatusCode::kOk);
  EXPECT_EQ(Code({.op = ClientOp::kPut, .value = "x", .context = absent, .if_unchanged = true}), StatusCode::kAborted);
  EXPECT_EQ(Code({.op = ClientOp::kDelete, .if_unchanged = true}), StatusCode::kAborted);
  const ClientReply missed = Run({.op = ClientOp::kSet, .value = "x", .condition = KeyCondition::kAbsent});
  EXPECT_EQ(missed.outcome, MutationOutcome::kNotApplied);
  EXPECT_THAT(missed.values, ElementsAre("a"));
  EXPECT_EQ(Code({.op = ClientOp::kSet, .value = "b", .condition = KeyCondition::kValue, .expected = "a"}),
            StatusCode::kOk);
  EXPECT_EQ(Code({.op = ClientOp::kDeleteIf, .condition = KeyCondition::kValue, .expected = "a"}),
            StatusCode::kAborted);
  EXPECT_EQ(Code({.op = ClientOp::kPut, .value = "c", .context = absent}), StatusCode::kOk)
      << "a plain put of an older SDK";
  EXPECT_EQ(Code({.op = ClientOp::kDelete, .context = Run({}).context, .if_unchanged = true}), StatusCode::kOk);
  EXPECT_EQ(Code({.op = ClientOp::kSet, .condition = KeyCondition::kValue}), StatusCode::kAborted);
  EXPECT_EQ(Code({.op = ClientOp::kSet, .value = "d", .condition = KeyCondition::kAbsent}), StatusCode::kOk);

  EXPECT_EQ(Code({.op = ClientOp::kSet, .condition = KeyCondition::kVersion, .version = 1}),
            StatusCode::kInvalidArgument);
  EXPECT_EQ(Code({.op = ClientOp::kLock, .ttl_ms = 1000, .holder = 1}), StatusCode::kInvalidArgument);
  EXPECT_EQ(Code({.op = ClientOp::kPut, .consistency = {3, true}}), StatusCode::kInvalidArgument);
  EXPECT_EQ(Code({.op = ClientOp::kPut, .expires_at_ms = 1}), StatusCode::kOutOfRange);
  EXPECT_THAT(Run({}).values, ElementsAre("d"));
}

TEST_P(TypedOperationsAtLevel, T8ARetryAtAnotherNodeCountsOnce) {
  ClientRequest add{.op = ClientOp::kIncrement, .op_id = {7, 7}, .delta = 5};
  EXPECT_EQ(Run(add).number, 5);
  add.retry = true;
  add.retry_age = seconds(1);
  EXPECT_EQ(Run(add, owners_[2]).number, 5);
  EXPECT_THAT(Run({}).values, ElementsAre("5"));
}

TEST_F(TypedOperationsScenario, AWatchSeesStrings) {
  Node& node = scene_.node(other_).node();
  for (const bool prefix : {false, true}) {
    Do(1, {"SET", "k", "old"});
    const WatcherId id =
        *node.OpenWatch(*node.door().Admit({}, WatchQuery{.bucket = "redis-0", .key = "k", .prefix = prefix}), [] {});
    const auto news = [&] {
      scene_.Run(seconds(1));
      std::map<std::string, std::vector<std::string>> values;
      const WatchNews next = node.NextOfWatch(id, kValueBytesMax).value_or(WatchNews());
      for (const auto& change : next.changes) values[change->key] = change->value.values;
      return values;
    };
    EXPECT_THAT(news(), ElementsAre(Pair("k", ElementsAre("old"))));
    Do(1, {"MSET", "k", "new", "other", "v"});
    EXPECT_THAT(news(), ElementsAre(Pair("k", ElementsAre("new"))));
    Call(1, {.commands = {{"DEL", "k"}, {"HSET", "k", "f", "v"}}});
    EXPECT_THAT(news(), ElementsAre(Pair("k", IsEmpty())));
    node.CloseWatch(id);
  }
}

TEST_F(TypedOperationsScenario, ScanAndExplainShowAHash) {
  Call(1, {.commands = {{"HSET", "k", "f", "v"}, {"SET", "other", "v"}}});
  EXPECT_THAT(Run({}).status.ToString(), HasSubstr("WRONGTYPE"));
  Node& node = scene_.node(other_).node();
  absl::StatusOr<ScanResultPage> page;
  absl::StatusOr<KeyExplanation> explained;
  node.Scan(*node.door().Admit({}, ScanQuery{.bucket = "redis-0", .prefix = "k"}),
            [&page](auto got) { page = std::move(got); });
  node.Explain({"redis-0", "k"}, [&explained](auto got) { explained = std::move(got); });
  ASSERT_TRUE(scene_.Until([&] { return page.ok() && explained.ok(); }, kPatience));
  EXPECT_TRUE(page->done);
  ASSERT_EQ(page->records.size(), 1U);
  EXPECT_EQ(page->records[0].key, "k");
  EXPECT_THAT(page->records[0].fields, ElementsAre(Pair("f", "v")));
  EXPECT_EQ(explained->partition, HomeOfBucket("redis-0"));
  EXPECT_EQ(explained->value.fields, page->records[0].fields);
  EXPECT_NE(explained->promise, 0U);
}

}  // namespace typed_operations_test
}  // namespace henge::sim
