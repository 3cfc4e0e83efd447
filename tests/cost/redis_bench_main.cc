// henge-redis-bench: the load of `henge bench` as SET and GET, against a Redis port on this machine.
// scripts/measure/latency runs it.
#include <unistd.h>
#include <CLI/CLI.hpp>

#include <cstdint>
#include <iostream>

#include "tests/cost/redis_target.h"
#include "tools/bench/run_bench_on.h"

int main(int argc, char** argv) {  // NOLINT(bugprone-exception-escape): CLI11 throws only for a wrong declaration
  CLI::App app("Measures a Redis port with the load of `henge bench`. It writes keys that start with --key-prefix.",
               "henge-redis-bench");
  uint16_t port = 0;
  int connections = 64;
  henge::bench::BenchFlags flags;
  app.add_option("--port", port, "the port, on this machine")->required();
  app.add_option("--connections", connections, "each has one command in flight")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  henge::bench::DeclareBenchFlags(app, flags);
  CLI11_PARSE(app, argc, argv);

  const auto target = henge::bench::RedisTarget::Connect(port, connections);
  const absl::Status status =
      target.ok() ? henge::bench::RunBenchOn(**target, flags, std::cout, std::cerr, isatty(STDERR_FILENO) != 0)
                  : target.status();
  if (status.ok()) return 0;
  std::cerr << "henge-redis-bench: " << status.message() << "\n";
  return absl::IsInvalidArgument(status) ? 2 : 1;
}
