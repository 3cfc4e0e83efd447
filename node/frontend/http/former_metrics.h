// The metrics of release 0.1 that have other names now. Alerts and dashboards of that release still read them.
#pragma once

#include <prometheus/metric_family.h>

#include <vector>

namespace henge {

// Appends a copy of each such family under its former name. `now_seconds`: since the epoch.
void AddFormerMetrics(double now_seconds, std::vector<prometheus::MetricFamily>* families);

}  // namespace henge
