// henge-reap: how fast deleted or expired keys give their space back on real processes, and what clients notice of it.
//
//   henge-reap [--keys N] [--only delete|down|expire] [--nodes N] [--value-bytes N] [--rate N] [--rise-max N]
//              [--limit-s N] [--partitions N]
//
// Has three parts, each on a new cluster. In the first one all keys are deleted. In the second one a node is down
// meanwhile, which holds the reaping up. A scan then has to pass all deleted keys before the node returns. In the third
// one the keys expire.
//
// Other clients read and write at a steady rate meanwhile. Prints their 99th percentile, and the records and bytes of
// all nodes, until the last deleted record is gone. Then prints them once more when the nodes are at rest. Less than
// half of the bytes may then be left. In the first part and the third one, the percentile may rise by at most
// --rise-max percent, compared with the time before and after the reaping; 0 = by any.
//
// A round of reaping takes one partition. With --partitions N, all keys are in about N of the 16,384 partitions, spread
// over all nodes. 60,000 keys in 1,000 partitions thus show soon what the rounds of 10^6 keys cost.
//
// Each part ends with its claims, and the program with a verdict. Exit status: 0 if all holds, 1 if not, 2 if a run
// could not be made.
#include <algorithm>
#include <condition_variable>
#include <cstdio>
#include <filesystem>
#include <functional>
#include <mutex>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "core/base/limits.h"
#include "core/model/ring/slot.h"
#include "henge/admin.h"
#include "tests/chaos/paced_load.h"
#include "tests/integration/harness/henged_cluster.h"

namespace henge::chaos {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using std::chrono::steady_clock;

constexpr size_t kAtOnce = 512;
constexpr seconds kSettle{3};     // after the writes, before the usual latencies are measured
constexpr seconds kBaseline{15};  // before and after, at least
constexpr seconds kRestMax{120};
constexpr seconds kCallTime{30};  // many calls are under way at once, and one that fails ends the run
constexpr int kRowEvery = 5;      // seconds
// Expiring keys are written at half of this rate at least, or some expire too early.
constexpr int kWritesPerSecond = 4000;
// A node leads the rounds of partitions in a row, and notes their eras together.
constexpr int kPartitionsOfBlock = 64;

enum class Part : uint8_t { kDelete, kDown, kExpire };
constexpr std::pair<std::string_view, Part> kParts[] = {
    {"delete", Part::kDelete}, {"down", Part::kDown}, {"expire", Part::kExpire}};

struct Options {
  int keys = 100'000, nodes = 3, value_bytes = 20, rate = 400, rise_max = 20, limit_s = 3600,
      partitions = kPartitionCount;
  std::string_view only;
};

struct Space {
  uint64_t live = 0, records = 0, reaped = 0, data_bytes = 0, disk_bytes = 0;
  double cpu_s = 0;
  bool whole = true;  // all nodes have answered
  std::string waits_for;
};

// Starts `count` calls, some at once. Each calls the function that it gets when it has ended, with its success.
uint64_t RunCalls(int count, const std::function<void(int, std::function<void(bool)>)>& call) {
  std::mutex mutex;
  std::condition_variable ended;
  size_t open = 0;
  uint64_t failed = 0;
  for (int i = 0; i < count; ++i) {
    {
      std::unique_lock lock(mutex);
      ended.wait(lock, [&] { return open < kAtOnce; });
      ++open;
    }
    call(i, [&](bool ok) {
      std::lock_guard lock(mutex);
      --open;
      failed += ok ? 0 : 1;
      ended.notify_one();
    });
  }
  std::unique_lock lock(mutex);
  ended.wait(lock, [&] { return open == 0; });
  return failed;
}

class ReapRun {
 public:
  ReapRun(const Options& options, Part part)
      : options_(options),
        part_(part),
        cluster_(options.nodes),
        keys_(KeysIn(options.partitions, options.keys)),
        contexts_(static_cast<size_t>(options.keys)),
        paced_(std::max(options.rate, 1), recorder_) {
    for (int i = 0; i < options.nodes; ++i) endpoints_.push_back(cluster_.client_address(i));
  }

  // Whether all claims hold, or why the run could not be made.
  absl::StatusOr<bool> Run() {
    if (!cluster_.StartAll()) return absl::UnavailableError("the cluster does not come up");
    absl::StatusOr<Client> client = Client::Connect(absl::StrJoin(endpoints_, ","));
    if (!client.ok()) return client.status();
    recorder_.Start();
    began_ = steady_clock::now();
    if (absl::Status status = paced_.Start(absl::StrJoin(endpoints_, ",")); !status.ok()) return status;
    if (!Write(*client)) return absl::UnavailableError("some keys could not be written");
    if (part_ == Part::kExpire && std::chrono::system_clock::now() + kSettle + kBaseline > expire_at_) {
      return absl::DeadlineExceededError("the first keys expire too early, since the writes took so long: write fewer");
    }
    std::this_thread::sleep_for(kSettle);
    const auto quiet_until = std::chrono::system_clock::now() + kBaseline;
    RestUntil(part_ == Part::kExpire ? expire_at_ : quiet_until);
    if (part_ == Part::kDown) cluster_.process(options_.nodes - 1).Kill();
    if (part_ != Part::kExpire && !Delete(*client)) return absl::UnavailableError("some keys could not be deleted");
    if (part_ == Part::kDown) {
      JudgeScan(*client);
      if (!cluster_.Start(options_.nodes - 1)) return absl::UnavailableError("the killed node does not start again");
    }
    const bool gone = AwaitErasure();
    std::this_thread::sleep_for(kSettle);
    RestUntil(std::chrono::system_clock::now() + kBaseline);
    paced_.Stop();
    const Space left = gone ? AwaitSpace() : Measure();
    Judge(gone, absl::StrFormat("no deleted or expired record is left: %d records before, %d after, %d of them live",
                                written_.records, left.records, left.live));
    Judge(IsBack(left), absl::StrFormat("the space is back: %.1f MB of data before, %.1f MB after",
                                        Megabytes(written_.data_bytes), Megabytes(left.data_bytes)));
    JudgeClients();
    return holds_;
  }

 private:
  int Second() const {
    return static_cast<int>(std::chrono::duration_cast<seconds>(steady_clock::now() - began_).count());
  }
  static std::vector<std::string> KeysIn(int partitions, int count) {
    const int stride = kPartitionCount / partitions;
    std::vector<std::string> keys;
    keys.reserve(static_cast<size_t>(count));
    for (uint64_t i = 0; keys.size() < static_cast<size_t>(count); ++i) {
      std::string key = absl::StrCat("reap-", i);
      if (PartitionOf(key).value() / kPartitionsOfBlock % stride == 0) keys.push_back(std::move(key));
    }
    return keys;
  }
  const std::string& KeyOf(int i) const { return keys_[static_cast<size_t>(i)]; }
  static double Megabytes(uint64_t bytes) { return static_cast<double>(bytes) / 1e6; }
  bool IsBack(const Space& space) const { return space.whole && 2 * space.data_bytes < written_.data_bytes; }

  void Judge(bool holds, const std::string& claim) {
    std::printf("  %-4s %s\n", holds ? "ok" : "FAIL", claim.c_str());
    std::fflush(stdout);
    holds_ = holds_ && holds;
  }

  // Notes the seconds without reaping. The nodes are asked for their figures as often as during the reaping, since that
  // costs time as well.
  void RestUntil(std::chrono::system_clock::time_point until) {
    while (std::chrono::system_clock::now() < until) {
      quiet_.push_back(Second());
      Measure();
      std::this_thread::sleep_for(seconds(1));
    }
  }

  bool Write(Client& client) {
    expire_at_ = std::chrono::system_clock::now() + seconds(20 + 2 * options_.keys / kWritesPerSecond);
    const uint64_t failed = RunCalls(options_.keys, [&](int i, std::function<void(bool)> ended) {
      CallOptions call{.timeout = kCallTime, .blind = true};
      if (part_ == Part::kExpire) call.expires_at = expire_at_;
      client.PutAsync(KeyOf(i), std::string(static_cast<size_t>(options_.value_bytes), 'v'), "", call,
                      [this, i, ended = std::move(ended)](WriteResult put) {
                        contexts_[static_cast<size_t>(i)] = std::move(put.context);
                        ended(put.ok());
                      });
    });
    written_ = Measure();
    Show("written", written_);
    return failed == 0;
  }

  bool Delete(Client& client) {
    const uint64_t failed = RunCalls(options_.keys, [&](int i, std::function<void(bool)> ended) {
      client.DeleteAsync(KeyOf(i), contexts_[static_cast<size_t>(i)], {.timeout = kCallTime},
                         [ended = std::move(ended)](const WriteResult& deleted) { ended(deleted.ok()); });
    });
    Show("deleted", Measure());
    return failed == 0;
  }

  // Each page has its own deadline.
  void JudgeScan(Client& client) {
    const auto began = steady_clock::now();
    double worst_s = 0;
    int pages = 0;
    size_t shown = 0;
    absl::Status status;
    for (ScanPage page; !page.done && status.ok(); ++pages) {
      const auto page_began = steady_clock::now();
      absl::StatusOr<ScanPage> next = client.Scan(page.cursor, {.prefix = "reap-"});
      worst_s = std::max(worst_s, std::chrono::duration<double>(steady_clock::now() - page_began).count());
      status = next.status();
      if (!next.ok()) continue;
      shown += next->items.size();
      page = *std::move(next);
    }
    Judge(
        status.ok() && shown == 0,
        absl::StrFormat("a scan passes the deleted keys: %d keys shown, %d pages in %.1f s, the slowest took %.2f s%s",
                        shown, pages, std::chrono::duration<double>(steady_clock::now() - began).count(), worst_s,
                        status.ok() ? "" : absl::StrCat("; ", status.ToString())));
  }

  Space Measure() const {
    Space sum;
    for (int i = 0; i < options_.nodes; ++i) {
      const auto status = FetchNodeStatus(endpoints_[static_cast<size_t>(i)], seconds(5));
      sum.whole = sum.whole && status.ok();
      if (!status.ok()) continue;
      for (const BucketKeysView& keys : status->keys) sum.live += keys.live, sum.records += keys.records;
      sum.reaped += status->figure("henge_reaped_records_total");
      sum.data_bytes += status->figure("henge_data_bytes");
      sum.cpu_s += status->cpu_seconds;
      if (!status->reaping_waits.empty()) sum.waits_for = status->reaping_waits[0].text;
      std::error_code gone;  // files come and go meanwhile
      for (std::filesystem::recursive_directory_iterator at(cluster_.DataDir(i), gone), end; !gone && at != end;
           at.increment(gone)) {
        std::error_code none;
        const uint64_t bytes = at->is_regular_file(none) ? at->file_size(none) : 0;
        sum.disk_bytes += none ? 0 : bytes;
      }
    }
    return sum;
  }

  void Show(const char* phase, const Space& space) const {
    std::vector<int> last;
    for (int i = 1; i <= kRowEvery; ++i) last.push_back(std::max(0, Second() - i));
    std::printf("%4d s  %-8s  %9lu records, %9lu of them live  %8.1f MB of data  %8.1f MB on disk  p99 %.2f ms  %s\n",
                Second(), phase, space.records, space.live, Megabytes(space.data_bytes), Megabytes(space.disk_bytes),
                P99(last), space.waits_for.c_str());
    std::fflush(stdout);
  }

  // Notes the seconds in which records were erased.
  bool AwaitErasure() {
    const auto until = steady_clock::now() + seconds(options_.limit_s);
    Space before = Measure();
    double cpu_s = 0;
    for (int row = 1;; ++row) {
      std::this_thread::sleep_for(seconds(1));
      const Space space = Measure();
      const bool gone = space.whole && space.reaped > 0 && space.records == space.live;
      if (space.reaped > before.reaped) {
        busy_.push_back(Second() - 1);
        cpu_s += space.cpu_s - before.cpu_s;
      }
      before = space;
      if (gone || row % kRowEvery == 0) Show(gone ? "gone" : "reaping", space);
      const bool late = steady_clock::now() >= until;
      if (!gone && !late) continue;
      std::printf("%zu s of reaping: %lu records, %.1f s of processor time on all nodes\n", busy_.size(), space.reaped,
                  cpu_s);
      return gone;
    }
  }

  // An idle node turns its memtable into a table, and compacts what is deleted. Then less than half of the bytes is
  // left.
  Space AwaitSpace() const {
    const auto until = steady_clock::now() + kRestMax;
    for (;;) {
      Space space = Measure();
      if (IsBack(space) || steady_clock::now() >= until) {
        Show("at rest", space);
        return space;
      }
      std::this_thread::sleep_for(seconds(1));
    }
  }

  void JudgeClients() {
    const double usual_ms = P99(quiet_), reaping_ms = P99(busy_);
    const bool judged = part_ != Part::kDown && options_.rise_max > 0;
    if (usual_ms <= 0 || reaping_ms <= 0) {
      return Judge(!judged, "the p99 of the other clients was not measured: the reaping was too short, use more keys");
    }
    const double rise = 100 * (reaping_ms / usual_ms - 1);
    Judge(!judged || rise <= options_.rise_max,
          absl::StrFormat(
              "p99 of the other clients: %.2f ms before and after, %.2f ms during the reaping, %+.0f %% (%s)", usual_ms,
              reaping_ms, rise, judged ? absl::StrCat("at most +", options_.rise_max, " %") : "not judged"));
  }

  // The median of the seconds.
  double P99(const std::vector<int>& of) const {
    const std::vector<SecondRow> rows = recorder_.Rows();
    std::vector<double> all;
    for (const int second : of) {
      if (second < static_cast<int>(rows.size())) all.push_back(rows[static_cast<size_t>(second)].p99_ms);
    }
    std::sort(all.begin(), all.end());
    return all.empty() ? 0 : all[all.size() / 2];
  }

  const Options options_;
  const Part part_;
  HengedCluster cluster_;
  std::vector<std::string> endpoints_;
  const std::vector<std::string> keys_;
  std::vector<std::string> contexts_;
  std::chrono::system_clock::time_point expire_at_;
  steady_clock::time_point began_;
  Space written_;
  bool holds_ = true;
  std::vector<int> quiet_;  // seconds without reaping, before and after it
  std::vector<int> busy_;   // seconds in which records were erased
  SecondRecorder recorder_;
  PacedLoad paced_;
};

bool Parse(int argc, char** argv, Options* options) {
  const std::pair<const char*, int*> flags[] = {{"--keys", &options->keys},
                                                {"--nodes", &options->nodes},
                                                {"--rate", &options->rate},
                                                {"--rise-max", &options->rise_max},
                                                {"--limit-s", &options->limit_s},
                                                {"--value-bytes", &options->value_bytes},
                                                {"--partitions", &options->partitions}};
  for (int i = 1; i < argc; i += 2) {
    if (i + 1 < argc && argv[i] == std::string_view("--only")) {
      options->only = argv[i + 1];
      const auto named = [options](const auto& part) { return part.first == options->only; };
      if (std::none_of(std::begin(kParts), std::end(kParts), named)) return false;
      continue;
    }
    const auto flag =
        std::find_if(std::begin(flags), std::end(flags), [&](auto& f) { return f.first == std::string_view(argv[i]); });
    if (flag == std::end(flags) || i + 1 == argc || !absl::SimpleAtoi(argv[i + 1], flag->second)) return false;
    if (*flag->second < 0) return false;
  }
  if (options->partitions < 1 || options->partitions > kPartitionCount) return false;
  return options->keys > 0 && options->nodes >= 3 && options->rate > 0;
}

}  // namespace
}  // namespace henge::chaos

int main(int argc, char** argv) {
  henge::chaos::Options options;
  if (!henge::chaos::Parse(argc, argv, &options)) {
    std::fprintf(stderr,
                 "usage: henge-reap [--keys N] [--only delete|down|expire] [--nodes N] [--value-bytes N] [--rate N]\n"
                 "                  [--rise-max N] [--limit-s N] [--partitions N]\n");
    return 2;
  }
  bool all = true;
  for (const auto& [name, part] : henge::chaos::kParts) {
    if (!options.only.empty() && options.only != name) continue;
    std::printf("---- %s\n", std::string(name).c_str());
    const absl::StatusOr<bool> holds = henge::chaos::ReapRun(options, part).Run();
    if (!holds.ok()) {
      std::fprintf(stderr, "henge-reap: %s\n", holds.status().ToString().c_str());
      return 2;
    }
    all = all && *holds;
  }
  std::printf("verdict: %s\n", all ? "holds" : "does NOT hold");
  return all ? 0 : 1;
}
