// henge-etcd-bench: the load of `henge bench` against an etcd cluster. scripts/measure/compare runs both.
#include <unistd.h>
#include <CLI/CLI.hpp>

#include <iostream>

#include "absl/synchronization/mutex.h"
#include "core/base/quantity.h"
#include "tools/bench/etcd_target.h"
#include "tools/bench/run_bench_on.h"

int main(int argc, char** argv) {
  // Debian's Abseil looks for deadlocks each time gRPC takes a lock, which costs time.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
  CLI::App app("Measures an etcd cluster with the load of `henge bench`. It writes keys that start with --key-prefix.",
               "henge-etcd-bench");
  henge::bench::EtcdTargetOptions target_options;
  target_options.endpoints = {"127.0.0.1:2379"};
  henge::bench::BenchFlags flags;
  app.add_option("--endpoints", target_options.endpoints, "client addresses of the members, host:port")
      ->delimiter(',')
      ->capture_default_str();
  app.add_option("--channels", target_options.channels_per_endpoint, "connections to each member")
      ->transform(CLI::Validator(henge::ReadWholeNumber, ""))
      ->capture_default_str();
  app.add_option("--threads", target_options.threads, "completion queue threads")
      ->transform(CLI::Validator(henge::ReadWholeNumber, ""))
      ->capture_default_str();
  app.add_flag("--serializable", target_options.serializable, "allow stale reads: each member answers by itself");
  app.add_flag("--compare-and-set", target_options.compare_and_set, "each put compares the key's last revision");
  app.add_option("--tls-ca", target_options.tls_ca, "encrypt, and trust members with certificates of this authority");
  app.add_option("--tls-cert", target_options.tls_certificate, "certificate of this client");
  app.add_option("--tls-key", target_options.tls_key, "its key");
  henge::bench::DeclareBenchFlags(app, flags);
  CLI11_PARSE(app, argc, argv);

  if (target_options.compare_and_set) target_options.keys = flags.options.workload.keys;
  auto target = henge::bench::EtcdTarget::Connect(target_options);
  if (!target.ok()) {
    std::cerr << "henge-etcd-bench: " << target.status().message() << "\n";
    return 1;
  }
  const absl::Status status =
      henge::bench::RunBenchOn(**target, flags, std::cout, std::cerr, isatty(STDERR_FILENO) != 0);
  if (status.ok()) return 0;
  std::cerr << "henge-etcd-bench: " << status.message() << "\n";
  return absl::IsInvalidArgument(status) ? 2 : 1;
}
