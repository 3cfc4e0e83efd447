#include "node/frontend/grpc/orders/site_calls.h"

#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "node/rpc/status_convert.h"
#include "node/shards/node.h"

namespace henge {
namespace {

// Makes `text` valid UTF-8, as Protobuf requires. Text from another site may contain any bytes.
std::string WireText(const std::string& text) { return MessageToWire(absl::UnavailableError(text)); }

absl::StatusOr<std::optional<ShareWriters>> WritersOf(const std::string& word) {
  if (word.empty()) return std::nullopt;
  if (word == "all") return ShareWriters::kAll;
  if (word == "home") return ShareWriters::kHome;
  return absl::InvalidArgumentError(
      absl::StrCat("the writers of a shared bucket can't be \"", word, "\": give all or home"));
}

absl::StatusOr<SiteOrder> SiteOrderOf(const v1::SitesRequest& in) {
  static_assert(static_cast<int>(SiteOrder::Action::kMoveHome) == v1::SITE_ACTION_MOVE_HOME);
  if (!v1::SiteAction_IsValid(in.action())) {
    return absl::InvalidArgumentError("this node doesn't know that action on sites: install a later henged");
  }
  HENGE_ASSIGN_OR_RETURN(const std::optional<ShareWriters> writers, WritersOf(in.writers()));
  return SiteOrder{.action = static_cast<SiteOrder::Action>(in.action()),
                   .site = in.site(),
                   .addresses = {in.addresses().begin(), in.addresses().end()},
                   .ticket = in.ticket(),
                   .force = in.force(),
                   .bucket = in.bucket(),
                   .writers = writers,
                   .both_ways = in.both_ways()};
}

void SiteToProto(const SiteStatus& site, v1::SitesReply::OfSite* out) {
  out->set_name(site.name);
  out->set_id(site.id);
  for (const std::string& one : site.addresses) out->add_addresses(one);
  out->set_state(site.state);
  out->set_is_self(site.is_self);
  out->set_is_first(site.is_first);
  out->set_paused(site.paused);
  out->set_connected(site.connected);
  out->set_link_error(WireText(site.link_error));
  out->set_same_map(site.same_map);
  out->set_silent_ms(site.silent_ms);
  out->set_round_trip_us(site.round_trip_us);
  out->set_clock_offset_ms(site.clock_offset_ms);
  out->set_recovery_point_ms(site.recovery_point_ms);
  out->set_shipped_until_ms(site.shipped_until_ms);
  out->set_lag_ms(site.lag_ms);
  out->set_journal_entries(site.journal_entries);
  out->set_marked_segments(site.marked_segments);
  out->set_shipped_records(site.shipped_records);
  out->set_shipped_bytes(site.shipped_bytes);
  out->set_walked_records(site.walked_records);
  out->set_check_shipped(site.check_shipped);
  if (!site.reverse.has_value()) return;
  v1::SitesReply::ReverseCheck* const reverse = out->mutable_reverse();
  reverse->set_error(WireText(site.reverse->error));
  reverse->set_marked_segments(site.reverse->marked_segments);
  reverse->set_walked_records(site.reverse->walked_records);
  reverse->set_check_shipped(site.reverse->check_shipped);
}

void SharedBucketToProto(const SharedBucketStatus& bucket, v1::SitesReply::OfBucket* out) {
  out->set_name(bucket.name);
  out->set_writers(bucket.writers == ShareWriters::kHome ? "home" : "all");
  out->set_home(bucket.home);
  out->set_next_home(bucket.next_home);
  out->set_loading(bucket.loading);
  out->set_keys(bucket.keys);
  out->set_dead_records(bucket.dead_records);
}

void OrderChange(Node& node, SiteOrder order, Duration budget,
                 absl::AnyInvocable<void(absl::StatusOr<StateVersion>)> done) {
  node.OrderSites(std::move(order), budget,
                  [&node, done = std::move(done)](const absl::StatusOr<SiteReport>& report) mutable {
                    if (!report.ok()) return done(report.status());
                    done(node.ring()->version());
                  });
}

}  // namespace

void SiteReportToProto(const SiteReport& report, v1::SitesReply* out) {
  out->set_site(report.self);
  out->set_removed_as(report.removed_as);
  out->set_now_ms(report.now_ms);
  out->set_journal_bytes(report.journal_bytes);
  out->set_journal_bytes_max(report.journal_bytes_max);
  out->set_reaping_waits_for(WireText(report.reaping_waits_for));
  for (const std::string& one : report.silent_members) out->add_silent_members(one);
  out->set_ticket(report.ticket);
  for (const SiteStatus& site : report.sites) SiteToProto(site, out->add_sites());
  for (const SharedBucketStatus& bucket : report.buckets) SharedBucketToProto(bucket, out->add_buckets());
}

void OrderSitesOf(Node& node, const v1::SitesRequest& request, Duration budget, v1::SitesReply* reply, Closure done) {
  auto answer = [reply, done = std::move(done)](const absl::StatusOr<SiteReport>& report) mutable {
    reply->set_code(static_cast<uint32_t>(report.status().code()));
    reply->set_message(MessageToWire(report.status()));
    if (report.ok()) SiteReportToProto(*report, reply);
    done();
  };
  absl::StatusOr<SiteOrder> order = SiteOrderOf(request);
  if (!order.ok()) return answer(order.status());
  node.OrderSites(*std::move(order), budget, std::move(answer));
}

void CreateSharedBucketOf(Node& node, const v1::ChangeBucketRequest& request, StateChange create, Duration budget,
                          absl::AnyInvocable<void(absl::StatusOr<StateVersion>)> done) {
  if (request.action() != v1::BUCKET_ACTION_CREATE) {
    return done(absl::InvalidArgumentError(
        "only a new bucket is shared this way: `henge bucket share` shares one that exists, or changes its writers"));
  }
  if (!request.shared()) {
    return done(absl::InvalidArgumentError("only a shared bucket has writers: share it, or leave them out"));
  }
  const absl::StatusOr<std::optional<ShareWriters>> writers = WritersOf(request.writers());
  if (!writers.ok()) return done(writers.status());
  OrderChange(
      node,
      {.action = SiteOrder::Action::kShare, .bucket = request.name(), .writers = *writers, .create = std::move(create)},
      budget, std::move(done));
}

void RenumberSharedBucketOf(Node& node, const v1::ChangeBucketRequest& request, StateChange change, Duration budget,
                            absl::AnyInvocable<void(absl::StatusOr<StateVersion>)> done) {
  OrderChange(node, {.action = SiteOrder::Action::kRenumber, .bucket = request.name(), .create = std::move(change)},
              budget, std::move(done));
}

}  // namespace henge
