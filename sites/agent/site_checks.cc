#include "sites/agent/site_checks.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace henge {
namespace {

// The other site waits this long for its members, so that it can name a silent one before its caller gives up.
constexpr Duration kCheckReportTime = std::chrono::seconds(1);

ReverseCheckStatus ReverseStatusOf(const AnswerTo<ReverseCheck>& reply) {
  if (!reply.ok()) return {.error = std::string(reply.status().message())};
  ReverseCheckStatus status{.marked_segments = reply->marked_segments,
                            .walked_records = reply->walked_records,
                            .check_shipped = reply->check_shipped};
  if (!reply->silent_members.empty())
    status.error = absl::StrCat("it has no answer of ", absl::StrJoin(reply->silent_members, ", "));
  return status;
}

}  // namespace

Task<absl::Status> BeginCheck(AgentCore* core, SiteId site) {
  std::vector<MemberId> members = core->Members();
  std::erase_if(members, [core](MemberId member) { return !core->is_alive(member); });
  Task<std::vector<AnswerTo<CheckCall>>> asking = core->AskMembers(members, CheckCall{site});
  const std::vector<AnswerTo<CheckCall>> replies = co_await asking;
  for (size_t i = 0; i < members.size(); ++i) {
    if (replies[i].ok()) continue;
    co_return absl::UnavailableError(absl::StrCat(core->ring()->state().NameOf(members[i]),
                                                  " has not begun the check (", replies[i].status().message(),
                                                  "): try again"));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> BeginReverseChecks(AgentCore* core, SiteId site) {
  const RingPtr ring = core->ring();
  const SiteState& sites = ring->state().sites;
  if (sites.level < kLevelOfSiteReports) {
    co_return absl::FailedPreconditionError(
        absl::StrCat("a comparison in both directions needs cluster version ", ReleaseOf(kLevelOfSiteReports),
                     " at all sites: finish their upgrades, or verify at each site"));
  }
  std::vector<const Site*> others = sites.Others();
  std::erase_if(others, [site](const Site* other) { return site != SiteId() && other->id != site; });
  std::vector<Completion<AnswerTo<ReverseCheck>>> asked;
  asked.reserve(others.size());
  for (const Site* const other : others) asked.push_back(core->AskSite(other->id, ReverseCheck{.begins = true}));
  const std::vector<AnswerTo<ReverseCheck>> replies = co_await AgentCore::AwaitAll(std::move(asked));
  for (size_t i = 0; i < others.size(); ++i) {
    if (replies[i].ok()) continue;
    co_return absl::UnavailableError(absl::StrCat("the site ", others[i]->name, " has not begun its check (",
                                                  replies[i].status().message(), "): try again"));
  }
  co_return absl::OkStatus();
}

Task<void> AddReverseChecks(AgentCore* core, std::string name, SiteReport* report) {
  if (core->ring()->state().sites.level < kLevelOfSiteReports) co_return;
  std::vector<SiteStatus*> others;
  std::vector<Completion<AnswerTo<ReverseCheck>>> asked;
  for (SiteStatus& site : report->sites) {
    if (site.is_self || site.state == "removed" || (!name.empty() && site.name != name)) continue;
    site.reverse = ReverseCheckStatus{.error = "the link is down"};
    if (!site.connected) continue;
    others.push_back(&site);
    asked.push_back(core->AskSite(SiteId(site.id), ReverseCheck()));
  }
  const std::vector<AnswerTo<ReverseCheck>> replies = co_await AgentCore::AwaitAll(std::move(asked));
  for (size_t i = 0; i < others.size(); ++i) others[i]->reverse = ReverseStatusOf(replies[i]);
}

Task<AnswerTo<ReverseCheck>> ServeReverseCheck(AgentCore* core, SiteId caller, ReverseCheck call) {
  ReverseCheck::Reply sum;
  if (call.begins) {
    const absl::Status begun = co_await BeginCheck(core, caller);
    if (!begun.ok()) co_return begun;
    co_return sum;
  }
  const std::vector<MemberId> members = core->Members();
  Task<std::vector<AnswerTo<ReportCall>>> asking = core->AskMembers(members, ReportCall(), kCheckReportTime);
  std::vector<AnswerTo<ReportCall>> reports = co_await asking;
  for (size_t i = 0; i < members.size(); ++i) {
    if (!reports[i].ok()) {
      sum.silent_members.push_back(core->ring()->state().NameOf(members[i]));
      continue;
    }
    const FeedReport& feed = reports[i]->Of(caller);
    sum.marked_segments += feed.marked_segments;
    sum.walked_records += feed.walked_records;
    sum.check_shipped += feed.check_shipped;
  }
  co_return sum;
}

}  // namespace henge
