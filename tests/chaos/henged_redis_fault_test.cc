// 64 Redis clients increment one counter and fill hashes, while five real nodes die in turn and then are split 3|2.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <fstream>
#include <iostream>
#include <numeric>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/model/messages/resp_value.h"
#include "henge/admin.h"
#include "tests/integration/harness/henged_cluster.h"
#include "tools/resp/resp_connection.h"

namespace henge::chaos {
namespace henged_redis_fault_test {

constexpr int kNodes = 5;
constexpr size_t kClients = 64;
// The number of increments after which a client adds a field to one of the hashes. All clients share the hashes.
constexpr size_t kFieldEvery = 4;
constexpr size_t kHashes = 64;

constexpr std::chrono::seconds kTimeout{30};

// A Redis client that reports a broken connection as an unknown outcome.
class RedisClient {
 public:
  explicit RedisClient(const std::string& address) : connection_(RespConnection::Open({address}, kTimeout)) {}

  bool open() const { return connection_.ok(); }

  RespValue Call(const std::vector<std::string>& words) {
    const absl::StatusOr<RespValue> reply = open() ? connection_->Call(words, kTimeout) : connection_.status();
    if (reply.ok()) return *reply;
    connection_ = reply.status();
    return {.kind = RespValue::Kind::kError, .text = "ERR the outcome is unknown: the connection has ended"};
  }

 private:
  absl::StatusOr<RespConnection> connection_;
};

class HengedRedisFault : public ::testing::Test {
 protected:
  struct Worker {
    std::atomic<uint64_t> added = 0;
    uint64_t unknown = 0;
    std::array<std::set<std::string>, kHashes> fields;  // The acknowledged fields of each hash.
    std::jthread thread;
  };

  static int NodeOf(size_t client) { return static_cast<int>(client % kNodes); }
  static std::string HashName(size_t hash) { return absl::StrCat("hash", hash); }

  // Sends one client's writes until its node dies or `stop` is requested.
  static void Work(const std::stop_token& stop, const std::string& address, size_t number, Worker* worker) {
    RedisClient connection(address);
    while (connection.open() && !stop.stop_requested()) {
      const RespValue sum = connection.Call({"INCR", "count"});
      if (sum.kind != RespValue::Kind::kInteger) {
        EXPECT_THAT(sum.text, ::testing::ContainsRegex("^(ERR the outcome is unknown|LOADING .*no effect)"));
        worker->unknown += sum.text.starts_with("ERR the outcome is unknown") ? 1 : 0;
      } else if (const uint64_t added = ++worker->added; added % kFieldEvery == 0) {
        const size_t hash = (number + added / kFieldEvery) % kHashes;
        const std::string field = absl::StrCat(number, ".", added);
        if (connection.Call({"HSET", HashName(hash), field, "v"}).integer == 1) worker->fields[hash].insert(field);
      }
    }
  }

  void StartClientsOf(int node) {
    ASSERT_TRUE(cluster_.process(node).AwaitReady());
    std::ifstream ready(cluster_.process(node).ready_path());
    for (std::string line; std::getline(ready, line);) {
      if (line.starts_with("resp=")) addresses_[node] = line.substr(line.find('=') + 1);
    }
    for (size_t i = node; i < kClients; i += kNodes) {
      workers_[i].thread = {};
      workers_[i].thread = std::jthread(Work, addresses_[node], i, &workers_[i]);
    }
  }

  // Waits until each client has acks for increments and a field that it sent after this call. Skips the clients of the
  // node `dead`.
  void AwaitProgress(const std::string& when, int dead = -1) {
    std::array<uint64_t, kClients> wanted{};
    for (size_t i = 0; i < kClients; ++i) wanted[i] = NodeOf(i) == dead ? 0 : workers_[i].added + 2 * kFieldEvery;
    for (size_t i = 0; i < kClients; ++i) {
      ASSERT_TRUE(HengedCluster::AwaitTrue([&] { return workers_[i].added >= wanted[i]; }))
          << "client " << i << " " << when;
    }
  }

  // Splits the network. The smaller side has two nodes: one owner of the database's partition, and one node that may
  // stand in for an owner.
  void Split() {
    const auto key = ExplainKey(cluster_.client_address(0), "redis-0", "count", std::chrono::seconds(10));
    ASSERT_TRUE(key.ok()) << key.status();
    const std::vector<int> few = {static_cast<int>(key->owners.at(0)) - 1, static_cast<int>(key->fallbacks.at(0)) - 1};
    std::vector<int> most(kNodes);
    std::iota(most.begin(), most.end(), 0);
    for (const int node : few) std::erase(most, node);
    cluster_.mesh().Part(few, most);
    AwaitProgress("in the partition");
    EXPECT_THAT(RedisClient(addresses_[few[1]]).Call({"INFO"}).text,
                ::testing::ContainsRegex("henge_replies_not_exclusive:[1-9]"));
    EXPECT_GT(cluster_.client(few[0]).Figure("henge_typed_replies_total", "false"), 0U);
    cluster_.mesh().Heal();
    AwaitProgress("after the partition");
  }

  size_t CountLostFields(RedisClient& connection) {
    size_t lost = 0;
    for (size_t hash = 0; hash < kHashes; ++hash) {
      std::set<std::string> missing;
      for (const Worker& worker : workers_) missing.insert(worker.fields[hash].begin(), worker.fields[hash].end());
      const RespValue names = connection.Call({"HKEYS", HashName(hash)});
      for (const RespValue& name : names.elements) missing.erase(name.text);
      lost += missing.size();
    }
    return lost;
  }

  HengedCluster cluster_{kNodes, {"--resp-listen", "127.0.0.1:0"}};
  std::array<std::string, kNodes> addresses_;
  std::array<Worker, kClients> workers_;
};

TEST_F(HengedRedisFault, EachAcknowledgedIncrementCountsOnceAndNoFieldIsLost) {
  cluster_.UseMesh();
  ASSERT_TRUE(cluster_.StartAll());
  for (int node = 0; node < kNodes; ++node) ASSERT_NO_FATAL_FAILURE(StartClientsOf(node));
  for (int node = 0; node < kNodes; ++node) {
    ASSERT_NO_FATAL_FAILURE(AwaitProgress("with all nodes"));
    cluster_.process(node).Kill();
    ASSERT_NO_FATAL_FAILURE(AwaitProgress("without " + HengedCluster::NameOf(node), node));
    ASSERT_TRUE(cluster_.Start(node) && cluster_.AwaitWhole(node));
    ASSERT_NO_FATAL_FAILURE(StartClientsOf(node));
  }
  ASSERT_NO_FATAL_FAILURE(AwaitProgress("after the kills"));
  ASSERT_NO_FATAL_FAILURE(Split());
  for (Worker& worker : workers_) worker.thread.request_stop();
  uint64_t added = 0;
  uint64_t unknown = 0;
  for (Worker& worker : workers_) {
    worker.thread.join();
    added += worker.added;
    unknown += worker.unknown;
  }
  uint64_t total = 0;
  for (const std::string& address : addresses_) {
    RedisClient connection(address);
    ASSERT_TRUE(HengedCluster::AwaitTrue([&] {
      total = static_cast<uint64_t>(connection.Call({"INCRBY", "count", "0"}).integer);
      return total >= added;
    })) << total
        << " of " << added;
    EXPECT_LE(total, added + unknown);
    ASSERT_TRUE(HengedCluster::AwaitTrue([&] { return CountLostFields(connection) == 0; }));
  }
  std::cout << added << " acknowledged, " << unknown << " unknown, total " << total << "\n";
}

}  // namespace henged_redis_fault_test
}  // namespace henge::chaos
