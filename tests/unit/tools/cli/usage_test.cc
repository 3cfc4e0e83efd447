#include <fstream>
#include <nlohmann/json.hpp>
#include <sstream>

#include "tests/unit/tools/cli/cli_fixture.h"
#include "tools/cli/common/context.h"

namespace henge::cli {
namespace usage_test {

using testing::HasSubstr;
using testing::Not;

using UsageTest = CliTest;

TEST_F(UsageTest, NothingIsAUsageErrorWithHelp) {
  CliResult result = Run({});
  EXPECT_EQ(result.code, ExitCode::kUsage);
  EXPECT_EQ(result.out, "");
  EXPECT_THAT(result.err, HasSubstr("Subcommands"));
}

TEST_F(UsageTest, HelpAndVersionAreData) {
  CliResult help = Run({"--help"});
  EXPECT_EQ(help.code, ExitCode::kOk);
  EXPECT_THAT(help.out,
              HasSubstr("Exit status: 0 ok, 1 error, 2 usage, 3 not found, 4 no quorum or no node, 5 conflict"));
  EXPECT_THAT(Run({"put", "--help"}).out, HasSubstr("--blind"));
  EXPECT_THAT(Run({"status", "--help"}).out,
              AllOf(HasSubstr("4 if some can't"), HasSubstr("Also (see 'henge --help')")));
  CliResult version = Run({"--version"});
  EXPECT_EQ(version.code, ExitCode::kOk);
  EXPECT_THAT(version.out, HasSubstr("henge "));
}

TEST_F(UsageTest, HelpAndManualShowTheDefaults) {
  EXPECT_THAT(Run({"--help"}).out, testing::ContainsRegex("--timeout DURATION(=| .)5s"));
  EXPECT_THAT(Run({"import", "--help"}).out,
              AllOf(testing::ContainsRegex("16384.(=| .)256"), Not(HasSubstr("=0")), Not(HasSubstr("[0]"))));
  const CliResult manual = Run({"--print-man"});
  EXPECT_EQ(manual.code, ExitCode::kOk);
  EXPECT_THAT(manual.out, AllOf(HasSubstr(".TH HENGE 1"), HasSubstr("Default: 5s."), HasSubstr(".SS \"henge put KEY")));
}

TEST_F(UsageTest, WhatCantBeWrittenIsAnError) {
  std::istringstream in;
  std::ostringstream err;
  for (const char* asked : {"--help", "--version"}) {
    std::ofstream full("/dev/full");
    Terminal terminal{
        .in = in, .out = full, .err = err, .environment = [](const std::string&) { return std::string(); }};
    EXPECT_EQ(RunCli({asked}, terminal), ExitCode::kError);
  }
}

TEST_F(UsageTest, AMistypedCommandNamesTheNearest) {
  CliResult result = Run({"gte", "k"});
  EXPECT_EQ(result.code, ExitCode::kUsage);
  EXPECT_THAT(result.err, HasSubstr("there is no command 'gte'; did you mean get?"));
  EXPECT_THAT(Run({"-o", "json", "statsu"}).err, HasSubstr("did you mean status?"));
  EXPECT_THAT(Run({"frobnicate"}).err, Not(HasSubstr("did you mean")));
}

TEST_F(UsageTest, AMistypedOptionNamesTheNearest) {
  CliResult result = Run({"scan", "--limti", "3"});
  EXPECT_EQ(result.code, ExitCode::kUsage);
  EXPECT_THAT(result.err, HasSubstr("there is no option '--limti'; did you mean --limit?"));
  EXPECT_THAT(Run({"get", "k", "--timeuot=3s"}).err, HasSubstr("did you mean --timeout?"));
}

TEST_F(UsageTest, BadValuesAreUsageErrors) {
  const std::vector<std::vector<std::string>> kCases = {
      {"get"},
      {"get", "k", "-o", "xml"},
      {"get", "k", "-c", "0"},
      {"get", "k", "-t", "soon"},
      {"put"},
      {"get", "k", "-b", ""},
      {"get", "k", "-e", ""},
      {"put", "k", "v", "--ttl", ""},
      {"put", "k", "v", "--ttl="},
      {"delete", "k", "--context", ""},
      {"import", ""},
      {"export", ""},
      {"scan", "--limit", "x"},
      {"scan", "--limit", "0"},
      {"scan", "--limit", "-1"},
      {"import", "--skip", "-1"},
      {"bench", "--keys", "-1"},
      {"put", "k", "v", "--ttl", "never"},
      {"touch", "k", "--ttl", ""},
      {"put", "k", "v", "--context", ""},
      {"bucket", "create", "b", "--ttl", ""},
      {"scan", "--cursor", ""},
      {"backup", "create", "b", "--base", ""},
      {"backup", "restore", "b", "--into", "carts="},
      {"backup", "restore", "b", "--into", "=carts"},
      {"cluster", "recover", "--survivor", "", "--survivor", "n2"},
      {"completion", "tcsh"},
      {"pki", "issue", "clients-ca"},
      {"pki", "issue", "peers-ca", "--client"},
      {"pki", "issue", "n1-peer", "--client"},
      {"pki", "issue", "alice\r", "--client"},
      {"pki", "issue", "alice", "--client", "--host", "n1.example.org"},
      {"access", "token", "alice\r"},
      {"get", "k", "extra"},
  };
  for (const auto& arguments : kCases) {
    CliResult result = Run(arguments);
    EXPECT_EQ(result.code, ExitCode::kUsage) << testing::PrintToString(arguments);
    EXPECT_NE(result.err, "");
    EXPECT_EQ(result.out, "");
  }
  EXPECT_EQ(cluster_.request_count(), 0u);
}

TEST_F(UsageTest, ANumberOutOfRangeIsRefusedInFewWords) {
  const std::string digits(400, '9');
  const std::vector<std::pair<std::vector<std::string>, std::string>> kCases = {
      {{"scan", "--limit", "0"}, "--limit: must be at least 1"},
      {{"export", "--limit", "00"}, "--limit: must be at least 1"},
      {{"bench", "--keys", "0"}, "--keys: must be at least 1"},
      {{"scan", "--limit", digits}, "is too large a number"},
      {{"import", "--skip", digits}, "is too large a number"},
      {{"bucket", "set", "b", "--read-quorum", "99999999999"}, "--read-quorum = 99999999999 is too large"},
      {{"bench", "--pattern", "zipfian", "--theta", "much"}, "= much is too large, or no number"},
  };
  for (const auto& [arguments, said] : kCases) {
    const CliResult result = Run(arguments);
    EXPECT_EQ(result.code, ExitCode::kUsage);
    EXPECT_THAT(result.err, HasSubstr(said)) << testing::PrintToString(arguments);
  }
}

TEST_F(UsageTest, ABadEndpointIsNamed) {
  CliResult result = Run({"get", "k", "-e", "nonsense"});
  EXPECT_EQ(result.code, ExitCode::kUsage);
  EXPECT_THAT(result.err, HasSubstr("'nonsense' is not an endpoint"));
}

TEST_F(UsageTest, EndpointsComeFromTheFlagBeforeTheEnvironment) {
  environment_["HENGE_ENDPOINTS"] = "nonsense";
  EXPECT_EQ(Run({"get", "k"}).code, ExitCode::kUsage);
  EXPECT_EQ(Run({"--endpoint", cluster_.endpoints(), "get", "k"}).code, ExitCode::kNotFound);
  EXPECT_EQ(Run({"get", "k", "--endpoint", cluster_.endpoints()}).code, ExitCode::kNotFound);
  environment_["HENGE_ENDPOINTS"] = "";
  environment_["HENGE_ENDPOINT"] = cluster_.endpoints();
  EXPECT_EQ(Run({"get", "k"}).code, ExitCode::kNotFound);
}

TEST_F(UsageTest, ColourIsForTerminalsThatWantIt) {
  EXPECT_THAT(Run({"get", "k"}).err, Not(HasSubstr("\033")));
  on_terminal_ = true;
  EXPECT_THAT(Run({"get", "k"}).err, HasSubstr("\033[1m"));
  environment_["NO_COLOR"] = "1";
  EXPECT_THAT(Run({"get", "k"}).err, Not(HasSubstr("\033")));
  environment_["NO_COLOR"] = "";
  for (const char* kind : {"dumb", ""}) {
    environment_["TERM"] = kind;
    EXPECT_THAT(Run({"get", "k"}).err, Not(HasSubstr("\033")));
  }
}

TEST_F(UsageTest, AnOptionWithoutAUseIsIgnoredWithANote) {
  const std::vector<std::pair<std::vector<std::string>, std::string>> kCases = {
      {{"-c", "quorum", "status"}, "--consistency means nothing to 'status'"},
      {{"-b", "default", "status"}, "--bucket means nothing to 'status'"},
      {{"explain", "k", "-c", "2"}, "--consistency means nothing to 'explain'"},
      {{"bucket", "list", "--direct"}, "--direct means nothing to 'bucket list'"},
      {{"bucket", "list", "--yes"}, "--yes belongs to 'bucket convert', 'bucket drop'"},
      {{"entropy", "--partitions", "-o", "json"}, "--partitions means nothing with -o json"},
      {{"status", "--peers", "-o", "json"}, "--peers means nothing with -o json"},
      {{"put", "k", "v", "-o", "raw"}, "-o raw means nothing to 'put', which prints only table or json"},
      {{"completion", "bash", "-e", "x:1"}, "--endpoint means nothing to 'completion'"},
  };
  for (const auto& [arguments, note] : kCases) {
    const CliResult result = Run(arguments);
    EXPECT_NE(result.code, ExitCode::kUsage) << note;
    EXPECT_THAT(result.err, testing::StartsWith("henge: " + note + ": it is ignored\n"));
  }
  const CliResult plain = Run({"ring"}), with_options = Run({"-b", "default", "-c", "all", "ring"});
  EXPECT_EQ(with_options.code, ExitCode::kOk);
  EXPECT_EQ(with_options.out, plain.out);
  EXPECT_EQ(plain.err, "");
}

TEST_F(UsageTest, AnOptionIsRefusedIfIgnoringItCouldDoHarm) {
  const std::vector<std::vector<std::string>> kCases = {
      {"cluster", "remove", "n3", "--dry-run"},
      {"bucket", "drop", "x", "--yes", "--ttl", "1h"},
      {"backup", "restore", "monday", "-b", "carts"},
      {"shell", "-b", "carts"},
  };
  for (const auto& arguments : kCases) {
    const CliResult result = Run(arguments);
    EXPECT_EQ(result.code, ExitCode::kUsage) << testing::PrintToString(arguments);
    EXPECT_THAT(result.err, HasSubstr(": leave it out"));
  }
  EXPECT_EQ(cluster_.request_count(), 0u);
}

// 'henge shell' sets the variable.
TEST_F(UsageTest, ACommandOfAShellStaysInItsCluster) {
  FakeCluster other(1, 1);
  const std::string foreign = other.endpoints();
  environment_[kShellClusterVariable] = std::to_string(cluster_.state().origin().value());
  environment_["HENGE_ENDPOINTS"] = foreign;
  const std::vector<std::vector<std::string>> kCases = {{"put", "k", "v"}, {"ring"}, {"bucket", "drop", "x", "--yes"}};
  for (const auto& arguments : kCases) {
    const CliResult result = Run(arguments);
    EXPECT_EQ(result.code, ExitCode::kError) << arguments[0];
    EXPECT_THAT(result.err, HasSubstr(foreign + ": it belongs to another cluster"));
  }
  EXPECT_EQ(other.request_count(), 0u);
  environment_["HENGE_ENDPOINTS"] = foreign + "," + cluster_.endpoints();
  EXPECT_EQ(Run({"put", "k", "v"}).code, ExitCode::kOk) << "the other addresses still lead to the cluster";
  EXPECT_EQ(store_.Values("k"), std::vector<std::string>{"v"});
  EXPECT_EQ(Run({"ring", "-e", foreign}).code, ExitCode::kOk) << "this line means the other cluster";
}

TEST_F(UsageTest, WithJsonAFailureIsOneDocumentToo) {
  const std::vector<std::pair<std::vector<std::string>, std::string>> kCases = {
      {{"get", "-o", "json"}, "INVALID_ARGUMENT"},
      {{"frobnicate", "--output=json"}, "INVALID_ARGUMENT"},
      {{"get", "k", "-o", "json", "-t", "soon"}, "INVALID_ARGUMENT"},
      {{"put", "", "v", "-o", "json"}, "INVALID_ARGUMENT"},
      {{"get", "k", "-o", "json", "-c", "5"}, "INVALID_ARGUMENT"},
      {{"import", "/no/such/file", "-o", "json"}, "FAILED_PRECONDITION"},
      {{"get", "k", "-o", "json", "-e", "127.0.0.1:1", "-t", "100ms"}, "UNAVAILABLE"},
      {{"status", "-o", "json", "-e", "127.0.0.1:1", "-t", "100ms"}, "UNAVAILABLE"},
  };
  for (const auto& [arguments, code] : kCases) {
    CliResult result = Run(arguments);
    const auto document = nlohmann::json::parse(result.out, nullptr, false);
    ASSERT_TRUE(document.is_object()) << testing::PrintToString(arguments) << result.out;
    EXPECT_EQ(document["ok"], false);
    EXPECT_EQ(document["code"], code) << testing::PrintToString(arguments);
    EXPECT_THAT(result.err, HasSubstr(code + ": " + document["message"].get<std::string>()));
  }
}

TEST_F(UsageTest, OutputThatCantBeWrittenIsAnError) {
  store_.Set("k", {"v"});
  std::istringstream in;
  std::ostringstream err;
  std::ostream broken(nullptr);
  Terminal terminal{.in = in, .out = broken, .err = err, .environment = [this](const std::string& name) {
                      return environment_[name];
                    }};
  EXPECT_EQ(RunCli({"get", "k"}, terminal), ExitCode::kError);
  EXPECT_THAT(err.str(), HasSubstr("can't be written"));
}

TEST_F(UsageTest, ADemoWithoutItsProgramNamesIt) {
  const CliResult result = Run({"demo", "--nodes", "1", "--henged", "/none/henged"});
  EXPECT_EQ(result.code, ExitCode::kUsage);
  EXPECT_THAT(result.err, HasSubstr("/none/henged is not an executable program"));
}

}  // namespace usage_test
}  // namespace henge::cli
