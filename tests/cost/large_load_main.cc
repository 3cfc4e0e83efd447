// henge-large-load: the clients of scripts/measure/store and scripts/measure/large. They check every value that they
// read.
//
// Each line of the standard input is a command. Its answer is a line of JSON about the requests that it has made.
//   fill FIRST END     writes these keys
//   put N, get N       so many requests for random keys
//   hot N              so many puts for zipfian keys
//   pace RATE          begins a load of half puts and half gets, which goes on beside other commands; 0 ends it
//   report             answers about that load since the last report
//   expire             lets each odd key expire
//   mark               notes the acknowledged versions, before a backup
//   verify [BUCKET]    reads all keys; in another bucket they must have at least the noted versions
#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <iostream>
#include <mutex>
#include <sstream>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "henge/client.h"
#include "tests/cost/checked_keys.h"
#include "tools/bench/key_distribution.h"
#include "tools/bench/workload.h"

namespace henge {
namespace {

using Clock = std::chrono::steady_clock;

constexpr size_t kClients = 64;
constexpr size_t kBulkClients = 256;
constexpr Millis kBulkTimeout(60'000);
constexpr Millis kLifeLeft(1000);

// Counts requests, and limits those that are under way. Thread-safe.
class Tally {
 public:
  void Begin(size_t open_max) {
    std::unique_lock lock(mutex_);
    if (open_ >= open_max) ended_.wait(lock, [&] { return open_ <= open_max * 3 / 4; });
    ++open_;
    wake_at_ = open_max * 3 / 4;
  }
  void End(bool is_put, Clock::time_point due, const absl::Status& status) {
    const std::lock_guard lock(mutex_);
    (is_put ? put_ms_ : get_ms_).push_back(std::chrono::duration<float, std::milli>(Clock::now() - due).count());
    if (!status.ok() && failures_++ == 0) first_failure_ = status.ToString();
    if (--open_ == wake_at_ || open_ == 0) ended_.notify_all();
  }
  void AwaitAll() {
    std::unique_lock lock(mutex_);
    ended_.wait(lock, [this] { return open_ == 0; });
  }
  nlohmann::json Take() {
    const std::lock_guard lock(mutex_);
    return {{"puts", put_ms_.size()},
            {"gets", get_ms_.size()},
            {"failures", std::exchange(failures_, 0)},
            {"first_failure", std::exchange(first_failure_, "")},
            {"put_p99_ms", TakeP99(&put_ms_)},
            {"get_p99_ms", TakeP99(&get_ms_)}};
  }

 private:
  static float TakeP99(std::vector<float>* all) {
    std::vector<float> times = std::exchange(*all, {});
    std::ranges::sort(times);
    return times.empty() ? 0 : times[times.size() * 99 / 100];
  }

  std::mutex mutex_;
  std::condition_variable ended_;
  size_t open_ = 0;
  size_t wake_at_ = 0;
  std::vector<float> put_ms_;
  std::vector<float> get_ms_;
  uint64_t failures_ = 0;
  std::string first_failure_;
};

class LargeLoad {
 public:
  LargeLoad(Client client, CheckedKeys& keys) : client_(std::move(client)), keys_(keys) {
    usual_.quorum = Quorum::Default().Strict();
    bulk_ = usual_;
    bulk_.timeout = kBulkTimeout;
  }
  ~LargeLoad() { Pace(0); }
  LargeLoad(const LargeLoad&) = delete;
  LargeLoad& operator=(const LargeLoad&) = delete;

  nlohmann::json Obey(const std::string& line) {
    std::istringstream words(line);
    std::string command, bucket;
    uint64_t number = 0, end = 0;
    words >> command;
    if (command == "verify") words >> bucket;
    words >> number >> end;
    if (command == "report") return paced_.Take();
    if (command == "fill") {
      for (uint64_t key = number; key < std::min(end, keys_.count()); ++key) Put(key, bulk_, Turn(kBulkClients));
    } else if (command == "put" || command == "get" || command == "hot") {
      UseRandomKeys(command, number);
    } else if (command == "pace") {
      Pace(number);
    } else if (command == "expire") {
      Expire();
    } else if (command == "mark") {
      marked_.resize(keys_.count());
      for (uint64_t key = 0; key < keys_.count(); ++key) marked_[key] = keys_.Acknowledged(key);
    } else if (command == "verify" && (bucket.empty() || !marked_.empty())) {
      Verify(bucket);
    } else {
      return {{"failures", 1}, {"first_failure", absl::StrCat("can't do '", line, "'")}};
    }
    tally_.AwaitAll();
    return tally_.Take();
  }

 private:
  enum class OddKeys : uint8_t { kLast, kExpire, kAreGone };
  // A request that has begun in a tally.
  struct Request {
    Tally* tally;
    Clock::time_point due;
  };

  static std::string NameOf(uint64_t key) { return bench::KeyName("key", key); }

  Request Turn(size_t clients) {
    tally_.Begin(clients);
    return {&tally_, Clock::now()};
  }

  void Put(uint64_t key, const CallOptions& options, Request request) {
    const bool expires = key % 2 == 1 && odd_keys_ != OddKeys::kLast;
    const std::optional<uint32_t> version = expires ? std::nullopt : keys_.BeginPut(key);
    if (!version.has_value()) return Get(key, keys_.Acknowledged(key), options, request);
    client_.PutAsync(NameOf(key), keys_.Value(key, *version), "", options, [=, this](const WriteResult& written) {
      if (written.ok()) keys_.EndPut(key);
      request.tally->End(/*is_put=*/true, request.due, written.status);
    });
  }

  void Get(uint64_t key, uint32_t version_min, const CallOptions& options, Request request) {
    const bool is_gone = key % 2 == 1 && odd_keys_ == OddKeys::kAreGone;
    client_.GetAsync(NameOf(key), options, [=, this](const absl::StatusOr<ReadResult>& read) {
      absl::Status status = read.status();
      if (read.ok() && is_gone && read->found()) {
        status = absl::DataLossError(absl::StrCat("key ", key, " is back after its expiry"));
      } else if (read.ok() && (read->found() || key % 2 == 0 || odd_keys_ == OddKeys::kLast)) {
        status = keys_.Check(key, version_min, read->values);
      }
      request.tally->End(/*is_put=*/false, request.due, status);
    });
  }

  void UseRandomKeys(const std::string& command, uint64_t count) {
    const bench::KeyPattern pattern = command == "hot" ? bench::KeyPattern::kZipfian : bench::KeyPattern::kUniform;
    const auto chosen = bench::MakeKeyDistribution(pattern, keys_.count(), bench::WorkloadOptions().theta);
    for (uint64_t i = 0; i < count; ++i) {
      const uint64_t key = chosen->NextRead(rng_);
      const Request request = Turn(kClients);
      command == "get" ? Get(key, keys_.Acknowledged(key), bulk_, request) : Put(key, bulk_, request);
    }
  }

  void Pace(uint64_t rate) {
    pacer_ = std::jthread();
    paced_.AwaitAll();
    if (rate == 0) return;
    pacer_ = std::jthread([this, rate](const std::stop_token& stop) {
      bench::Rng rng(rate);
      for (Clock::time_point due = Clock::now(); !stop.stop_requested();
           due += Clock::duration(std::chrono::seconds(1)) / rate) {
        std::this_thread::sleep_until(due);
        const uint64_t key = rng.Below(keys_.count());
        paced_.Begin(SIZE_MAX / 4);
        rng.Below(2) == 0 ? Get(key, keys_.Acknowledged(key), usual_, {&paced_, due})
                          : Put(key, usual_, {&paced_, due});
      }
    });
  }

  void Expire() {
    odd_keys_ = OddKeys::kExpire;
    // A put that is still under way would make its key last.
    std::this_thread::sleep_for(ClientOptions().timeout);
    CallOptions options = bulk_;
    options.ttl = kLifeLeft;
    for (uint64_t key = 1; key < keys_.count(); key += 2) {
      client_.TouchAsync(NameOf(key), options, [request = Turn(kClients)](const WriteResult& written) {
        // A second attempt may find that the first has let the key expire.
        const bool was_done = written.facts.attempts > 1 && absl::IsNotFound(written.status);
        request.tally->End(/*is_put=*/true, request.due, was_done ? absl::OkStatus() : written.status);
      });
    }
    tally_.AwaitAll();
    std::this_thread::sleep_for(2 * kLifeLeft);
    odd_keys_ = OddKeys::kAreGone;
  }

  void Verify(const std::string& bucket) {
    CallOptions options = bulk_;
    if (!bucket.empty()) options.bucket = bucket;
    for (uint64_t key = 0; key < keys_.count(); ++key) {
      const Request request = Turn(kBulkClients);
      Get(key, bucket.empty() ? keys_.Acknowledged(key) : marked_[key], options, request);
    }
  }

  Client client_;
  CheckedKeys& keys_;
  CallOptions usual_;
  CallOptions bulk_;
  bench::Rng rng_{2};
  std::atomic<OddKeys> odd_keys_{OddKeys::kLast};
  std::vector<uint32_t> marked_;
  Tally tally_;  // of the present command
  Tally paced_;
  std::jthread pacer_;
};

}  // namespace
}  // namespace henge

int main(int argc, char** argv) {  // NOLINT(bugprone-exception-escape): CLI11 throws only for a wrong declaration
  CLI::App app("Writes and checks keys, as the lines of its standard input tell it.", "henge-large-load");
  std::string endpoints;
  uint64_t count = 0;
  size_t value_bytes = 0;
  bool json = false;
  app.add_option("--endpoints", endpoints)->required();
  app.add_option("--keys", count)->required()->check(CLI::PositiveNumber);
  app.add_option("--value-size", value_bytes)
      ->required()
      ->check(CLI::Range(henge::CheckedKeys::kValueBytesMin, size_t{1} << 20));
  app.add_flag("--json-values", json, "values that compress, instead of random ones");
  CLI11_PARSE(app, argc, argv);
  absl::StatusOr<henge::Client> client = henge::Client::Connect(endpoints);
  if (!client.ok()) {
    std::cerr << "henge-large-load: " << client.status().message() << "\n";
    return 1;
  }
  henge::CheckedKeys keys(count, value_bytes, json ? henge::ValueForm::kJson : henge::ValueForm::kRandom);
  henge::LargeLoad load(*std::move(client), keys);
  for (std::string line; std::getline(std::cin, line);) std::cout << load.Obey(line).dump() << '\n' << std::flush;
  return 0;
}
