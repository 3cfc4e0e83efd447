// A node's figures as a page for Prometheus.
#pragma once

#include <map>
#include <string>

#include "core/model/ring/cluster_state.h"
#include "node/shards/node_figures.h"
#include "platform/os/process_usage.h"

namespace henge {

// By port, client or peer: when its certificate expires, or the last authority that it trusts, in seconds since the
// epoch. Infinite without encryption, 0 if a file can't be read.
using CertificateExpiries = std::map<std::string, double>;

struct MetricsInput {
  const NodeFigures& figures;
  const ClusterState& state;  // names the members
  MemberId self;
  bool serving = false;  // whether the node's door lets clients in
  ProcessUsage process;
  CertificateExpiries certificates;
  double now_seconds = 0;  // wall time, since the epoch
};

// The text format of version 0.0.4. Each member has its series from the first page on, with zeros: an alert can then
// tell "none" from "not measured". A removed member has no series.
std::string MetricsPage(const MetricsInput& input);

}  // namespace henge
