// A benchmark's results as a table for people and as JSON for programs.
#pragma once

#include <ostream>
#include <string>

#include "tools/bench/bench_run.h"

namespace henge::bench {

void WriteTable(const BenchReport& report, std::ostream& out);

// One JSON object. Latencies are in microseconds. Each stage has "put" and "get", null without operations of that kind.
std::string ToJson(const BenchReport& report);

// Shows the progress on the last line of a terminal; nothing if `enabled` is false.
BenchProgress TerminalProgress(std::ostream& err, bool enabled);
// Writes one line as each phase begins.
BenchProgress LineProgress(std::ostream& err);
// Removes what TerminalProgress left on the line.
void ClearProgress(std::ostream& err, bool enabled);

}  // namespace henge::bench
