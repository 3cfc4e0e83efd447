// henge-crowd: many idle clients of one node, which lose it in its restart and come back. scripts/measure/overload runs
// it.
//
//   henge-crowd --endpoint ADDRESS:PORT --tls-ca FILE [--tls-cert FILE --tls-key FILE] [--clients N]
//               [--patience SECONDS]
//
// Each client pauses between dials like one of the SDK that also has other nodes. The program writes "connected" to
// standard error once all are. Then it waits until they have lost the node and are all back, and prints how many were
// connected when, as JSON. The times are those of CLOCK_MONOTONIC, in seconds. Exit status 1: its patience was over
// before that.
#include <chrono>
#include <cstddef>
#include <cstdio>
#include <memory>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "absl/status/statusor.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "core/base/quantity.h"
#include "henge/tls.h"
#include "platform/os/file_limit.h"
#include "tests/integration/harness/idle_crowd.h"

namespace henge::chaos {
namespace {

using std::chrono::steady_clock;

constexpr auto kLookInterval = std::chrono::milliseconds(100);

struct Options {
  std::string endpoint;
  int clients = 2000;
  int patience_s = 120;
  TlsOptions tls;
};

// Waits until all are connected, at first or, if `again`, after a loss. Adds a line whenever their number has changed.
// False if that takes longer than `patience`.
bool AwaitAll(IdleCrowd& crowd, bool again, std::chrono::seconds patience, std::vector<std::string>* changes) {
  const steady_clock::time_point until = steady_clock::now() + patience;
  size_t last = crowd.size();
  while (steady_clock::now() < until) {
    const size_t connected = crowd.connected();
    const double at_s = std::chrono::duration<double>(steady_clock::now().time_since_epoch()).count();
    if (connected != last) changes->push_back(absl::StrFormat("[%.2f, %d]", at_s, connected));
    if (connected == crowd.size() && (!again || !changes->empty())) return true;
    last = connected;
    crowd.Run(kLookInterval);
  }
  return false;
}

int Fail(const std::string& why) {
  std::fprintf(stderr, "henge-crowd: %s\n", why.c_str());
  return 1;
}

int Run(const Options& options) {
  const absl::StatusOr<std::unique_ptr<IdleCrowd>> made =
      IdleCrowd::Make(options.endpoint, options.clients, options.tls);
  if (!made.ok()) return Fail(std::string(made.status().message()));
  IdleCrowd& crowd = **made;
  const std::chrono::seconds patience(options.patience_s);
  std::vector<std::string> changes;
  if (!AwaitAll(crowd, /*again=*/false, patience, &changes)) {
    return Fail(absl::StrFormat("%d of %d clients are connected: %s", crowd.connected(), crowd.size(),
                                crowd.last_error().message()));
  }
  std::fprintf(stderr, "connected\n");
  changes.clear();
  const bool back = AwaitAll(crowd, /*again=*/true, patience, &changes);
  std::printf("{\"clients\": %zu, \"connected\": [%s]}\n", crowd.size(), absl::StrJoin(changes, ", ").c_str());
  std::fflush(stdout);
  if (back) return 0;
  return Fail(
      absl::StrFormat("%d of %d clients are back: %s", crowd.connected(), crowd.size(), crowd.last_error().message()));
}

}  // namespace
}  // namespace henge::chaos

int main(int argc, char** argv) {
  henge::RaiseFileLimit();
  henge::chaos::Options options;
  CLI::App app("Many idle clients of one node, which lose it in its restart and come back.", "henge-crowd");
  app.add_option("--endpoint", options.endpoint, "the client port of the node")->required();
  app.add_option("--clients", options.clients, "how many")
      ->transform(CLI::Validator(henge::ReadWholeNumber, ""))
      ->check(henge::CheckPositive, "POSITIVE");
  app.add_option("--patience", options.patience_s, "seconds that they may take to connect, each time")
      ->transform(CLI::Validator(henge::ReadWholeNumber, ""))
      ->check(henge::CheckPositive, "POSITIVE");
  app.add_option("--tls-ca", options.tls.ca, "trust nodes with certificates of these authorities")->required();
  app.add_option("--tls-cert", options.tls.certificate, "certificate of the clients");
  app.add_option("--tls-key", options.tls.key, "its key");
  CLI11_PARSE(app, argc, argv);
  return henge::chaos::Run(options);
}
