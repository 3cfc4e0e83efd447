// Transactions, batches of gets at one instant, and the loops over ranges.
#include <gmock/gmock.h>

#include <atomic>
#include <future>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/limits.h"
#include "core/model/ring/bucket_changes.h"
#include "henge/range.h"
#include "henge/transact.h"
#include "tests/support/proto_text.h"
#include "tests/unit/client/fake_node.h"

namespace henge {
namespace client_several_keys_test {

using testing::Each;
using testing::ElementsAre;
using testing::HasSubstr;
using Code = absl::StatusCode;
using Item = TransactItem;

v1::Reply Refused(Code code) { return Failure(static_cast<int>(code), "no", v1::OUTCOME_NOT_APPLIED); }

v1::Reply Step(int64_t keys, const std::string& cursor, bool done = false) {
  v1::Reply reply = Ok();
  reply.set_number(keys);
  reply.set_cursor(cursor);
  reply.set_done(done);
  return reply;
}

// Each key's value is the key itself.
v1::Reply AnswerGets(const v1::Request& request) {
  if (request.op() == v1::OP_GET) return OkValue(request.key());
  v1::Reply reply;
  for (const v1::Item& item : request.items()) {
    v1::Reply* const result = reply.add_results();
    *result = OkValue(item.key());
    result->mutable_facts()->set_snapshot(true);
  }
  return reply;
}

void AddTypedBuckets(FakeCluster& cluster) {
  ClusterState state = cluster.state();
  state.level = kLevelOfTransactions;
  state = CreateTypedBucket(state, "together", BucketPlacement::kTogether, {}).value();
  state = CreateTypedBucket(state, "spread", BucketPlacement::kSpread, {}).value();
  state = CreateCache(state, "cache", BucketPlacement::kTogether, {.bytes_max = kCacheBoundMin}).value();
  for (size_t i = 0; i < cluster.size(); ++i) cluster.node(i).SetState(state);
}

class SeveralKeysTest : public testing::Test {
 protected:
  Client Connect() {
    AddTypedBuckets(cluster_);
    return *Client::Connect(cluster_.endpoints(), {.timeout = Millis(60000)});
  }

  // The node gives these replies in order, and then none.
  void Script(std::vector<v1::Reply> replies) {
    node().OnRequest([replies, next = std::make_shared<size_t>(0)](const v1::Request&) -> std::optional<v1::Reply> {
      if (*next == replies.size()) return std::nullopt;
      return replies[(*next)++];
    });
  }

  // Returns the operations that a batch of gets sends.
  std::vector<v1::Op> OpsOfBatch(const std::vector<std::string>& keys, const std::string& bucket) {
    const size_t before = node().requests().size();
    EXPECT_EQ(client_.BatchGet(keys, {.bucket = bucket}).size(), keys.size());
    const std::vector<v1::Request> requests = node().requests();
    std::vector<v1::Op> ops;
    for (size_t i = before; i < requests.size(); ++i) ops.push_back(requests[i].op());
    return ops;
  }

  FakeNode& node() { return cluster_.node(0); }

  FakeCluster cluster_{1, 1};
  Client client_ = Connect();
};

TEST_F(SeveralKeysTest, ATransactionIsOneRequestWithAllItsItems) {
  v1::Reply reply = Ok();
  for (const char* context : {"a", "b", "c", "d"}) reply.add_results()->set_context(context);
  reply.mutable_results(1)->set_number(-4);
  Script({reply});
  const TransactResult result = Transact(client_,
                                         {Item::Put("p", "v").WithTtl(Millis(0)).IfAbsent(), Item::Increment("i", -5),
                                          Item::Delete("d").IfUnchanged("seen"), Item::Check("c")},
                                         {.bucket = "together", .sites = 1});
  ASSERT_TRUE(result.ok()) << result.status;
  ASSERT_EQ(result.items.size(), 4u);
  EXPECT_EQ(result.items[1].number, -4);
  EXPECT_EQ(result.items[3].context, "d");
  const v1::Request sent = node().requests().at(0);
  EXPECT_EQ(sent.key(), "p");
  EXPECT_EQ(sent.sites(), 1u);
  std::vector<std::string> items;
  for (const v1::Item& item : sent.items()) items.push_back(ProtoText(item));
  EXPECT_THAT(items, ElementsAre(R"(kind: KIND_PUT key: "p" value: "v" ttl_ms: 0 if_absent: true)",
                                 R"(kind: KIND_INCREMENT key: "i" delta: -5)",
                                 R"(kind: KIND_DELETE key: "d" if_unchanged: "seen")", R"(key: "c")"));
}

TEST_F(SeveralKeysTest, ARefusalNamesTheItemOfTheLastReplyIfThereIsSuchAnItem) {
  std::vector<v1::Reply> replies = {Refused(Code::kAborted), Refused(Code::kAborted), Refused(Code::kUnavailable),
                                    Refused(Code::kOutOfRange)};
  replies[0].set_failed_item(2);
  replies[1].set_failed_item(3);
  replies[2].set_failed_item(1);
  Script(replies);
  const std::vector<Item> items = {Item::Check("a"), Item::Check("b")};
  const TransactResult named = Transact(client_, items);
  EXPECT_EQ(named.outcome, Outcome::kNotApplied);
  EXPECT_EQ(named.failed_item, 1u);
  EXPECT_EQ(Transact(client_, items).failed_item, std::nullopt);
  EXPECT_EQ(Transact(client_, items).failed_item, std::nullopt);
}

TEST_F(SeveralKeysTest, ATransactionThatCannotBeSentReachesNoNode) {
  const auto expect = [&](std::vector<Item> items, const CallOptions& options, const char* why,
                          std::optional<size_t> item = std::nullopt) {
    const TransactResult result = Transact(client_, std::move(items), options);
    EXPECT_THAT(std::string(result.status.message()), HasSubstr(why));
    EXPECT_EQ(result.outcome, Outcome::kNotApplied) << why;
    EXPECT_EQ(result.failed_item, item) << why;
  };
  const Item good = Item::Put("k", "v");
  expect({}, {}, "no items");
  expect({good}, {.ttl = Millis(1)}, "WithTtl");
  expect({good}, {.expires_at = std::chrono::system_clock::now()}, "WithTtl");
  expect({good}, {.blind = true}, "blind");
  expect(std::vector(4, Item::Put("k", std::string(kValueBytesMax, 'v'))), {}, "4194308 bytes");
  expect(std::vector(100'000, Item::Check("k")), {}, "100000 items");
  expect({good, Item::Check("")}, {}, "item 2", 1);
  expect({good, good.IfUnchanged("")}, {}, "empty context", 1);
  expect({good.WithTtl(Millis(-1))}, {}, "negative", 0);
  EXPECT_TRUE(node().requests().empty());
}

TEST_F(SeveralKeysTest, ABatchOfGetsIsOneRequestOnlyWhereItMayReadOneInstant) {
  node().OnRequest(AnswerGets);
  const auto whole = ElementsAre(v1::OP_GET_MANY);
  EXPECT_THAT(OpsOfBatch({"a", "b", "a"}, "together"), whole);
  EXPECT_THAT(OpsOfBatch({"{t}a", "t"}, "spread"), whole);
  EXPECT_THAT(OpsOfBatch({"a", "b"}, "unknown"), whole);
  EXPECT_THAT(OpsOfBatch(std::vector<std::string>(kGetManyKeysMax, "a"), "together"), whole);
  const auto singly = Each(v1::OP_GET);
  EXPECT_THAT(OpsOfBatch(std::vector<std::string>(kGetManyKeysMax + 1, "a"), "together"), singly);
  EXPECT_THAT(OpsOfBatch({"a"}, "together"), singly);
  EXPECT_THAT(OpsOfBatch({"a", ""}, "together"), singly);
  EXPECT_THAT(OpsOfBatch({"{t}a", "{u}a"}, "spread"), singly);
  EXPECT_THAT(OpsOfBatch({"{t}a", "{t}b"}, "default"), singly);
  EXPECT_THAT(OpsOfBatch({"{t}a", "{t}b"}, "cache"), singly);
}

TEST_F(SeveralKeysTest, EachKeyOfOneInstantHasItsOwnResult) {
  v1::Reply reply;
  *reply.add_results() = OkValue("v");
  reply.mutable_results(0)->mutable_facts()->set_snapshot(true);
  *reply.add_results() = Failure(static_cast<int>(Code::kNotFound), "absent");
  reply.mutable_results(1)->set_context("of nothing");
  *reply.add_results() = Refused(Code::kFailedPrecondition);
  Script({reply});
  const auto reads = client_.BatchGet({"a", "b", "c"}, {.bucket = "together"});
  ASSERT_TRUE(reads.at(0).ok() && reads.at(1).ok());
  EXPECT_TRUE(reads[0]->facts.snapshot);
  EXPECT_FALSE(reads[1]->found());
  EXPECT_EQ(reads[1]->context, "of nothing");
  EXPECT_EQ(reads.at(2).status().code(), Code::kFailedPrecondition);
}

TEST_F(SeveralKeysTest, OnlyANodeThatCannotReadOneInstantIsAskedForEachKey) {
  for (Code code : {Code::kInvalidArgument, Code::kNotFound, Code::kFailedPrecondition, Code::kUnimplemented}) {
    Script({Refused(code), OkValue("1"), OkValue("2")});
    const auto reads = client_.BatchGet({"a", "b"}, {.bucket = "together"});
    EXPECT_THAT(reads.at(1).value_or(ReadResult()).values, ElementsAre("2")) << code;
  }
  Script({Refused(Code::kOutOfRange)});
  EXPECT_EQ(client_.BatchGet({"a", "b"}, {.bucket = "together"}).at(1).status().code(), Code::kOutOfRange);
}

TEST_F(SeveralKeysTest, ACountAddsUpItsStepsAndKeepsTheFactsOfAPartialOne) {
  v1::Reply partial = Step(2, "c2");
  partial.mutable_facts()->set_partial(true);
  Script({Step(1, "c1"), partial, Step(4, "c3", /*done=*/true)});
  const RangeCount result = CountRange(client_, "{t}", {.start = "{t}a", .end = "{t}z", .cursor = "c0"});
  EXPECT_TRUE(result.ok()) << result.status;
  EXPECT_EQ(result.count, 7u);
  EXPECT_EQ(result.cursor, "");
  EXPECT_TRUE(result.facts.partial);
  EXPECT_EQ(ProtoText(node().requests().at(2).range()), R"(start: "{t}a" end: "{t}z" cursor: "c2")");
}

TEST_F(SeveralKeysTest, ACountInAMissingBucketIsNoCountOfZero) {
  Script({Failure(static_cast<int>(Code::kNotFound), "no bucket")});
  EXPECT_EQ(CountRange(client_, "{t}").status.code(), Code::kNotFound);
}

TEST_F(SeveralKeysTest, ADeleteIsNotAppliedOnlyIfNoAttemptMayHaveDeletedAKey) {
  const v1::Reply refused = Refused(Code::kOutOfRange);
  Script({Step(0, "c1"), refused});
  EXPECT_EQ(DeleteRange(client_, "{t}").outcome, Outcome::kNotApplied);
  EXPECT_NE(node().requests().at(0).op_id_low(), node().requests().at(1).op_id_low());
  Script({Step(3, "c1"), refused});
  const RangeCount begun = DeleteRange(client_, "{t}");
  EXPECT_EQ(begun.outcome, Outcome::kUnknown);
  EXPECT_EQ(begun.count, 3u);
  EXPECT_TRUE(begun.exact);
  EXPECT_EQ(begun.cursor, "c1");
  // The failure of a step in a typed bucket is no verdict of a sequencer, so the step is tried again.
  v1::Reply doubtful = Failure(static_cast<int>(Code::kUnavailable), "no quorum", v1::OUTCOME_UNKNOWN);
  doubtful.mutable_facts()->set_typed(true);
  Script({doubtful, Step(0, "c1"), refused});
  const RangeCount retried = DeleteRange(client_, "{t}");
  EXPECT_EQ(retried.outcome, Outcome::kUnknown);
  EXPECT_FALSE(retried.exact);
  EXPECT_EQ(retried.cursor, "c1");
}

// The caller may write into the range as soon as the call has ended.
TEST_F(SeveralKeysTest, ADeleteThatGivesUpWaitsUntilItsLostStepCantBegin) {
  const Client once = *Client::Connect(cluster_.endpoints(), {.retry = {.patience = Millis(700), .attempts_max = 1}});
  Script({});
  const auto begun = std::chrono::steady_clock::now();
  std::future<RangeCount> deleting = DeleteRangeFuture(once, "{t}");
  node().AwaitRequests(1);
  node().BreakStreams();
  EXPECT_EQ(deleting.get().outcome, Outcome::kUnknown);
  EXPECT_GE(std::chrono::steady_clock::now() - begun, Millis(700));
}

TEST_F(SeveralKeysTest, ACloseEndsALoopAfterItsStepAndKeepsTheCursor) {
  node().OnRequest([](const v1::Request&) { return Step(1, "further"); });
  std::future<RangeCount> endless = DeleteRangeFuture(client_, "{t}");
  node().AwaitRequests(2);
  ASSERT_TRUE(client_.Close(std::chrono::hours(1)).ok());
  const RangeCount result = endless.get();
  EXPECT_EQ(result.status.code(), Code::kCancelled);
  EXPECT_EQ(result.count, node().requests().size());
  EXPECT_EQ(result.cursor, "further");
  EXPECT_EQ(CountRange(client_, "{t}", {.cursor = "mine"}).cursor, "mine");
}

TEST_F(SeveralKeysTest, ARangeThatCannotBeSentReachesNoNode) {
  EXPECT_THAT(std::string(DeleteRange(client_, "").status.message()), HasSubstr("prefix"));
  EXPECT_EQ(CountRange(client_, "{t}", {.end = std::string(size_t{11} << 20, 'z')}).status.code(),
            Code::kInvalidArgument);
  EXPECT_TRUE(node().requests().empty());
}

TEST_F(SeveralKeysTest, KeysAloneAreMarkedAndSeveralPagesAreNoSnapshot) {
  node().OnRange([](const v1::RangeRequest& request) {
    v1::RangeReply reply;
    v1::ScanEntry* const entry = reply.add_entries();
    entry->set_key(request.keys_only() ? "{t}key" : "{t}whole");
    entry->add_values("from a node that ignores the option");
    reply.set_cursor("more");
    reply.mutable_facts()->set_snapshot(true);
    return reply;
  });
  for (const uint64_t pages : {1, 2}) {
    OrderedRange range(client_, "{t}", {.limit = pages, .keys_only = true});
    for (const ScanItem& item : range) EXPECT_TRUE(item.key == "{t}key" && item.key_only && item.values.empty());
    EXPECT_EQ(range.facts().snapshot, pages == 1);
  }
}

TEST(SeveralKeysRoutingTest, ARangeGoesWhereAGetOfItsBucketDoes) {
  FakeCluster cluster(3, 1);
  AddTypedBuckets(cluster);
  Client client = *Client::Connect(cluster.endpoints());
  for (size_t i = 0; i < cluster.size(); ++i) {
    cluster.node(i).OnRequest([i](const v1::Request&) { return OkValue(absl::StrCat(i)); });
    cluster.node(i).OnRange([i](const v1::RangeRequest&) {
      v1::RangeReply reply;
      reply.set_cursor(absl::StrCat(i));
      return reply;
    });
    // The node sees a stream earlier than the client does.
    while (cluster.node(i).requests().empty()) ASSERT_TRUE(client.Get(cluster.KeyOwnedBy(i)).ok());
  }
  for (size_t i = 0; i < cluster.size(); ++i) {
    const std::string prefix = cluster.KeyOwnedBy(i);
    EXPECT_EQ(ReadRange(client, prefix, {.bucket = "together"}).value().cursor,
              client.Get(prefix, {.bucket = "together"}).value().values.at(0));
  }
}

}  // namespace client_several_keys_test
}  // namespace henge
