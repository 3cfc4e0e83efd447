// SiteOrders carries out the orders of operators about sites and shared buckets (sites/model/site_order.h).
//
// Owned by the SiteAgent; control loop only. An order runs all its checks first, and then makes a single change.
#pragma once

#include <string>
#include <vector>

#include "core/runtime/task_scope.h"
#include "sites/agent/agent_core.h"

namespace henge {

class SiteOrders {
 public:
  using Done = absl::AnyInvocable<void(absl::StatusOr<SiteReport>)>;

  // `core` must outlive this object.
  explicit SiteOrders(AgentCore& core) : core_(core) {}

  void Take(SiteOrder order, Duration budget, Done done);
  void ReportLocally(absl::AnyInvocable<void(SiteReport)> done);

 private:
  struct Work {
    SiteOrder order;
    MonotonicTime deadline;
    // The text that the operator passes to the next step of joining a site. It is returned in the report.
    std::string ticket = {};
  };

  Task<void> Run(Work work, Done done);
  Task<void> RunReportLocally(absl::AnyInvocable<void(SiteReport)> done);
  Task<absl::Status> Dispatch(Work* work);
  Task<absl::Status> Edit(const Work* work, SiteEdit edit);
  Site NewSite(const SiteOrder& order);
  uint64_t NewId() { return core_.env.random.Next64() | 1; }

  // ---- Orders that add a site, in site_orders_join.cc.
  Task<absl::Status> Init(Work* work);
  Task<absl::Status> Invite(Work* work);
  Task<absl::Status> Apply(Work* work);
  Task<absl::Status> Add(Work* work);
  Task<absl::Status> Join(Work* work);
  Task<absl::Status> CheckLinkPorts();
  // Probes each of `addresses`. Fails unless all answer, and all see a certificate for `own_name`.
  Task<absl::StatusOr<std::vector<Probe::Reply>>> ProbeAll(std::string site, std::vector<std::string> addresses,
                                                           std::string own_name);

  // ---- All other orders.
  Task<absl::Status> SetAddress(Work* work);
  Task<absl::Status> Verify(Work* work);
  Task<absl::Status> Share(Work* work);
  Task<absl::Status> Renumber(Work* work);
  // Returns OK if the shared bucket `share` would replace no local bucket with data at any other site (S3).
  Task<absl::Status> CheckCapacityElsewhere(henge::Share share);
  Task<absl::Status> MoveHome(Work* work);
  // Asks the bucket's current home site to change which site is the home, or which sites may write. A `home` of 0 keeps
  // the current home.
  Task<absl::Status> ChangeAtHome(const Work* work, ShareId share, SiteId home, bool only_writer);

  AgentCore& core_;
  TaskScope tasks_;
};

}  // namespace henge
