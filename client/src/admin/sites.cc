#include "henge/sites.h"

#include "client/src/admin/admin_call.h"
#include "client/src/calls/wire.h"
#include "core/base/status_macros.h"

namespace henge {
inline namespace v0 {
namespace {

std::optional<SitesView::ReverseCheck> ReverseCheckOf(const v1::SitesReply::OfSite& in) {
  if (!in.has_reverse()) return std::nullopt;
  const v1::SitesReply::ReverseCheck& check = in.reverse();
  return SitesView::ReverseCheck{check.error(), check.marked_segments(), check.walked_records(), check.check_shipped()};
}

SitesView::OfSite SiteViewOf(const v1::SitesReply::OfSite& in) {
  return {.name = in.name(),
          .id = in.id(),
          .addresses = {in.addresses().begin(), in.addresses().end()},
          .state = in.state(),
          .is_self = in.is_self(),
          .is_first = in.is_first(),
          .paused = in.paused(),
          .connected = in.connected(),
          .link_error = in.link_error(),
          .same_map = in.same_map(),
          .silent_ms = in.silent_ms(),
          .round_trip_us = in.round_trip_us(),
          .clock_offset_ms = in.clock_offset_ms(),
          .recovery_point_ms = in.recovery_point_ms(),
          .shipped_until_ms = in.shipped_until_ms(),
          .lag_ms = in.lag_ms(),
          .journal_entries = in.journal_entries(),
          .marked_segments = in.marked_segments(),
          .shipped_records = in.shipped_records(),
          .shipped_bytes = in.shipped_bytes(),
          .walked_records = in.walked_records(),
          .check_shipped = in.check_shipped(),
          .reverse = ReverseCheckOf(in)};
}

SitesView SitesViewOf(const v1::SitesReply& in) {
  SitesView view{.self = in.site(),
                 .removed_as = in.removed_as(),
                 .now_ms = in.now_ms(),
                 .journal_bytes = in.journal_bytes(),
                 .journal_bytes_max = in.journal_bytes_max(),
                 .reaping_waits_for = in.reaping_waits_for(),
                 .silent_members = {in.silent_members().begin(), in.silent_members().end()},
                 .ticket = in.ticket(),
                 .link_address = in.link_address()};
  for (const v1::SitesReply::OfSite& site : in.sites()) view.sites.push_back(SiteViewOf(site));
  for (const v1::SitesReply::OfBucket& bucket : in.buckets()) {
    view.buckets.push_back({bucket.name(), bucket.writers(), bucket.home(), bucket.next_home(), bucket.loading(),
                            bucket.keys(), bucket.dead_records()});
  }
  return view;
}

}  // namespace

absl::StatusOr<SitesView> OrderSites(std::string_view endpoints, const SitesOrder& order, const AdminOptions& options) {
  static_assert(static_cast<int>(SitesOrder::Action::kMoveHome) == v1::SITE_ACTION_MOVE_HOME);
  v1::SitesRequest request;
  request.set_action(static_cast<v1::SiteAction>(order.action));
  request.set_site(order.site);
  for (const std::string& address : order.addresses) request.add_addresses(address);
  request.set_ticket(order.ticket);
  request.set_force(order.force);
  request.set_bucket(order.bucket);
  request.set_writers(order.writers);
  request.set_both_ways(order.both_ways);
  const sdk::AdminMethod<v1::SitesRequest, v1::SitesReply> method = &v1::Admin::Stub::OrderSites;
  // Every order is safe to repeat. Orders other than kLook still count as kChange, because AskFirst() then refuses a
  // list of endpoints that belong to different sites.
  const sdk::Repeat repeat = order.action == SitesOrder::Action::kLook ? sdk::Repeat::kQuestion : sdk::Repeat::kChange;
  HENGE_ASSIGN_OR_RETURN(const v1::SitesReply reply, sdk::AskFirst(endpoints, method, request, options, repeat));
  if (reply.code() != 0) return sdk::StatusOf(reply.code(), reply.message());
  return SitesViewOf(reply);
}

}  // namespace v0
}  // namespace henge
