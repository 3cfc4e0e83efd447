// Runs `henge` inside the test, against real nodes, with strings for streams.
#pragma once

#include <sstream>
#include <string>
#include <vector>

#include "tools/cli/run_cli.h"

namespace henge::chaos {

struct HengeResult {
  cli::ExitCode code;
  std::string out;
  std::string err;
};

inline HengeResult Henge(const std::string& endpoints, const std::vector<std::string>& arguments,
                         const std::string& input = "") {
  std::istringstream in(input);
  std::ostringstream out, err;
  cli::Terminal terminal{.in = in, .out = out, .err = err, .environment = [&endpoints](const std::string& name) {
                           return name == "HENGE_ENDPOINTS" ? endpoints : "";
                         }};
  const cli::ExitCode code = cli::RunCli(arguments, terminal);
  return {code, out.str(), err.str()};
}

}  // namespace henge::chaos
