// `henge site add`: joins another cluster to this site, and shows the progress of copying the shared buckets to it. The
// user must administer both clusters.
#include <CLI/App.hpp>
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/status_macros.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/sites/site_calls.h"
#include "tools/cli/sites/site_commands.h"
#include "tools/cli/sites/site_texts.h"

namespace henge::cli {
namespace {

struct SiteAddFlags {
  std::string name;
  std::string at;
  std::vector<std::string> addresses;
  TlsOptions tls;
  std::string token_file;
  bool no_wait = false;
};

// The cluster that is to join.
class Newcomer {
 public:
  // A token is a secret, so this site's token never goes to the other cluster. The certificate is reused by default,
  // since it gives nothing away.
  Newcomer(const Context& context, const SiteAddFlags& flags)
      : flags_(flags), options_(context.flags().timeout, context.flags().tls, flags.token_file) {
    if (!flags.tls.ca.empty()) options_.tls.ca = flags.tls.ca;
    if (!flags.tls.certificate.empty()) options_.tls.certificate = flags.tls.certificate;
    if (!flags.tls.key.empty()) options_.tls.key = flags.tls.key;
  }

  absl::StatusOr<SitesView> Order(const SitesOrder& order) const { return OrderAt(flags_.at, order); }

  // Returns the addresses at which other sites reach the joining cluster. They are those of --address if it is given.
  // Otherwise each node of --at contributes its host and the port on which it accepts other sites.
  absl::StatusOr<std::vector<std::string>> LinkAddresses() const {
    std::vector<std::string> found;
    for (const absl::string_view part : absl::StrSplit(flags_.at, ',', absl::SkipWhitespace())) {
      const std::string node(absl::StripAsciiWhitespace(part));
      HENGE_ASSIGN_OR_RETURN(const SitesView view, OrderAt(node, {}));
      if (view.link_address.empty()) {
        return absl::FailedPreconditionError(absl::StrCat(
            "the node at ", Escape(node), " has no link port: start all members of its cluster with site_listen"));
      }
      found.push_back(node.substr(0, node.rfind(':')) + view.link_address.substr(view.link_address.rfind(':')));
    }
    return flags_.addresses.empty() ? found : flags_.addresses;
  }

 private:
  // Sends `order` to the joining cluster. Errors name that cluster, so that the user can tell the two clusters apart.
  absl::StatusOr<SitesView> OrderAt(const std::string& endpoints, const SitesOrder& order) const {
    absl::StatusOr<SitesView> view = OrderSitesAt(endpoints, order, options_);
    if (view.ok()) return view;
    const bool refused = absl::IsUnauthenticated(view.status()) || absl::IsPermissionDenied(view.status());
    return absl::Status(
        view.status().code(),
        absl::StrCat("the cluster of --at: ", view.status().message(),
                     refused ? ". Give its own --at-token-file, or --at-tls-cert and --at-tls-key" : ""));
  }

  const SiteAddFlags& flags_;
  AdminOptions options_;
};

// Returns whether the status `other` comes from the site that the status `own` lists as `name`.
bool IsViewOf(const SitesView& own, const std::string& name, const SitesView& other) {
  const SitesView::OfSite* const known = FindSiteNamed(own, name);
  const SitesView::OfSite* const self = FindSiteNamed(other, other.self);
  return known != nullptr && self != nullptr && known->state != "removed" && known->id == self->id;
}

absl::Status JoinNewcomer(Context& context, const SiteAddFlags& flags, const Newcomer& newcomer) {
  using enum SitesOrder::Action;
  HENGE_ASSIGN_OR_RETURN(const SitesView own, LookAtOwnSite(context));
  HENGE_ASSIGN_OR_RETURN(const SitesView other, newcomer.Order({}));
  if (IsViewOf(own, own.self, other)) {
    return absl::InvalidArgumentError(absl::StrCat("--at names a node of this site, '", Escape(own.self),
                                                   "', which can't be its own peer: name one of the other cluster"));
  }
  if (IsViewOf(own, flags.name, other)) return absl::OkStatus();
  HENGE_ASSIGN_OR_RETURN(const std::vector<std::string> addresses, newcomer.LinkAddresses());
  HENGE_ASSIGN_OR_RETURN(SitesView step, OrderOwnSite(context, {.action = kInvite}));
  HENGE_ASSIGN_OR_RETURN(step, newcomer.Order({.action = kApply, .site = flags.name, .ticket = step.ticket}));
  HENGE_ASSIGN_OR_RETURN(
      step, OrderOwnSite(context, {.action = kAdd, .site = flags.name, .addresses = addresses, .ticket = step.ticket}));
  absl::Status joined = newcomer.Order({.action = kJoin, .site = flags.name, .ticket = step.ticket}).status();
  if (joined.ok()) return joined;
  return absl::Status(joined.code(), absl::StrCat(joined.message(), ". This site expects '", Escape(flags.name),
                                                  "' now: repeat the command, or take it back with 'henge site remove ",
                                                  Escape(flags.name), " --force'"));
}

// Describes, at each poll, how far the shared buckets have been copied to the new site. The description is "" once the
// new site serves them all.
class CopyWatch {
 public:
  CopyWatch(std::string name, const Newcomer& newcomer) : name_(std::move(name)), newcomer_(newcomer) {}

  absl::StatusOr<std::string> operator()(const SitesView& own) {
    HENGE_ASSIGN_OR_RETURN(const std::vector<SitesView::OfSite> sites, LinkedSites(own, name_));
    const SitesView::OfSite& site = sites.front();
    if (site.state == "behind") return absl::FailedPreconditionError(LinkTroubleText(site));
    if (std::string trouble = LinkTroubleText(site); !trouble.empty()) return trouble;
    const absl::StatusOr<SitesView> other = newcomer_.Order({});
    if (!other.ok()) return std::string(other.status().message());
    std::vector<std::string> loading;
    for (const SitesView::OfBucket& bucket : own.buckets) {
      const SitesView::OfBucket* const copy = FindSharedBucket(*other, bucket.name);
      if (copy == nullptr || copy->loading) loading.push_back(bucket.name);
    }
    // The new site may be unable to connect to this site although the opposite direction works. The copy would then
    // never end, so show that problem.
    const SitesView::OfSite* const back = FindSiteNamed(*other, own.self);
    if (back != nullptr && !back->connected) return absl::StrCat("at ", Escape(name_), ": ", LinkTroubleText(*back));
    if (loading.empty()) return "";
    marks_most_ = std::max(marks_most_, site.marked_segments);
    const std::string counts = absl::StrCat(site.walked_records, " records compared, ", site.shipped_records,
                                            " shipped (", HumanBytes(site.shipped_bytes), ")");
    if (site.marked_segments == 0) return absl::StrCat(counts, "; the sites confirm the copy");
    return absl::StrCat(WalkBar(site.marked_segments, marks_most_), "  ", counts);
  }

 private:
  std::string name_;
  const Newcomer& newcomer_;
  uint64_t marks_most_ = 0;
};

ExitCode AddSite(Context& context, const SiteAddFlags& flags) {
  const Newcomer newcomer(context, flags);
  if (const absl::Status joined = JoinNewcomer(context, flags, newcomer); !joined.ok()) return context.Fail(joined);
  const std::string name = Escape(flags.name);
  Json json = {{"site", flags.name}, {"action", "add"}, {"copied", !flags.no_wait}};
  if (flags.no_wait) {
    return ReportSiteChange(context, absl::StrCat("added the site '", name, "'; repeat the command to watch its copy"),
                            json);
  }
  context.Say(absl::StrCat("'", name, "' has joined, and gets its copy. That goes on if you interrupt this command"));
  const absl::StatusOr<SitesView> last = AwaitSites(context, CopyWatch(flags.name, newcomer));
  if (!last.ok()) return context.Fail(last.status());
  const auto bucket_name = [](std::string* out, const SitesView::OfBucket& bucket) { *out += Escape(bucket.name); };
  return ReportSiteChange(
      context,
      absl::StrCat("added the site '", name, "'; ",
                   last->buckets.empty() ? "no bucket is shared yet: see 'henge bucket share --help'" : "it serves ",
                   absl::StrJoin(last->buckets, ", ", bucket_name)),
      json);
}

}  // namespace

void DeclareSiteAddCommand(CLI::App& group, Action& chosen) {
  auto flags = std::make_shared<SiteAddFlags>();
  CLI::App& command = AddSubcommand(group, "add", "Join another cluster as a site, and copy the shared buckets to it",
                                    chosen, [flags](Context& context) { return AddSite(context, *flags); });
  command.footer(
      "You must be an administrator of both clusters. A repeated command goes on where the first one ended.");
  command.add_option("NAME", flags->name, "The new site")->required();
  command.add_option("--at", flags->at, "Client ports of the other cluster, separated by commas")
      ->type_name("HOST:PORT")
      ->required();
  command
      .add_option("--address", flags->addresses,
                  "Where other sites reach its link ports; by default at the hosts of --at")
      ->type_name("HOST:PORT")
      ->delimiter(',')
      ->allow_extra_args(false);
  command.add_option("--at-tls-ca", flags->tls.ca, "For the other cluster, in place of --tls-ca")->type_name("FILE");
  command.add_option("--at-tls-cert", flags->tls.certificate, "The same for --tls-cert")->type_name("FILE");
  command.add_option("--at-tls-key", flags->tls.key, "The same for --tls-key")->type_name("FILE");
  command
      .add_option("--at-token-file", flags->token_file, "Your token there; that of --token-file is never sent to it")
      ->type_name("FILE");
  command.add_flag("--no-wait", flags->no_wait, "Return once it has joined; the copy goes on in any case");
}

}  // namespace henge::cli
