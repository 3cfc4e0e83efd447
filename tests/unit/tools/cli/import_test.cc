#include <algorithm>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <thread>

#include "tests/unit/tools/cli/broken_input.h"
#include "tests/unit/tools/cli/cli_fixture.h"

namespace henge::cli {
namespace import_test {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;
using testing::UnorderedElementsAre;

class ImportTest : public CliTest {
 protected:
  ImportTest()
      : dir_(testing::TempDir() + "henge_import_" + testing::UnitTest::GetInstance()->current_test_info()->name()) {
    std::filesystem::create_directories(dir_);
  }
  ~ImportTest() override { std::filesystem::remove_all(dir_); }

  std::string WriteFile(const std::string& name, const std::string& text) {
    std::ofstream(dir_ + "/" + name, std::ios::binary) << text;
    return dir_ + "/" + name;
  }
  static std::string JsonLines(int from, int to) {
    std::string text;
    for (int i = from; i < to; ++i) text += absl::StrCat(R"({"key":"k)", i, R"(","value":"v)", i, "\"}\n");
    return text;
  }

  std::string dir_;
};

TEST_F(ImportTest, EveryRecordIsWrittenAndCounted) {
  CliResult result = Run({"import", "-o", "json"}, JsonLines(0, 3000));
  EXPECT_EQ(result.code, ExitCode::kOk) << result.err;
  EXPECT_EQ(store_.size(), 3000u);
  EXPECT_THAT(store_.Values("k2999"), ElementsAre("v2999"));
  auto summary = nlohmann::json::parse(result.out);
  EXPECT_EQ(summary["written"], 3000);
  EXPECT_EQ(summary["failed"], 0);
  EXPECT_GT(summary["bytes"], 0);
  EXPECT_THAT(result.err, HasSubstr("imported 3000 records"));
  EXPECT_THAT(result.err, Not(HasSubstr("\r"))) << "no progress bar without a terminal";
}

TEST_F(ImportTest, ImportedRecordsReplaceWhatIsThere) {
  store_.Set("k0", {"old", "older"});
  EXPECT_EQ(Run({"import"}, JsonLines(0, 10)).code, ExitCode::kOk);
  EXPECT_EQ(Run({"import"}, JsonLines(0, 10)).code, ExitCode::kOk);
  EXPECT_THAT(store_.Values("k0"), ElementsAre("v0"));
}

TEST_F(ImportTest, AFileThatCannotBeReadToItsEndIsNoWholeImport) {
  BrokenInput in(JsonLines(0, 2) + R"({"key":"k2",)");
  const CliResult result = Run({"import"}, in);
  EXPECT_EQ(result.code, ExitCode::kError);
  EXPECT_THAT(result.err, HasSubstr("line 3: the input can't be read on"));
  EXPECT_EQ(store_.size(), 2u);
}

TEST_F(ImportTest, NoRecordGoesIntoTheBucketOfOthers) {
  const std::string unknown = R"({"bucket":"carts","colour":"red"})";
  const CliResult cut = Run({"import"}, absl::StrCat(JsonLines(0, 1), unknown, "\n", JsonLines(1, 2)));
  EXPECT_EQ(cut.code, ExitCode::kError);
  EXPECT_THAT(cut.err, HasSubstr("line 2: it should name the bucket of the records after it"));
  EXPECT_EQ(store_.size(), 1u);

  const std::string bucket =
      R"({"bucket":"carts","conflict":"siblings","read_quorum":0,"write_quorum":0,"mode":"sloppy",)"
      R"("durability":"fsync","ttl_ms":0})";
  const CliResult elsewhere = Run({"import", "-b", "other"}, absl::StrCat(bucket, "\n", JsonLines(1, 2)));
  EXPECT_EQ(elsewhere.code, ExitCode::kUsage);
  EXPECT_THAT(elsewhere.err, HasSubstr("leave out --bucket"));
  EXPECT_EQ(store_.size(), 1u);
}

TEST_F(ImportTest, ABlindImportReadsNothing) {
  EXPECT_EQ(Run({"import", "--blind"}, JsonLines(0, 10)).code, ExitCode::kOk);
  EXPECT_EQ(store_.gets(), 0u);
  EXPECT_EQ(store_.size(), 10u);
}

TEST_F(ImportTest, TheLastOfSeveralLinesOfOneKeyWins) {
  std::string lines;
  for (int i = 0; i < 200; ++i) lines += absl::StrCat(R"({"key":"same","value":")", i, "\"}\n");
  EXPECT_EQ(Run({"import"}, lines).code, ExitCode::kOk);
  EXPECT_THAT(store_.Values("same"), ElementsAre("199"));
}

TEST_F(ImportTest, BadLinesAreNamedByNumberAndTheRestIsWritten) {
  CliResult result =
      Run({"import"}, JsonLines(0, 2) + "rubbish\n\n" + R"({"key":"","value":"v"})" + "\n" + JsonLines(2, 3));
  EXPECT_EQ(result.code, ExitCode::kError);
  EXPECT_THAT(result.err, HasSubstr("line 3: it is not JSON"));
  EXPECT_THAT(result.err, HasSubstr("line 5: the key is empty"));
  EXPECT_THAT(result.err, HasSubstr("2 failed"));
  EXPECT_THAT(store_.Values("k2"), ElementsAre("v2"));
}

TEST_F(ImportTest, TabSeparatedFilesAreKnownByTheirName) {
  std::string file = WriteFile("data.tsv", "a\tone\nb\ttwo\r\n");
  EXPECT_EQ(Run({"import", file}).code, ExitCode::kOk);
  EXPECT_THAT(store_.Values("a"), ElementsAre("one"));
  EXPECT_THAT(store_.Values("b"), ElementsAre("two"));
  EXPECT_EQ(Run({"import", "--format", "tsv"}, "c\tthree").code, ExitCode::kOk);
  EXPECT_THAT(store_.Values("c"), ElementsAre("three"));
}

TEST_F(ImportTest, LinesMayBeSkipped) {
  EXPECT_EQ(Run({"import", "--skip", "7"}, JsonLines(0, 10)).code, ExitCode::kOk);
  EXPECT_EQ(store_.size(), 3u);
  EXPECT_EQ(Run({"import", "--skip", "010"}, JsonLines(20, 31)).code, ExitCode::kOk);
  EXPECT_EQ(store_.size(), 4u) << "010 is ten, not eight";
}

TEST_F(ImportTest, AResumedImportStartsAtTheFirstLineThatIsNotSettled) {
  std::string file = WriteFile("data.jsonl", JsonLines(0, 10)), resume = dir_ + "/resume";
  store_.Refuse("k6", Failure(9, "gone for now", v1::OUTCOME_NOT_APPLIED));
  EXPECT_EQ(Run({"import", file, "--resume-file", resume}).code, ExitCode::kError);
  EXPECT_EQ(nlohmann::json::parse(std::ifstream(resume))["at"], "6");
  size_t before = cluster_.request_count();
  FakeStore fresh;
  fresh.Serve(cluster_);
  EXPECT_EQ(Run({"import", file, "--resume-file", resume}).code, ExitCode::kOk);
  EXPECT_EQ(fresh.size(), 4u);
  EXPECT_EQ(cluster_.request_count() - before, 8u) << "one read and one write for each of four lines";
  EXPECT_FALSE(std::filesystem::exists(resume));
  store_.Serve(cluster_);
}

// The first run wrote lines after the one at which the second begins.
TEST_F(ImportTest, AResumedBlindImportWritesNothingTwice) {
  const std::string file = WriteFile("data.jsonl", JsonLines(0, 10)), resume = dir_ + "/resume";
  store_.Set("k8", {"another"});
  store_.Refuse("k6", Failure(9, "gone for now", v1::OUTCOME_NOT_APPLIED));
  for (int run = 0; run < 2; ++run) {
    EXPECT_EQ(Run({"import", "--blind", file, "--resume-file", resume}).code, ExitCode::kError);
    EXPECT_THAT(store_.Values("k7"), ElementsAre("v7"));
    EXPECT_THAT(store_.Values("k8"), UnorderedElementsAre("another", "v8"));
  }
}

TEST_F(ImportTest, ALineThatCanNeverBeWrittenDoesNotHoldTheResumeFileBack) {
  std::string resume = dir_ + "/resume";
  EXPECT_EQ(Run({"import", "--resume-file", resume}, "rubbish\n" + JsonLines(0, 2)).code, ExitCode::kError);
  EXPECT_FALSE(std::filesystem::exists(resume));
}

TEST_F(ImportTest, AResumeFileOfSomethingElseIsRefused) {
  std::string resume = WriteFile("resume", "what is this\n");
  CliResult result = Run({"import", "--resume-file", resume}, JsonLines(0, 1));
  EXPECT_EQ(result.code, ExitCode::kError);
  EXPECT_THAT(result.err, HasSubstr("is not a resume file"));
  EXPECT_EQ(store_.size(), 0u);
}

TEST_F(ImportTest, AFileThatHasChangedIsNotContinued) {
  const std::string resume = dir_ + "/resume";
  const std::string file = WriteFile("data.jsonl", JsonLines(0, 10));
  store_.Refuse("k6", Failure(9, "gone for now", v1::OUTCOME_NOT_APPLIED));
  EXPECT_EQ(Run({"import", file, "--resume-file", resume}).code, ExitCode::kError);
  WriteFile("data.jsonl", JsonLines(0, 11));
  CliResult changed = Run({"import", file, "--resume-file", resume});
  EXPECT_EQ(changed.code, ExitCode::kError);
  EXPECT_THAT(changed.err, HasSubstr("its size of the file is '"));
}

TEST_F(ImportTest, TheSameRecordsComeFromFilesAsPeoplesToolsSaveThem) {
  const std::string text = "k0\tone\r\nk\xc3\xbc\ttwo";
  std::string utf16 = "\xff\xfe";
  for (char32_t c : U"k0\tone\r\nk\u00fc\ttwo") {
    if (c != 0) utf16 += {static_cast<char>(c & 0xff), static_cast<char>(c >> 8)};
  }
  for (const std::string& bytes : {text, "\xef\xbb\xbf" + text, utf16}) {
    store_.Set("k0", {});
    store_.Set("k\xc3\xbc", {});
    CliResult result = Run({"import", WriteFile("data.tsv", bytes)});
    EXPECT_EQ(result.code, ExitCode::kOk) << result.err;
    EXPECT_THAT(store_.Values("k0"), ElementsAre("one"));
    EXPECT_THAT(store_.Values("k\xc3\xbc"), ElementsAre("two"));
  }
}

TEST_F(ImportTest, ACutCharacterIsNotReplacedByAnother) {
  const std::string cut("\xff\xfek\0\t\0v\0\n\0l\0\t\0w\0x", 17);
  const CliResult result = Run({"import", WriteFile("data.tsv", cut)});
  EXPECT_EQ(result.code, ExitCode::kError);
  EXPECT_THAT(result.err, HasSubstr("line 2: it is not valid UTF-8, or damaged"));
  EXPECT_EQ(store_.size(), 1u);
}

TEST_F(ImportTest, ColumnNamesAndBlankRowsAreNoRecords) {
  CliResult result = Run({"import", WriteFile("DATA.TSV", "Key\tValue\nk0\tone\n\t\n  \nk1\ttwo\n")});
  EXPECT_EQ(result.code, ExitCode::kOk);
  EXPECT_THAT(result.err, HasSubstr("imported 2 records"));
  EXPECT_EQ(store_.size(), 2u);
}

TEST_F(ImportTest, AMissingBucketFailsOnce) {
  cluster_.OnRequest([](const v1::Request&) -> std::optional<v1::Reply> {
    return Failure(5, "no bucket is named \"nope\"", v1::OUTCOME_NOT_APPLIED);
  });
  for (const char* command : {"import", "verify"}) {
    CliResult result = Run({command, "-b", "nope", "-o", "json"}, JsonLines(0, 3000));
    EXPECT_EQ(result.code, ExitCode::kNotFound) << command;
    EXPECT_EQ(result.err, "henge: NOT_FOUND: no bucket is named \"nope\"\n") << command;
    const auto document = nlohmann::json::parse(result.out);
    EXPECT_EQ(document["ok"], false);
    EXPECT_EQ(document["code"], "NOT_FOUND");
  }
  EXPECT_LT(cluster_.request_count(), 50u);
}

TEST_F(ImportTest, AClusterThatIsDownFailsOnceAndTheRestIsKeptForLater) {
  const std::string resume = dir_ + "/resume";
  cluster_.OnRequest([](const v1::Request&) -> std::optional<v1::Reply> {
    return Failure(14, "the quorum is out of reach", v1::OUTCOME_NOT_APPLIED);
  });
  CliResult result = Run({"import", "--resume-file", resume, "-t", "1s"}, JsonLines(0, 3000));
  EXPECT_EQ(result.code, ExitCode::kUnavailable);
  EXPECT_EQ(std::count(result.err.begin(), result.err.end(), '\n'), 1) << result.err;
  EXPECT_EQ(nlohmann::json::parse(std::ifstream(resume))["at"], "0");
}

TEST_F(ImportTest, KeysThatNoQuorumCanReadAreWrittenUnlessTheImportIsStrict) {
  cluster_.OnRequest([](const v1::Request& request) -> std::optional<v1::Reply> {
    return request.op() == v1::OP_GET ? Failure(14, "the quorum is out of reach") : Ok();
  });
  const CliResult sloppy = Run({"import", "-t", "2s", "-o", "json"}, JsonLines(0, 3));
  EXPECT_EQ(sloppy.code, ExitCode::kOk) << sloppy.err;
  EXPECT_EQ(nlohmann::json::parse(sloppy.out)["written"], 3);
  EXPECT_EQ(nlohmann::json::parse(sloppy.out)["unread"], 3);
  EXPECT_THAT(sloppy.err, HasSubstr("3 keys could not be read first"));
  EXPECT_EQ(Run({"import", "-t", "300ms", "-c", "quorum,strict"}, JsonLines(0, 3)).code, ExitCode::kUnavailable);
}

TEST_F(ImportTest, AMergeReplacesOnlyWhatTheExportHadSeen) {
  store_.Set("same", {"old"});
  store_.Set("changed", {"old"});
  const std::string exported = Run({"export", "--with-context"}).out;
  store_.Set("changed", {"new"});
  CliResult result = Run({"import", "--merge"}, exported);
  EXPECT_EQ(result.code, ExitCode::kOk) << result.err;
  EXPECT_THAT(store_.Values("same"), ElementsAre("old"));
  EXPECT_THAT(store_.Values("changed"), UnorderedElementsAre("new", "old"));
  EXPECT_EQ(Run({"import", "--merge"}, exported).code, ExitCode::kOk);
  EXPECT_THAT(store_.Values("changed"), UnorderedElementsAre("new", "old")) << "once more changes nothing";
  const CliResult without = Run({"import", "--merge"}, JsonLines(0, 300));
  EXPECT_EQ(without.code, ExitCode::kUsage);
  EXPECT_THAT(without.err, HasSubstr("line 1: it has no context"));
  EXPECT_EQ(std::count(without.err.begin(), without.err.end(), '\n'), 1) << "once, not for each line";
  EXPECT_EQ(Run({"import", "--merge", "--blind"}, "").code, ExitCode::kUsage);
}

TEST_F(ImportTest, AnImportOfAbsentKeysLeavesTheOthersAlone) {
  store_.Set("k0", {"newer"});
  store_.Set("k1", {});  // deleted
  const std::string both = R"({"key":"both","siblings":[{"value":"one"},{"value":"two"}]})";
  const CliResult result = Run({"import", "--if-absent", "-o", "json"}, absl::StrCat(JsonLines(0, 3), both));
  EXPECT_EQ(result.code, ExitCode::kOk) << result.err;
  EXPECT_THAT(store_.Values("k0"), ElementsAre("newer"));
  EXPECT_THAT(store_.Values("k1"), ElementsAre("v1"));
  EXPECT_THAT(store_.Values("k2"), ElementsAre("v2"));
  EXPECT_THAT(store_.Values("both"), UnorderedElementsAre("one", "two"));
  const auto summary = nlohmann::json::parse(result.out);
  EXPECT_EQ(summary["written"], 3);
  EXPECT_EQ(summary["kept"], 1);
  EXPECT_THAT(result.err, HasSubstr("1 left out: the key holds a value"));
}

// Such a bucket can't keep both.
TEST_F(ImportTest, AMergeReplacesNoLaterWriteOfALastWriterWinsBucket) {
  ClusterState state = cluster_.state();
  state.buckets[0].conflict = ConflictPolicy::kLastWriterWins;
  for (size_t i = 0; i < cluster_.size(); ++i) cluster_.node(i).SetState(state);
  store_.Set("changed", {"old"});
  store_.Set("deleted", {"old"});
  const std::string exported = Run({"export", "--with-context"}).out;
  store_.Set("changed", {"new"});
  store_.Set("deleted", {});
  const CliResult result = Run({"import", "--merge"}, exported);
  EXPECT_EQ(result.code, ExitCode::kOk) << result.err;
  EXPECT_THAT(store_.Values("changed"), ElementsAre("new"));
  EXPECT_THAT(store_.Values("deleted"), ElementsAre("old"));
}

TEST_F(ImportTest, AMissingFileAndADirectoryAreClearErrors) {
  CliResult missing = Run({"import", dir_ + "/none"});
  EXPECT_EQ(missing.code, ExitCode::kError);
  EXPECT_THAT(missing.err, HasSubstr("No such file"));
  CliResult directory = Run({"import", dir_});
  EXPECT_EQ(directory.code, ExitCode::kError);
  EXPECT_THAT(directory.err, HasSubstr("directory"));
}

TEST_F(ImportTest, OnATerminalABarShowsHowFarItIs) {
  on_terminal_ = true;
  CliResult result = Run({"import", WriteFile("data.jsonl", JsonLines(0, 500))});
  EXPECT_THAT(result.err, HasSubstr(" %  "));
  EXPECT_THAT(result.err, HasSubstr("imported 500 records"));
}

TEST_F(ImportTest, NoWriteFailsWhenANodeDiesOnTheWay) {
  std::thread killer([&] {
    cluster_.node(1).AwaitRequests(200);
    cluster_.node(1).Stop();
  });
  CliResult result = Run({"import"}, JsonLines(0, 5000));
  killer.join();
  EXPECT_EQ(result.code, ExitCode::kOk) << result.err.substr(0, 2000);
  EXPECT_EQ(store_.size(), 5000u);
}

TEST_F(ImportTest, ADryRunShowsTheFirstRecordsAndNeedsNoNode) {
  environment_["HENGE_ENDPOINTS"] = "127.0.0.1:0";
  const CliResult result = Run({"import", "--dry-run", "-t", "100ms"}, "a\tC:\\temp\n\tno key\n");
  EXPECT_EQ(result.out, "KEY  VALUE\na    C:<tab>emp\n");
  EXPECT_THAT(result.err, AllOf(HasSubstr("line 2: "), HasSubstr("1 line had escapes"), HasSubstr("1 would fail")));
  EXPECT_EQ(result.code, ExitCode::kError);
}

TEST_F(ImportTest, ADocumentIsVerifiedAndSkippedByItsEntries) {
  const std::string file = WriteFile("settings.json", R"({"a":"1","b":"2","c":"3"})");
  EXPECT_EQ(Run({"import", file, "--skip", "1"}).code, ExitCode::kOk);
  EXPECT_EQ(store_.size(), 2u);
  EXPECT_THAT(Run({"verify", file}).err, AllOf(HasSubstr("entry 1: the key isn't there"), HasSubstr("2 equal")));
}

}  // namespace import_test
}  // namespace henge::cli
