#include "tools/cli/cluster/join_guide.h"

#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/output/json.h"
#include "tools/cli/sites/site_calls.h"

namespace henge::cli {
namespace {

// One would do. The others help if it is down.
constexpr size_t kSeedsMax = 5;

bool IsLoopback(const std::string& address) {
  return address.starts_with("127.") || address.starts_with("localhost:") || address.starts_with("[::1]:");
}

}  // namespace

JoinGuide GuideToJoin(const ClusterState& state, bool encrypted) {
  std::vector<std::string> seeds;
  for (const Member& member : state.members) {
    if (member.status == MemberStatus::kMember && seeds.size() < kSeedsMax) seeds.push_back(member.peer_address);
  }
  // On the machine of other members the usual ports are taken, and any free ones do.
  const bool local = std::all_of(seeds.begin(), seeds.end(), IsLoopback);
  JoinGuide guide{.name = state.NextMemberName()};
  guide.options = {absl::StrCat("--name=", guide.name), absl::StrCat("--data-dir=data/", guide.name),
                   absl::StrCat("--join=", absl::StrJoin(seeds, ",")),
                   absl::StrCat("--client-listen=", local ? "127.0.0.1:0" : "0.0.0.0:7400"),
                   absl::StrCat("--peer-listen=", local ? "127.0.0.1:0" : "0.0.0.0:7401")};
  if (encrypted) {
    guide.certificates = absl::StrCat("henge pki issue ", guide.name, " --dir pki", local ? "" : " --host HOST");
  }
  if (!local) guide.options.emplace_back(encrypted ? "--client-advertise=HOST:7400" : "--insecure-any-address=yes");
  return guide;
}

ExitCode ShowJoinGuide(Context& context) {
  const auto ring = FetchRing(context);
  if (!ring.ok()) return context.Fail(ring.status());
  const CommonFlags& flags = context.flags();
  JoinGuide guide = GuideToJoin(ring->state(), !flags.tls.ca.empty());
  // Without a link port the new node would ship nothing.
  const std::optional<SitesView> sites = SitesIfAny(context);
  if (sites.has_value())
    guide.options.emplace_back(IsLoopback(sites->link_address) ? "--site-listen=127.0.0.1:0"
                                                               : "--site-listen=0.0.0.0:7403");
  if (context.output() == Output::kJson) {
    context.out() << PrettyJson(
                         {{"name", guide.name}, {"certificates", guide.certificates}, {"options", guide.options}})
                  << '\n';
    return ExitCode::kOk;
  }
  if (!guide.certificates.empty()) {
    context.out() << "# where the keys of the authorities are; prints further options for henged\n"
                  << guide.certificates << "\n\n";
  }
  context.out() << "# on the machine of the new node\nhenged " << absl::StrJoin(guide.options, " ") << '\n';
  if (!flags.tls.ca.empty() || !flags.token_file.empty()) {
    context.out() << "# if the members have an access file, add --access-file with a copy of it\n";
  }
  if (sites.has_value())
    context.out() << "# if the links have certificates, add the --tls-site options of the members\n";
  context.out() << "\n# what the new node would take over\nhenge cluster plan\n";
  return ExitCode::kOk;
}

}  // namespace henge::cli
