// `henge bench`: measures a cluster. DeclareBenchFlags (bench_flags.h) declares its options.
//
// It writes keys that start with --key-prefix to the bucket, and leaves them there.
#pragma once

#include <ostream>
#include <string>

#include "henge/client.h"
#include "tools/bench/bench_flags.h"

namespace henge::bench {

struct BenchCommand {
  std::string bucket = "default";
  bool linearizable = false;  // the bucket is
  Quorum quorum;
  BenchFlags flags;
};

// As RunBenchOn (run_bench_on.h). `client` should be the process's only one: gRPC passes events between the threads of
// all clients, even idle ones, and the measurement would include that.
absl::Status RunBenchCommand(Client client, const BenchCommand& command, std::ostream& out, std::ostream& err,
                             bool progress);

}  // namespace henge::bench
