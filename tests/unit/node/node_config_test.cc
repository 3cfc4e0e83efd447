#include "node/config/node_config.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>

#include "node/config/initial_cluster.h"

namespace henge {
namespace node_config_test {

using ::testing::HasSubstr;

constexpr char kThree[] = "n1=h1:1/h1:2@east, n2=h2:1/h2:2@west,n3=[::1]:1/[::1]:2";

absl::StatusOr<NodeConfig> ConfigOf(std::vector<std::string> args, uint64_t memory_bytes = 0, double cores = 0) {
  ConfigInput input;
  input.args = std::move(args);
  input.read_file = [](const std::string&) -> absl::StatusOr<std::string> { return absl::NotFoundError("none"); };
  auto command = ParseCommand(input);
  if (!command.ok()) return command.status();
  return MakeNodeConfig(command->settings, memory_bytes, cores);
}

std::string ErrorOf(std::vector<std::string> args) {
  auto config = ConfigOf(std::move(args));
  EXPECT_EQ(config.status().code(), absl::StatusCode::kInvalidArgument);
  return std::string(config.status().message());
}

TEST(NodeConfig, BackgroundWorkFollowsTheCores) {
  for (const auto& [cores, threads, mebibytes] : {std::tuple(0.5, 1, 96u), {2, 1, 96}, {8, 4, 384}, {128, 16, 1024}}) {
    const auto config = ConfigOf({}, 0, cores);
    EXPECT_EQ(config->store.compaction_threads, threads);
    EXPECT_EQ(config->node.background.bytes_per_second_max >> 20, mebibytes);
  }
  const auto given = ConfigOf({"--store-compaction-threads=3", "--background-rate=10MiB"}, 0, 64);
  EXPECT_EQ(given->store.compaction_threads, 3);
  EXPECT_EQ(given->node.background.bytes_per_second_max >> 20, 10u);
}

TEST(NodeConfig, AnySettingTurnsTheDefaultRedisPortOff) {
  EXPECT_TRUE(ConfigOf({})->all_defaults);
  EXPECT_FALSE(ConfigOf({"--name", "n1"})->all_defaults);
  EXPECT_EQ(ConfigOf({"--name", "n1"})->resp_listen, "");
}

TEST(NodeConfig, WithNothingGivenItIsASingleNodeOnLoopback) {
  auto config = ConfigOf({});
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_TRUE(config->single());
  EXPECT_EQ(config->name, "n1");
  EXPECT_EQ(config->client_listen, "127.0.0.1:7400");
  EXPECT_EQ(config->peer_listen, "127.0.0.1:7401");
  EXPECT_EQ(config->store.data_dir, "./henge-data");
  EXPECT_TRUE(config->token.empty());
  EXPECT_EQ(config->drain_timeout, std::chrono::seconds(5));
  EXPECT_TRUE(config->batch_scheduling);
}

TEST(NodeConfig, OtherMachinesSeeNoConsoleOfANodeThatKnowsItsClients) {
  EXPECT_FALSE(ConfigOf({})->console_is_local());
  const std::vector<std::string> certificates = {"--tls-cert=a", "--tls-key=b"};
  const std::vector<std::string> of_members = {"--tls-peer-cert=a", "--tls-peer-key=b", "--tls-peer-ca=c"};
  for (const auto& flags : {certificates, of_members, std::vector<std::string>(1, "--access-file=a")}) {
    const auto config = ConfigOf(flags);
    ASSERT_TRUE(config.ok()) << config.status();
    EXPECT_TRUE(config->console_is_local()) << flags[0];
    std::vector<std::string> opened = flags;
    opened.push_back("--open-console=yes");
    EXPECT_FALSE(ConfigOf(opened)->console_is_local()) << flags[0];
  }
}

TEST(NodeConfig, TheSettingsOfSitesNeedALinkPortAndAnAuthority) {
  const auto config = ConfigOf({"--site-listen=h:7403", "--site-dial=west=proxy:7", "--sites-journal-size=1MiB",
                                "--sites-away-max=1h", "--sites-check-interval=1m"});
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_EQ(config->site_dial.at("west"), "proxy:7");
  EXPECT_EQ(config->node.sites.journal_bytes_max, 1U << 20);
  EXPECT_EQ(config->node.sites.away_max, std::chrono::hours(1));
  EXPECT_EQ(config->node.sites.check_interval, std::chrono::minutes(1));
  EXPECT_THAT(ErrorOf({"--site-listen=7403"}), HasSubstr("site_listen"));
  EXPECT_THAT(ErrorOf({"--tls-site-ca=a"}), HasSubstr("without site_listen"));
  EXPECT_THAT(ErrorOf({"--site-dial=west=h:1"}), HasSubstr("without site_listen"));
  EXPECT_THAT(ErrorOf({"--site-listen=h:1", "--site-dial=west=h:1,west=h:2"}), HasSubstr("this site has two"));
  EXPECT_THAT(ErrorOf({"--site-listen=h:1", "--tls-site-cert=a", "--tls-site-key=b"}),
              HasSubstr("without tls.site_ca"));
  EXPECT_THAT(ErrorOf({"--sites-away-max=1s"}), HasSubstr("could remove a site for good"));
}

TEST(NodeConfig, AMemberListensWhereTheInitialClusterSays) {
  auto config = ConfigOf({"--name", "n2", "--initial-cluster", kThree});
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_FALSE(config->single());
  ASSERT_EQ(config->members.size(), 3u);
  EXPECT_EQ(config->members[1].zone, "west");
  EXPECT_EQ(config->members[2].peer_address, "[::1]:2");
  EXPECT_EQ(config->client_listen, "h2:1");
  EXPECT_EQ(config->peer_listen, "h2:2");
  auto elsewhere = ConfigOf({"--name=n2", "--initial-cluster", kThree, "--client-listen=0.0.0.0:9"});
  ASSERT_TRUE(elsewhere.ok());
  EXPECT_EQ(elsewhere->client_listen, "0.0.0.0:9");
}

TEST(NodeConfig, AMemberMayReachOthersElsewhere) {
  auto config = ConfigOf({"--name=n2", "--initial-cluster", kThree, "--peer-dial=n1=proxy:7, n3=[::1]:9"});
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_EQ(config->peer_dial, (std::map<std::string, std::string>{{"n1", "proxy:7"}, {"n3", "[::1]:9"}}));
  EXPECT_EQ(config->members[0].peer_address, "h1:2") << "the member list keeps the configured address";

  const std::vector<std::string> member = {"--name=n2", "--initial-cluster", kThree};
  const auto error = [&](const std::string& text) {
    std::vector<std::string> args = member;
    args.push_back("--peer-dial=" + text);
    return ErrorOf(args);
  };
  EXPECT_THAT(error("n4=h:1"), HasSubstr("\"n4\", which is not another member"));
  EXPECT_THAT(error("n2=h:1"), HasSubstr("\"n2\", which is not another member"));
  EXPECT_THAT(error("h:1"), HasSubstr("no NAME="));
  EXPECT_THAT(error("n1=h"), HasSubstr("is not HOST:PORT"));
  EXPECT_THAT(error("n1=h:1,n1=h:2"), HasSubstr("has two"));
  EXPECT_TRUE(ConfigOf({"--peer-dial=n2=h:1"}).ok()) << "a single node may have grown since";
}

// After all members have got new addresses, the advice is to name those of all others.
TEST(NodeConfig, AFirstMemberMayReachThoseElsewhereThatHaveJoinedLater) {
  const std::filesystem::path data_dir = std::filesystem::path(::testing::TempDir()) / "henge_grown_cluster";
  std::filesystem::create_directories(data_dir / "data");
  const std::vector<std::string> member = {"--name=n2", "--initial-cluster", kThree, "--data-dir", data_dir.string()};
  const auto dialling = [&member](const std::string& text) {
    std::vector<std::string> args = member;
    args.push_back("--peer-dial=" + text);
    return args;
  };
  EXPECT_TRUE(ConfigOf(dialling("n1=h:1,n4=h:2")).ok());
  EXPECT_THAT(ErrorOf(dialling("n2=h:1")), HasSubstr("\"n2\", which is not another member"));
  std::filesystem::remove_all(data_dir);
}

TEST(NodeConfig, TheTimesOfGossipAreSettings) {
  auto config = ConfigOf({"--gossip-probe-interval=200ms", "--gossip-probe-timeout=80ms", "--gossip-suspicion-min=1s",
                          "--gossip-suspicion-max=2s"});
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_EQ(config->node.gossip.probe_interval, std::chrono::milliseconds(200));
  EXPECT_EQ(config->node.gossip.probe_timeout, std::chrono::milliseconds(80));
  EXPECT_EQ(config->node.gossip.suspicion.min, std::chrono::seconds(1));
  EXPECT_EQ(config->node.gossip.suspicion.max, std::chrono::seconds(2));
  EXPECT_THAT(ErrorOf({"--gossip-probe-timeout=1s"}), HasSubstr("not shorter than gossip.probe_interval"));
  EXPECT_THAT(ErrorOf({"--gossip-suspicion-min=16s"}), HasSubstr("gossip.suspicion_max is shorter"));
}

struct Sizes {
  uint64_t block_cache, record_cache, write_buffer;  // in MiB
  bool operator==(const Sizes&) const = default;
};

Sizes SizesWith(uint64_t memory_mib, std::vector<std::string> args = {}) {
  auto config = ConfigOf(std::move(args), memory_mib << 20);
  EXPECT_TRUE(config.ok()) << config.status();
  if (!config.ok()) return {};
  return {config->store.block_cache_bytes >> 20, config->node.record_cache_bytes >> 20,
          config->store.write_buffer_bytes >> 20};
}

TEST(NodeConfig, CachesAndWriteBuffersFitTheMemory) {
  EXPECT_EQ(SizesWith(0), (Sizes{32, 56, 16})) << "never less than these";
  EXPECT_EQ(SizesWith(512), (Sizes{32, 56, 16}));
  EXPECT_EQ(SizesWith(4096), (Sizes{256, 256, 32}));
  EXPECT_EQ(SizesWith(24 << 10), (Sizes{1536, 1536, 64}));
  EXPECT_EQ(SizesWith(1 << 20), (Sizes{4096, 4096, 64}));
}

TEST(NodeConfig, AGivenSizeCountsAndTheRestStillFits) {
  const uint64_t memory = 24 << 10;
  EXPECT_EQ(SizesWith(memory, {"--store-block-cache=8MiB", "--store-record-cache=0"}), (Sizes{8, 0, 64}));
  EXPECT_EQ(SizesWith(memory, {"--store-block-cache=8MiB", "--store-block-cache=auto"}), (Sizes{1536, 1536, 64}));
  EXPECT_EQ(SizesWith(memory, {"--store-write-buffers=16"}), (Sizes{1536, 1536, 32}));
  EXPECT_EQ(SizesWith(memory, {"--store-free-for-writes=200MiB"}), (Sizes{1536, 1536, 25}));
}

TEST(NodeConfig, RepliesAndScansFitTheMemory) {
  const std::vector<std::pair<uint64_t, uint64_t>> in_mib = {{512, 64}, {4096, 256}, {1 << 20, 4096}};
  for (const auto& [memory, fits] : in_mib) {
    const auto config = ConfigOf({}, memory << 20);
    ASSERT_TRUE(config.ok()) << config.status();
    EXPECT_EQ(config->reply_bytes_max, fits << 20);
    EXPECT_EQ(config->node.scan.read_bytes_max, fits << 20);
  }
}

TEST(NodeConfig, BuffersOfConnectionsFitTheMemory) {
  const std::vector<std::pair<uint64_t, uint64_t>> in_mib = {{256, 128}, {800, 200}, {4096, 256}};
  for (const auto& [memory, fits] : in_mib) {
    const auto config = ConfigOf({}, memory << 20);
    ASSERT_TRUE(config.ok()) << config.status();
    EXPECT_EQ(config->network_memory_bytes_max, fits << 20) << memory;
  }
}

TEST(NodeConfig, QueuesFitTheMemory) {
  struct Row {
    uint64_t memory, requests, peer;  // in MiB
  };
  for (const Row& row : {Row{256, 16, 8}, Row{800, 25, 25}, Row{4096, 64, 32}}) {
    const auto config = ConfigOf({}, row.memory << 20);
    ASSERT_TRUE(config.ok()) << config.status();
    EXPECT_EQ(config->node.coordinator.in_flight_bytes_max, row.requests << 20) << row.memory;
    EXPECT_EQ(config->peer_queue_bytes_max, row.peer << 20) << row.memory;
  }
}

TEST(NodeConfig, TooLittleMemoryIsRefused) {
  EXPECT_EQ(SizesWith(216), (Sizes{32, 56, 16}));
  const absl::Status small = ConfigOf({}, 215 << 20).status();
  EXPECT_THAT(std::string(small.message()),
              HasSubstr("may use 215 MiB of memory, but its caches and write buffers take up to 216"));
  EXPECT_FALSE(ConfigOf({"--store-block-cache=1GiB"}, 1 << 30).ok());
}

TEST(NodeConfig, WhatDoesNotFitTogetherIsRefused) {
  EXPECT_THAT(ErrorOf({"--initial-cluster", kThree}), HasSubstr("say which of its members this node is"));
  EXPECT_THAT(ErrorOf({"--initial-cluster", kThree, "--name=n9"}), HasSubstr("the initial cluster doesn't list"));
  EXPECT_THAT(ErrorOf({"--initial-cluster=n1=h:1/h:2,n1=h:3/h:4", "--name=n1"}), HasSubstr("two members are named n1"));
  EXPECT_THAT(ErrorOf({"--initial-cluster=n1=h:1/h:2,n2=h:1/h:4", "--name=n1"}), HasSubstr("h:1"));
  EXPECT_THAT(ErrorOf({"--data-dir="}), HasSubstr("data_dir is empty"));
  EXPECT_THAT(ErrorOf({"--client-listen=nowhere"}), HasSubstr("not HOST:PORT"));
  EXPECT_THAT(ErrorOf({"--store-free-for-control=1GiB"}), HasSubstr("more than store.free_for_writes"));
  EXPECT_THAT(ErrorOf({"--store-free-for-writes=100MiB"}), HasSubstr("give at least 128MiB"));
  EXPECT_THAT(ErrorOf({"--request-timeout=2m"}), HasSubstr("more than request.timeout_max"));
  EXPECT_THAT(ErrorOf({"--data-dir=/d", "--backup-dir=/d/./"}), HasSubstr("the same directory as data_dir"));
}

// The node empties its work folder at each start.
TEST(NodeConfig, ABackupDirWithinTheDataDirIsNotTheWorkFolder) {
  auto config = ConfigOf({"--data-dir=/d", "--backup-dir=/d/backup"});
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_EQ(config->backups.dir, "/d/backup");
  EXPECT_NE(config->backups.scratch, config->backups.dir);
  EXPECT_GT(config->backups.data_free_bytes_kept, config->store.free_bytes_for_writes);
}

TEST(InitialCluster, AMistakeNamesItsEntry) {
  auto error = [](const char* text) { return std::string(ParseInitialCluster(text).status().message()); };
  EXPECT_THAT(error("n1"), HasSubstr("member \"n1\": no '='"));
  EXPECT_THAT(error("n1=h:1"), HasSubstr("no '/'"));
  EXPECT_THAT(error("n1=h/h:2"), HasSubstr("\"h\" is not HOST:PORT"));
  EXPECT_THAT(error("n1=h:0/h:2"), HasSubstr("no port from 1 to 65535"));
  EXPECT_THAT(error("n1=h:1/h:70000"), HasSubstr("no port"));
  EXPECT_THAT(error("n1=h:1x/h:2"), HasSubstr("no port"));
  EXPECT_THAT(error("n 1=h:1/h:2"), HasSubstr("letters"));
  EXPECT_THAT(error("=h:1/h:2"), HasSubstr("letters"));
  EXPECT_THAT(error(" , "), HasSubstr("lists no member"));
  EXPECT_THAT(error("n1=::1:1/h:2"), HasSubstr("not HOST:PORT"));
}

}  // namespace node_config_test
}  // namespace henge
