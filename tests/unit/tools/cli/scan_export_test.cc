#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <set>
#include <sstream>

#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "tools/cli/output/encoding.h"

#include "tests/unit/tools/cli/cli_fixture.h"

namespace henge::cli {
namespace scan_export_test {

using testing::HasSubstr;
using testing::Not;

std::vector<std::string> Lines(const std::string& text) {
  std::vector<std::string> lines;
  std::istringstream in(text);
  for (std::string line; std::getline(in, line);) lines.push_back(line);
  return lines;
}

class ScanExportTest : public CliTest {
 protected:
  ScanExportTest()
      : dir_(testing::TempDir() + "henge_scan_" + testing::UnitTest::GetInstance()->current_test_info()->name()) {
    std::filesystem::create_directories(dir_);
    for (int i = 0; i < 25; ++i) store_.Set(absl::StrCat("key", 100 + i), {absl::StrCat("value", i)});
    store_.SetPageItems(10);
  }
  ~ScanExportTest() override { std::filesystem::remove_all(dir_); }

  std::string Slurp(const std::string& path) {
    std::ifstream file(path, std::ios::binary);
    std::ostringstream text;
    text << file.rdbuf();
    return text.str();
  }
  // The cursor in a message.
  static std::string CursorIn(const std::string& message) {
    size_t at = message.find("--cursor ");
    if (at == std::string::npos) return "";
    at += 9;
    return message.substr(at, message.find_first_of(" \n", at) - at);
  }

  std::string dir_;
};

TEST_F(ScanExportTest, AScanListsEveryKeyOnceOverAllPages) {
  CliResult result = Run({"scan"});
  EXPECT_EQ(result.code, ExitCode::kOk);
  auto lines = Lines(result.out);
  EXPECT_EQ(lines.size(), 25u);
  EXPECT_EQ(std::set<std::string>(lines.begin(), lines.end()).size(), 25u);
  EXPECT_THAT(result.err, Not(HasSubstr("there is more")));
}

TEST_F(ScanExportTest, ALimitStopsInsideAPageAndTheCursorGoesOnThere) {
  store_.ScanInRingOrder();
  CliResult first = Run({"scan", "--limit", "13"});
  EXPECT_EQ(Lines(first.out).size(), 13u);
  std::string cursor = CursorIn(first.err);
  ASSERT_NE(cursor, "");
  CliResult second = Run({"scan", "--cursor", cursor});
  EXPECT_EQ(first.out + second.out, Run({"scan"}).out);
}

TEST_F(ScanExportTest, ALimitAtTheVeryStartGoesOnFromThereToo) {
  store_.ScanInRingOrder();
  CliResult first = Run({"scan", "--limit", "1"});
  CliResult second = Run({"scan", "--cursor", CursorIn(first.err)});
  EXPECT_EQ(first.out + second.out, Run({"scan"}).out);
}

TEST_F(ScanExportTest, ACursorGoesOnBehindAKeyThatIsGoneAlsoWithShorterPages) {
  store_.ScanInRingOrder();
  const auto all = Lines(Run({"scan"}).out);
  CliResult first = Run({"scan", "--limit", "17"});
  store_.Set(all[16], {});
  store_.SetPageItems(3);
  EXPECT_EQ(Lines(Run({"scan", "--cursor", CursorIn(first.err)}).out), std::vector(all.begin() + 17, all.end()));
}

TEST_F(ScanExportTest, OnlyKeysWithThePrefixCome) {
  store_.Set("other", {"v"});
  EXPECT_EQ(Run({"scan", "--prefix", "oth"}).out, "other\n");
}

TEST_F(ScanExportTest, ATableIsAlignedAndJsonIsOneRecordALine) {
  std::string table = Run({"scan", "-o", "table", "--limit", "1"}).out;
  EXPECT_EQ(table, "KEY     VERSIONS  BYTES  VALUE\nkey100         1      6  value0\n");
  auto json = nlohmann::json::parse(Lines(Run({"scan", "-o", "json"}).out).at(0));
  EXPECT_EQ(json["key"], "key100");
  EXPECT_EQ(json["value"], "value0");
  EXPECT_EQ(json["expires_at_ms"], 0);
  EXPECT_TRUE(json.contains("context"));
}

TEST_F(ScanExportTest, AnExpiryIsShownWithTheTimeLeft) {
  store_.SetExpiries("key100", {absl::ToUnixMillis(absl::Now() + absl::Minutes(150) + absl::Seconds(50))});
  EXPECT_THAT(Run({"scan", "-o", "table", "--limit", "2"}).out,
              AllOf(HasSubstr("BYTES  EXPIRES        VALUE\n"), HasSubstr("6  in 2 h 30 min  value0\n"),
                    HasSubstr("6                 value1\n")));
  for (const char* command : {"scan", "export"}) {
    const auto json = nlohmann::json::parse(Lines(Run({command, "-o", "json"}).out).at(0));
    EXPECT_EQ(json["expires_at_ms"], store_.Expiries("key100")[0]);
    EXPECT_GT(json["time_left_ms"], 150 * 60'000);
    EXPECT_LE(json["time_left_ms"], 150 * 60'000 + 50'000);
  }
}

TEST_F(ScanExportTest, ACursorThatIsNoneIsRefused) {
  CliResult result = Run({"scan", "--cursor", "!!"});
  EXPECT_EQ(result.code, ExitCode::kUsage);
  EXPECT_THAT(result.err, HasSubstr("not a cursor"));
}

TEST_F(ScanExportTest, AnExportIsImportedAsItWasWithSiblingsAndBytes) {
  store_.Set("two", {"a", "b"});
  store_.Set(std::string("\0\xff", 2), {"\xfe"});
  std::string exported = Run({"export"}).out;
  FakeCluster other(1, 1);
  FakeStore copy;
  copy.Serve(other);
  CliResult result = Run({"import", "-e", other.endpoints()}, exported);
  EXPECT_EQ(result.code, ExitCode::kOk) << result.err;
  EXPECT_EQ(copy.size(), 27u);
  EXPECT_EQ(copy.Values("key107"), store_.Values("key107"));
  EXPECT_THAT(copy.Values("two"), testing::UnorderedElementsAre("a", "b"));
  EXPECT_THAT(copy.Values(std::string("\0\xff", 2)), testing::ElementsAre("\xfe"));
}

TEST_F(ScanExportTest, AnExportToAFileResumesWhereItStopped) {
  store_.ScanInRingOrder();
  const std::string file = dir_ + "/out.jsonl", resume = dir_ + "/resume";
  CliResult first = Run({"export", file, "--resume-file", resume, "--limit", "12"});
  EXPECT_EQ(first.code, ExitCode::kOk) << first.err;
  EXPECT_THAT(first.err, HasSubstr("is not there yet"));
  EXPECT_FALSE(std::filesystem::exists(file)) << "it is not whole";
  // As if the first run had been killed while it wrote a line.
  std::ofstream(file + ".partial", std::ios::app) << R"({"key":"half a li)";
  CliResult second = Run({"export", file, "--resume-file", resume});
  EXPECT_EQ(second.code, ExitCode::kOk) << second.err;
  EXPECT_FALSE(std::filesystem::exists(resume)) << "the export is complete";
  EXPECT_EQ(Slurp(file), Run({"export"}).out);
}

TEST_F(ScanExportTest, AResumeFileOfAnotherExportIsRefused) {
  const std::string file = dir_ + "/out.jsonl", resume = dir_ + "/resume";
  ASSERT_EQ(Run({"export", file, "--resume-file", resume, "--limit", "12"}).code, ExitCode::kOk);
  const std::vector<std::vector<std::string>> kOthers = {
      {"export", dir_ + "/other.jsonl", "--resume-file", resume},
      {"export", file, "--resume-file", resume, "--prefix", "k"},
      {"export", file, "--resume-file", resume, "-b", "carts"},
      {"export", file, "--resume-file", resume, "--with-context"},
      {"import", file, "--resume-file", resume},
  };
  for (const auto& other : kOthers) {
    CliResult result = Run(other, "");
    EXPECT_EQ(result.code, ExitCode::kError) << testing::PrintToString(other);
  }
  EXPECT_THAT(Run(kOthers[1]).err, HasSubstr("its prefix is nothing, here it is 'k'"));
}

TEST_F(ScanExportTest, AFailedExportLeavesYesterdaysFile) {
  const std::string file = dir_ + "/backup.jsonl";
  std::ofstream(file) << "yesterday";
  EXPECT_EQ(Run({"export", file, "-e", "127.0.0.1:1", "-t", "100ms"}).code, ExitCode::kUnavailable);
  EXPECT_EQ(Slurp(file), "yesterday");
  for (size_t i = 0; i < 3; ++i) {
    cluster_.node(i).OnScan([](const v1::ScanPageRequest&) {
      v1::ScanPageReply reply;
      reply.set_code(9);
      reply.set_message("it broke");
      return reply;
    });
  }
  CliResult result = Run({"export", file});
  EXPECT_THAT(result.err, HasSubstr("it broke; " + file + " is as it was before"));
  EXPECT_EQ(Slurp(file), "yesterday");
  EXPECT_FALSE(std::filesystem::exists(file + ".partial"));
}

TEST_F(ScanExportTest, AResumeFileThatWouldOverwriteTheRecordsIsRefused) {
  const std::string file = dir_ + "/out.jsonl";
  for (const std::string& resume : {file, dir_ + "/./out.jsonl", file + ".partial"}) {
    const CliResult exported = Run({"export", file, "--resume-file", resume});
    EXPECT_EQ(exported.code, ExitCode::kUsage) << resume;
    EXPECT_THAT(exported.err, HasSubstr("would overwrite the export"));
  }
  const std::string partial = file + ".partial";
  const std::string line = R"({"key":"k","value":"v"})";
  std::ofstream(partial) << line;
  EXPECT_EQ(Run({"import", partial, "--resume-file", file}).code, ExitCode::kUsage);
  EXPECT_EQ(Slurp(partial), line);
  // An import only reads its file.
  const std::string absent = dir_ + "/absent.jsonl";
  EXPECT_EQ(Run({"import", absent, "--resume-file", absent + ".partial"}).code, ExitCode::kError);
}

TEST_F(ScanExportTest, ANameThatNoFileCanHaveIsAClearError) {
  const CliResult result = Run({"export", dir_ + "/" + std::string(300, 'a'), "--cursor", "."});
  EXPECT_EQ(result.code, ExitCode::kError);
  EXPECT_THAT(result.err, HasSubstr("name too long"));
}

TEST_F(ScanExportTest, APartDoesNotReplaceAWholeFile) {
  store_.ScanInRingOrder();
  const std::string file = dir_ + "/out.jsonl";
  CliResult first = Run({"export", file, "--limit", "12"});
  const std::string part = Slurp(file);
  EXPECT_EQ(Run({"export", file, "--cursor", CursorIn(first.err)}).code, ExitCode::kUsage);
  EXPECT_EQ(Slurp(file), part);
  EXPECT_EQ(Run({"export", file + "2", "--cursor", CursorIn(first.err)}).code, ExitCode::kOk);
  EXPECT_EQ(part + Slurp(file + "2"), Run({"export"}).out);
}

TEST_F(ScanExportTest, ExpiriesAndSiblingsSurviveARoundTrip) {
  const int64_t late_ms = 1'900'000'000'000;
  store_.Set("two", {"a", "b"});
  store_.SetExpiries("two", {0, late_ms});
  store_.Set("gone", {"c"});
  store_.SetExpiries("gone", {1'000'000'000'000});
  const std::string exported = Run({"export"}).out;
  FakeCluster other(1, 1);
  FakeStore copy;
  copy.Serve(other);
  copy.Set("two", {"something else"});
  for (int round = 0; round < 2; ++round) {
    CliResult result = Run({"import", "-e", other.endpoints(), "-o", "json"}, exported);
    EXPECT_EQ(result.code, ExitCode::kOk) << result.err;
    EXPECT_EQ(nlohmann::json::parse(result.out)["expired"], 1);
    // A node shows the newest value first, so the import writes the last one first. The fake keeps the order of writes.
    EXPECT_THAT(copy.Values("two"), testing::ElementsAre("b", "a"));
    EXPECT_THAT(copy.Expiries("two"), testing::ElementsAre(late_ms, 0));
    EXPECT_THAT(copy.Expiries("key100"), testing::ElementsAre(0));
    EXPECT_THAT(copy.Values("gone"), testing::ElementsAre());
  }
}

TEST_F(ScanExportTest, TheConsistencyReachesTheNodes) {
  std::vector<uint32_t> quorums;
  for (size_t i = 0; i < 3; ++i) {
    cluster_.node(i).OnScan([&](const v1::ScanPageRequest& request) {
      quorums.push_back(request.has_quorum() ? request.quorum() : 0);
      v1::ScanPageReply reply;
      reply.set_done(true);
      return reply;
    });
  }
  for (const char* command : {"scan", "export"}) {
    EXPECT_EQ(Run({command, "-c", "one"}).code, ExitCode::kOk);
    EXPECT_EQ(Run({command, "-c", "all"}).code, ExitCode::kOk);
    EXPECT_EQ(Run({command}).code, ExitCode::kOk);
    EXPECT_EQ(Run({command, "-c", "one,strict"}).code, ExitCode::kOk);
  }
  EXPECT_THAT(quorums, testing::ElementsAre(1, 3, 0, 1, 1, 3, 0, 1));
}

TEST_F(ScanExportTest, KeysOfAnyBytesAreToldApartAndNamed) {
  const std::string kKeys[] = {"a\nb", "a\\nb", std::string("a\0b", 3), "a\xff", "a ", "-a"};
  for (const std::string& key : kKeys) store_.Set(key, {"value of " + key});
  const auto lines = Lines(Run({"scan"}).out);
  EXPECT_EQ(std::set<std::string>(lines.begin(), lines.end()).size(), 31u);
  for (const std::string& key : kKeys) {
    EXPECT_THAT(lines, testing::Contains(Escape(key)));
    EXPECT_EQ(Run({"get", "--escaped", "--", Escape(key)}).out, "value of " + key);
  }
  EXPECT_THAT(Lines(Run({"scan", "--escaped", "--prefix", "a\\x00"}).out), testing::ElementsAre("a\\x00b"));
}

TEST_F(ScanExportTest, AFailedPageSaysWhereToGoOn) {
  std::atomic<int> pages{0};
  for (size_t i = 0; i < 3; ++i) {
    cluster_.node(i).OnScan([&](const v1::ScanPageRequest&) {
      v1::ScanPageReply reply;
      if (pages++ == 0) {
        reply.add_entries()->set_key("k");
        reply.set_cursor("next");
      } else {
        reply.set_code(9);
        reply.set_message("it broke");
      }
      return reply;
    });
  }
  CliResult result = Run({"scan"});
  EXPECT_EQ(result.code, ExitCode::kError);
  EXPECT_EQ(result.out, "k\n") << "records before the failure are shown";
  EXPECT_THAT(result.err, HasSubstr("it broke; go on with --cursor "));
  pages = 0;
  const auto lines = Lines(Run({"scan", "-o", "json"}).out);
  ASSERT_EQ(lines.size(), 2u);
  const auto last = nlohmann::json::parse(lines[1]);
  EXPECT_EQ(last["ok"], false);
  EXPECT_EQ(last["code"], "FAILED_PRECONDITION");
  EXPECT_TRUE(last.contains("cursor"));
}

TEST_F(ScanExportTest, AFileThatCantBeWrittenIsAClearError) {
  CliResult result = Run({"export", "/no/such/dir/file"});
  EXPECT_EQ(result.code, ExitCode::kError);
  EXPECT_THAT(result.err, HasSubstr("/no/such/dir/file"));
}

}  // namespace scan_export_test
}  // namespace henge::cli
