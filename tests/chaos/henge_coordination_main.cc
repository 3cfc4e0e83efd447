// henge-coordination: measures linearizable keys and watches on three real nodes.
//
//   henge-coordination [--only failover|watchers|snapshot] [--rounds N] [--watchers N] [--keys N]
//
// failover: how long the keys of a sequencer are not served after its kill -9.
// watchers: how long a change takes to the last of many watchers, and the memory of the nodes for each idle one.
// snapshot: how long the snapshot of a small bucket takes, before and after another one has got --keys keys.
//
// Each part has a new cluster, and prints the median of its rounds. Exit status: 0 if all figures are within their
// bounds, 1 if not, 2 if a run could not be made.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <iostream>
#include <mutex>
#include <semaphore>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/synchronization/mutex.h"
#include "core/base/status_macros.h"
#include "henge/admin.h"
#include "henge/watch.h"
#include "tests/integration/harness/henged_cluster.h"
#include "tools/bench/process_usage.h"

namespace henge::chaos {
namespace {

using Clock = std::chrono::steady_clock;

constexpr int kNodes = 3;
constexpr char kLinearizable[] = "linearizable";
constexpr char kVersioned[] = "versioned";
constexpr double kFailoverMsMax = 1000;
constexpr double kFanOutMsMax = 100;
constexpr double kWatcherKibMax = 32;
constexpr double kSnapshotRiseMax = 3;
constexpr int kWatchersOfClient = 100;
constexpr int kChangesOfRound = 10;
constexpr int kSmallBucketKeys = 100;
constexpr int kPutsAtOnce = 512;
constexpr std::chrono::seconds kPatience{60};

struct Options {
  std::string only;
  int rounds = 3;
  int watchers = 1000;
  int keys = 1'000'000;
};

double MsSince(Clock::time_point start) {
  return std::chrono::duration<double, std::milli>(Clock::now() - start).count();
}

double Median(std::vector<double> values) {
  std::ranges::sort(values);
  return values[values.size() / 2];
}

// Counts the watchers that have seen what the measurement waits for.
class Arrivals {
 public:
  void Add() {
    const std::lock_guard lock(mutex_);
    if (--missing_ == 0) all_.notify_one();
  }

  absl::Status Await(int count) {
    std::unique_lock lock(mutex_);
    missing_ += count;
    if (all_.wait_for(lock, kPatience, [this] { return missing_ <= 0; })) return absl::OkStatus();
    return absl::DeadlineExceededError(absl::StrCat(missing_, " watchers have not heard of a change"));
  }

 private:
  std::mutex mutex_;
  std::condition_variable all_;
  int missing_ = 0;
};

class CoordinationRun {
 public:
  explicit CoordinationRun(Options options) : options_(std::move(options)), cluster_(kNodes) {}

  // Runs one part of the measurement. Returns true if all its results are within their bounds.
  absl::StatusOr<bool> Run(const std::string& part) {
    if (!cluster_.StartAll()) return absl::UnavailableError("the cluster does not come up");
    for (const char* kind : {kLinearizable, kVersioned}) {
      HENGE_ASSIGN_OR_RETURN(const uint64_t version,
                             CreateBucket(cluster_.client_address(0), {.name = kind, .kind = kind}, Millis(kPatience)));
      for (int i = 0; i < kNodes; ++i) {
        if (!cluster_.AwaitState(i, version)) return absl::UnavailableError("a node doesn't learn of a bucket");
      }
    }
    HENGE_ASSIGN_OR_RETURN(Client client, Connect());
    HENGE_RETURN_IF_ERROR(part == "failover"   ? Failover(client)
                          : part == "watchers" ? Watchers(client)
                                               : Snapshot(client));
    return holds_;
  }

 private:
  absl::StatusOr<Client> Connect() { return Client::Connect(cluster_.client_address(0), {.timeout = kPatience}); }

  void Judge(const std::string& what, double figure, double bound) {
    holds_ = holds_ && figure <= bound;
    std::cout << absl::StrFormat("%-4s %s: %.1f, at most %g\n", figure <= bound ? "ok" : "MISS", what, figure, bound)
              << std::flush;
  }

  absl::Status Failover(Client& client) {
    std::vector<double> gaps;
    for (int round = 0; round < options_.rounds; ++round) {
      const std::string key = absl::StrCat("counter-", round);
      const WriteResult before = client.Increment(key, 1, {.bucket = kLinearizable});
      HENGE_RETURN_IF_ERROR(before.status);
      const auto sequencer = static_cast<int>(before.facts.coordinator) - 1;
      const Clock::time_point killed = Clock::now();
      cluster_.process(sequencer).Kill();
      HENGE_RETURN_IF_ERROR(client.Increment(key, 1, {.bucket = kLinearizable}).status);
      gaps.push_back(MsSince(killed));
      if (!cluster_.Start(sequencer) || !cluster_.AwaitPeers(sequencer, kNodes - 1) ||
          !cluster_.AwaitWhole(sequencer)) {
        return absl::UnavailableError("the killed node does not come back");
      }
    }
    Judge("ms from kill -9 of a sequencer to the next write of its key", Median(gaps), kFailoverMsMax);
    return absl::OkStatus();
  }

  absl::StatusOr<double> ResidentKib() {
    double kib = 0;
    for (int i = 0; i < kNodes; ++i) {
      HENGE_ASSIGN_OR_RETURN(const bench::ProcessUsage usage, bench::ReadProcessUsage(cluster_.process(i).pid()));
      kib += static_cast<double>(usage.resident_bytes) / 1024;
    }
    return kib;
  }

  absl::Status Watchers(Client& client) {
    std::vector<Client> clients;
    for (int i = 0; i < options_.watchers; i += kWatchersOfClient) {
      HENGE_ASSIGN_OR_RETURN(Client other, Connect());
      clients.push_back(std::move(other));
    }
    for (const char* bucket : {kLinearizable, kVersioned}) {
      HENGE_RETURN_IF_ERROR(client.Put("flag/a", "first", {}, {.bucket = bucket}).status);
      HENGE_ASSIGN_OR_RETURN(const double kib_before, ResidentKib());
      Arrivals arrivals;
      std::vector<Watch> watches;
      watches.reserve(static_cast<size_t>(options_.watchers));
      const auto count = [&arrivals](const WatchUpdate& update) {
        if (!update.changes.empty()) arrivals.Add();
      };
      for (int i = 0; i < options_.watchers; ++i) {
        watches.emplace_back(clients[static_cast<size_t>(i / kWatchersOfClient)],
                             WatchOptions{.bucket = bucket, .key = "flag/", .prefix = true}, count);
      }
      HENGE_RETURN_IF_ERROR(arrivals.Await(options_.watchers));
      HENGE_ASSIGN_OR_RETURN(const double kib, ResidentKib());
      // Checks the memory only for the first bucket. The watchers of the second bucket reuse the memory that the first
      // bucket's watchers have freed, so their figure would be too low.
      if (bucket == std::string_view(kLinearizable)) {
        Judge("KiB of the nodes for each idle watcher", (kib - kib_before) / options_.watchers, kWatcherKibMax);
      }
      std::vector<double> times;
      for (int change = 0; change < options_.rounds * kChangesOfRound; ++change) {
        const Clock::time_point began = Clock::now();
        HENGE_RETURN_IF_ERROR(client.Put("flag/a", absl::StrCat(change), {}, {.bucket = bucket}).status);
        HENGE_RETURN_IF_ERROR(arrivals.Await(options_.watchers));
        times.push_back(MsSince(began));
      }
      Judge(absl::StrCat("ms from a put to the last of ", options_.watchers, " watchers, ", bucket), Median(times),
            kFanOutMsMax);
    }
    return absl::OkStatus();
  }

  // Measures the time of a snapshot. Each watch has its own prefix, so that no node already has the keys in memory.
  absl::StatusOr<double> SnapshotMs(const Client& client, const std::string& stem, size_t* prefix_bytes) {
    std::vector<double> times;
    for (int round = 0; round < options_.rounds; ++round) {
      const Clock::time_point began = Clock::now();
      const WatchOptions scope{.bucket = kVersioned, .key = stem.substr(0, ++*prefix_bytes), .prefix = true};
      HENGE_ASSIGN_OR_RETURN(const LiveMap flags, LiveMap::Open(client, scope));
      times.push_back(MsSince(began));
      if (flags.All().size() != kSmallBucketKeys) return absl::InternalError("a snapshot lacks keys");
    }
    return Median(times);
  }

  absl::Status Snapshot(Client& client) {
    const std::string stem(2 * static_cast<size_t>(options_.rounds), 'f');
    for (int i = 0; i < kSmallBucketKeys; ++i) {
      HENGE_RETURN_IF_ERROR(client.Put(absl::StrCat(stem, i), "on", {}, {.bucket = kVersioned}).status);
    }
    size_t prefix_bytes = 0;
    HENGE_ASSIGN_OR_RETURN(const double alone, SnapshotMs(client, stem, &prefix_bytes));
    std::counting_semaphore<kPutsAtOnce> room(kPutsAtOnce);
    std::atomic<int> failed = 0;
    for (int i = 0; i < options_.keys; ++i) {
      room.acquire();
      client.PutAsync(absl::StrCat("other-", i), "value", {}, {.blind = true}, [&](const WriteResult& put) {
        failed += put.ok() ? 0 : 1;
        room.release();
      });
    }
    for (int i = 0; i < kPutsAtOnce; ++i) room.acquire();
    if (failed > 0) return absl::UnavailableError("some keys could not be written");
    HENGE_ASSIGN_OR_RETURN(const double beside, SnapshotMs(client, stem, &prefix_bytes));
    Judge(absl::StrFormat("a snapshot of %d keys takes %.1f ms beside %d keys, and %.1f ms alone; the ratio",
                          kSmallBucketKeys, beside, options_.keys, alone),
          beside / alone, kSnapshotRiseMax);
    return absl::OkStatus();
  }

  const Options options_;
  HengedCluster cluster_;
  bool holds_ = true;
};

}  // namespace
}  // namespace henge::chaos

int main(int argc, char** argv) {
  // Debian's Abseil looks for deadlocks each time gRPC takes a lock, which costs time.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
  const std::vector<std::string> parts = {"failover", "watchers", "snapshot"};
  henge::chaos::Options options;
  CLI::App app("Measures linearizable keys and watches on three real nodes.", "henge-coordination");
  app.add_option("--only", options.only, "one part")->check(CLI::IsMember(parts));
  app.add_option("--rounds", options.rounds, "of each measurement")->check(CLI::Range(1, 100));
  app.add_option("--watchers", options.watchers, "of one prefix")->check(CLI::PositiveNumber);
  app.add_option("--keys", options.keys, "in the other bucket")->check(CLI::PositiveNumber);
  CLI11_PARSE(app, argc, argv);
  bool holds = true;
  for (const std::string& part : parts) {
    if (!options.only.empty() && options.only != part) continue;
    const absl::StatusOr<bool> result = henge::chaos::CoordinationRun(options).Run(part);
    if (!result.ok()) {
      std::cerr << "henge-coordination: " << part << ": " << result.status().message() << "\n";
      return 2;
    }
    holds = holds && *result;
  }
  return holds ? 0 : 1;
}
