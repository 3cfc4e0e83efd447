// A line chart over the time of a history, with its faults marked, as HTML with inline SVG. Pure.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "tools/chaos/history/history.h"

namespace henge::chaos {

struct ChartLine {
  std::string name;
  std::vector<std::pair<double, double>> points;  // seconds since the history's origin, and a value of 0 or more
};

struct Chart {
  std::string title;
  std::vector<ChartLine> lines;  // the style sheet gives each its colour, by the classes c0 to c5
  bool logarithmic = false;
};

std::string DrawChart(const Chart& chart, const History& history, double seconds);

}  // namespace henge::chaos
