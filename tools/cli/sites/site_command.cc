// `henge site`: makes a cluster a site, shows how far the other sites lag, and changes or ends the links to them.
#include <CLI/App.hpp>
#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/status_macros.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/sites/site_calls.h"
#include "tools/cli/sites/site_commands.h"
#include "tools/cli/sites/site_texts.h"

namespace henge::cli {
namespace {

struct SiteFlags {
  std::string name;
  std::vector<std::string> addresses;
  bool force = false;
  bool yes = false;
};

std::string QuotedSite(const SiteFlags& flags) { return absl::StrCat("'", Escape(flags.name), "'"); }

ExitCode InitSite(Context& context, const SiteFlags& flags) {
  absl::Status done = CheckOneCluster(context);
  const SitesOrder order{.action = SitesOrder::Action::kInit, .site = flags.name, .addresses = flags.addresses};
  if (done.ok()) done = OrderOwnSite(context, order).status();
  if (!done.ok()) return context.Fail(done);
  return ReportSiteChange(context,
                          absl::StrCat("this cluster is the site ", QuotedSite(flags),
                                       " now; 'henge site add' joins another cluster to it"),
                          {{"site", flags.name}, {"action", "init"}, {"addresses", flags.addresses}});
}

ExitCode ShowSites(Context& context, const SiteFlags& /*flags*/) {
  if (const absl::Status one = CheckOneCluster(context); !one.ok()) return context.Fail(one);
  const absl::StatusOr<SitesView> view = OrderOwnSite(context, {});
  if (!view.ok()) return context.Fail(view.status());
  std::vector<std::string> problems = SiteProblems(*view);
  if (const absl::StatusOr<Ring> ring = FetchRingFrom(context.flags().endpoints, context.ForAdmin()); ring.ok()) {
    const std::string unshared = UnsharedFunctionsText(*view, ring->state());
    if (!unshared.empty()) problems.push_back(absl::StrCat(unshared, ": run '", kShareFunctionsCommand, "'"));
  }
  if (context.output() == Output::kJson) {
    Json json = SitesJson(*view);
    json["problems"] = problems;
    context.out() << PrettyJson(json) << '\n';
  } else if (view->self.empty()) {
    context.out() << NoSiteText(*view) << '\n';
  } else {
    PrintSites(*view, context.out());
  }
  for (const std::string& problem : problems) context.Say(problem);
  return ExitCode::kOk;
}

// Returns why the site `name`, or any site if `name` is empty, still lacks writes from before `until_ms`. Returns "" if
// no site does. Returns an error for a site in the state "behind", whose links have stopped, so that it would never get
// the writes.
absl::StatusOr<std::string> WhatSitesLack(const SitesView& view, const std::string& name, int64_t until_ms) {
  if (view.self.empty()) return absl::FailedPreconditionError(NoSiteText(view));
  const SitesView::OfSite* const self = FindSiteNamed(view, view.self);
  if (self != nullptr && self->state == "behind") return absl::FailedPreconditionError(LinkTroubleText(*self));
  HENGE_ASSIGN_OR_RETURN(const std::vector<SitesView::OfSite> sites, LinkedSites(view, name));
  for (const SitesView::OfSite& site : sites) {
    if (site.shipped_until_ms >= until_ms) continue;
    if (site.state == "behind") return absl::FailedPreconditionError(LinkTroubleText(site));
    if (std::string trouble = LinkTroubleText(site); !trouble.empty()) return trouble;
    return absl::StrCat("waiting for ", Escape(site.name), ": ", site.journal_entries, " journal entries and ",
                        site.marked_segments, " marked segments are left");
  }
  return "";
}

// Fetches the status of the sites for a command that waits for other sites or compares with them. Returns an error if
// no other site is linked, since the command would then succeed without proving anything.
absl::StatusOr<SitesView> FetchLinks(Context& context, const std::string& name) {
  HENGE_ASSIGN_OR_RETURN(SitesView view, LookAtOwnSite(context));
  HENGE_ASSIGN_OR_RETURN(const std::vector<SitesView::OfSite> sites, LinkedSites(view, name));
  if (sites.empty()) return absl::FailedPreconditionError("there is no other site: 'henge site add' joins one");
  return view;
}

ExitCode WaitForSites(Context& context, const SiteFlags& flags) {
  const absl::StatusOr<SitesView> first = FetchLinks(context, flags.name);
  if (!first.ok()) return context.Fail(first.status());
  const absl::StatusOr<SitesView> last =
      AwaitSites(context, [&](const SitesView& view) { return WhatSitesLack(view, flags.name, first->now_ms); });
  if (!last.ok()) return context.Fail(last.status());
  std::vector<std::string> names;
  const std::vector<SitesView::OfSite> sites = *LinkedSites(*last, flags.name);
  names.reserve(sites.size());
  for (const SitesView::OfSite& site : sites) names.push_back(site.name);
  if (context.output() == Output::kJson) {
    context.out() << PrettyJson({{"ok", true}, {"sites", names}, {"shipped_until_ms", first->now_ms}}) << '\n';
  } else {
    context.out() << Escape(absl::StrJoin(names, " and ")) << (names.size() == 1 ? " has" : " have")
                  << " all writes that " << Escape(last->self) << " had acknowledged before this command\n";
  }
  return ExitCode::kOk;
}

// Returns why `view` can't show how far a comparison is, or "" if it can. Its counts omit the members that didn't
// answer, so a count of 0 would prove nothing.
absl::StatusOr<std::string> WhatCountsLack(const SitesView& view, const std::string& name) {
  HENGE_RETURN_IF_ERROR(WhatSitesLack(view, name, 0).status());
  HENGE_ASSIGN_OR_RETURN(const std::vector<SitesView::OfSite> sites, LinkedSites(view, name));
  for (const SitesView::OfSite& site : sites) {
    std::string trouble = LinkTroubleText(site);
    if (site.state == "behind") return absl::FailedPreconditionError(trouble);
    if (!trouble.empty()) return trouble;
    if (site.reverse.has_value() && !site.reverse->error.empty())
      return absl::StrCat("waiting for ", Escape(site.name), ": ", Escape(site.reverse->error));
  }
  if (view.silent_members.empty()) return "";
  return "waiting for an answer of " + Escape(absl::StrJoin(view.silent_members, ", "));
}

// Returns what a comparison of the sites still waits for, or "" once it is done. Updates `marks_most`, the highest
// number of segments seen waiting to be compared, which is the total for the progress bar.
absl::StatusOr<std::string> WhatCheckLacks(const SitesView& view, const std::string& name, int64_t begun_ms,
                                           uint64_t& marks_most) {
  HENGE_ASSIGN_OR_RETURN(std::string unknown, WhatCountsLack(view, name));
  if (!unknown.empty()) return unknown;
  HENGE_ASSIGN_OR_RETURN(const std::vector<SitesView::OfSite> sites, LinkedSites(view, name));
  uint64_t marks = 0;
  for (const SitesView::OfSite& site : sites)
    marks += site.marked_segments + (site.reverse.has_value() ? site.reverse->marked_segments : 0);
  marks_most = std::max(marks_most, marks);
  if (marks == 0) return WhatSitesLack(view, name, begun_ms);
  return WalkBar(marks, marks_most) + "  comparing";
}

// What a comparison with one site has found.
struct SiteDifferences {
  std::string name;
  bool both_ways = false;  // False if only this site's records were compared.
  uint64_t compared = 0;
  uint64_t sent = 0;
  uint64_t received = 0;
};

SiteDifferences DifferencesBetween(const SitesView::OfSite& before, const SitesView::OfSite& after) {
  // A counter may also have fallen, because a restarted member counts from 0 again.
  const auto growth = [](uint64_t from, uint64_t to) { return to - std::min(from, to); };
  SiteDifferences found{.name = after.name,
                        .both_ways = before.reverse.has_value() && after.reverse.has_value(),
                        .compared = growth(before.walked_records, after.walked_records),
                        .sent = growth(before.check_shipped, after.check_shipped)};
  if (!found.both_ways) return found;
  found.compared = std::max(found.compared, growth(before.reverse->walked_records, after.reverse->walked_records));
  found.received = growth(before.reverse->check_shipped, after.reverse->check_shipped);
  return found;
}

// Compares this site with the site `name`, or with each other site, and waits for the end.
absl::StatusOr<std::vector<SiteDifferences>> CompareSites(Context& context, const std::string& name) {
  const SitesOrder look{.site = name, .both_ways = true};
  const SitesCondition is_countable = [&](const SitesView& view) { return WhatCountsLack(view, name); };
  HENGE_ASSIGN_OR_RETURN(const SitesView first, AwaitSites(context, is_countable, look));
  HENGE_ASSIGN_OR_RETURN(const std::vector<SitesView::OfSite> sites, LinkedSites(first, name));
  const bool both_ways = std::ranges::all_of(sites, [](const auto& site) { return site.reverse.has_value(); });
  const SitesOrder verify{.action = SitesOrder::Action::kVerify, .site = name, .both_ways = both_ways};
  HENGE_ASSIGN_OR_RETURN(const SitesView begun, OrderOwnSite(context, verify));
  uint64_t marks_most = 0;
  const SitesCondition is_done = [&](const SitesView& view) {
    return WhatCheckLacks(view, name, std::max(first.now_ms, begun.now_ms), marks_most);
  };
  HENGE_ASSIGN_OR_RETURN(const SitesView last, AwaitSites(context, is_done, look));
  std::vector<SiteDifferences> found;
  for (const SitesView::OfSite& before : sites) {
    const SitesView::OfSite* const after = FindSiteNamed(last, before.name);
    if (after != nullptr && after->state != "removed") found.push_back(DifferencesBetween(before, *after));
  }
  return found;
}

void PrintDifferences(Context& context, const std::vector<SiteDifferences>& found) {
  Json json = {{"ok", true}, {"sites", Json::array()}};
  for (const SiteDifferences& site : found) {
    const uint64_t differed = site.sent + site.received;
    json["sites"].push_back({{"name", site.name},
                             {"compared", site.compared},
                             {"differed", differed},
                             {"sent", site.sent},
                             {"received", site.received},
                             {"both_ways", site.both_ways}});
    if (context.output() == Output::kJson) continue;
    context.out() << Escape(site.name) << ": compared " << site.compared << " records; ";
    if (differed > 0) {
      context.out() << differed << " differed, and were shipped\n";
    } else {
      context.out() << (site.both_ways ? "none differed\n" : "it lacked none of them\n");
    }
  }
  if (context.output() == Output::kJson) context.out() << PrettyJson(json) << '\n';
  if (std::ranges::all_of(found, &SiteDifferences::both_ways)) return;
  context.Say(
      "this site may still lack records: until all sites have cluster version 0.7, a site compares only those that it "
      "has, so run 'henge site verify' at the others too");
}

ExitCode VerifySites(Context& context, const SiteFlags& flags) {
  if (const absl::Status linked = FetchLinks(context, flags.name).status(); !linked.ok()) return context.Fail(linked);
  absl::StatusOr<std::vector<SiteDifferences>> found = CompareSites(context, flags.name);
  if (!found.ok()) return context.Fail(found.status());
  // A third site may lack the records that have just come, and no site passes arrivals on by itself (S10).
  if (found->size() > 1 && std::ranges::any_of(*found, [](const SiteDifferences& site) { return site.received > 0; })) {
    const absl::StatusOr<std::vector<SiteDifferences>> more = CompareSites(context, flags.name);
    if (!more.ok()) return context.Fail(more.status());
    for (const SiteDifferences& again : *more) {
      const auto site = std::ranges::find(*found, again.name, &SiteDifferences::name);
      if (site == found->end()) continue;
      site->compared = std::max(site->compared, again.compared);
      site->sent += again.sent;
      site->received += again.received;
    }
  }
  PrintDifferences(context, *found);
  return ExitCode::kOk;
}

ExitCode ChangeLink(Context& context, const SiteFlags& flags, SitesOrder::Action action, const char* verb,
                    const std::string& text) {
  absl::Status done = LookAtOwnSite(context).status();
  if (done.ok())
    done = OrderOwnSite(context, {.action = action, .site = flags.name, .addresses = flags.addresses}).status();
  if (!done.ok()) return context.Fail(done);
  return ReportSiteChange(context, text, {{"site", flags.name}, {"action", verb}});
}

ExitCode PauseSite(Context& context, const SiteFlags& flags) {
  return ChangeLink(context, flags, SitesOrder::Action::kPause, "pause",
                    absl::StrCat("paused the link to ", QuotedSite(flags), "; writes wait for 'henge site resume'"));
}

ExitCode ResumeSite(Context& context, const SiteFlags& flags) {
  return ChangeLink(context, flags, SitesOrder::Action::kResume, "resume", "resumed the link to " + QuotedSite(flags));
}

ExitCode SetSiteAddress(Context& context, const SiteFlags& flags) {
  return ChangeLink(
      context, flags, SitesOrder::Action::kSetAddress, "address",
      absl::StrCat("the links to ", QuotedSite(flags), " go to ", Escape(absl::StrJoin(flags.addresses, ",")), " now"));
}

// Returns what the removal of the site `name` still waits for, or "" once the site is removed.
std::string WhatRemovalLacks(const SitesView& view, const std::string& name) {
  const SitesView::OfSite* const site = FindSiteNamed(view, name);
  if (view.self.empty() || site == nullptr || site->state == "removed") return "";
  const std::string trouble = LinkTroubleText(*site);
  if (!trouble.empty()) return trouble + "; if it is lost, use --force";
  return absl::StrCat(Escape(name), " ships its last writes, for which all its members must be up");
}

ExitCode RemoveSite(Context& context, const SiteFlags& flags) {
  const absl::StatusOr<SitesView> view = LookAtOwnSite(context);
  if (!view.ok()) return context.Fail(view.status());
  const SitesView::OfSite* const site = FindSiteNamed(*view, flags.name);
  if (site == nullptr) return context.Fail(LinkedSites(*view, flags.name).status());
  Json json = {{"site", flags.name}, {"action", "remove"}, {"forced", flags.force}};
  if (site->state == "removed")
    return ReportSiteChange(context, absl::StrCat("the site ", QuotedSite(flags), " is removed already"), json);
  const std::string at_risk = site->is_self ? "the writes that it has not shipped yet" : WritesAtRiskText(*view, *site);
  if (flags.force && !flags.yes) {
    return context.UsageError(absl::StrCat("removing ", QuotedSite(flags), " by force gives up ", at_risk,
                                           ", and it can return only empty: confirm it with --yes"));
  }
  absl::Status done =
      OrderOwnSite(context, {.action = SitesOrder::Action::kRemove, .site = flags.name, .force = flags.force}).status();
  if (done.ok() && !flags.force)
    done = AwaitSites(context, [&](const SitesView& now) { return WhatRemovalLacks(now, flags.name); }).status();
  if (!done.ok()) return context.Fail(done);
  if (flags.force && site->recovery_point_ms != 0) json["recovery_point_ms"] = site->recovery_point_ms;
  return ReportSiteChange(context,
                          absl::StrCat("removed the site ", QuotedSite(flags),
                                       flags.force ? "; the others may lack " + at_risk
                                                   : "; the others have all its writes, and its buckets are local now"),
                          std::move(json));
}

}  // namespace

ExitCode ReportSiteChange(Context& context, const std::string& text, Json document) {
  if (context.output() != Output::kJson) context.out() << text << '\n' << std::flush;
  document["sites_behind"] = AwaitSameMap(context);
  if (context.output() == Output::kJson) context.out() << PrettyJson(std::move(document)) << '\n';
  return ExitCode::kOk;
}

void DeclareSiteCommand(CLI::App& app, Action& chosen) {
  auto flags = std::make_shared<SiteFlags>();
  CLI::App& group = AddCommandGroup(app, "site", "Link clusters in several data centres, which then share buckets");
  group.footer("A command that waits has no limit without --timeout. The sites go on if it is interrupted.");
  const auto add = [&](const char* verb, const char* description, auto run) -> CLI::App& {
    return AddSubcommand(group, verb, description, chosen,
                         [flags, run](Context& context) { return run(context, *flags); });
  };
  const auto named = [&flags](CLI::App& command) -> CLI::App& {
    command.add_option("NAME", flags->name, "The site")->required();
    return command;
  };
  const auto add_addresses = [&flags](CLI::App& command, const char* option) {
    command.add_option(option, flags->addresses, "Where other sites reach its link ports, separated by commas")
        ->type_name("HOST:PORT")
        ->delimiter(',')
        ->allow_extra_args(false)
        ->required();
  };
  add_addresses(named(add("init", "Make this cluster the first site", InitSite)), "--address");
  DeclareSiteAddCommand(group, chosen);
  add("status", "Show each site's link, lag and recovery point, and the shared buckets", ShowSites)
      .footer(
          "LAG is the age of the oldest write that the site lacks. JOURNAL counts the changes that wait for it, and\n"
          "MARKS the segments whose records must be compared with its own, both over all members.");
  for (CLI::App* command :
       {&add("wait", "Wait until the other sites have all that this one has acknowledged", WaitForSites),
        &add("verify", "Compare all shared records with the other sites, and ship what differs", VerifySites)}) {
    command->add_option("NAME", flags->name, "Only this site");
  }
  named(add("pause", "Exchange no records with a site for now", PauseSite));
  named(add("resume", "Exchange records with a paused site again", ResumeSite));
  add_addresses(named(add("address", "Change the addresses of a site", SetSiteAddress)), "ADDRESSES");
  CLI::App& remove = named(add("remove", "Remove a site, once it has shipped its writes", RemoveSite));
  remove.add_flag("--force", flags->force, "The site is lost, and the writes that only it has are given up");
  remove.add_flag("--yes", flags->yes, "Confirm what --force gives up");
}

}  // namespace henge::cli
