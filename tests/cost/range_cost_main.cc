// henge-range-cost ENDPOINTS TASK KEYS SECONDS ROUNDS: measures ranges and transactions against what they resemble.
//
// Each round prints a line of JSON. Keys for pages and deletes are under one hash tag, and the program writes KEYS of
// them first. All tasks but `gets` need a typed bucket with the name `typed`. scripts/measure/ranges runs the program.
//
//   gets      One client alternates between a page and a BatchGet of the same keys. Median times in microseconds.
//   pages     The same for pages of two sizes in both buckets, at rest and beside puts to their keys.
//   writes    The calls a second of puts, and of transactions of three puts, on KEYS hash tags of the typed bucket.
//   fill:B    Only writes the keys, to the bucket B.
//   delete:B  Deletes the keys that fill:B has written. The time in seconds.
#include <algorithm>
#include <array>
#include <chrono>
#include <condition_variable>
#include <cstdio>
#include <functional>
#include <future>
#include <mutex>
#include <random>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/status_macros.h"
#include "henge/range.h"
#include "henge/transact.h"

namespace henge {
namespace {

using Clock = std::chrono::steady_clock;

constexpr size_t kPageKeys = 100;
constexpr std::array<size_t, 2> kComparedPageKeys = {10, 1000};
constexpr size_t kValueBytes = 100;
constexpr size_t kKeysPerFill = 1000;
constexpr int kWritesInFlight = 64;
// Both buckets get the same rate of puts beside the pages. At full speed the faster bucket would get more of them.
constexpr std::chrono::milliseconds kSidePutPause{2};
constexpr char kPrefix[] = "{user7}:order:";
constexpr char kVersioned[] = "default";
constexpr char kTyped[] = "typed";

std::string KeyAt(size_t number) { return absl::StrCat(kPrefix, absl::Dec(number, absl::kZeroPad9)); }
std::string Value() { return std::string(kValueBytes, 'v'); }
double SecondsSince(Clock::time_point begun) { return std::chrono::duration<double>(Clock::now() - begun).count(); }

absl::Status Fill(Client& client, const std::string& bucket, size_t keys) {
  const Quorum quorum = bucket == kTyped ? Quorum::Default() : Quorum::Of(3);  // Typed writes wait only for a majority.
  const CallOptions options{.bucket = bucket, .quorum = quorum, .timeout = std::chrono::minutes(1), .blind = true};
  for (size_t first = 0; first < keys; first += kKeysPerFill) {
    std::vector<PutItem> items;
    for (size_t i = first; i < std::min(keys, first + kKeysPerFill); ++i) items.push_back({KeyAt(i), Value(), ""});
    for (const WriteResult& result : client.BatchPut(std::move(items), options)) HENGE_RETURN_IF_ERROR(result.status);
  }
  return absl::OkStatus();
}

absl::Status GetKeys(Client& client, size_t first) {
  std::vector<std::string> keys;
  keys.reserve(kPageKeys);
  for (size_t i = 0; i < kPageKeys; ++i) keys.push_back(KeyAt(first + i));
  for (const absl::StatusOr<ReadResult>& read : client.BatchGet(keys)) {
    if (!read.ok() || !read->found()) return absl::DataLossError("a get has failed: " + read.status().ToString());
  }
  return absl::OkStatus();
}

absl::Status ReadPage(const Client& client, size_t first, RangeOptions options) {
  const size_t keys = options.limit;
  (options.reverse ? options.end : options.start) = KeyAt(options.reverse ? first + keys : first);
  HENGE_ASSIGN_OR_RETURN(const RangePage page, ReadRange(client, kPrefix, options));
  const bool is_right = page.items.size() == keys && page.items[options.reverse ? keys - 1 : 0].key == KeyAt(first);
  return is_right ? absl::OkStatus() : absl::DataLossError("a page has other keys than it should");
}

// Starts a write, which calls `done` at its end.
using Done = std::function<void(const absl::Status&)>;
using Writer = std::function<void(size_t number, Done done)>;

// Keeps up to kWritesInFlight writes in flight for `length`, and starts one per `pause` at most. Returns their rate.
absl::StatusOr<double> WriteFor(Clock::duration length, Clock::duration pause, const Writer& write) {
  std::mutex mutex;
  std::condition_variable ended;
  int in_flight = 0;    // under mutex
  absl::Status status;  // under mutex
  const Done done = [&](const absl::Status& one) {
    const std::lock_guard lock(mutex);
    status.Update(one);
    --in_flight;
    ended.notify_one();
  };
  const Clock::time_point begun = Clock::now();
  int64_t writes = 0;
  for (; Clock::now() < begun + length; ++writes) {
    std::this_thread::sleep_until(begun + pause * writes);
    std::unique_lock lock(mutex);
    ended.wait(lock, [&] { return in_flight < kWritesInFlight; });
    ++in_flight;
    lock.unlock();
    write(writes, done);
  }
  std::unique_lock lock(mutex);
  ended.wait(lock, [&] { return in_flight == 0; });
  HENGE_RETURN_IF_ERROR(status);
  return static_cast<double>(writes) / SecondsSince(begun);
}

// The rounds of the tasks. Each returns its figures as members of a JSON object.
class Rounds {
 public:
  Rounds(Client client, size_t keys, std::chrono::seconds length)
      : client_(std::move(client)), keys_(keys), length_(length), random_(keys) {}

  absl::StatusOr<std::string> Gets() {
    return Alternate(kPageKeys, {{"get_many", [this](size_t first) { return GetKeys(client_, first); }},
                                 {"page", PageReader({.limit = kPageKeys})},
                                 {"reverse", PageReader({.reverse = true, .limit = kPageKeys})}});
  }

  absl::StatusOr<std::string> Pages() {
    std::vector<std::string> figures;
    for (const bool is_busy : {false, true}) {
      for (const size_t size : kComparedPageKeys) {
        std::future<absl::StatusOr<double>> puts;
        if (is_busy) puts = std::async(std::launch::async, [this] { return PutBesidePages(); });
        const std::string name = absl::StrCat(size, is_busy ? " keys, beside puts" : " keys");
        HENGE_ASSIGN_OR_RETURN(
            figures.emplace_back(),
            Alternate(size, {{"versioned: " + name, PageReader({.bucket = kVersioned, .limit = size})},
                             {"typed: " + name, PageReader({.bucket = kTyped, .limit = size})}}));
        if (is_busy) HENGE_RETURN_IF_ERROR(puts.get().status());
      }
    }
    return absl::StrJoin(figures, ", ");
  }

  absl::StatusOr<std::string> Writes() {
    const auto key = [this](size_t number, const char* name) { return absl::StrCat("{u", number % keys_, "}:", name); };
    const Writer put = [&](size_t number, Done done) { Put(kTyped, key(number, "order"), std::move(done)); };
    const Writer transact = [&](size_t number, Done done) {
      std::vector<TransactItem> items;
      for (const char* name : {"order", "open", "last"}) items.push_back(TransactItem::Put(key(number, name), Value()));
      TransactAsync(client_, std::move(items), {.bucket = kTyped},
                    [done = std::move(done)](const TransactResult& result) { done(result.status); });
    };
    HENGE_ASSIGN_OR_RETURN(const double puts, WriteFor(length_, {}, put));
    HENGE_ASSIGN_OR_RETURN(const double transactions, WriteFor(length_, {}, transact));
    return absl::StrCat(R"("put": )", puts, R"(, "transact": )", transactions);
  }

  absl::StatusOr<std::string> Delete(const std::string& bucket) {
    const Clock::time_point begun = Clock::now();
    const RangeCount deleted = DeleteRange(client_, kPrefix, {.bucket = bucket});
    HENGE_RETURN_IF_ERROR(deleted.status);
    if (deleted.exact && deleted.count != keys_) {
      return absl::DataLossError(absl::StrCat(deleted.count, " keys were deleted, not ", keys_));
    }
    return absl::StrCat(R"("seconds": )", SecondsSince(begun));
  }

 private:
  using Reader = std::function<absl::Status(size_t first)>;

  Reader PageReader(RangeOptions options) {
    return [this, options = std::move(options)](size_t first) { return ReadPage(client_, first, options); };
  }

  void Put(const char* bucket, const std::string& key, Done done) {
    client_.PutAsync(key, Value(), {}, {.bucket = bucket},
                     [done = std::move(done)](const WriteResult& result) { done(result.status); });
  }

  absl::StatusOr<double> PutBesidePages() {
    std::mt19937_64 random(keys_);
    return WriteFor(length_, kSidePutPause, [&](size_t number, Done done) {
      Put(number % 2 == 0 ? kVersioned : kTyped, KeyAt(random() % keys_), std::move(done));
    });
  }

  // Calls the readers in turn, each for `size` keys from a random one on. Returns the median time of each.
  absl::StatusOr<std::string> Alternate(size_t size, const std::vector<std::pair<std::string, Reader>>& readers) {
    std::vector<std::vector<double>> times_us(readers.size());
    for (const Clock::time_point end = Clock::now() + length_; Clock::now() < end;) {
      for (size_t i = 0; i < readers.size(); ++i) {
        const size_t first = random_() % (keys_ - size + 1);
        const Clock::time_point begun = Clock::now();
        HENGE_RETURN_IF_ERROR(readers[i].second(first));
        times_us[i].push_back(SecondsSince(begun) * 1e6);
      }
    }
    std::vector<std::string> figures;
    for (size_t i = 0; i < readers.size(); ++i) {
      std::ranges::sort(times_us[i]);
      figures.push_back(absl::StrCat("\"", readers[i].first, "\": ", times_us[i][times_us[i].size() / 2]));
    }
    return absl::StrJoin(figures, ", ");
  }

  Client client_;
  const size_t keys_;
  const std::chrono::seconds length_;
  std::mt19937_64 random_;
};

absl::Status Run(const std::vector<std::string>& arguments) {
  absl::Status usage = absl::InvalidArgumentError(
      "usage: henge-range-cost ENDPOINTS gets|pages|writes|fill:BUCKET|delete:BUCKET KEYS SECONDS ROUNDS, with at "
      "least 100 keys, or 1000 for pages");
  size_t keys = 0;
  int seconds = 0;
  int count = 0;
  if (arguments.size() != 5 || !absl::SimpleAtoi(arguments[2], &keys) || !absl::SimpleAtoi(arguments[3], &seconds) ||
      !absl::SimpleAtoi(arguments[4], &count) || seconds < 1) {
    return usage;
  }
  const std::string& task = arguments[1];
  const std::string bucket = task.substr(task.find(':') + 1);
  const bool fills = task.starts_with("fill:");
  if (!fills && !task.starts_with("delete:") && task != "gets" && task != "pages" && task != "writes") return usage;
  if (keys < (task == "pages" ? kComparedPageKeys.back() : kPageKeys)) return usage;
  HENGE_ASSIGN_OR_RETURN(Client client, Client::Connect(arguments[0]));
  if (fills) return Fill(client, bucket, keys);
  if (task == "gets" || task == "pages") HENGE_RETURN_IF_ERROR(Fill(client, kVersioned, keys));
  if (task == "pages") HENGE_RETURN_IF_ERROR(Fill(client, kTyped, keys));
  Rounds rounds(client, keys, std::chrono::seconds(seconds));
  // The first writes start the sequencers of all partitions, so they don't count.
  if (task == "writes") HENGE_RETURN_IF_ERROR(rounds.Writes().status());
  for (int round = 0; round < count; ++round) {
    HENGE_ASSIGN_OR_RETURN(const std::string figures, task == "gets"     ? rounds.Gets()
                                                      : task == "pages"  ? rounds.Pages()
                                                      : task == "writes" ? rounds.Writes()
                                                                         : rounds.Delete(bucket));
    std::printf("{%s}\n", figures.c_str());
  }
  return absl::OkStatus();
}

}  // namespace
}  // namespace henge

int main(int argc, char** argv) {
  const absl::Status status = henge::Run({argv + 1, argv + argc});
  if (!status.ok()) std::fprintf(stderr, "henge-range-cost: %s\n", status.ToString().c_str());
  return status.ok() ? 0 : 1;
}
