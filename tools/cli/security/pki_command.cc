// pki: certificates for a small cluster, from three authorities in one folder. One signs for clients and for the port
// that serves them, one for the connections between nodes, and one for the links between sites. So none of the three
// can pass for another.
#include <CLI/App.hpp>
#include <filesystem>
#include <memory>
#include <string>
#include <system_error>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/quantity.h"
#include "core/model/ring/site_map.h"
#include "platform/tls/authorities.h"
#include "platform/tls/authority.h"
#include "platform/tls/private_file.h"
#include "tools/cli/common/command_tree.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/json.h"

namespace henge::cli {
namespace {

constexpr char kClientAuthority[] = "/clients-ca";
constexpr char kPeerAuthority[] = "/peers-ca";
constexpr char kSiteAuthority[] = "/sites-ca";
constexpr char kSiteAuthorityName[] = "Henge sites";
constexpr char kForPeers[] = "-peer";  // ends the names of the files that a member shows to its peers
constexpr char kForSites[] = "-site";  // ends those that the nodes of a site show to other sites
constexpr int kAuthorityDays = 3650;
constexpr int kDaysMax = 3650;

struct PkiFlags {
  std::string name;
  std::string folder = "henge-pki";
  std::vector<std::string> hosts;
  bool client = false;
  bool site = false;
  int days = 365;
};

// Files as `henge` and `henged` take them.
ExitCode Tell(Context& context, const std::vector<std::pair<std::string, std::string>>& files) {
  Json json = Json::object();
  for (const auto& [setting, path] : files) json[setting] = path;
  if (context.output() == Output::kJson) {
    context.out() << PrettyJson(json) << '\n';
    return ExitCode::kOk;
  }
  for (const auto& [setting, path] : files) context.out() << setting << " " << path << '\n';
  return ExitCode::kOk;
}

bool HasCertificate(const std::string& prefix) {
  std::error_code unused;
  return std::filesystem::exists(prefix + ".crt", unused);
}

// Whether the files at `prefix` are those of a site. A member or a client may have a name that ends like theirs.
bool IsOfSite(const std::string& prefix, const std::string& site) {
  constexpr size_t kCertificateBytesMax = size_t{1} << 20;
  return CommonNameIn(ReadFile(prefix + ".crt", kCertificateBytesMax).value_or("")) == site;
}

ExitCode Init(Context& context, const PkiFlags& flags) {
  std::error_code error;
  std::filesystem::create_directories(flags.folder, error);
  if (error)
    return context.Fail(
        absl::FailedPreconditionError(absl::StrCat("can't make ", flags.folder, ": ", error.message())));
  const std::string clients = flags.folder + kClientAuthority;
  const std::string peers = flags.folder + kPeerAuthority;
  const std::string sites = flags.folder + kSiteAuthority;
  absl::Status status = MakeAuthority(clients, "Henge clients", kAuthorityDays);
  if (status.ok()) status = MakeAuthority(peers, "Henge peers", kAuthorityDays);
  // The operator may have brought that of another site.
  if (status.ok() && !HasCertificate(sites)) status = MakeAuthority(sites, kSiteAuthorityName, kAuthorityDays);
  if (!status.ok()) return context.Fail(status);
  return Tell(context,
              {{"--tls-ca", clients + ".crt"}, {"--tls-peer-ca", peers + ".crt"}, {"--tls-site-ca", sites + ".crt"}});
}

ExitCode IssueForClient(Context& context, const PkiFlags& flags) {
  const std::string prefix = absl::StrCat(flags.folder, "/", flags.name);
  if (HasCertificate(prefix + kForPeers)) {
    return context.Fail(absl::AlreadyExistsError(
        absl::StrCat(flags.name, " is a member, whose certificate would be lost: give the client another name")));
  }
  const absl::Status status =
      IssueCertificate(flags.folder + kClientAuthority, prefix, {flags.name, flags.hosts, flags.days});
  if (!status.ok()) return context.Fail(status);
  return Tell(context, {{"--tls-cert", prefix + ".crt"},
                        {"--tls-key", prefix + ".key"},
                        {"--tls-ca", absl::StrCat(flags.folder, kClientAuthority, ".crt")}});
}

ExitCode IssueForNode(Context& context, const PkiFlags& flags) {
  const std::string prefix = absl::StrCat(flags.folder, "/", flags.name);
  const std::string peer = prefix + kForPeers;
  std::vector<std::string> hosts = flags.hosts;
  hosts.insert(hosts.end(), {flags.name, "localhost", "127.0.0.1"});  // for commands on the node's own machine
  absl::Status status = IssueCertificate(flags.folder + kClientAuthority, prefix, {flags.name, hosts, flags.days});
  // Between nodes the member's name counts, wherever it listens.
  if (status.ok()) {
    status = IssueCertificate(flags.folder + kPeerAuthority, peer, {flags.name, {flags.name}, flags.days});
  }
  if (!status.ok()) return context.Fail(status);
  return Tell(context, {{"--tls-cert", prefix + ".crt"},
                        {"--tls-key", prefix + ".key"},
                        {"--tls-ca", absl::StrCat(flags.folder, kClientAuthority, ".crt")},
                        {"--tls-peer-cert", peer + ".crt"},
                        {"--tls-peer-key", peer + ".key"},
                        {"--tls-peer-ca", absl::StrCat(flags.folder, kPeerAuthority, ".crt")}});
}

ExitCode IssueForSite(Context& context, const PkiFlags& flags) {
  if (flags.client || !flags.hosts.empty()) {
    return context.UsageError(
        "--site goes with neither --client nor --host: a site is known by its name, at any address");
  }
  if (!IsSiteName(flags.name)) {
    return context.UsageError(absl::StrCat("'", Escape(flags.name), "' can't name a site: use up to ",
                                           kSiteNameBytesMax,
                                           " lower-case letters, digits and dashes, with a letter first"));
  }
  const std::string prefix = absl::StrCat(flags.folder, "/", flags.name, kForSites);
  if (HasCertificate(prefix) && !IsOfSite(prefix, flags.name)) {
    return context.Fail(absl::AlreadyExistsError(absl::StrCat(
        prefix, ".crt is of a member or a client, whose certificate would be lost: move it and its key away")));
  }
  const std::string authority = flags.folder + kSiteAuthority;
  // Earlier releases made two authorities. A folder without those is most likely mistyped.
  if (!HasCertificate(authority) && HasCertificate(flags.folder + kPeerAuthority)) {
    if (const absl::Status made = MakeAuthority(authority, kSiteAuthorityName, kAuthorityDays); !made.ok()) {
      return context.Fail(made);
    }
    context.Say(absl::StrCat("made the authority ", authority, ".crt: issue the certificates of all sites from it"));
  }
  const absl::Status status = IssueCertificate(authority, prefix, {flags.name, {flags.name}, flags.days});
  if (!status.ok()) return context.Fail(status);
  return Tell(context, {{"--tls-site-cert", prefix + ".crt"},
                        {"--tls-site-key", prefix + ".key"},
                        {"--tls-site-ca", authority + ".crt"}});
}

ExitCode Issue(Context& context, const PkiFlags& flags) {
  if (flags.name.empty())
    return context.UsageError("'pki issue' needs the name of a member, of a client, or of a site");
  if (flags.site) return IssueForSite(context, flags);
  const std::string file = absl::StrCat("/", flags.name);
  if (file == kClientAuthority || file == kPeerAuthority || file == kSiteAuthority) {
    return context.UsageError("that is the name of an authority, whose files would be lost: give another one");
  }
  if (flags.name.find('/') != std::string::npos) return context.UsageError("a name with '/' can't name a file");
  if (Escape(flags.name) != flags.name) {
    return context.UsageError(
        absl::StrCat("'", Escape(flags.name), "' can't name a certificate: use letters, digits, dots and dashes"));
  }
  // A member that is called so already needs new certificates now and then.
  const absl::string_view other = absl::StripSuffix(flags.name, kForPeers);
  const bool taken = HasCertificate(absl::StrCat(flags.folder, "/", other));
  if (flags.name.ends_with(kForPeers) && (flags.client || taken)) {
    return context.UsageError(
        absl::StrCat("a name that ends with ", kForPeers, " is one of a member's files: give another"));
  }
  if (flags.name.ends_with(kForSites) &&
      IsOfSite(flags.folder + file, std::string(absl::StripSuffix(flags.name, kForSites)))) {
    return context.UsageError("that is the name of a site's files, which would be lost: give another one");
  }
  if (flags.client && !flags.hosts.empty()) {
    return context.UsageError("--host is for members: with it, the client's certificate could pass for a node's");
  }
  return flags.client ? IssueForClient(context, flags) : IssueForNode(context, flags);
}

}  // namespace

void DeclarePkiCommand(CLI::App& app, Action& chosen) {
  auto flags = std::make_shared<PkiFlags>();
  CLI::App& group = AddCommandGroup(app, "pki", "Make certificates for the nodes and clients of a small cluster");
  CLI::App& init =
      AddSubcommand(group, "init", "Make three new certificate authorities", chosen, [flags](Context& context) {
        if (!flags->name.empty()) context.Say("a name means nothing to 'pki init': it is ignored");
        return Init(context, *flags);
      });
  init.add_option("NAME", flags->name)->group("");
  CLI::App& issue =
      AddSubcommand(group, "issue", "Make a certificate for a member, a client (--client) or a site (--site)", chosen,
                    [flags](Context& context) { return Issue(context, *flags); });
  issue.add_option("NAME", flags->name, "The member's name in the cluster, or that of the client or the site")
      ->required();
  for (CLI::App* command : {&init, &issue}) {
    command->add_option("--dir", flags->folder, "The directory of the certificate authorities and certificates")
        ->type_name("DIR");
  }
  issue.add_option("--host", flags->hosts, "A name or address at which clients reach the member; several times")
      ->type_name("HOST")
      ->allow_extra_args(false);  // the next word is the member's name
  issue.add_flag("--client", flags->client, "For a client, not for a member");
  issue.add_flag("--site", flags->site, "For the link ports of all nodes of a site, not for a member");
  issue.add_option("--days", flags->days, "How long the certificate is valid")
      ->transform(CLI::Validator(ReadWholeNumber, ""))
      ->check(CLI::Range(1, kDaysMax));
}

}  // namespace henge::cli
