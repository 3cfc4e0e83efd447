#include "tools/bench/bench_flags.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/quantity.h"

namespace henge::bench {
namespace {

// Parses "256" or "64-1024". Returns the error, as the command line's parser expects it, or an empty text.
std::string ParseValueSize(const std::string& text, ValueSize& size) {
  const std::vector<std::string> ends = absl::StrSplit(text, '-');
  const std::optional<int64_t> min = ParseByteSize(ends.front()), max = ParseByteSize(ends.back());
  if (ends.size() > 2 || std::max(min.value_or(UINT32_MAX), max.value_or(UINT32_MAX)) >= UINT32_MAX) {
    return absl::StrCat("'", text, "' is not a size: use one such as 4KiB, or a range such as 64-1024");
  }
  size.bytes_min = static_cast<uint32_t>(*min);
  size.bytes_max = static_cast<uint32_t>(*max);
  return "";
}

std::string CheckValueSize(const std::string& text) {
  ValueSize unused;
  return ParseValueSize(text, unused);
}

// Takes seconds as people write times: 30, 30s or 2m.
CLI::Validator SecondsText() {
  return CLI::Validator(
      [](std::string& text) {
        if (const std::optional<int64_t> ms = ParseMilliseconds(text)) {
          text = absl::StrCat(static_cast<double>(*ms) / 1000);
        }
        return std::string();
      },
      "");
}

// The parser alone would take 010 for octal.
CLI::Validator WholeNumber() { return CLI::Validator(ReadWholeNumber, ""); }

void DeclareWorkload(CLI::App& command, BenchOptions& options) {
  WorkloadOptions& workload = options.workload;
  command.add_option("--keys", workload.keys, "number of keys")
      ->transform(WholeNumber())
      ->check(CheckPositive, "POSITIVE")
      ->capture_default_str();
  command.add_option("--key-prefix", workload.key_prefix, "the start of every key")->capture_default_str();
  const std::map<std::string, KeyPattern> patterns{
      {"uniform", KeyPattern::kUniform}, {"zipfian", KeyPattern::kZipfian}, {"latest", KeyPattern::kLatest}};
  command
      .add_option(
          "--pattern", options.patterns,
          "how keys are chosen, one stage for each: uniform, zipfian, or latest (writes append, reads favour the "
          "newest)")
      ->delimiter(',')
      ->transform(CLI::CheckedTransformer(patterns).description(""))
      ->default_str("uniform");
  command.add_option("--theta", workload.theta, "skew of zipfian and latest, below 1")->capture_default_str();
  command
      .add_option_function<std::string>(
          "--value-size",
          // The check has refused what can't be parsed.
          [&workload](const std::string& text) { ParseValueSize(text, workload.value_size); },
          "a size, or a range such as 64-1024")
      ->check(CheckValueSize)
      ->default_str("256");
}

void DeclareLoad(CLI::App& command, BenchOptions& options) {
  command
      .add_option("--read-share", options.read_shares,
                  "shares of reads, 0 to 1, one stage for each; 0,1 measures puts, then gets")
      ->delimiter(',')
      ->capture_default_str();
  command.add_option("--rate", options.rate_ops_per_s,
                     "open loop: start this many requests per second; latency counts from the intended start");
  command
      .add_option("--clients", options.clients,
                  "closed loop: numbers of logical clients with one request in flight each, one stage for each")
      ->transform(WholeNumber())
      ->delimiter(',')
      ->capture_default_str();
  const std::map<std::string, ArrivalKind> arrivals{{"constant", ArrivalKind::kConstant},
                                                    {"poisson", ArrivalKind::kPoisson}};
  command.add_option("--arrivals", options.arrivals, "spacing of an open loop: constant or poisson")
      ->transform(CLI::CheckedTransformer(arrivals).description(""))
      ->default_str("constant");
  command.add_option("--in-flight-max", options.in_flight_max, "requests of an open loop at once")
      ->transform(WholeNumber())
      ->capture_default_str();
}

}  // namespace

void DeclareBenchFlags(CLI::App& command, BenchFlags& flags) {
  BenchOptions& options = flags.options;
  DeclareWorkload(command, options);
  DeclareLoad(command, options);
  command.add_option("--warm-up", options.warm_up_s, "seconds before each stage that aren't measured")
      ->transform(SecondsText())
      ->capture_default_str();
  CLI::Option* seconds = command.add_option("--seconds", options.seconds, "length of each stage")
                             ->transform(SecondsText())
                             ->capture_default_str();
  command.add_option("--ops", options.ops, "length of each stage in requests")
      ->excludes(seconds)
      ->transform(WholeNumber())
      ->check(CLI::NonNegativeNumber);
  command.add_flag("--prefill,!--no-prefill", options.prefill, "write every key once before the first stage (default)");
  command.add_option("--prefill-clients", options.prefill_clients, "requests in flight during the prefill")
      ->transform(WholeNumber())
      ->capture_default_str();
  command.add_option("--seed", options.seed, "the same seed chooses the same keys")
      ->transform(WholeNumber())
      ->check(CLI::NonNegativeNumber)
      ->capture_default_str();
  command
      .add_option("--watch-pid", options.watch_pids,
                  "processes of this machine whose CPU time per request and memory are reported")
      ->transform(WholeNumber())
      ->delimiter(',');
  command.add_flag("--allow-errors", flags.allow_errors, "end with status 0 although some requests failed");
  command.add_flag("--json", flags.json, "print JSON");
  command.add_flag("--announce", flags.announce, "print a line to stderr as each phase begins");
}

}  // namespace henge::bench
