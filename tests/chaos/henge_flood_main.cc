// henge-flood: a load that no refusal slows down, second by second, as JSON. scripts/measure/overload runs it.
//
//   henge-flood --endpoints HOST:PORT,... --phases PHASE,... [--bucket NAME] [--streams N] [--read-percent N] [--keys
//   N]
//               [--value-bytes N] [--patience-ms N]
//
// A phase is CLIENTS@SECONDS, a closed loop that finds the capacity, or FACTORx@SECONDS: requests at so many times the
// capacity that the last closed phase has found. --streams is the number of connections to each node.
#include <algorithm>
#include <cstdio>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "tests/chaos/flood.h"

namespace henge::chaos {
namespace {

struct PhaseText {
  double load = 0;
  bool times_capacity = false;
  int seconds = 0;
};

struct Options {
  FloodOptions flood;
  std::vector<PhaseText> phases;
};

bool ParsePhase(absl::string_view text, std::vector<PhaseText>* phases) {
  const std::pair<absl::string_view, absl::string_view> parts = absl::StrSplit(text, absl::MaxSplits('@', 1));
  PhaseText phase;
  absl::string_view load = parts.first;
  phase.times_capacity = absl::ConsumeSuffix(&load, "x");
  if (!absl::SimpleAtod(load, &phase.load) || !absl::SimpleAtoi(parts.second, &phase.seconds)) return false;
  phases->push_back(phase);
  return phase.load > 0 && phase.seconds > 0;
}

bool Set(std::string_view flag, const std::string& value, Options* options) {
  if (flag == "--endpoints") {
    options->flood.endpoints = absl::StrSplit(value, ',');
    return true;
  }
  if (flag == "--bucket") {
    options->flood.bucket = value;
    return true;
  }
  if (flag == "--phases") {
    for (absl::string_view phase : absl::StrSplit(value, ',')) {
      if (!ParsePhase(phase, &options->phases)) return false;
    }
    return true;
  }
  int number = 0;
  if (!absl::SimpleAtoi(value, &number) || number < 0) return false;
  if (flag == "--read-percent") {
    options->flood.read_share = number / 100.0;
    return number <= 100;
  }
  if (flag == "--value-bytes") {
    options->flood.value_bytes = static_cast<size_t>(number);
    return true;
  }
  if (number == 0) return false;
  if (flag == "--streams") {
    options->flood.streams_per_node = number;
  } else if (flag == "--keys") {
    options->flood.keys = number;
  } else if (flag == "--patience-ms") {
    options->flood.patience = std::chrono::milliseconds(number);
  } else {
    return false;
  }
  return true;
}

bool Parse(int argc, char** argv, Options* options) {
  if (argc % 2 == 0) return false;
  for (int i = 1; i < argc; i += 2) {
    if (!Set(argv[i], argv[i + 1], options)) return false;
  }
  return !options->flood.endpoints.empty() && !options->phases.empty();
}

double PercentileMs(std::vector<uint32_t>* micros, size_t percent) {
  if (micros->empty()) return 0;
  const auto at = micros->begin() + static_cast<ptrdiff_t>((micros->size() - 1) * percent / 100);
  std::nth_element(micros->begin(), at, micros->end());
  return *at / 1000.0;
}

std::string JsonOf(FloodSecond* row) {
  return absl::StrFormat(
      R"({"offered": %d, "unsent": %d, "ok": %d, "refused": %d, "refused_without_hint": %d, "late": %d, "failed": %d, )"
      R"("p50_ms": %.2f, "p99_ms": %.2f, "max_ms": %.2f, "refusal_p99_ms": %.2f})",
      row->offered, row->unsent, row->ok, row->refused, row->refused_without_hint, row->late, row->failed,
      PercentileMs(&row->ok_us, 50), PercentileMs(&row->ok_us, 99), PercentileMs(&row->ok_us, 100),
      PercentileMs(&row->refused_us, 99));
}

int Run(const Options& options) {
  Flood flood(options.flood);
  double capacity = 0;
  std::vector<std::string> phases;
  int second = 0;
  for (const PhaseText& text : options.phases) {
    FloodPhase phase{.length = std::chrono::seconds(text.seconds)};
    if (text.times_capacity) {
      phase.per_second = text.load * capacity;
    } else {
      phase.in_flight = static_cast<int>(text.load);
    }
    std::fprintf(
        stderr, "%s\n",
        text.times_capacity ? absl::StrCat("offers ", phase.per_second, "/s").c_str() : "looks for the capacity");
    const double served = flood.Run(phase);
    if (!text.times_capacity) capacity = served;
    phases.push_back(absl::StrFormat(R"({"from": %d, "to": %d, "offered_per_s": %.0f, "served_per_s": %.0f})", second,
                                     second + text.seconds, phase.per_second, served));
    second += text.seconds;
  }
  std::vector<std::string> rows;
  for (FloodSecond& row : flood.Finish()) rows.push_back(JsonOf(&row));
  std::printf("{\"capacity_per_s\": %.0f, \"phases\": [%s],\n \"seconds\": [\n  %s]}\n", capacity,
              absl::StrJoin(phases, ", ").c_str(), absl::StrJoin(rows, ",\n  ").c_str());
  if (flood.status().ok()) return 0;
  std::fprintf(stderr, "henge-flood: a stream has ended: %s\n", flood.status().ToString().c_str());
  return 1;
}

}  // namespace
}  // namespace henge::chaos

int main(int argc, char** argv) {
  henge::chaos::Options options;
  if (!henge::chaos::Parse(argc, argv, &options)) {
    std::fprintf(stderr,
                 "usage: henge-flood --endpoints HOST:PORT,... --phases CLIENTS@SECONDS,FACTORx@SECONDS,...\n"
                 "                   [--bucket NAME] [--streams N] [--read-percent N] [--keys N] [--value-bytes N]\n"
                 "                   [--patience-ms N]\n");
    return 2;
  }
  return henge::chaos::Run(options);
}
