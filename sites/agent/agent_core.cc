#include "sites/agent/agent_core.h"

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"

namespace henge {

bool AgentCore::Leads() const {
  const RingPtr present = ring();
  for (const Member& member : present->state().members) {
    if (member.HasVote() && member.status != MemberStatus::kRemoved && is_alive(member.id)) return member.id == self;
  }
  return false;
}

std::vector<MemberId> AgentCore::Members() const {
  std::vector<MemberId> members;
  const RingPtr present = ring();
  for (const Member& member : present->state().members) {
    if (member.status != MemberStatus::kRemoved) members.push_back(member.id);
  }
  return members;
}

bool AgentCore::IsLinked(SiteId id) const {
  const RingPtr present = ring();
  const SiteState& sites = present->state().sites;
  const Site* const site = sites.map.Find(id);
  return site != nullptr && id != sites.self && site->is_linked() && !sites.own().behind;
}

absl::Status AgentCore::CheckMayHandOver(SiteId heir) const {
  const RingPtr present = ring();
  const SiteState& sites = present->state().sites;
  if (heir == SiteId() || heir == sites.self) return absl::OkStatus();
  for (const auto& [site, link] : links_to) {
    if (!IsLinked(site) || (link.view.is_up && !sites.IsPaused(site))) continue;
    return absl::FailedPreconditionError(
        absl::StrCat("the home must first ship its writes to all sites, and its link to ", sites.map.NameOf(site),
                     " is down or paused: try again when that is back, remove that site, or give --force"));
  }
  return absl::OkStatus();
}

Completion<absl::Status> AgentCore::Edit(SiteEdit edit, Duration budget) {
  Completion<absl::Status> decided;
  propose([edit = std::move(edit)](const ClusterState& state) { return ApplySiteEdit(state, edit); }, budget,
          [decided](absl::Status status) mutable {
            decided.Set(SaysUnchanged(status) ? absl::OkStatus() : std::move(status));
          });
  return decided;
}

Completion<absl::Status> AgentCore::JoinMap(SiteMap map) {
  return Edit([map = std::move(map)](ClusterState* state) {
    // Since `map` arrived, this cluster may have left the group of sites that it describes, and even have joined
    // another group. The map is then ignored.
    if (map.Find(state->sites.self) != nullptr) state->sites.JoinMap(map);
    return absl::OkStatus();
  });
}

Completion<absl::StatusOr<RecordCount>> AgentCore::Count(BucketId bucket) {
  Completion<absl::StatusOr<RecordCount>> counted;
  count(bucket, [counted](absl::StatusOr<RecordCount> records) mutable { counted.Set(std::move(records)); });
  return counted;
}

Task<absl::Status> AgentCore::CheckCapacityFor(SiteMap map) {
  for (const Share& share : map.shares) {
    if (share.dropped) continue;
    const absl::StatusOr<std::vector<Bucket>> rivals = RivalsOf(ring()->state(), share);
    if (!rivals.ok()) co_return rivals.status();
    for (const Bucket& rival : *rivals) {
      const Completion<absl::StatusOr<RecordCount>> counting = Count(rival.id);
      const absl::StatusOr<RecordCount> counted = co_await counting;
      if (!counted.ok()) co_return counted.status();
      if (counted->keys == 0) continue;
      co_return absl::FailedPreconditionError(absl::StrCat(
          "its bucket \"", rival.name, "\" has data, and the shared bucket \"", share.name,
          "\" would take its place: export that there, then drop the bucket or delete its keys, and try again"));
    }
  }
  co_return absl::OkStatus();
}

Task<MemberBacklog> AgentCore::Report() {
  std::vector<Completion<MemberBacklog>> asked;
  asked.reserve(static_cast<size_t>(shards));
  for (int i = 0; i < shards; ++i)
    asked.push_back(AskShard<MemberBacklog>(i, [](SiteShard& shard, auto done) { done(shard.Report()); }));
  const std::vector<MemberBacklog> parts = co_await AwaitAll(std::move(asked));
  MemberBacklog report{.has_link_port = links != nullptr};
  for (const MemberBacklog& part : parts) {
    report.journal_bytes += part.journal_bytes;
    report.journal_bytes_max += part.journal_bytes_max;
    if (report.reaping_waits_for.empty()) report.reaping_waits_for = part.reaping_waits_for;
    for (const FeedReport& feed : part.feeds) report.Of(feed.site).Add(feed);
  }
  for (const auto& [site, link] : links_to) {
    report.Of(site).Add({.site = site,
                         .connected = link.view.is_up,
                         .recovery_point_ms = link.view.recovery_point_ms,
                         .shipped_until_ms = link.ours.at_ms,
                         .failure = now() < link.refusal_shown_until ? link.refusal : ""});
  }
  co_return report;
}

}  // namespace henge
