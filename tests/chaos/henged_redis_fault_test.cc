// 64 Redis clients increment one counter and fill hashes, while five real nodes die in turn and then are split 3|2.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <iostream>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/model/messages/resp_value.h"
#include "henge/admin.h"
#include "tests/chaos/own_drill.h"
#include "tools/resp/resp_connection.h"

namespace henge::chaos {
namespace henged_redis_fault_test {

constexpr int kNodes = 5;
constexpr size_t kClients = 64;
// The number of increments after which a client adds a field to one of the hashes. All clients share the hashes.
constexpr size_t kFieldEvery = 4;
constexpr size_t kHashes = 64;

// A Redis client that reports a broken connection as an unknown outcome.
class RedisClient {
 public:
  explicit RedisClient(const std::string& address) : connection_(RespConnection::Open({address}, kDrillTimeout)) {}

  bool open() const { return connection_.ok(); }

  RespValue Call(const std::vector<std::string>& words) {
    const absl::StatusOr<RespValue> reply = open() ? connection_->Call(words, kDrillTimeout) : connection_.status();
    if (reply.ok()) return *reply;
    connection_ = reply.status();
    return {.kind = RespValue::Kind::kError, .text = "ERR the outcome is unknown: the connection has ended"};
  }

 private:
  absl::StatusOr<RespConnection> connection_;
};

class RedisDrill {
 public:
  explicit RedisDrill(Stage& stage) : stage_(stage) {}

  absl::Status Run() {
    for (const int node : stage_.order) StartClientsOf(node);
    for (const int node : stage_.order) {
      HENGE_RETURN_IF_ERROR(AwaitProgress("with all nodes"));
      const auto kill = [&] {
        HENGE_RETURN_IF_ERROR(stage_.cluster.Strike({node}, Blow::kKill));
        return AwaitProgress("without " + NodeName(node), node);
      };
      HENGE_RETURN_IF_ERROR(stage_.Inflict("kill " + NodeName(node), Micros(0), kill));
      StartClientsOf(node);
    }
    HENGE_RETURN_IF_ERROR(AwaitProgress("after the kills"));
    HENGE_RETURN_IF_ERROR(Split());
    return CheckTotals();
  }

 private:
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

  std::string AddressOf(int node) const { return stage_.cluster.RespPort(node).address; }

  void StartClientsOf(int node) {
    for (size_t i = node; i < kClients; i += kNodes) {
      workers_[i].thread = {};
      workers_[i].thread = std::jthread(Work, AddressOf(node), i, &workers_[i]);
    }
  }

  // Waits until each client has acks for increments and a field that it sent after this call. Skips the clients of the
  // node `dead`.
  absl::Status AwaitProgress(const std::string& when, int dead = -1) {
    std::array<uint64_t, kClients> wanted{};
    for (size_t i = 0; i < kClients; ++i) wanted[i] = NodeOf(i) == dead ? 0 : workers_[i].added + 2 * kFieldEvery;
    for (size_t i = 0; i < kClients; ++i) {
      HENGE_RETURN_IF_ERROR(
          AwaitThat(absl::StrCat("acks to client ", i, " ", when), [&] { return workers_[i].added >= wanted[i]; }));
    }
    return absl::OkStatus();
  }

  // Splits the network. The smaller side has two nodes: one owner of the database's partition, and one node that may
  // stand in for an owner.
  absl::Status Split() {
    Cluster& cluster = stage_.cluster;
    HENGE_ASSIGN_OR_RETURN(const auto key, ExplainKey(cluster.ClientAddress(0), "redis-0", "count", kDrillTimeout));
    const Nodes few = {static_cast<int>(key.owners.at(0)) - 1, static_cast<int>(key.fallbacks.at(0)) - 1};
    const auto cut_off = [&]() -> absl::Status {
      HENGE_RETURN_IF_ERROR(CutOff(cluster, few));
      HENGE_RETURN_IF_ERROR(AwaitProgress("in the partition"));
      EXPECT_THAT(RedisClient(AddressOf(few[1])).Call({"INFO"}).text,
                  ::testing::ContainsRegex("henge_replies_not_exclusive:[1-9]"));
      HENGE_ASSIGN_OR_RETURN(const NodeStatus owner, FetchNodeStatus(cluster.ClientAddress(few[0]), kDrillTimeout));
      EXPECT_GT(owner.figure("henge_typed_replies_total", "false"), 0U);
      return absl::OkStatus();
    };
    HENGE_RETURN_IF_ERROR(stage_.Inflict("cut off " + NodeNames(few), Micros(0), cut_off));
    return AwaitProgress("after the partition");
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

  absl::Status CheckTotals() {
    for (Worker& worker : workers_) worker.thread.request_stop();
    uint64_t added = 0;
    uint64_t unknown = 0;
    for (Worker& worker : workers_) {
      worker.thread.join();
      added += worker.added;
      unknown += worker.unknown;
    }
    uint64_t total = 0;
    for (const int node : stage_.order) {
      RedisClient connection(AddressOf(node));
      HENGE_RETURN_IF_ERROR(AwaitThat(absl::StrCat("all ", added, " increments at ", NodeName(node)), [&] {
        total = static_cast<uint64_t>(connection.Call({"INCRBY", "count", "0"}).integer);
        return total >= added;
      }));
      EXPECT_LE(total, added + unknown);
      HENGE_RETURN_IF_ERROR(
          AwaitThat("all fields at " + NodeName(node), [&] { return CountLostFields(connection) == 0; }));
    }
    std::cout << added << " acknowledged, " << unknown << " unknown, total " << total << "\n";
    return absl::OkStatus();
  }

  Stage& stage_;
  std::array<Worker, kClients> workers_;
};

TEST(HengedRedisFault, EachAcknowledgedIncrementCountsOnceAndNoFieldIsLost) {
  ExpectDrillHolds({.name = "redis",
                    .description = "the nodes die in turn, and then two are cut off",
                    .strike = [](Stage& stage) { return RedisDrill(stage).Run(); }},
                   kNodes);
}

}  // namespace henged_redis_fault_test
}  // namespace henge::chaos
