// transact, delete-range, range --count, and mget at one instant.
#include <nlohmann/json.hpp>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/model/ring/bucket_changes.h"
#include "tests/support/proto_text.h"
#include "tests/unit/tools/cli/cli_fixture.h"

namespace henge::cli {
namespace several_keys_commands_test {

using testing::ElementsAre;
using testing::HasSubstr;

class SeveralKeysCommandsTest : public CliTest {
 protected:
  // Returns the items of all requests so far.
  std::vector<std::string> SentItems() {
    std::vector<std::string> items;
    for (size_t i = 0; i < cluster_.size(); ++i) {
      for (const v1::Request& request : cluster_.node(i).requests()) {
        for (const v1::Item& item : request.items()) items.push_back(ProtoText(item));
      }
    }
    return items;
  }

  void Answer(const v1::Reply& reply) {
    cluster_.OnRequest([reply](const v1::Request&) { return reply; });
  }
};

TEST_F(SeveralKeysCommandsTest, AKeyOrAValueOfATransactionMayBeAnyWord) {
  Answer(Ok());
  const CliResult result =
      Run({"transact", "put", "put", "if-absent", "ttl",    "none", "put",          "[a,b]",    "",      "if-absent",
           "incr",     "by",  "by",  "-3",        "delete", "ttl",  "if-unchanged", "c2Vlbg==", "check", "get"});
  EXPECT_EQ(result.code, ExitCode::kOk) << result.err;
  EXPECT_THAT(SentItems(), ElementsAre(R"(kind: KIND_PUT key: "put" value: "if-absent" ttl_ms: 0)",
                                       R"(kind: KIND_PUT key: "[a,b]" if_absent: true)",
                                       R"(kind: KIND_INCREMENT key: "by" delta: -3)",
                                       R"(kind: KIND_DELETE key: "ttl" if_unchanged: "seen")", R"(key: "get")"));
}

TEST_F(SeveralKeysCommandsTest, ATransactionMayComeFromStandardInput) {
  Answer(Ok());
  EXPECT_EQ(Run({"transact", "-", "--escaped"}, "# an order\nput 'a b' '1\\x002' ttl 2s\n\nincr n\n").code,
            ExitCode::kOk);
  EXPECT_THAT(SentItems(), ElementsAre(R"(kind: KIND_PUT key: "a b" value: "1\0002" ttl_ms: 2000)",
                                       R"(kind: KIND_INCREMENT key: "n" delta: 1)"));
}

TEST_F(SeveralKeysCommandsTest, AMistakeInTheItemsIsNamedAndNothingIsSent) {
  const std::pair<const char*, const char*> cases[] = {
      {"set k v", "item 1: it begins with 'set'"},  {"check a put k", "item 2: it ends after 'k': add a value"},
      {"put k two words", "'words' is none of"},    {"put k v ttl", "add a duration"},
      {"put k v ttl soon", "item 1: ttl: "},        {"put k v ttl 1s ttl 2s", "ttl twice"},
      {"delete k ttl 1s", "only put and incr"},     {"put k v by 2", "only incr"},
      {"incr k by 1.5", "no whole number"},         {"check k if-unchanged !", "not base64"},
      {"check k if-unchanged ''", "empty context"}, {"put k 'v", "line 1: a quote has no end"},
      {"put k\nv", "line 1: item 1: it ends"},      {"", "no items"},
  };
  for (const auto& [input, why] : cases) {
    const CliResult result = Run({"transact", "-"}, input);
    EXPECT_EQ(result.code, ExitCode::kUsage) << input;
    EXPECT_THAT(result.err, HasSubstr(why));
  }
  EXPECT_EQ(cluster_.request_count(), 0u);
}

TEST_F(SeveralKeysCommandsTest, ARefusedTransactionNamesTheItem) {
  v1::Reply refusal = Failure(10, "the key has a value", v1::OUTCOME_NOT_APPLIED);
  refusal.set_failed_item(2);
  Answer(refusal);
  const CliResult result = Run({"transact", "-o", "json", "incr", "n", "put", "a\x1b", "v", "if-absent"});
  EXPECT_EQ(result.code, ExitCode::kConflict);
  EXPECT_THAT(result.err, HasSubstr("ABORTED: the key has a value"));
  const auto json = nlohmann::json::parse(result.out);
  EXPECT_EQ(json["failed_item"], 1);
  EXPECT_EQ(json["failed_key"], "a\x1b");
  EXPECT_EQ(json["outcome"], "not_applied");
}

TEST_F(SeveralKeysCommandsTest, ALoopThatFailsPrintsTheCursorWithWhichItGoesOn) {
  for (const std::vector<std::string>& command :
       {std::vector<std::string>{"delete-range", "{t}"}, std::vector<std::string>{"range", "{t}", "--count"}}) {
    const auto serve = [this](bool fails) {
      cluster_.OnRequest([fails](const v1::Request& request) {
        const bool is_first = request.range().cursor().empty();
        if (fails && !is_first) return Failure(13, "broken", v1::OUTCOME_NOT_APPLIED);
        v1::Reply reply = Ok();
        reply.set_number(is_first ? 5 : 2);
        reply.set_cursor("\x01\xff");
        reply.set_done(request.range().cursor() == reply.cursor());
        return reply;
      });
    };
    const bool deletes = command[0] == "delete-range";
    serve(/*fails=*/true);
    const CliResult first = Run(command);
    EXPECT_EQ(first.code, ExitCode::kError);
    EXPECT_EQ(first.out, deletes ? "deleted 5 keys\n" : "") << "a script must not take a part for the count";
    const std::vector<std::string> said = absl::StrSplit(first.err, absl::ByAnyChar(" \n"), absl::SkipEmpty());
    serve(/*fails=*/false);
    std::vector<std::string> rest = command;
    rest.insert(rest.end(), {"--cursor", said.back()});
    EXPECT_EQ(Run(rest).out, deletes ? "deleted 2 keys\n" : "2\n");
  }
}

TEST_F(SeveralKeysCommandsTest, AnEmptyVariableDeletesNoWiderRange) {
  EXPECT_EQ(Run({"delete-range", ""}).code, ExitCode::kUsage);
  EXPECT_EQ(Run({"delete-range", "{t}", "--end", ""}).code, ExitCode::kUsage);
  EXPECT_EQ(cluster_.request_count(), 0u);
}

TEST_F(SeveralKeysCommandsTest, MgetDoesNotSplitKeysThatCanBeReadAtOneInstant) {
  ClusterState state = cluster_.state();
  state.level = kLevelOfTransactions;
  state = CreateTypedBucket(state, "shop", BucketPlacement::kSpread, {}).value();
  for (size_t i = 0; i < cluster_.size(); ++i) cluster_.node(i).SetState(state);
  cluster_.OnRequest([](const v1::Request& request) {
    v1::Reply reply;
    for (const v1::Item& item : request.items()) *reply.add_results() = OkValue(item.key());
    return reply;
  });
  std::string keys;
  for (int i = 0; i < 1000; ++i) absl::StrAppend(&keys, "{t}", i, "\n");
  EXPECT_EQ(Run({"mget", "-b", "shop", "-"}, keys).code, ExitCode::kOk);
  EXPECT_EQ(cluster_.request_count(), 1u);
}

}  // namespace several_keys_commands_test
}  // namespace henge::cli
