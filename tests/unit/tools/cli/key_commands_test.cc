#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "core/base/limits.h"
#include "tests/unit/tools/cli/broken_input.h"
#include "tests/unit/tools/cli/cli_fixture.h"

namespace henge::cli {
namespace key_commands_test {

using nlohmann::json;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::UnorderedElementsAre;

using KeyCommandsTest = CliTest;

TEST_F(KeyCommandsTest, PutThenGetGivesTheSameBytes) {
  std::string bytes("\0\xff line\n", 8);
  EXPECT_EQ(Run({"put", "k"}, bytes).code, ExitCode::kOk);
  CliResult got = Run({"get", "k"});
  EXPECT_EQ(got.code, ExitCode::kOk);
  EXPECT_EQ(got.out, bytes);
  EXPECT_EQ(got.err, "");
}

TEST_F(KeyCommandsTest, TheValueComesFromTheArgumentOrFromInputForADash) {
  EXPECT_EQ(Run({"put", "a", "argument"}, "input").code, ExitCode::kOk);
  EXPECT_EQ(Run({"put", "b", "-"}, "input").code, ExitCode::kOk);
  EXPECT_EQ(Run({"put", "c", ""}, "input").code, ExitCode::kOk);
  EXPECT_THAT(store_.Values("a"), ElementsAre("argument"));
  EXPECT_THAT(store_.Values("b"), ElementsAre("input"));
  EXPECT_THAT(store_.Values("c"), ElementsAre(""));
}

TEST_F(KeyCommandsTest, FewerSitesThanAskedForAreAFailureThatSaysTheWriteIsDone) {
  cluster_.OnRequest([](const v1::Request& request) {
    v1::Reply reply = Ok();
    reply.mutable_facts()->set_sites(std::min(request.sites(), 1U));
    return reply;
  });
  const CliResult enough = Run({"put", "k", "v", "--sites", "1"});
  EXPECT_EQ(enough.code, ExitCode::kOk);
  EXPECT_THAT(enough.out, HasSubstr("and at 1 other site\n"));
  const CliResult fewer = Run({"delete", "k", "--sites", "2", "-o", "json"});
  EXPECT_EQ(fewer.code, ExitCode::kUnavailable);
  EXPECT_THAT(fewer.err, HasSubstr("done at this site, but has reached 1 of the 2 other sites"));
  EXPECT_EQ(json::parse(fewer.out)["facts"]["sites"], 1);
  EXPECT_EQ(Run({"put", "k", "v", "--sites", "5"}).code, ExitCode::kUsage);
}

TEST_F(KeyCommandsTest, AnyValueCanBeGivenAsAnArgument) {
  EXPECT_EQ(Run({"put", "a", "--value=-"}, "input").code, ExitCode::kOk);
  EXPECT_EQ(Run({"put", "b", "--", "-5"}, "input").code, ExitCode::kOk);
  EXPECT_EQ(Run({"put", "c", "--escaped", "\\x00\\xff"}, "input").code, ExitCode::kOk);
  EXPECT_THAT(store_.Values("a"), ElementsAre("-"));
  EXPECT_THAT(store_.Values("b"), ElementsAre("-5"));
  EXPECT_THAT(store_.Values("c"), ElementsAre(std::string("\0\xff", 2)));
}

// The parser of options would drop '++', and take the word after '--value=' for the value.
TEST_F(KeyCommandsTest, NoWordIsDroppedOrTakenForAnother) {
  store_.Set("k", {"old"});
  const CliResult refused = Run({"put", "k", "++"}, "input");
  EXPECT_EQ(refused.code, ExitCode::kUsage);
  EXPECT_THAT(refused.err, HasSubstr("goes after '--'"));
  EXPECT_THAT(store_.Values("k"), ElementsAre("old"));
  EXPECT_EQ(Run({"put", "k", "--", "++"}).code, ExitCode::kOk);
  EXPECT_THAT(store_.Values("k"), ElementsAre("++"));
  EXPECT_EQ(Run({"put", "k", "--value", "++"}).code, ExitCode::kOk);
  EXPECT_EQ(Run({"put", "k", "--value", "-e", "++"}).code, ExitCode::kUsage) << "-e is a value here";
  EXPECT_EQ(Run({"put", "k", "--value=", "--blind"}).code, ExitCode::kOk);
  EXPECT_THAT(store_.Values("k"), testing::Contains(""));
  EXPECT_THAT(Run({"get", "--bucket=", "k"}).err, HasSubstr("--bucket is empty"));
}

TEST_F(KeyCommandsTest, InputThatIsTooLongIsRefusedAndNotReadToItsEnd) {
  CliResult put = Run({"put", "k"}, std::string(kValueBytesMax + 1, 'x'));
  EXPECT_EQ(put.code, ExitCode::kUsage);
  EXPECT_THAT(put.err, HasSubstr("longer than the limit of 1048576 bytes"));
  EXPECT_EQ(Run({"put", "k"}, std::string(kValueBytesMax, 'x')).code, ExitCode::kOk);
}

// As with a closed standard input: an empty value would replace what is there.
TEST_F(KeyCommandsTest, InputThatCannotBeReadIsNoValue) {
  store_.Set("k", {"old"});
  BrokenInput in("");
  const CliResult result = Run({"put", "k"}, in);
  EXPECT_EQ(result.code, ExitCode::kError);
  EXPECT_THAT(result.err, HasSubstr("standard input can't be read"));
  EXPECT_THAT(store_.Values("k"), ElementsAre("old"));
}

TEST_F(KeyCommandsTest, APutReplacesWhatIsThereAlsoSiblings) {
  store_.Set("k", {"old", "other"});
  EXPECT_EQ(Run({"put", "k", "new"}).code, ExitCode::kOk);
  EXPECT_THAT(store_.Values("k"), ElementsAre("new"));
}

TEST_F(KeyCommandsTest, ABlindPutStandsBesideAndSaysSo) {
  store_.Set("k", {"old"});
  CliResult put = Run({"put", "k", "new", "--blind"});
  EXPECT_EQ(put.code, ExitCode::kOk);
  EXPECT_THAT(put.err, HasSubstr("2 concurrent versions"));
  EXPECT_THAT(store_.Values("k"), UnorderedElementsAre("old", "new"));
}

TEST_F(KeyCommandsTest, AValueThatNoOwnerHasConfirmedIsMarked) {
  cluster_.OnRequest([](const v1::Request&) {
    v1::Reply reply = OkValue("kept");
    reply.mutable_facts()->set_without_owner(true);
    return reply;
  });
  const CliResult got = Run({"get", "k"});
  EXPECT_EQ(got.out, "kept");
  EXPECT_THAT(got.err, HasSubstr("no owner of the key answers"));
  EXPECT_TRUE(json::parse(Run({"get", "k", "-o", "json"}).out)["facts"]["without_owner"].get<bool>());
}

TEST_F(KeyCommandsTest, AContextFromAGetReplacesWhatItCovers) {
  store_.Set("k", {"old"});
  std::string context = json::parse(Run({"get", "k", "-o", "json"}).out)["context"];
  EXPECT_EQ(Run({"put", "k", "new", "--context", context}).code, ExitCode::kOk);
  EXPECT_THAT(store_.Values("k"), ElementsAre("new"));
  EXPECT_EQ(Run({"put", "k", "late", "--context", context}).code, ExitCode::kOk);
  EXPECT_THAT(store_.Values("k"), UnorderedElementsAre("new", "late"));
}

TEST_F(KeyCommandsTest, AContextThatIsNoneIsAUsageError) {
  EXPECT_EQ(Run({"put", "k", "v", "--context", "%%%"}).code, ExitCode::kUsage);
  EXPECT_EQ(Run({"put", "k", "v", "--context", "YQ==", "--blind"}).code, ExitCode::kUsage);
  EXPECT_EQ(cluster_.request_count(), 0u);
}

TEST_F(KeyCommandsTest, AnAbsentKeyHasItsOwnExitCode) {
  CliResult got = Run({"get", "k"});
  EXPECT_EQ(got.code, ExitCode::kNotFound);
  EXPECT_EQ(got.out, "");
  EXPECT_THAT(got.err, HasSubstr("'k' is not in bucket 'default'"));
  CliResult as_json = Run({"get", "k", "-o", "json"});
  EXPECT_EQ(as_json.code, ExitCode::kNotFound);
  EXPECT_EQ(json::parse(as_json.out)["found"], false);
}

TEST_F(KeyCommandsTest, RawOutputOfAConflictIsRefusedWithTheVersionsShown) {
  store_.Set("k", {"one", "two"});
  for (const auto& arguments : {std::vector<std::string>{"get", "k"}, {"get", "k", "-o", "raw"}}) {
    CliResult got = Run(arguments);
    EXPECT_EQ(got.code, ExitCode::kConflict);
    EXPECT_EQ(got.out, "");
    EXPECT_THAT(got.err, HasSubstr("one"));
    EXPECT_THAT(got.err, HasSubstr("two"));
  }
}

TEST_F(KeyCommandsTest, JsonHasAllVersionsTheContextAndTheFacts) {
  store_.Set("k", {"text", "\xff"});
  json got = json::parse(Run({"get", "k", "-o", "json"}).out);
  EXPECT_EQ(got["key"], "k");
  EXPECT_EQ(got["bucket"], "default");
  EXPECT_EQ(got["found"], true);
  EXPECT_EQ(got["conflict"], true);
  EXPECT_EQ(got["values"],
            json::parse(R"([{"value":"text","expires_at_ms":0},{"value_b64":"/w==","expires_at_ms":0}])"));
  EXPECT_EQ(got["facts"]["needed"], 2);
  EXPECT_EQ(got["facts"]["answered"], 2);
  json put = json::parse(Run({"put", "k", "v", "-t", "300ms", "-o", "json"}).out);
  EXPECT_EQ(put["ok"], true);
  EXPECT_EQ(put["outcome"], "applied");
  EXPECT_EQ(put["facts"]["durable"], 3);
}

TEST_F(KeyCommandsTest, ATerminalGetsLinesForPeople) {
  on_terminal_ = true;
  store_.Set("text", {"hello"});
  store_.Set("bytes", {"\x1b[2J\xff"});
  store_.Set("two", {"a", "b"});
  EXPECT_EQ(Run({"get", "text"}).out, "hello\n");
  EXPECT_EQ(Run({"get", "bytes"}).out, "\\x1b[2J\\xff\n") << "a value must not command the terminal";
  CliResult two = Run({"get", "two"});
  EXPECT_EQ(two.code, ExitCode::kOk);
  EXPECT_THAT(two.out, HasSubstr("version 2 of 2:\nb\n"));
}

TEST_F(KeyCommandsTest, DeleteRemovesAndIsFineWithNothingThere) {
  store_.Set("k", {"v"});
  EXPECT_EQ(Run({"delete", "k"}).code, ExitCode::kOk);
  EXPECT_THAT(store_.Values("k"), ElementsAre());
  EXPECT_EQ(Run({"delete", "k"}).code, ExitCode::kOk);
}

TEST_F(KeyCommandsTest, TouchAndPersistChangeTheTimeToLiveAlone) {
  store_.Set("k", {"v"});
  EXPECT_EQ(Run({"touch", "k", "--ttl", "30m"}).code, ExitCode::kOk);
  EXPECT_EQ(cluster_.Owner("k").requests().back().ttl_ms(), 1'800'000u);
  const json touched = json::parse(Run({"get", "k", "-o", "json"}).out)["values"][0];
  EXPECT_EQ(touched["value"], "v");
  EXPECT_EQ(touched["expires_at_ms"], store_.Expiries("k")[0]);
  EXPECT_GT(touched["time_left_ms"], 1'700'000);
  EXPECT_LE(touched["time_left_ms"], 1'800'000);
  EXPECT_EQ(Run({"persist", "k"}).code, ExitCode::kOk);
  const json kept = json::parse(Run({"get", "k", "-o", "json"}).out)["values"][0];
  EXPECT_EQ(kept, json({{"value", "v"}, {"expires_at_ms", 0}}));
  for (const auto& arguments :
       std::vector<std::vector<std::string>>{{"touch", "no", "--ttl", "5s"}, {"persist", "no"}}) {
    CliResult absent = Run(arguments);
    EXPECT_EQ(absent.code, ExitCode::kNotFound);
    EXPECT_EQ(absent.err, "henge: NOT_FOUND: no value under this key\n");
  }
}

TEST_F(KeyCommandsTest, ATouchWithoutARealTimeIsAUsageError) {
  for (const char* ttl : {"0", "-5m", "101y", "40000d", "soon", "none"}) {
    CliResult touch = Run({"touch", "k", absl::StrCat("--ttl=", ttl)});
    EXPECT_EQ(touch.code, ExitCode::kUsage) << ttl;
    EXPECT_THAT(touch.err, HasSubstr("--ttl: ")) << ttl;
  }
  EXPECT_EQ(cluster_.request_count(), 0u);
}

TEST_F(KeyCommandsTest, AQuorumThatIsNotMetHasItsOwnExitCodeAndSaysWhatIsKnown) {
  store_.Refuse("k", Failure(14, "1 of 2 replicas answered", v1::OUTCOME_UNKNOWN));
  CliResult put = Run({"put", "k", "v", "-t", "300ms"});
  EXPECT_EQ(put.code, ExitCode::kUnavailable);
  EXPECT_THAT(put.err, HasSubstr("UNAVAILABLE: 1 of 2 replicas answered"));
  EXPECT_THAT(put.err, HasSubstr("may still take effect"));
  json as_json = json::parse(Run({"put", "k", "v", "-t", "300ms", "-o", "json"}).out);
  EXPECT_EQ(as_json["ok"], false);
  EXPECT_EQ(as_json["outcome"], "unknown");
  EXPECT_EQ(as_json["code"], "UNAVAILABLE");
}

TEST_F(KeyCommandsTest, WhatIsWrongWithTheRequestIsAPlainError) {
  store_.Refuse("k", Failure(3, "no such bucket", v1::OUTCOME_NOT_APPLIED));
  EXPECT_EQ(Run({"put", "k", "v"}).code, ExitCode::kUsage);
  EXPECT_EQ(Run({"put", "", "v"}).code, ExitCode::kUsage);
}

// A read must not take a missing bucket for a missing key.
TEST_F(KeyCommandsTest, AMissingBucketIsTheSameErrorForEveryCommand) {
  cluster_.OnRequest([](const v1::Request&) -> std::optional<v1::Reply> {
    return Failure(5, "no bucket is named \"nope\"", v1::OUTCOME_NOT_APPLIED);
  });
  for (const auto& arguments :
       std::vector<std::vector<std::string>>{{"get", "k"}, {"put", "k", "v"}, {"delete", "k"}}) {
    CliResult result = Run(arguments);
    EXPECT_EQ(result.code, ExitCode::kNotFound);
    EXPECT_EQ(result.err, "henge: NOT_FOUND: no bucket is named \"nope\"\n");
  }
}

TEST_F(KeyCommandsTest, OptionsReachTheWire) {
  Run({"get", "k", "--consistency", "all,strict", "-b", "carts", "-t", "2s"});
  v1::Request request = cluster_.Owner("k").requests().at(0);
  EXPECT_EQ(request.quorum(), 3u);
  EXPECT_EQ(request.mode(), v1::QUORUM_MODE_STRICT);
  EXPECT_EQ(request.bucket(), "carts");
  EXPECT_LE(request.budget_us(), 2'000'000u);
}

// The client's clock may be wrong.
TEST_F(KeyCommandsTest, ATtlTravelsAsADuration) {
  Run({"put", "ttl", "v", "--blind", "--ttl", "1h30m"});
  const v1::Request request = cluster_.Owner("ttl").requests().back();
  EXPECT_EQ(request.ttl_ms(), 5'400'000u);
  EXPECT_EQ(request.expires_at_ms(), 0);
  Run({"put", "ttl", "v", "--blind", "--ttl", "none"});
  EXPECT_TRUE(cluster_.Owner("ttl").requests().back().has_ttl_ms()) << "never, whatever the bucket sets";
  Run({"put", "ttl", "v", "--blind"});
  EXPECT_FALSE(cluster_.Owner("ttl").requests().back().has_ttl_ms());
}

TEST_F(KeyCommandsTest, NoNodeIsUnavailableAndSaysWhatToDo) {
  std::string gone;
  {
    FakeNode node;
    gone = node.address();
  }
  CliResult got = Run({"get", "k", "-e", gone});
  EXPECT_EQ(got.code, ExitCode::kUnavailable);
  EXPECT_THAT(got.err, HasSubstr(gone));
  EXPECT_THAT(got.err, HasSubstr("Is henged running"));
}

}  // namespace key_commands_test
}  // namespace henge::cli
