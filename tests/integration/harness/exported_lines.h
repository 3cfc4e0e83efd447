// The lines that two exports of the same records have in common.
#pragma once

#include <regex>
#include <set>
#include <sstream>
#include <string>

namespace henge::chaos {

// The lines in any order, and without the time left of values that expire.
inline std::multiset<std::string> ExportedLines(const std::string& text) {
  const std::regex time_left(R"(,"time_left_ms":\d+)");
  std::istringstream in(text);
  std::multiset<std::string> lines;
  for (std::string line; std::getline(in, line);) lines.insert(std::regex_replace(line, time_left, ""));
  return lines;
}

}  // namespace henge::chaos
