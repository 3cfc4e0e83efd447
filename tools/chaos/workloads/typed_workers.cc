// The workloads for counters, sets, carts as hashes, and queues. The clients of both protocols share the keys.
#include <deque>
#include <utility>

#include "tools/chaos/workloads/worker.h"

namespace henge::chaos {
namespace {

// The maximum number of members that one client keeps in the sets, so that the sets don't grow without end in a long
// run. All clients together still add enough members that a set is stored in several records.
constexpr size_t kOwnMembersMax = 400;

class CounterWorker final : public Worker {
 public:
  using Worker::Worker;

  void Step() override {
    if (session_.Below(5) == 0) {
      Read(AnyKey());
      return;
    }
    Operation add = session_.Begin(Verb::kAdd, AnyKey());
    add.number = 1;
    if (session_.speaks_grpc()) {
      session_.End(add, session_.sdk().Increment(add.key, 1, session_.call()));
    } else {
      session_.Send(add, {"INCR", add.key});
    }
    session_.Record(add);
  }

  bool Read(const std::string& key) override {
    Operation get = session_.Begin(Verb::kGet, key);
    const int64_t number = session_.Send(get, {"GET", key});
    if (get.ok()) get.number = number;
    session_.Record(get);
    return get.ok();
  }
};

class MemberWorker final : public Worker {
 public:
  MemberWorker(Session& session, int keys, bool hashes)
      : Worker(session, hashes ? "cart:" : "set:", keys), hashes_(hashes) {}

  void Step() override {
    if (own_.size() >= kOwnMembersMax || (!own_.empty() && session_.Below(4) == 0)) {
      // If the cluster has lost the member, the removal finds nothing and is recorded as having no effect. The final
      // read then reveals the loss.
      const auto [key, member] = own_.front();
      own_.pop_front();
      session_.Run(Verb::kRemove, {hashes_ ? "HDEL" : "SREM", key, member}, member);
      return;
    }
    Operation add = session_.Begin(Verb::kAdd, AnyKey(), session_.UniqueValue());
    std::vector<std::string> command = {hashes_ ? "HSET" : "SADD", add.key, add.value};
    if (hashes_) command.emplace_back("1");
    session_.Send(add, command);
    session_.Record(add);
    if (add.ok()) own_.emplace_back(add.key, add.value);
  }

  bool Read(const std::string& key) override {
    return session_.Run(Verb::kGet, {hashes_ ? "HKEYS" : "SMEMBERS", key}).ok();
  }

 private:
  const bool hashes_;
  std::deque<std::pair<std::string, std::string>> own_;  // key and member
};

class QueueWorker final : public Worker {
 public:
  using Worker::Worker;

  void Step() override {
    if (session_.Below(2) == 0) {
      session_.Run(Verb::kPop, {"RPOP", AnyKey()});
      return;
    }
    const std::string item = session_.UniqueValue();
    session_.Run(Verb::kPush, {"LPUSH", AnyKey(), item}, item);
  }

  bool Read(const std::string& key) override { return session_.Run(Verb::kGet, {"LRANGE", key, "0", "-1"}).ok(); }
};

class CacheWorker final : public Worker {
 public:
  using Worker::Worker;

  void Step() override {
    const std::string key = AnyKey();
    const uint64_t dice = session_.Below(8);
    if (dice == 0) {
      session_.Run(Verb::kDelete, {"DEL", key});
    } else if (dice == 1) {
      // Nobody reads these large values. They only make the cache evict.
      Operation unrecorded = session_.Begin(Verb::kPut, key);
      session_.Send(unrecorded, {"SET", session_.UniqueValue(), std::string(kBallastBytes, '.')});
    } else if (dice == 2 || session_.Get(key).values.empty()) {
      const std::string value = session_.UniqueValue();
      session_.Run(Verb::kPut, {"SET", key, value}, value);
    }
  }

 private:
  static constexpr size_t kBallastBytes = size_t{100} << 10;
};

}  // namespace

std::unique_ptr<Worker> MakeCounterWorker(Session& session, int keys) {
  return std::make_unique<CounterWorker>(session, "counter:", keys);
}

std::unique_ptr<Worker> MakeSetWorker(Session& session, int keys) {
  return std::make_unique<MemberWorker>(session, keys, /*hashes=*/false);
}

std::unique_ptr<Worker> MakeHashCartWorker(Session& session, int keys) {
  return std::make_unique<MemberWorker>(session, keys, /*hashes=*/true);
}

std::unique_ptr<Worker> MakeQueueWorker(Session& session, int keys) {
  return std::make_unique<QueueWorker>(session, "queue:", keys);
}

std::unique_ptr<Worker> MakeCacheWorker(Session& session, int keys) {
  return std::make_unique<CacheWorker>(session, "cache:", keys);
}

}  // namespace henge::chaos
