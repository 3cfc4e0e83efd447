// henge-waits: the latency of one kind of call or hand-over at a light load. scripts/measure/waits starts the nodes,
// and runs it. Each client has a key of its own, and pauses for up to 8 ms between two calls.
#include <CLI/CLI.hpp>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstdlib>
#include <functional>
#include <future>
#include <iostream>
#include <map>
#include <mutex>
#include <random>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "henge/client.h"
#include "henge/lock.h"
#include "henge/watch.h"
#include "tools/resp/resp_connection.h"

namespace henge {
namespace {

using Clock = std::chrono::steady_clock;
using Times = std::vector<Clock::duration>;

constexpr int kPauseMaxUs = 8000;
constexpr Millis kCallTimeout(10'000);
// A waiter needs this long to take its place, before the event that it waits for.
constexpr Millis kQueueTime(10);

void Require(const absl::Status& status) {
  if (status.ok()) return;
  std::cerr << "henge-waits: " << status.message() << "\n";
  std::_Exit(1);
}

template <class T>
T Required(absl::StatusOr<T> result) {
  Require(result.status());
  return *std::move(result);
}

// What one client works with.
struct Run {
  Client client;
  Client observer;  // Watches. It may belong to another site.
  std::string redis;
  std::string other_redis;  // Gets the blocking commands.
  CallOptions options;
  std::string key;
  Clock::time_point until;

  // Runs `step`, which returns its latency, until the time is over.
  Times Repeat(const std::function<Clock::duration()>& step) const {
    std::minstd_rand random(std::random_device{}());
    Times times;
    while (Clock::now() < until) {
      times.push_back(step());
      std::this_thread::sleep_for(std::chrono::microseconds(random() % kPauseMaxUs));
    }
    return times;
  }
  Times RepeatCall(const std::function<void()>& call) const {
    return Repeat([&call] {
      const Clock::time_point begun = Clock::now();
      call();
      return Clock::now() - begun;
    });
  }
};

void Call(RespConnection& connection, const RespConnection::Words& words) {
  const RespValue reply = Required(connection.Call(words, kCallTimeout));
  if (reply.kind == RespValue::Kind::kError) Require(absl::UnknownError(reply.text));
}

Times CompareAndSet(Run run) {
  WriteCondition condition = WriteCondition::Absent();
  return run.RepeatCall([&] {
    const WriteResult written = run.client.PutIf(run.key, "value", condition, run.options);
    Require(written.status);
    condition = WriteCondition::Version(written.version);
  });
}

Times Update(Run run) {
  const auto change = [](const ReadResult&) { return Change::Write("value"); };
  return run.RepeatCall([&] { Require(run.client.Update(run.key, change, nullptr, run.options).status); });
}

Times StrictPut(Run run) {
  run.options.quorum = Quorum::Default().Strict();
  return run.RepeatCall([&] { Require(run.client.Put(run.key, "value", {}, run.options).status); });
}

Times Set(Run run) {
  RespConnection connection = Required(RespConnection::Open({run.redis}, kCallTimeout));
  return run.RepeatCall([&] { Call(connection, {"SET", run.key, "value"}); });
}

// From the call that releases a lock until its waiter has it.
Times HandOverLock(Run run) {
  LockOptions options;
  options.bucket = run.options.bucket;
  const auto acquire = [&] {
    Lock lock = Required(Lock::Acquire(run.client, run.key, options));
    return std::pair(std::move(lock), Clock::now());
  };
  Lock held = acquire().first;
  return run.Repeat([&] {
    auto waiter = std::async(std::launch::async, acquire);
    std::this_thread::sleep_for(kQueueTime);
    const Clock::time_point begun = Clock::now();
    Require(held.Release());
    auto [next, acquired_at] = waiter.get();
    held = std::move(next);
    return acquired_at - begun;
  });
}

// From the push until the blocked client has the element.
Times BlockedPop(Run run) {
  RespConnection pusher = Required(RespConnection::Open({run.redis}, kCallTimeout));
  RespConnection popper = Required(RespConnection::Open({run.other_redis}, kCallTimeout));
  return run.Repeat([&] {
    auto popped_at = std::async(std::launch::async, [&] {
      Call(popper, {"BLPOP", run.key, "0"});
      return Clock::now();
    });
    std::this_thread::sleep_for(kQueueTime);
    const Clock::time_point begun = Clock::now();
    Call(pusher, {"RPUSH", run.key, "value"});
    return popped_at.get() - begun;
  });
}

// From the put until the watcher has its value.
Times WatchedPut(Run run) {
  std::mutex mutex;
  std::condition_variable changed;
  std::map<std::string, Clock::time_point> seen_at;
  const Watch watch(run.observer, {run.options.bucket, run.key}, [&](const WatchUpdate& update) {
    const std::lock_guard lock(mutex);
    for (const WatchedChange& change : update.changes) {
      for (const std::string& value : change.values) seen_at.emplace(value, Clock::now());
    }
    changed.notify_one();
  });
  uint64_t number = 0;
  return run.Repeat([&] {
    const std::string value = absl::StrCat(++number);
    const Clock::time_point begun = Clock::now();
    Require(run.client.Put(run.key, value, {}, run.options).status);
    std::unique_lock lock(mutex);
    const bool has_come = changed.wait_for(lock, kCallTimeout, [&] { return seen_at.contains(value); });
    if (!has_come) Require(absl::DeadlineExceededError("the watcher has not seen a put"));
    return seen_at.at(value) - begun;
  });
}

void PrintMedian(const std::function<Times(Run)>& measure, const Run& first, int clients) {
  std::vector<std::future<Times>> running;
  for (int i = 0; i < clients; ++i) {
    Run run = first;
    absl::StrAppend(&run.key, i);
    running.push_back(std::async(std::launch::async, measure, std::move(run)));
  }
  Times all;
  for (std::future<Times>& one : running) std::ranges::copy(one.get(), std::back_inserter(all));
  if (all.empty()) Require(absl::InvalidArgumentError("no call has ended: give more --seconds"));
  std::ranges::sort(all);
  std::cout << std::chrono::duration<double, std::milli>(all[all.size() / 2]).count() << "\n";
}

}  // namespace
}  // namespace henge

int main(int argc, char** argv) {  // NOLINT(bugprone-exception-escape): CLI11 throws only for a wrong declaration
  using henge::Run;
  const std::map<std::string, std::function<henge::Times(Run)>> kinds = {{"compare-and-set", henge::CompareAndSet},
                                                                         {"update", henge::Update},
                                                                         {"strict-put", henge::StrictPut},
                                                                         {"set", henge::Set},
                                                                         {"lock", henge::HandOverLock},
                                                                         {"blocked-pop", henge::BlockedPop},
                                                                         {"watch", henge::WatchedPut}};
  CLI::App app("Prints the median latency of one kind of call, in milliseconds.", "henge-waits");
  std::string kind, endpoints, observed, redis, other_redis;
  henge::CallOptions options;
  int clients = 1;
  double seconds = 1;
  app.add_option("kind", kind)->required()->check(CLI::IsMember(kinds));
  app.add_option("--endpoints", endpoints)->required();
  app.add_option("--watch-at", observed, "the endpoints of the watchers")->required();
  app.add_option("--redis", redis, "HOST:PORT for writes");
  app.add_option("--block-at", other_redis, "HOST:PORT for blocking commands");
  app.add_option("--bucket", options.bucket);
  app.add_option("--clients", clients)->check(CLI::PositiveNumber);
  app.add_option("--seconds", seconds)->check(CLI::PositiveNumber);
  CLI11_PARSE(app, argc, argv);

  const auto length = std::chrono::duration_cast<henge::Clock::duration>(std::chrono::duration<double>(seconds));
  const Run first{henge::Required(henge::Client::Connect(endpoints)),
                  henge::Required(henge::Client::Connect(observed)),
                  redis,
                  other_redis,
                  options,
                  absl::StrCat(kind, ":", henge::Clock::now().time_since_epoch().count(), ":"),
                  henge::Clock::now() + length};
  henge::PrintMedian(kinds.at(kind), first, clients);
  return 0;
}
