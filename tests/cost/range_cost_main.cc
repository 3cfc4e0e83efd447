// henge-range-cost ENDPOINTS KEYS SECONDS ROUNDS: compares a page of a range with a BatchGet of the same keys.
//
// The program writes KEYS keys under one hash tag. One client then alternates between the two calls, each starting at a
// random key. Each round prints a line of JSON with the median times in microseconds. scripts/measure/ranges runs the
// program.
#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "henge/range.h"

namespace henge {
namespace {

using Clock = std::chrono::steady_clock;

constexpr size_t kPageKeys = 100;
constexpr size_t kValueBytes = 100;
constexpr size_t kKeysPerFill = 1000;
constexpr char kPrefix[] = "{user7}:order:";

std::string KeyAt(size_t number) { return absl::StrCat(kPrefix, absl::Dec(number, absl::kZeroPad9)); }

absl::Status Fill(Client& client, size_t keys) {
  const CallOptions options{.quorum = Quorum::Of(3), .timeout = std::chrono::minutes(1), .blind = true};
  for (size_t first = 0; first < keys; first += kKeysPerFill) {
    std::vector<PutItem> items;
    for (size_t i = first; i < std::min(keys, first + kKeysPerFill); ++i) {
      items.push_back({KeyAt(i), std::string(kValueBytes, 'v'), ""});
    }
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

absl::Status ReadPage(const Client& client, size_t first, bool reverse) {
  RangeOptions options{.reverse = reverse, .limit = kPageKeys};
  (reverse ? options.end : options.start) = KeyAt(reverse ? first + kPageKeys : first);
  HENGE_ASSIGN_OR_RETURN(const RangePage page, ReadRange(client, kPrefix, options));
  const bool is_right = page.items.size() == kPageKeys && page.items[reverse ? kPageKeys - 1 : 0].key == KeyAt(first);
  return is_right ? absl::OkStatus() : absl::DataLossError("a page has other keys than it should");
}

absl::Status RunRound(Client& client, size_t keys, std::chrono::seconds length, std::mt19937_64& random) {
  std::array<std::vector<double>, 3> times_us;
  for (const Clock::time_point end = Clock::now() + length; Clock::now() < end;) {
    for (size_t kind = 0; kind < times_us.size(); ++kind) {
      const size_t first = random() % (keys - kPageKeys + 1);
      const Clock::time_point begun = Clock::now();
      HENGE_RETURN_IF_ERROR(kind == 0 ? GetKeys(client, first) : ReadPage(client, first, /*reverse=*/kind == 2));
      times_us.at(kind).push_back(std::chrono::duration<double, std::micro>(Clock::now() - begun).count());
    }
  }
  for (std::vector<double>& times : times_us) std::ranges::sort(times);
  const size_t middle = times_us[0].size() / 2;
  std::printf("{\"get_many\": %.0f, \"page\": %.0f, \"reverse\": %.0f}\n", times_us[0][middle], times_us[1][middle],
              times_us[2][middle]);
  return absl::OkStatus();
}

absl::Status Run(const std::vector<std::string>& arguments) {
  size_t keys = 0;
  int seconds = 0;
  int rounds = 0;
  if (arguments.size() != 4 || !absl::SimpleAtoi(arguments[1], &keys) || !absl::SimpleAtoi(arguments[2], &seconds) ||
      !absl::SimpleAtoi(arguments[3], &rounds) || keys < kPageKeys || seconds < 1) {
    return absl::InvalidArgumentError("usage: henge-range-cost ENDPOINTS KEYS SECONDS ROUNDS, with at least 100 keys");
  }
  HENGE_ASSIGN_OR_RETURN(Client client, Client::Connect(arguments[0]));
  HENGE_RETURN_IF_ERROR(Fill(client, keys));
  std::mt19937_64 random(keys);
  for (int round = 0; round < rounds; ++round) {
    HENGE_RETURN_IF_ERROR(RunRound(client, keys, std::chrono::seconds(seconds), random));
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
