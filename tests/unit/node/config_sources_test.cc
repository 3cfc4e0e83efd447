#include "node/config/config_sources.h"

#include <random>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_replace.h"
#include "node/config/config_file.h"
#include "node/config/config_schema.h"
#include "node/config/config_texts.h"
#include "node/config/config_value.h"

namespace henge {
namespace config_sources_test {

using ::testing::HasSubstr;

constexpr char kFile[] = "henge.toml";

ConfigInput Input(std::vector<std::string> args, std::map<std::string, std::string> environment = {},
                  std::string file = "") {
  ConfigInput input;
  input.args = std::move(args);
  input.environment = std::move(environment);
  input.read_file = [file = std::move(file)](const std::string& path) -> absl::StatusOr<std::string> {
    if (path != kFile) return absl::NotFoundError("no file " + path);
    return file;
  };
  return input;
}

Setting SettingOf(const ConfigInput& input, const std::string& name) {
  auto command = ParseCommand(input);
  EXPECT_TRUE(command.ok()) << command.status();
  return command.ok() ? command->settings.at(name) : Setting{};
}

std::string ErrorOf(const ConfigInput& input) {
  auto command = ParseCommand(input);
  EXPECT_FALSE(command.ok());
  return std::string(command.status().message());
}

struct Precedence {
  const char* name;
  bool in_file, in_environment, in_flag;
  const char* value;
  const char* origin;
};

class ConfigPrecedence : public ::testing::TestWithParam<Precedence> {};

TEST_P(ConfigPrecedence, FlagThenEnvironmentThenFileThenDefault) {
  const Precedence& p = GetParam();
  std::vector<std::string> args = {"--config", kFile};
  if (p.in_flag) args.insert(args.end(), {"--log-level", "error"});
  std::map<std::string, std::string> environment;
  if (p.in_environment) environment["HENGE_LOG_LEVEL"] = "warn";
  const Setting setting =
      SettingOf(Input(args, environment, p.in_file ? "[log]\nlevel = \"debug\"\n" : ""), "log.level");
  EXPECT_EQ(setting.value, p.value);
  EXPECT_THAT(setting.origin, HasSubstr(p.origin));
}

INSTANTIATE_TEST_SUITE_P(Config, ConfigPrecedence,
                         ::testing::Values(Precedence{"None", false, false, false, "info", "default"},
                                           Precedence{"F", true, false, false, "debug", "file henge.toml, line 2"},
                                           Precedence{"E", false, true, false, "warn", "environment HENGE_LOG_LEVEL"},
                                           Precedence{"A", false, false, true, "error", "flag --log-level"},
                                           Precedence{"FE", true, true, false, "warn", "environment"},
                                           Precedence{"FA", true, false, true, "error", "flag"},
                                           Precedence{"EA", false, true, true, "error", "flag"},
                                           Precedence{"FEA", true, true, true, "error", "flag"}),
                         [](const auto& info) { return info.param.name; });

TEST(ConfigSources, TheFileIsNamedByTheEnvironmentToo) {
  EXPECT_EQ(SettingOf(Input({}, {{"HENGE_CONFIG", kFile}}, "name = \"n7\""), "name").value, "n7");
  EXPECT_THAT(ErrorOf(Input({"--config", "absent.toml"})), HasSubstr("no file absent.toml"));
}

TEST(ConfigSources, BothFormsOfAFlag) {
  EXPECT_EQ(SettingOf(Input({"--name", "a"}), "name").value, "a");
  EXPECT_EQ(SettingOf(Input({"--name=a=b"}), "name").value, "a=b");
  EXPECT_THAT(ErrorOf(Input({"--name"})), HasSubstr("--name needs a value"));
}

TEST(ConfigSources, AFlagForNoOrYesMayStandAlone) {
  const char* const setting = "insecure_any_address";
  EXPECT_EQ(SettingOf(Input({"--insecure-any-address"}), setting).value, "yes");
  const ConfigInput between = Input({"--insecure-any-address", "--name", "a"});
  EXPECT_EQ(SettingOf(between, setting).value, "yes");
  EXPECT_EQ(SettingOf(between, "name").value, "a");
  EXPECT_EQ(SettingOf(Input({"--insecure-any-address", "no", "--name", "a"}), setting).value, "no");
  EXPECT_THAT(ErrorOf(Input({"--insecure-any-address", "maybe"})), HasSubstr("one of no|yes"));
}

TEST(ConfigSources, AnUnknownNameIsRefusedWithTheNearest) {
  EXPECT_THAT(ErrorOf(Input({"--data-dirr", "x"})),
              HasSubstr("unknown argument --data-dirr, did you mean --data-dir?"));
  EXPECT_THAT(ErrorOf(Input({}, {{"HENGE_DATADIR", "x"}})),
              HasSubstr("unknown environment variable HENGE_DATADIR, did you mean HENGE_DATA_DIR?"));
  EXPECT_THAT(ErrorOf(Input({"--config", kFile}, {}, "name = \"a\"\n[log]\nlevle = \"info\"\n")),
              HasSubstr("unknown setting log.levle (file henge.toml, line 3), did you mean log.level?"));
  const std::string far = ErrorOf(Input({"--qqqqqqqqqqqqqqqqqq", "x"}));
  EXPECT_EQ(far.find("did you mean"), std::string::npos) << far;
}

TEST(ConfigSources, VariablesOfTheCommandLineToolAreNoMistake) {
  EXPECT_TRUE(ParseCommand(Input({}, {{"HENGE_ENDPOINT", "x"}, {"PATH", "y"}})).ok());
}

TEST(ConfigSources, AnEmptyVariableIsNotSet) {
  const ConfigInput input =
      Input({"--config", kFile}, {{"HENGE_LOG_LEVEL", ""}, {"HENGE_NONSENSE", ""}}, "[log]\nlevel = \"debug\"\n");
  EXPECT_EQ(SettingOf(input, "log.level").value, "debug");
  EXPECT_EQ(SettingOf(Input({}, {{"HENGE_CONFIG", ""}}), "log.level").origin, "default");
  EXPECT_THAT(ErrorOf(Input({"--config="})), HasSubstr("--config names no file"));
}

// Kubernetes and Docker describe services named henge and henge-something in the environment of other containers.
TEST(ConfigSources, VariablesOfServicesAreNoMistake) {
  const std::map<std::string, std::string> links = {
      {"HENGE_SERVICE_HOST", "10.0.0.1"},
      {"HENGE_SERVICE_PORT", "7400"},
      {"HENGE_SERVICE_PORT_CLIENT", "7400"},
      {"HENGE_PORT", "tcp://10.0.0.1:7400"},
      {"HENGE_PORT_7400_TCP", "tcp://10.0.0.1:7400"},
      {"HENGE_PORT_7400_TCP_PROTO", "tcp"},
      {"HENGE_PORT_7400_TCP_PORT", "7400"},
      {"HENGE_PORT_7400_TCP_ADDR", "10.0.0.1"},
      {"HENGE_PEER_HEADLESS_SERVICE_HOST", "10.0.0.2"},
      {"HENGE_LOG_PORT", "udp://10.0.0.3:514"},
      {"HENGE_LOG_PORT_514_UDP_ADDR", "10.0.0.3"},
      {"HENGE_NAME", "/web/henge"},
      {"HENGE_ENV_PATH", "/bin"},
  };
  for (const auto& link : links) EXPECT_EQ(SettingOf(Input({}, {link}), "name").origin, "default") << link.first;
  for (const char* typo : {"HENGE_PORT", "HENGE_SERVICE", "HENGE_PORT_RANGE", "HENGE_PEER_PORT", "HENGE_NAMES"}) {
    EXPECT_THAT(ErrorOf(Input({}, {{typo, "7400"}})), HasSubstr("unknown environment variable")) << typo;
  }
}

TEST(ConfigSources, ErrorsHaveTheFormatOfTheLog) {
  EXPECT_EQ(FormatOfErrors(Input({"--nonsense"})), "auto");
  EXPECT_EQ(FormatOfErrors(Input({"--log-format=json", "--nonsense"}, {{"HENGE_LOG_FORMAT", "text"}})), "json");
  EXPECT_EQ(FormatOfErrors(Input({"--log-format", "text"})), "text");
  EXPECT_EQ(FormatOfErrors(Input({}, {{"HENGE_LOG_FORMAT", "json"}})), "json");
  EXPECT_EQ(FormatOfErrors(Input({"--check-config"}, {{"HENGE_LOG_FORMAT", "json"}})), "text");
}

TEST(ConfigSources, HelpAndVersionAnswerWhateverElseIsWrong) {
  auto help = ParseCommand(Input({"--help"}, {{"HENGE_NONSENSE", "1"}}));
  ASSERT_TRUE(help.ok()) << help.status();
  EXPECT_EQ(help->action, CommandAction::kHelp);
}

struct BadValue {
  const char* name;
  std::vector<std::string> args;
  const char* text;
};

class BadConfigValue : public ::testing::TestWithParam<BadValue> {};

TEST_P(BadConfigValue, IsRefusedWithWhatIsExpected) {
  const std::string error = ErrorOf(Input(GetParam().args));
  EXPECT_THAT(error, HasSubstr(GetParam().text));
  EXPECT_THAT(error, HasSubstr("flag " + GetParam().args[0]));
}

INSTANTIATE_TEST_SUITE_P(
    Config, BadConfigValue,
    ::testing::Values(BadValue{"Level", {"--log-level", "loud"}, "one of debug|info|warn|error|alarm"},
                      BadValue{"PartOfAChoice", {"--log-level", "info|warn"}, "one of"},
                      BadValue{"Word", {"--shards", "many"}, "a whole number from 0 to 64"},
                      BadValue{"Range", {"--shards", "65"}, "a whole number from 0 to 64"},
                      BadValue{"Replicas", {"--replicas", "0"}, "from 1 to 7"},
                      BadValue{"NoUnit", {"--drain-timeout", "10"}, "a time such as"},
                      BadValue{"BadUnit", {"--store-block-cache", "64XB"}, "a size such as 64MiB"},
                      BadValue{"Huge", {"--store-block-cache", "99999999999GiB"}, "a size such as"},
                      BadValue{"Empty", {"--request-timeout", ""}, "a time such as"}),
    [](const auto& info) { return info.param.name; });

// What a text becomes in a configuration, and how it is printed again.
std::string Again(const char* name, const char* text) {
  NodeConfig config;
  EXPECT_TRUE(CheckConfigValue(*FindConfigKey(name), text).ok());
  SetConfigValue(*FindConfigKey(name), text, &config);
  return ConfigValueOf(*FindConfigKey(name), config);
}

TEST(ConfigSources, NumbersHaveUnits) {
  EXPECT_EQ(Again("store.block_cache", "3072KiB"), "3MiB");
  EXPECT_EQ(Again("store.block_cache", "1048577"), "1048577");
  EXPECT_EQ(Again("store.record_cache", "0MiB"), "0");
  EXPECT_EQ(Again("drain_timeout", "1500ms"), "1500ms");
  EXPECT_EQ(Again("drain_timeout", "1m30s"), "90s");
  EXPECT_EQ(Again("store.block_cache", "1.5GiB"), "1536MiB");
  EXPECT_EQ(Again("hints.bytes_max", "1.024 MB"), "1000KiB");
  EXPECT_EQ(Again("drain_timeout", "2m"), "120s");
  EXPECT_EQ(Again("drain_timeout", "0s"), "0ms");
  EXPECT_EQ(Again("ready_fd", "-1"), "-1");
}

// An option that two rows share would take the value of the later one.
TEST(ConfigSources, EachSettingHasItsOwnOption) {
  for (const ConfigKey& key : ConfigSchema()) {
    NodeConfig config;
    std::string other = "x";
    if (key.kind == ConfigKind::kChoice) {
      other = std::string(key.range.choices.substr(key.range.choices.rfind('|') + 1));
      if (other == DefaultOf(key)) other = std::string(key.range.choices.substr(0, key.range.choices.find('|')));
    } else if (key.kind != ConfigKind::kString) {
      other = std::to_string(key.range.min + 1) + (key.kind == ConfigKind::kDuration ? "ms" : "");
    }
    SetConfigValue(key, other, &config);
    for (const ConfigKey& one : ConfigSchema()) {
      if (&one == &key) {
        EXPECT_EQ(ConfigValueOf(one, config), other) << one.name;
      } else {
        EXPECT_EQ(ConfigValueOf(one, config), ConfigValueOf(one, NodeConfig())) << key.name << " changes " << one.name;
      }
    }
  }
}

TEST(ConfigFile, MistakesNameTheLine) {
  auto at = [](const char* text) { return std::string(ParseConfigFile(text, "f").status().message()); };
  EXPECT_THAT(at("name = \"a\"\nname = \"b\"\n"), HasSubstr("line 2"));
  EXPECT_THAT(at("name = \n"), HasSubstr("line 1"));
  EXPECT_THAT(at("\nname = [1, 2]\n"), HasSubstr("line 2: name must be one text in quotes"));
  EXPECT_THAT(at("[log.deep]\nx = 1\n"), HasSubstr("no section log.deep"));
  EXPECT_THAT(ErrorOf(Input({"--config", kFile}, {}, "ready_fd = 1.5")), HasSubstr("ready_fd"));
  EXPECT_THAT(ErrorOf(Input({"--config", kFile}, {}, "data_dir = 5")), HasSubstr("data_dir must be a text in quotes"));
}

TEST(ConfigSources, AKeyInThePlaceOfItsFileIsNotRepeated) {
  const std::string error = ErrorOf(Input({}, {{"HENGE_TLS_KEY", "-----BEGIN PRIVATE KEY-----\nMIGHAgEA\n"}}));
  EXPECT_THAT(error, HasSubstr("tls.key has the text of a certificate or a key"));
  EXPECT_THAT(error, HasSubstr("environment HENGE_TLS_KEY"));
  EXPECT_THAT(error, ::testing::Not(HasSubstr("MIGHAgEA")));
}

TEST(ConfigSources, ATokenInThePlaceOfItsFileIsNotRepeated) {
  const std::string token = "henge_" + std::string(64, 'd');
  const auto is_refused = AllOf(HasSubstr("has the token of a client"), ::testing::Not(HasSubstr(token)));
  for (const ConfigKey& key : ConfigSchema()) {
    if (key.name == "cluster_token") continue;  // any text will do, and nobody sees it
    EXPECT_THAT(ErrorOf(Input({FlagOf(key), token})), is_refused);
    EXPECT_THAT(ErrorOf(Input({}, {{EnvironmentOf(key), "./" + token + "\n"}})), is_refused);
  }
  EXPECT_THAT(ErrorOf(Input({"--config", token})), is_refused);
}

TEST(ConfigFile, ASectionWithoutANameIsAnError) {
  for (const char* text : {"[=]", "[[=]]", "[\x01]", "[.a]"}) {
    EXPECT_EQ(ParseConfigFile(text, "f").status().code(), absl::StatusCode::kInvalidArgument) << text;
  }
}

TEST(ConfigFile, GarbageIsRefusedOrHarmless) {
  std::mt19937_64 rng(7);
  const std::string good = SampleConfig();
  for (int i = 0; i < 2000; ++i) {
    std::string text = good.substr(0, rng() % good.size());
    for (int n = 0; n < 4 && !text.empty(); ++n) text[rng() % text.size()] = static_cast<char>(rng());
    auto parsed = ParseConfigFile(text, "f");
    if (!parsed.ok()) {
      EXPECT_EQ(parsed.status().code(), absl::StatusCode::kInvalidArgument);
    }
  }
}

TEST(ConfigTexts, TheSampleIsTheDefaults) {
  std::string sample = SampleConfig();
  EXPECT_TRUE(ParseConfigFile(sample, "f")->empty());
  // The sample with its settings uncommented must give the defaults.
  std::string active;
  for (size_t start = 0; start < sample.size();) {
    const size_t end = sample.find('\n', start);
    std::string line = sample.substr(start, end - start);
    if (line.rfind("# ", 0) == 0 && line.find(" = ") != std::string::npos) line = line.substr(2);
    active += line + "\n";
    start = end + 1;
  }
  auto command = ParseCommand(Input({"--config", kFile}, {}, active));
  ASSERT_TRUE(command.ok()) << command.status();
  for (const ConfigKey& key : ConfigSchema()) {
    EXPECT_EQ(command->settings.at(std::string(key.name)).value, DefaultOf(key)) << key.name;
    EXPECT_THAT(command->settings.at(std::string(key.name)).origin, HasSubstr("file")) << key.name;
  }
}

TEST(ConfigTexts, HelpAndManualNameEveryOption) {
  const std::string manual = absl::StrReplaceAll(HengedManualPage(), {{"\\-", "-"}});
  for (const ActionFlag& one : kActionFlags) {
    EXPECT_THAT(HelpText(), HasSubstr(one.flag));
    EXPECT_THAT(manual, HasSubstr(one.flag));
  }
}

TEST(ConfigTexts, HelpAndDescriptionNameEverySetting) {
  const std::string help = HelpText();
  auto command = ParseCommand(Input({"--name=x"}));
  ASSERT_TRUE(command.ok());
  auto config = MakeNodeConfig(command->settings, uint64_t{16} << 30);
  ASSERT_TRUE(config.ok()) << config.status();
  const std::string described = DescribeSettings(command->settings, *config);
  const std::string reference = ReferencePage();
  for (const ConfigKey& key : ConfigSchema()) {
    EXPECT_THAT(help, HasSubstr(FlagOf(key)));
    EXPECT_THAT(help, HasSubstr(EnvironmentOf(key)));
    EXPECT_THAT(described, HasSubstr(std::string(key.name) + " = "));
    EXPECT_THAT(reference, HasSubstr("\n| `" + std::string(key.name) + "` | "));
  }
  EXPECT_THAT(described, HasSubstr("store.block_cache = \"1GiB\"  # default, auto"));
  EXPECT_THAT(described, HasSubstr("name = \"x\"  # flag --name"));
}

TEST(ConfigTexts, AReportHoldsNoSecretAndSaysWhatFollowsFromTheMachine) {
  auto command = ParseCommand(Input({"--cluster-token=secret", "--store-record-cache=64MiB"}));
  ASSERT_TRUE(command.ok());
  auto config = MakeNodeConfig(command->settings, uint64_t{16} << 30);
  ASSERT_TRUE(config.ok()) << config.status();
  std::map<std::string, ReportedSetting> settings;
  for (const ReportedSetting& setting : ReportSettings(*config)) settings[setting.name] = setting;
  EXPECT_EQ(settings.size(), ConfigSchema().size());
  EXPECT_EQ(settings["cluster_token"].value, "(set)");
  const std::string described = DescribeSettings(command->settings, *config);
  EXPECT_THAT(described, HasSubstr("cluster_token = \"(set)\"  # flag --cluster-token"));
  EXPECT_THAT(described, testing::Not(HasSubstr("secret")));
  EXPECT_EQ(settings["store.block_cache"].value, "auto");
  EXPECT_EQ(settings["store.record_cache"].value, "64MiB");
  EXPECT_TRUE(settings["client_listen"].own);
  EXPECT_TRUE(settings["log.format"].own);
  EXPECT_FALSE(settings["replicas"].own);
}

TEST(ConfigFile, TakesValuesAsTomlUsersWriteThem) {
  const ConfigInput input =
      Input({"--config", kFile}, {{"HENGE_OPEN_CONSOLE", "On"}},
            "\xef\xbb\xbfjoin = [\r\n  'a:1', # near\r\n  \"b:2\",\r\n]\r\nauto-commit-joins = false\r\n"
            "zone = 2\nshards = 2.0\nupgrade_delay = 0\nlog.level = 'WARN'\n"
            "store = { block_cache = 1e8 }\n[peer_dial]\nn2 = 'c:3'\n");
  const std::map<std::string, std::string> wanted = {{"join", "a:1,b:2"},
                                                     {"auto_commit_joins", "no"},
                                                     {"open_console", "yes"},
                                                     {"zone", "2"},
                                                     {"shards", "2"},
                                                     {"upgrade_delay", "0s"},
                                                     {"log.level", "warn"},
                                                     {"peer_dial", "n2=c:3"},
                                                     {"store.block_cache", "100000000"}};
  for (const auto& [name, value] : wanted) EXPECT_EQ(SettingOf(input, name).value, value);
}

TEST(ConfigFile, RefusesWhatCouldMeanTwoThings) {
  const std::pair<std::string, const char*> files[] = {{"drain_timeout = 30", "a time such as 500ms or 5s"},
                                                       {"zone = 1.10", "must be a text in quotes"},
                                                       {"log.file = false", "must be a text in quotes"},
                                                       {"data_dir = ['a', 'b']", "must be one text"},
                                                       {"join = [1]", "must list texts"},
                                                       {"data_dir = 'a'\ndata-dir = 'b'", "also set in line"},
                                                       {"[store]\nblock_cache = 64MiB", "go in quotes"},
                                                       {"\xff\xfe", "UTF-16"},
                                                       {"a.a.a.a.a.a.a.a.a.a = 1", "so many dots"}};
  for (const auto& [text, cause] : files) EXPECT_THAT(ErrorOf(Input({"--config", kFile}, {}, text)), HasSubstr(cause));
}

}  // namespace config_sources_test
}  // namespace henge
