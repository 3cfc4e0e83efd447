#include "tools/bench/bench_command.h"

#include <utility>

#include "tools/bench/henge_target.h"
#include "tools/bench/linearizable_target.h"
#include "tools/bench/run_bench_on.h"

namespace henge::bench {

absl::Status RunBenchCommand(Client client, const BenchCommand& command, std::ostream& out, std::ostream& err,
                             bool progress) {
  if (absl::Status status = ValidateBenchOptions(command.flags.options); !status.ok()) return status;
  const HengeTargetOptions options{command.bucket, command.quorum, command.flags.options.workload.keys,
                                   command.flags.with_contexts};
  if (command.linearizable) {
    LinearizableTarget target(std::move(client), options);
    return RunBenchOn(target, command.flags, out, err, progress);
  }
  HengeTarget target(std::move(client), options);
  return RunBenchOn(target, command.flags, out, err, progress);
}

}  // namespace henge::bench
