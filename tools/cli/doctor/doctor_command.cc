// doctor: looks for what is wrong with a cluster, or with this machine, and says what to do.
#include <CLI/App.hpp>
#include <chrono>
#include <iterator>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/doctor/address_checks.h"
#include "tools/cli/doctor/cluster_checks.h"
#include "tools/cli/doctor/examination.h"
#include "tools/cli/doctor/machine_checks.h"
#include "tools/cli/doctor/member_diagnoses.h"
#include "tools/cli/sites/site_calls.h"
#include "tools/cli/sites/site_texts.h"

namespace henge::cli {
namespace {

// As monitoring plugins end; docs/reference/commands.md.
constexpr auto kOnlyWarnings = static_cast<ExitCode>(1);
constexpr auto kSomethingCritical = static_cast<ExitCode>(2);

bool IsRefusal(const absl::Status& status) {
  return absl::IsUnauthenticated(status) || absl::IsPermissionDenied(status);
}

// Why there is no cluster to examine.
Finding FindingOf(const absl::Status& status, bool encrypts) {
  if (IsRefusal(status)) {
    return {Urgency::kCritical, "cluster", absl::StrCat("it refuses this client: ", status.message()),
            "henge doctor --token-file FILE, or with --tls-cert and --tls-key, of an administrator"};
  }
  return {Urgency::kCritical, "cluster", absl::StrCat("nobody answered: ", status.message()),
          absl::StrCat("systemctl start henged on its machines, or name a node that runs: henge doctor -e HOST:PORT",
                       encrypts ? "" : ". Nodes that encrypt answer only with --tls-ca FILE")};
}

void ExamineSites(const SitesView& sites, const ClusterState& state, std::vector<Finding>* findings) {
  if (sites.self.empty() && !sites.removed_as.empty()) {
    findings->insert(findings->begin(),
                     Finding{Urgency::kCritical, "sites",
                             absl::StrCat("this cluster was removed as the site '", sites.removed_as,
                                          "'. It takes writes, and they reach no other site"),
                             "send its clients to another site, and fail back as in docs/guide/sites.md; "
                             "or keep it by itself: henge site init NAME --address HOST:PORT"});
  }
  for (const std::string& problem : SiteProblems(sites)) {
    findings->push_back({Urgency::kWarning, "sites", problem, "henge site status, here and at the other sites"});
  }
  if (std::string unshared = UnsharedFunctionsText(sites, state); !unshared.empty()) {
    findings->push_back({Urgency::kWarning, "sites", std::move(unshared), kShareFunctionsCommand});
  }
}

Examination ExamineCluster(Context& context) {
  const auto ring = FetchRingFrom(context.flags().endpoints, context.ForAdmin());
  if (!ring.ok()) {
    return {.cluster = ring.status(), .findings = {FindingOf(ring.status(), !context.flags().tls.ca.empty())}};
  }
  const std::vector<MemberAnswer> answers = AskMembers(ring->state(), context.ForAdmin());
  const MemberDiagnoses diagnoses = DiagnoseMembers(ring->state(), answers, {.time_disk = true}, context.ForAdmin());
  Examination examination = Examine({*ring, answers, diagnoses, std::chrono::system_clock::now()});
  for (Finding& finding : CheckAddresses(answers, EndpointsOf(context), context.ForAdmin())) {
    examination.findings.push_back(std::move(finding));
  }
  ExamineSites(OrderOwnSite(context, {}).value_or(SitesView()), ring->state(), &examination.findings);
  if (const std::string foreign = ForeignEndpoint(context, ring->state()); !foreign.empty()) {
    examination.findings.insert(examination.findings.begin(),
                                Finding{Urgency::kCritical, "this machine",
                                        absl::StrCat("--endpoint or HENGE_ENDPOINTS names nodes of two clusters: ",
                                                     foreign, " is in another one than the cluster that was examined"),
                                        "name nodes of one cluster only"});
  }
  return examination;
}

void PrintFindings(Context& context, const Examination& examination) {
  const bool coloured = context.terminal().out_is_terminal && context.terminal().styled();
  for (const Finding& finding : examination.findings) {
    const bool critical = finding.urgency == Urgency::kCritical;
    context.out() << (coloured ? (critical ? "\033[1;31m" : "\033[1;33m") : "") << (critical ? "critical" : "warning")
                  << (coloured ? "\033[0m" : "") << "  " << finding.subject << ": " << finding.problem
                  << "\n    fix: " << finding.fix << '\n';
  }
  const size_t critical = CountOf(examination.findings, Urgency::kCritical);
  const size_t warnings = CountOf(examination.findings, Urgency::kWarning);
  const char* const nobody = IsRefusal(examination.cluster) ? "No node let this client in" : "No node answered";
  context.out() << (examination.cluster.ok()
                        ? absl::StrCat(examination.answering, " of ", examination.members, " members answered")
                        : absl::StrCat(nobody, ", so only this machine was checked"))
                << ": "
                << (examination.findings.empty()
                        ? std::string("nothing is wrong")
                        : absl::StrCat(critical, " critical, ", warnings, warnings == 1 ? " warning" : " warnings"))
                << '\n';
}

ExitCode Doctor(Context& context, const std::string& folder) {
  Examination examination = ExamineCluster(context);
  if (!folder.empty() || !examination.cluster.ok()) {
    std::vector<Finding> of_machine = CheckMachine(ReadMachine(folder.empty() ? "." : folder));
    examination.findings.insert(examination.findings.end(), std::make_move_iterator(of_machine.begin()),
                                std::make_move_iterator(of_machine.end()));
  }
  if (context.output() == Output::kJson) {
    context.out() << PrettyJson(ExaminationJson(examination)) << '\n';
  } else {
    PrintFindings(context, examination);
  }
  if (examination.findings.empty()) return ExitCode::kOk;
  return CountOf(examination.findings, Urgency::kCritical) > 0 ? kSomethingCritical : kOnlyWarnings;
}

}  // namespace

void DeclareDoctorCommand(CLI::App& app, Action& chosen) {
  auto folder = std::make_shared<std::string>();
  CLI::App* command = app.add_subcommand("doctor", "Find out what is wrong, and what to do about it");
  command
      ->add_option(
          "--folder", *folder,
          "Also check this machine and the disk of this directory; without a cluster the machine is always checked")
      ->type_name("DIR");
  command->footer("Exit status: 0 if nothing is wrong, 1 for warnings, 2 if something is critical or nobody answers.");
  command->callback([&chosen, folder] { chosen = [folder](Context& context) { return Doctor(context, *folder); }; });
}

}  // namespace henge::cli
