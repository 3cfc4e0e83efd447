// Runs a benchmark from parsed flags and prints it.
#pragma once

#include <ostream>

#include "absl/status/status.h"
#include "tools/bench/bench_flags.h"
#include "tools/bench/target.h"

namespace henge::bench {

// Results go to `out`. If `progress` is set (err is a terminal), progress goes to `err`. INVALID_ARGUMENT for wrong
// options. Another error if the prefill fails, or if requests failed, which the results then show. With `allow_errors`
// it is enough that each stage has a success.
absl::Status RunBenchOn(BenchTarget& target, const BenchFlags& flags, std::ostream& out, std::ostream& err,
                        bool progress);

}  // namespace henge::bench
