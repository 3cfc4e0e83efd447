// Draws a line chart over the time of a history, with the faults marked, as HTML with inline SVG. The code does no I/O.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "tools/chaos/history/history.h"

namespace henge::chaos {

struct ChartLine {
  std::string name;
  // Each point has the seconds since the history's origin and a non-negative value.
  std::vector<std::pair<double, double>> points;
};

struct Chart {
  std::string title;
  std::vector<ChartLine> lines;  // The style sheet colours the lines through the classes c0 to c5.
  bool logarithmic = false;
};

std::string DrawChart(const Chart& chart, const History& history, double seconds);

}  // namespace henge::chaos
