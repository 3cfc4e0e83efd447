#include "sites/agent/site_agent.h"

#include <utility>

#include "core/base/status_macros.h"
#include "sites/agent/link_service.h"
#include "sites/agent/member_service.h"
#include "sites/agent/site_duties.h"
#include "sites/agent/site_orders.h"
#include "sites/agent/start_check.h"

namespace henge {

struct SiteAgent::Parts {
  Parts(SiteAgentParts parts, std::vector<RecoveryPoint> points)
      : core(std::move(parts)), watch(core, std::move(points)) {}

  // Logs an event for operators when this site is removed, or is found to have started from outdated disks.
  void LogChanges(const SiteState& now);

  AgentCore core;
  StartCheck start{core};
  LinkWatch watch;
  Distributor distributor{core};
  LinkService server{core, watch, distributor};
  MemberService members{core};
  SiteBarriers barriers{core};
  SiteDuties duties{core, barriers};
  SiteOrders orders{core};
  bool was_site = false;
  bool was_behind = false;
};

void SiteAgent::Parts::LogChanges(const SiteState& now) {
  if (std::exchange(was_site, now.is_site()) && !now.is_site()) {
    core.env.tracer.Event(Severity::kWarning, "SiteRemoved", {{"site", now.former_name}});
  }
  const bool is_behind = now.is_site() && now.own().behind;
  if (!std::exchange(was_behind, is_behind) && is_behind)
    core.env.tracer.Event(Severity::kAlarm, "SiteBehind", {{"site", now.own().name}});
}

absl::StatusOr<std::unique_ptr<SiteAgent>> SiteAgent::Make(SiteAgentParts parts) {
  std::optional<std::vector<RecoveryPoint>> points;
  if (parts.ring()->state().sites.is_site()) {
    HENGE_ASSIGN_OR_RETURN(const std::optional<std::string> note, parts.store.ReadMeta(kRecoveryPointsNote));
    points = DecodeFields<std::vector<RecoveryPoint>>(note.value_or(""));
  }
  return std::unique_ptr<SiteAgent>(
      new SiteAgent(std::make_unique<Parts>(std::move(parts), points.value_or(std::vector<RecoveryPoint>()))));
}

SiteAgent::SiteAgent(std::unique_ptr<Parts> parts) : parts_(std::move(parts)) {}

SiteAgent::~SiteAgent() = default;

void SiteAgent::Look() {
  AgentCore& core = parts_->core;
  const RingPtr ring = core.ring();
  if (std::exchange(core.map_digest, ring->state().sites.map.Digest()) != core.map_digest) {
    for (auto& [site, link] : core.links_to) link.view.same_map = false;
  }
  parts_->LogChanges(ring->state().sites);
  parts_->start.Poll();
  parts_->watch.Poll();
  parts_->duties.Poll();
}

void SiteAgent::Stop() {
  parts_->core.stopped = true;
  parts_->barriers.Stop();
  parts_->watch.StorePoints();
}

void SiteAgent::Serve(MemberId from, std::string body, MonotonicTime /*deadline*/, ReplyFn reply) {
  parts_->members.Serve(from, body, std::move(reply));
}

void SiteAgent::ServeLink(const std::optional<std::string>& caller, const std::string& request, ReplyFn reply) {
  parts_->server.Serve(caller, request, std::move(reply));
}

void SiteAgent::Take(SiteOrder order, Duration budget, absl::AnyInvocable<void(absl::StatusOr<SiteReport>)> done) {
  parts_->orders.Take(std::move(order), budget, std::move(done));
}

void SiteAgent::ReportLocally(absl::AnyInvocable<void(SiteReport)> done) {
  parts_->orders.ReportLocally(std::move(done));
}

void SiteAgent::Wait(SiteWait wait, absl::AnyInvocable<void(uint32_t)> done) {
  parts_->barriers.Wait(wait, std::move(done));
}

void SiteAgent::CheckBehind(const FloorOfPartition& floor) { parts_->watch.CheckBehind(floor); }

void SiteAgent::LeaveAddress(SiteId site, const std::string& address) { parts_->watch.LeaveAddress(site, address); }

void SiteAgent::AddMetrics(FigureList* list) {
  if (!parts_->core.ring()->state().sites.is_site()) return;
  parts_->watch.AddMetrics(list);
  list->Add(parts_->distributor.metrics());
}

}  // namespace henge
