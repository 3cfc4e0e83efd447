// The command line of a benchmark, the same for every target.
#pragma once

#include "tools/bench/bench_run.h"
#include "tools/bench/command_line.h"

namespace henge::bench {

struct BenchFlags {
  BenchOptions options;
  bool json = false;
  bool allow_errors = false;   // requests may fail: they are what is measured
  bool announce = false;       // a line on stderr as each phase begins, for programs that watch the run
  bool with_contexts = false;  // each put of a versioned bucket has the context of the last one
};

// Declares the options on `command`. The parser writes their values to `flags`, which must outlive the parsing, and
// reports wrong values as usage errors.
void DeclareBenchFlags(CLI::App& command, BenchFlags& flags);

}  // namespace henge::bench
