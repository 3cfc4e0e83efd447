#include "tools/chaos/report/chart.h"

#include <algorithm>
#include <cmath>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "tools/chaos/report/markup.h"

namespace henge::chaos {
namespace {

// The edges of the plot area within a picture of 900 by 190 units.
constexpr double kPlotLeft = 56, kPlotRight = 884, kPlotTop = 20, kPlotBottom = 166;
constexpr double kLetterWidth = 6.5;
constexpr double kLogarithmicLeast = 0.1;
constexpr size_t kLineColours = 6;

// Returns the smallest step among 1, 2, 5, 10, 20... that covers `span` in at most `steps` steps.
double RoundStep(double span, int steps) {
  const double exact = std::max(span / steps, 1.0);
  const double power = std::pow(10, std::floor(std::log10(exact)));
  for (const double factor : {1, 2, 5}) {
    if (factor * power >= exact) return factor * power;
  }
  return 10 * power;
}

class ChartAxes {
 public:
  ChartAxes(const Chart& chart, double seconds) : logarithmic_(chart.logarithmic), seconds_(seconds) {
    double most = 1;
    for (const ChartLine& line : chart.lines) {
      for (const auto& [time, value] : line.points) most = std::max(most, value);
    }
    ticks_ = {logarithmic_ ? kLogarithmicLeast : 0};
    while (ticks_.back() < most)
      ticks_.push_back(logarithmic_ ? 10 * ticks_.back() : ticks_.back() + RoundStep(most, 5));
  }

  double X(double time) const { return std::lerp(kPlotLeft, kPlotRight, std::clamp(time / seconds_, 0.0, 1.0)); }
  double Y(double value) const { return std::lerp(kPlotBottom, kPlotTop, Scaled(value) / Scaled(ticks_.back())); }

  std::string Draw() const {
    std::string svg;
    for (const double tick : ticks_) {
      absl::StrAppendFormat(&svg, R"(<path class="grid" d="M%g %.1fH%g"/><text class="y" x="%g" y="%.1f">%g</text>)",
                            kPlotLeft, Y(tick), kPlotRight, kPlotLeft - 6, Y(tick) + 4, tick);
    }
    const double step = RoundStep(seconds_, 10);
    for (int i = 0; i * step <= seconds_; ++i) {
      absl::StrAppendFormat(&svg, R"(<text x="%.1f" y="%g">%g s</text>)", X(i * step), kPlotBottom + 18, i * step);
    }
    return svg;
  }

 private:
  double Scaled(double value) const {
    return logarithmic_ ? std::log(std::max(value / kLogarithmicLeast, 1.0)) : value;
  }

  const bool logarithmic_;
  const double seconds_;
  std::vector<double> ticks_;
};

std::string DrawFaults(const History& history, const ChartAxes& axes) {
  std::string svg;
  for (const FaultSpan& fault : history.faults) {
    const double left = axes.X(InSeconds(fault.start - history.origin));
    const double width = std::max(1.0, axes.X(InSeconds(fault.end - history.origin)) - left);
    absl::StrAppendFormat(&svg,
                          R"(<rect class="fault" x="%.1f" y="%g" width="%.1f" height="%g"><title>%s</title></rect>)",
                          left, kPlotTop, width, kPlotBottom - kPlotTop, Markup(fault.text));
    if (kLetterWidth * static_cast<double>(fault.text.size()) > width) continue;
    absl::StrAppendFormat(&svg, R"(<text x="%.1f" y="%g">%s</text>)", left + width / 2, kPlotTop - 6,
                          Markup(fault.text));
  }
  return svg;
}

}  // namespace

std::string DrawChart(const Chart& chart, const History& history, double seconds) {
  const ChartAxes axes(chart, seconds);
  std::string svg = DrawFaults(history, axes) + axes.Draw();
  std::string legend;
  for (size_t i = 0; i < chart.lines.size(); ++i) {
    absl::StrAppendFormat(&legend, R"( <span><i class="c%d"></i>%s</span>)", i % kLineColours,
                          Markup(chart.lines[i].name));
    absl::StrAppendFormat(&svg, R"(<polyline class="c%d" points=")", i % kLineColours);
    for (const auto& [time, value] : chart.lines[i].points) {
      absl::StrAppendFormat(&svg, "%.1f,%.1f ", axes.X(time), axes.Y(value));
    }
    svg += "\"/>";
  }
  const std::string title = Markup(chart.title);
  return absl::StrCat("<figure><figcaption><b>", title, "</b>", legend,
                      R"(</figcaption><svg viewBox="0 0 900 190" role="img"><title>)", title, "</title>", svg,
                      "</svg></figure>\n");
}

}  // namespace henge::chaos
