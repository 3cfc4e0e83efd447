// `henge bucket share` and `henge bucket home`: choose which buckets all sites have, and which site (the home) takes
// the writes that only one site may take.
#include <CLI/App.hpp>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/sites/site_calls.h"
#include "tools/cli/sites/site_commands.h"
#include "tools/cli/sites/site_texts.h"

namespace henge::cli {
namespace {

struct SharingFlags {
  std::string bucket;
  std::string writers;
  std::string site;
  bool force = false;
};

absl::Status NotShared(const std::string& bucket) {
  return absl::NotFoundError(absl::StrCat("there is no shared bucket '", Escape(bucket), "': see 'henge site status'"));
}

void SayThatTabletsStay(Context& context, const std::string& name) {
  const absl::StatusOr<Ring> ring = FetchRing(context);
  const Bucket* const bucket = ring.ok() ? ring->state().FindBucket(name) : nullptr;
  if (bucket == nullptr || !bucket->tablets.is_ranged()) return;
  context.Say(
      absl::StrCat("a shared bucket keeps its tablets for good, at all sites: this one has ", bucket->tablets.size()));
}

ExitCode ShareBucket(Context& context, const SharingFlags& flags) {
  const absl::StatusOr<SitesView> before = LookAtOwnSite(context);
  if (!before.ok()) return context.Fail(before.status());
  const SitesView::OfBucket* const known = FindSharedBucket(*before, flags.bucket);
  // Without --writers, a bucket that is already shared keeps its setting of which sites may write. Otherwise repeating
  // the command would let all sites write.
  const SitesOrder order{.action = SitesOrder::Action::kShare,
                         .bucket = flags.bucket,
                         .writers = known != nullptr && flags.writers.empty() ? known->writers : flags.writers};
  if (const auto shared = OrderOwnSite(context, order); !shared.ok()) return context.Fail(shared.status());
  const absl::StatusOr<SitesView> after = AwaitSites(context, [&flags](const SitesView& view) {
    return FindSharedBucket(view, flags.bucket) == nullptr ? "the node has not heard of the change yet" : "";
  });
  if (!after.ok()) return context.Fail(after.status());
  const SitesView::OfBucket& bucket = *FindSharedBucket(*after, flags.bucket);
  const ExitCode code = ReportSiteChange(
      context, absl::StrCat("bucket '", Escape(flags.bucket), "' is shared: ", SharingText(bucket)),
      {{"bucket", flags.bucket}, {"action", "share"}, {"writers", bucket.writers}, {"home", bucket.home}});
  if (known == nullptr) SayThatTabletsStay(context, flags.bucket);
  if (known == nullptr && !LinkedSites(*after)->empty()) {
    context.Say("another site answers LOADING until it has its copy: 'henge site status' there shows it");
  }
  return code;
}

// Returns what the move of a bucket's home to another site still waits for, or "" once that site serves the bucket as
// its home.
absl::StatusOr<std::string> WhatHomeLacks(const SitesView& view, const SharingFlags& flags) {
  const SitesView::OfBucket* const bucket = FindSharedBucket(view, flags.bucket);
  if (bucket == nullptr) return NotShared(flags.bucket);
  if (bucket->next_home.empty() && bucket->home == flags.site) return "";
  if (bucket->next_home != flags.site) {
    return absl::AbortedError(absl::StrCat("somebody else has changed the home meanwhile: ", SharingText(*bucket)));
  }
  for (const std::string& name : {bucket->home, bucket->next_home}) {
    const SitesView::OfSite* const site = FindSiteNamed(view, name);
    const std::string trouble = site == nullptr ? "" : LinkTroubleText(*site);
    if (!trouble.empty()) return trouble + (name == bucket->home ? "; if it is lost, use --force" : "");
  }
  return absl::StrCat(Escape(bucket->home), " ships its last writes, for which all its members must be up");
}

ExitCode MoveBucketHome(Context& context, const SharingFlags& flags) {
  const absl::StatusOr<SitesView> view = LookAtOwnSite(context);
  if (!view.ok()) return context.Fail(view.status());
  const SitesView::OfBucket* const bucket = FindSharedBucket(*view, flags.bucket);
  if (bucket == nullptr) return context.Fail(NotShared(flags.bucket));
  const SitesOrder order{
      .action = SitesOrder::Action::kMoveHome, .site = flags.site, .force = flags.force, .bucket = flags.bucket};
  absl::Status done = OrderOwnSite(context, order).status();
  if (done.ok() && !flags.force)
    done = AwaitSites(context, [&flags](const SitesView& now) { return WhatHomeLacks(now, flags); }).status();
  if (!done.ok()) return context.Fail(done);
  std::string text = absl::StrCat("the home of '", Escape(flags.bucket), "' is ", Escape(flags.site), " now");
  Json json = {{"bucket", flags.bucket},
               {"action", "home"},
               {"home", flags.site},
               {"former_home", bucket->home},
               {"forced", flags.force}};
  const SitesView::OfSite* const former = FindSiteNamed(*view, bucket->home);
  if (flags.force && former != nullptr && former->name != flags.site) {
    // This command knows only up to what time the site that it asked has the former home's writes. So it can state the
    // writes at risk precisely only if it asked a site other than the former home.
    absl::StrAppend(&text, "\n", Escape(former->is_self ? flags.site : view->self), " may lack ",
                    former->is_self ? "the last writes of this site" : WritesAtRiskText(*view, *former),
                    ".\nThey merge once ", Escape(former->name),
                    " is in reach. An element that it has popped since then may be handed out again.");
    json["recovery_point_ms"] = former->recovery_point_ms == 0 ? Json() : Json(former->recovery_point_ms);
  }
  return ReportSiteChange(context, text, std::move(json));
}

}  // namespace

CLI::Option* AddWritersOption(CLI::App& command, std::string& writers) {
  return command
      .add_option("--writers", writers,
                  "The sites that take its writes: all (default), or only its home (default of a strict bucket)")
      ->check(CLI::IsMember({"all", "home"}));
}

void DeclareSharingCommands(CLI::App& group, Action& chosen) {
  auto flags = std::make_shared<SharingFlags>();
  CLI::App& share = AddSubcommand(group, "share", "Give all sites a bucket of this one, or change who writes it",
                                  chosen, [flags](Context& context) { return ShareBucket(context, *flags); });
  share.add_option("NAME", flags->bucket, "The bucket")->required();
  AddWritersOption(share, flags->writers);
  CLI::App& home = AddSubcommand(group, "home", "Move the home of a shared bucket, where its queues are served", chosen,
                                 [flags](Context& context) { return MoveBucketHome(context, *flags); });
  home.add_option("NAME", flags->bucket, "The bucket")->required();
  home.add_option("SITE", flags->site, "Its new home")->required();
  home.add_flag("--force", flags->force, "The old home is lost: don't wait for its last writes");
}

}  // namespace henge::cli
