#include "node/frontend/http/former_metrics.h"

#include <iterator>
#include <limits>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/figure_names.h"

namespace henge {
namespace {

// Release 0.1 has the age of the last comparison in place of its time.
prometheus::MetricFamily ComparisonAges(prometheus::MetricFamily times, double now_seconds) {
  times.help = absl::StrCat("Name from release 0.1: the time since ", times.name, "; +Inf: never.");
  times.name = "henge_entropy_comparison_age_seconds";
  for (prometheus::ClientMetric& metric : times.metric) {
    double& value = metric.gauge.value;
    value = value == 0 ? std::numeric_limits<double>::infinity() : now_seconds - value;
  }
  return times;
}

}  // namespace

void AddFormerMetrics(double now_seconds, std::vector<prometheus::MetricFamily>* families) {
  std::vector<prometheus::MetricFamily> former;
  for (const prometheus::MetricFamily& family : *families) {
    if (family.name == "henge_aae_last_success_timestamp_seconds")
      former.push_back(ComparisonAges(family, now_seconds));
    const std::string_view name = FormerFigureName(family.name);
    if (name.empty()) continue;
    former.push_back({std::string(name), absl::StrCat("Name from release 0.1: the same as ", family.name, "."),
                      family.type, family.metric});
  }
  families->insert(families->end(), std::make_move_iterator(former.begin()), std::make_move_iterator(former.end()));
}

}  // namespace henge
