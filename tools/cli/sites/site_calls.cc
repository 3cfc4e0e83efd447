#include "tools/cli/sites/site_calls.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/status_macros.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/progress.h"
#include "tools/cli/sites/site_texts.h"

namespace henge::cli {
namespace {

constexpr std::chrono::milliseconds kSitePollInterval{200};
// The interval between progress messages when the terminal can't redraw a line.
constexpr std::chrono::seconds kSiteLinePause{5};
// Bounds the wait for other sites to learn of a change. The change travels with the next heartbeat, and the reply to a
// later heartbeat confirms it.
constexpr std::chrono::seconds kSameMapTime{5};

bool IsLinked(const SitesView::OfSite& site) { return !site.is_self && site.state != "removed"; }

}  // namespace

absl::StatusOr<SitesView> OrderSitesAt(const std::string& endpoints, const SitesOrder& order,
                                       const AdminOptions& options) {
  absl::StatusOr<SitesView> view = OrderSites(endpoints, order, options);
  if (!absl::IsUnimplemented(view.status())) return view;
  return absl::FailedPreconditionError(
      absl::StrCat("the node at ", Escape(endpoints),
                   " runs an older release, which knows no sites: upgrade all members of its cluster first "
                   "(docs/guide/upgrade.md). Or that address is no client port"));
}

absl::StatusOr<SitesView> OrderOwnSite(Context& context, const SitesOrder& order) {
  return OrderSitesAt(context.flags().endpoints, order, context.ForAdmin());
}

absl::StatusOr<SitesView> LookAtOwnSite(Context& context) {
  HENGE_RETURN_IF_ERROR(CheckOneCluster(context));
  HENGE_ASSIGN_OR_RETURN(SitesView view, OrderOwnSite(context, {}));
  if (view.self.empty()) return absl::FailedPreconditionError(NoSiteText(view));
  return view;
}

std::optional<SitesView> SitesIfAny(Context& context) {
  absl::StatusOr<SitesView> view = OrderOwnSite(context, {});
  if (!view.ok() || view->self.empty()) return std::nullopt;
  return *std::move(view);
}

// Only the members of a site report the metric for the journal's size limit. If no member reports it, the cluster is
// not a site, and no request is needed.
std::optional<SitesView> SitesOfMembers(Context& context, const std::vector<MemberAnswer>& answers) {
  const bool is_site = std::ranges::any_of(answers, [](const MemberAnswer& answer) {
    return answer.status.ok() && answer.status->figure("henge_site_journal_limit_bytes") > 0;
  });
  return is_site ? SitesIfAny(context) : std::nullopt;
}

const SitesView::OfSite* FindSiteNamed(const SitesView& view, const std::string& name) {
  const SitesView::OfSite* found = nullptr;
  for (const SitesView::OfSite& site : view.sites) {
    if (site.name == name && (found == nullptr || found->state == "removed")) found = &site;
  }
  return found;
}

const SitesView::OfBucket* FindSharedBucket(const SitesView& view, const std::string& name) {
  const auto found = std::ranges::find(view.buckets, name, &SitesView::OfBucket::name);
  return found == view.buckets.end() ? nullptr : &*found;
}

absl::StatusOr<std::vector<SitesView::OfSite>> LinkedSites(const SitesView& view, const std::string& name) {
  std::vector<SitesView::OfSite> linked;
  for (const SitesView::OfSite& site : view.sites) {
    if (IsLinked(site) && (name.empty() || site.name == name)) linked.push_back(site);
  }
  if (name.empty() || !linked.empty()) return linked;
  if (name == view.self) {
    return absl::InvalidArgumentError(absl::StrCat("'", Escape(name), "' is this site: name another one"));
  }
  return absl::NotFoundError(absl::StrCat("there is no site '", Escape(name), "': see 'henge site status'"));
}

absl::StatusOr<SitesView> AwaitSites(Context& context, const SitesCondition& missing, const SitesOrder& look) {
  const auto begun = std::chrono::steady_clock::now();
  auto next_line = begun + kSiteLinePause;
  Progress progress(context.terminal(), /*wanted=*/true);
  for (;; std::this_thread::sleep_for(kSitePollInterval)) {
    absl::StatusOr<SitesView> view = OrderOwnSite(context, look);
    // A node may restart during a long wait.
    const bool passes = absl::IsUnavailable(view.status()) || absl::IsDeadlineExceeded(view.status());
    if (!view.ok() && !passes) return view;
    std::string text(view.status().message());
    if (view.ok()) {
      HENGE_ASSIGN_OR_RETURN(text, missing(*view));
      if (text.empty()) return view;
    }
    const auto now = std::chrono::steady_clock::now();
    if (context.flags().timeout_given && now - begun >= context.flags().timeout) {
      return absl::DeadlineExceededError(
          absl::StrCat(text, ". The time of --timeout is over, but the sites go on: see 'henge site status'"));
    }
    progress.Show(text);
    if (context.terminal().redraws() || now < next_line) continue;
    context.Say(text);
    next_line = now + kSiteLinePause;
  }
}

std::vector<std::string> AwaitSameMap(Context& context) {
  const auto limit = std::chrono::steady_clock::now() + kSameMapTime;
  std::vector<std::string> unaware;
  for (bool waits = true; waits;) {
    const std::optional<SitesView> view = SitesIfAny(context);
    if (!view.has_value()) break;
    unaware.clear();
    waits = false;
    for (const SitesView::OfSite& site : view->sites) {
      if (!IsLinked(site) || site.same_map) continue;
      unaware.push_back(site.name);
      waits |= site.connected && std::chrono::steady_clock::now() < limit;
    }
    if (waits) std::this_thread::sleep_for(kSitePollInterval);
  }
  if (!unaware.empty()) {
    context.Say(absl::StrCat("not heard of it yet: ", Escape(absl::StrJoin(unaware, ", ")),
                             "; a site learns of the change as soon as its link works"));
  }
  return unaware;
}

}  // namespace henge::cli
