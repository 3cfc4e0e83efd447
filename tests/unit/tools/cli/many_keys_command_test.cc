#include <nlohmann/json.hpp>

#include <algorithm>
#include <optional>
#include <set>
#include <string>

#include "tests/unit/tools/cli/cli_fixture.h"

namespace henge::cli {
namespace many_keys_command_test {

using testing::HasSubstr;
using testing::Not;

class ManyKeysTest : public CliTest {
 protected:
  ManyKeysTest() {
    store_.Set("a", {"1"});
    store_.Set("b\t", {"2\n"});
    store_.Set("both", {"x", "y"});
  }

  // "many0" to "many1200", a line each: three batches.
  static std::string ManyKeys() {
    std::string keys;
    for (int i = 0; i < 1201; ++i) keys += "many" + std::to_string(i) + "\n";
    return keys;
  }
  // The keys that the nodes were asked for.
  std::set<std::string> Asked() {
    std::set<std::string> keys;
    for (size_t i = 0; i < cluster_.size(); ++i) {
      for (const v1::Request& request : cluster_.node(i).requests()) keys.insert(request.key());
    }
    return keys;
  }
};

TEST_F(ManyKeysTest, PrintsLinesThatImportReads) {
  const CliResult result = Run({"mget", "a", "b\t"});
  EXPECT_EQ(result.code, ExitCode::kOk) << result.err;
  EXPECT_EQ(result.out, "a\t1\nb\\t\t2\\n\n");
}

TEST_F(ManyKeysTest, ReadsKeysAsScanPrintsThem) {
  EXPECT_EQ(Run({"mget", "-"}, "a\nb\\t\n").out, "a\t1\nb\\t\t2\\n\n");
  EXPECT_EQ(Run({"mget", "-"}, "a\\q\n").code, ExitCode::kUsage);
}

TEST_F(ManyKeysTest, AMissingKeyIsNamedAndTheOthersAreThere) {
  const CliResult result = Run({"mget", "a", "none"});
  EXPECT_EQ(result.code, ExitCode::kNotFound);
  EXPECT_EQ(result.out, "a\t1\n");
  EXPECT_THAT(result.err, HasSubstr("1 of 2 keys failed"));
  EXPECT_THAT(result.err, HasSubstr("'none' isn't there"));
}

TEST_F(ManyKeysTest, ConcurrentVersionsNeedJson) {
  EXPECT_EQ(Run({"mget", "both"}).code, ExitCode::kConflict);
  const CliResult result = Run({"mget", "both", "a", "-o", "json"});
  EXPECT_EQ(result.code, ExitCode::kOk);
  const auto json = nlohmann::json::parse(result.out);
  EXPECT_EQ(json[0]["values"].size(), 2u);
  EXPECT_EQ(json[1]["values"][0]["value"], "1");
}

TEST_F(ManyKeysTest, DeletesAll) {
  const CliResult result = Run({"mdelete", "a", "both"});
  EXPECT_EQ(result.code, ExitCode::kOk) << result.err;
  EXPECT_THAT(result.out, HasSubstr("deleted 2 of 2 keys"));
  EXPECT_EQ(Run({"get", "a"}).code, ExitCode::kNotFound);
  EXPECT_EQ(Run({"get", "both"}).code, ExitCode::kNotFound);
}

TEST_F(ManyKeysTest, AKeyThatIsGivenTwiceIsAskedForOnce) {
  size_t before = cluster_.request_count();
  EXPECT_EQ(Run({"mget", "a", "b\t", "a"}).out, "a\t1\nb\\t\t2\\n\na\t1\n");
  EXPECT_EQ(cluster_.request_count() - before, 2u);
  before = cluster_.request_count();
  EXPECT_THAT(Run({"mdelete", "a", "a"}).out, HasSubstr("deleted 2 of 2 keys"));
  EXPECT_EQ(cluster_.request_count() - before, 2u) << "one read and one delete";
}

// The parser of options has a meaning for brackets: a list of other words.
TEST_F(ManyKeysTest, AListMayHaveAnyLength) {
  std::string keys;
  for (int i = 0; i < 200'000; ++i) keys += "again\n";
  store_.Set("last", {"v"});
  EXPECT_EQ(Run({"mget", "-"}, keys + "last\n").out, "last\tv\n");
  EXPECT_EQ(Run({"mdelete", "-"}, keys + "last\n").out, "deleted 200001 of 200001 keys\n");
  EXPECT_THAT(store_.Values("last"), testing::IsEmpty());
}

TEST_F(ManyKeysTest, AKeyInBracketsIsNoOtherKey) {
  store_.Set("[a,both]", {"3"});
  EXPECT_EQ(Run({"mget", "[a,both]", "a", "-t", "5s"}).out, "[a,both]\t3\na\t1\n");
  EXPECT_EQ(Run({"mdelete", "[a,both]"}).code, ExitCode::kOk);
  EXPECT_EQ(Run({"get", "[a,both]"}).code, ExitCode::kNotFound);
  EXPECT_EQ(Run({"get", "a"}).out, "1");
  store_.Set("-b", {"4"});
  EXPECT_EQ(Run({"mget", "a", "--", "-b"}).out, "a\t1\n-b\t4\n");
}

TEST_F(ManyKeysTest, ManyBatchesGiveOneResultInTheOrderOfTheKeys) {
  std::string keys, lines;
  for (int i = 0; i < 1201; ++i) {
    const std::string key = "many" + std::to_string(i);
    store_.Set(key, {std::to_string(i)});
    keys += key + "\n";
    lines += key + "\t" + std::to_string(i) + "\n";
  }
  EXPECT_EQ(Run({"mget", "-"}, keys).out, lines);
  EXPECT_THAT(Run({"mdelete", "-"}, keys).out, HasSubstr("deleted 1201 of 1201 keys"));
  EXPECT_THAT(Run({"mget", "-"}, keys).err, HasSubstr("1201 of 1201 keys failed"));
}

// Each batch with such a key lasts until the timeout. Smaller batches would not help, and one of a single key would
// seem to show that nothing works.
TEST_F(ManyKeysTest, KeysWithoutAQuorumDontKeepTheOthersFromBeingDeleted) {
  cluster_.OnRequest([](const v1::Request& request) -> std::optional<v1::Reply> {
    return request.key().starts_with("far") ? Failure(14, "the quorum is out of reach") : OkValue("v");
  });
  std::string keys;
  for (int i = 0; i < 80; ++i) keys += (i % 2 == 0 ? "far" : "near") + std::to_string(i) + "\n";
  const CliResult result = Run({"mdelete", "-", "-t", "1s"}, keys);
  EXPECT_EQ(result.code, ExitCode::kUnavailable);
  EXPECT_EQ(result.out, "deleted 40 of 80 keys\n");
}

// The keys after the first batch would fail in the same way.
TEST_F(ManyKeysTest, WhatIsWrongWithTheClusterIsSaidOnceAsForOneKey) {
  cluster_.OnRequest([](const v1::Request&) -> std::optional<v1::Reply> {
    return Failure(5, "no bucket is named \"nope\"", v1::OUTCOME_NOT_APPLIED);
  });
  for (const char* command : {"mget", "mdelete"}) {
    const CliResult missing = Run({command, "-"}, ManyKeys());
    EXPECT_EQ(missing.code, ExitCode::kNotFound);
    EXPECT_EQ(missing.err, "henge: NOT_FOUND: no bucket is named \"nope\"\n");
    EXPECT_EQ(missing.out, "");
    const CliResult in_json = Run({command, "-", "-o", "json"}, ManyKeys());
    EXPECT_EQ(in_json.err, missing.err);
    const auto each = nlohmann::json::parse(in_json.out);
    ASSERT_EQ(each.size(), 1201u) << "a program needs the outcome of each key";
    EXPECT_EQ(each[1200]["key"], "many1200");
    EXPECT_EQ(each[1200]["code"], "NOT_FOUND");
    EXPECT_EQ(each[1200].value("outcome", ""), command == std::string("mdelete") ? "not_applied" : "");
  }
  cluster_.OnRequest([](const v1::Request&) -> std::optional<v1::Reply> {
    return Failure(14, "1 of 2 replicas answered", v1::OUTCOME_NOT_APPLIED);
  });
  const CliResult down = Run({"mget", "-", "-t", "300ms"}, ManyKeys());
  EXPECT_EQ(down.code, ExitCode::kUnavailable);
  EXPECT_THAT(down.err, AllOf(HasSubstr("1 of 2 replicas answered"), Not(HasSubstr("keys failed"))));
  EXPECT_EQ(Asked().size(), 32u);
}

TEST_F(ManyKeysTest, WhatWasReadBeforeTheClusterFailedIsPrinted) {
  cluster_.OnRequest([](const v1::Request& request) -> std::optional<v1::Reply> {
    const bool in_first_batches = std::stoi(request.key().substr(4)) < 532;
    return in_first_batches ? OkValue("v") : Failure(7, "no right to read", v1::OUTCOME_NOT_APPLIED);
  });
  const CliResult result = Run({"mget", "-"}, ManyKeys());
  EXPECT_EQ(result.code, ExitCode::kError);
  EXPECT_EQ(std::count(result.out.begin(), result.out.end(), '\n'), 532);
  EXPECT_THAT(result.err, HasSubstr("669 of 1201 keys failed; the first with PERMISSION_DENIED: no right to read"));
  EXPECT_EQ(Asked().size(), 1032u);
}

// All values of a batch have one timeout, and the nodes hold them all at once.
TEST_F(ManyKeysTest, LargeValuesComeInSmallerBatches) {
  const auto frames_for = [this](const std::string& value) {
    cluster_.OnRequest([value](const v1::Request&) -> std::optional<v1::Reply> { return OkValue(value); });
    size_t before = 0, after = 0;
    for (size_t i = 0; i < cluster_.size(); ++i) before += cluster_.node(i).frames();
    std::string keys;
    for (int i = 0; i < 100; ++i) keys += "many" + std::to_string(i) + "\n";
    const CliResult result = Run({"mget", "-", "-o", "json"}, keys);
    EXPECT_EQ(result.code, ExitCode::kOk) << result.err;
    for (size_t i = 0; i < cluster_.size(); ++i) after += cluster_.node(i).frames();
    return after - before;
  };
  EXPECT_LE(frames_for("small"), 2 * cluster_.size());
  EXPECT_GE(frames_for(std::string(1 << 20, 'v')), 6u);
}

}  // namespace many_keys_command_test
}  // namespace henge::cli
